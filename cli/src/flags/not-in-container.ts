import { UsageError } from '@kubelab/terminal';
import type { Command } from 'commander';
import type { CommandHost } from '../host/command-host.js';

const commandsNeedingHost = ['test', 'envtest', 'shake'];

/**
 * Makes `test`, `envtest` and `shake` fail with advice when they are started in the container of `./kubelab`
 * or kubelab.cmd, which lacks the user's programs.
 */
export function refuseTestsInContainer(program: Command, host: CommandHost): void {
  if (host.env.KUBELAB_SHARED_DIRECTORY === undefined) return;
  for (const command of program.commands) {
    if (!commandsNeedingHost.includes(command.name())) continue;
    command.hook('preAction', () => {
      const hasApp = command.getOptionValue('app') !== undefined;
      if (hasApp || command.getOptionValue('scenario') !== undefined)
        throw new UsageError(
          `this wrapper cannot start a temporary cluster; './kubelab scenario run ${hasApp ? '--app PATH' : 'FILE'}' runs the same test in the Compose cluster`,
          2,
        );
      throw new UsageError(
        `${command.name()} runs programs on your machine, but this wrapper runs in a container. Install Node.js 20.19+ or 22.12+, on Windows in WSL 2 (docs/tasks/testing-operators.md)`,
        2,
      );
    });
  }
}
