import type { AddCommand } from '../../flags/add-command.js';

export const addInside: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('inside', { hidden: true })
    .description("run a cluster in this user's namespaces")
    .action(async () => {
      const { runInside } = await import('@kubelab/supervisor/inside');
      await runInside(host, getDataDirectory());
    });
};
