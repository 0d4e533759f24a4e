import type { ActionHost } from '../actions/action-host.js';
import type { AddCommand } from '../flags/add-command.js';
import { outputOption } from '../flags/help.js';

export const addStatusCommand: AddCommand<ActionHost> = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('status')
    .description('show the status of all components; exits with 1 if the cluster is not ready')
    .addOption(outputOption('table'))
    .action(async ({ output }: { output: 'table' | 'json' }) => {
      const { status } = host.preloadedActions ?? (await import('../actions/lifecycle/status.js'));
      await withExitCode(status(host, getDataDirectory(), output));
    });
};
