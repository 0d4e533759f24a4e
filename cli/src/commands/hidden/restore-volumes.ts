import type { AddCommand } from '../../flags/add-command.js';

/**
 * Registers an internal command that `kubelab restore` runs in the cluster's user namespace to restore volume
 * files.
 */
export const addRestoreVolumesCommand: AddCommand = (program, _host, getDataDirectory) => {
  program
    .command('restore-volumes', { hidden: true })
    .description('run a restore step inside the user namespace of a stopped cluster')
    .argument('<step>')
    .argument('<volume>')
    .action(async (step: string, volume: string) => {
      const { runStepInUserNamespace } = await import(
        '../../features/backup/user-namespace-volumes.adapter.js'
      );
      await runStepInUserNamespace(getDataDirectory(), step, volume);
    });
};
