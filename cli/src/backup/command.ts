import type { AddCommands } from '../command-line/command-host.js';
import { examples } from '../command-line/help.js';
import type { BackupOptions } from './backup.js';
import type { RestoreOptions } from './restore.js';

const backupNote = `
The file is a tar archive that holds all Secrets, so only you can read it. Volumes are copied while
their pods use them. If data is missing, or changes meanwhile, the command names it and exits with 1.
More: docs/backup.md`;

const restoreNote = `
Everything that was written after the backup is lost. This works without a quorum, in a stopped cluster,
and in another cluster. In a folder without a cluster, the next 'kubelab up' starts from the backup.
If a restore is interrupted, repeat it. More: docs/backup.md`;

/** Adds `kubelab backup` and `kubelab restore`. */
export const addBackup: AddCommands = (program, host, data) => {
  program
    .command('backup')
    .description('save all objects of the running cluster in a file')
    .argument('<file>', 'the file to write; one that exists is replaced')
    .option('--volumes', 'also save the data of claims', false)
    .option(
      '--member <name>',
      'save the state of this member, also without a quorum; it may lack the last writes',
    )
    .addHelpText('after', backupNote)
    .addHelpText(
      'after',
      examples(
        'kubelab backup lab.tar',
        'kubelab backup --volumes lab.tar',
        'kubelab backup --member etcd-raft-0 rescued.tar',
      ),
    )
    .action(async (file: string, options: BackupOptions) => {
      const { backup } = await import('./backup.js');
      await backup(host, data(), file, options);
    });
  program
    .command('restore')
    .description("replace the cluster's objects, and the data of claims, by those of a backup")
    .argument('<file>', "a file of 'kubelab backup' or of 'etcdctl snapshot save', also gzipped")
    .option('-y, --yes', 'do not ask', false)
    .option('--volumes', 'refuse a backup that was made without --volumes')
    .option('--no-volumes', 'leave the data of claims as it is')
    .addHelpText('after', restoreNote)
    .addHelpText(
      'after',
      examples(
        'kubelab restore lab.tar',
        'kubelab --name copy restore lab.tar --yes && kubelab --name copy up',
      ),
    )
    .action(async (file: string, options: RestoreOptions) => {
      const { restore } = await import('./restore.js');
      await restore(host, data(), file, options);
    });
  program
    .command('restore-volumes', { hidden: true })
    .description('carry out a step of a restore inside the user namespace of a stopped cluster')
    .argument('<step>')
    .argument('<volume>')
    .action(async (step: string, volume: string) => {
      const { stepInside } = await import('./volumes-inside.adapter.js');
      await stepInside(data(), step, volume);
    });
};
