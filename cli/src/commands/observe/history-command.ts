import type { Command } from 'commander';
import { examples, outputOption } from '../../command-line/help.js';
import type { ActionHost } from '../../in-tab/action-host.js';

/** Adds `kubelab history`. */
export function addHistory(program: Command, host: ActionHost, data: () => string): void {
  program
    .command('history')
    .description('show what history-0 keeps, and what was dropped')
    .addOption(outputOption('table'))
    .addHelpText('after', examples('kubelab history', 'kubelab history -o json | jq .gaps'))
    .action(async ({ output }: { output: 'table' | 'json' }) => {
      const { historyStatus } = host.actions ?? (await import('./history-status.js'));
      await historyStatus(host, data(), output);
    });
}
