import type { Command } from 'commander';
import type { ActionHost } from '../../in-tab/action-host.js';

export function addMetrics(program: Command, host: ActionHost, data: () => string): void {
  program
    .command('metrics')
    .description("print a component's metrics in Prometheus' text format")
    .argument('<component>', 'scheduler-0, controller-manager-1, apiserver-0, node-1')
    .action(async (name: string) => {
      const { metrics } = host.actions ?? (await import('./metrics.js'));
      await metrics(host, data(), name);
    });
}
