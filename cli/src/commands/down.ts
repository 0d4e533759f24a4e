import type { AddCommand } from '../flags/add-command.js';

export const addDownCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('down')
    .description('stop the cluster and keep its state')
    .option('--wipe', "also delete the cluster's state; files that kubelab did not create stay", false)
    .action(async (options: { wipe: boolean }) => {
      const { down } = await import('../actions/lifecycle/down.js');
      await down(host, getDataDirectory(), options);
    });
};
