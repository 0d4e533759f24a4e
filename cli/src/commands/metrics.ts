import type { ActionHost } from '../actions/action-host.js';
import type { AddCommand } from '../flags/add-command.js';

export const addMetricsCommand: AddCommand<ActionHost> = (program, host, getDataDirectory) => {
  program
    .command('metrics')
    .description("print a component's metrics in Prometheus' text format")
    .argument('<component>', 'component name, such as scheduler-0, controller-manager-1, apiserver-0, node-1')
    .action(async (name: string) => {
      const { metrics } = host.preloadedActions ?? (await import('../actions/metrics/metrics.js'));
      await metrics(host, getDataDirectory(), name);
    });
};
