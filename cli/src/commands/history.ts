import type { ActionHost } from '../actions/action-host.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';

export const addHistoryCommand: AddCommand<ActionHost> = (program, host, getDataDirectory) => {
  program
    .command('history')
    .description(
      'show disk usage and dropped records of history-0, which stores logs, traces and object changes',
    )
    .addOption(outputOption('table'))
    .addHelpText('after', examples('kubelab history', 'kubelab history -o json | jq .gaps'))
    .action(async ({ output }: { output: 'table' | 'json' }) => {
      const { historyStatus } =
        host.preloadedActions ?? (await import('../actions/history/history-status.js'));
      await historyStatus(host, getDataDirectory(), output);
    });
};
