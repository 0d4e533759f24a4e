import type { AddCommand } from '../flags/add-command.js';
import { outputOption } from '../flags/help.js';

export const addClustersCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('clusters')
    .description("list this installation's clusters and show which are running")
    .addOption(outputOption('table'))
    .action(async ({ output }: { output: 'table' | 'json' }) => {
      const { listClusters } = await import('../actions/lifecycle/clusters.js');
      await listClusters(host, getDataDirectory(), output);
    });
};
