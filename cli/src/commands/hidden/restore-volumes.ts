import type { AddCommand } from '../../flags/add-command.js';

/**
 * Registers an internal command that `kubelab backup` and `restore` run in the cluster's user namespace.
 */
export const addRestoreVolumesCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('restore-volumes', { hidden: true })
    .description('run a backup or restore step inside the user namespace of a stopped cluster')
    .argument('<step>')
    .argument('<volume>')
    .argument('[recorded-path]')
    .action(async (step: string, volume: string, recordedPath: string | undefined) => {
      const { localVolumes, runStepInUserNamespace } = await import(
        '../../features/backup/user-namespace-volumes.adapter.js'
      );
      await runStepInUserNamespace(localVolumes(host.world, getDataDirectory()), {
        step,
        volume,
        recordedPath,
      });
    });
};
