import type { AddCommands } from '../../command-line/command-host.js';
import { outputOption } from '../../command-line/help.js';
import type { ActionHost } from '../../in-tab/action-host.js';

export const addStatus: AddCommands<ActionHost> = (program, host, data, withCode) => {
  program
    .command('status')
    .description('list all components; exits with 1 while the cluster is not ready')
    .addOption(outputOption('table'))
    .action(async ({ output }: { output: 'table' | 'json' }) => {
      const { status } = host.actions ?? (await import('./status.js'));
      await withCode(status(host, data(), output));
    });
};
