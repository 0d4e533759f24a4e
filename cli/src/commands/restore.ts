import type { RestoreOptions } from '../actions/backup/restore.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';

const restoreNote = `
Everything written after the backup is lost. You can restore without a quorum, into a stopped cluster,
or into a different cluster. If no cluster exists yet, the next 'kubelab up' starts from the backup.
If a restore is interrupted, run it again. See docs/tasks/backup.md`;

export const addRestoreCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('restore')
    .description("restore the cluster's objects, volume data and loaded images from a backup")
    .argument('<file>', "a file from 'kubelab backup' or 'etcdctl snapshot save', optionally gzipped")
    .option('-y, --yes', 'do not ask for confirmation', false)
    .option('--volumes', 'fail if the backup has only objects')
    .option('--no-volumes', 'restore only the objects')
    .addHelpText('after', restoreNote)
    .addHelpText(
      'after',
      examples(
        'kubelab restore lab.tar',
        'kubelab --name copy restore lab.tar --yes && kubelab --name copy up',
      ),
    )
    .action(async (file: string, options: RestoreOptions) => {
      const { restore } = await import('../actions/backup/restore.js');
      await restore(host, getDataDirectory(), file, options);
    });
};
