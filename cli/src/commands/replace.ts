import type { Change } from '@kubelab/supervisor/control';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';

export const addReplaceCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('replace')
    .description("wipe an etcd member's data and rejoin it to the cluster")
    .argument('<member>', 'the etcd member whose data is lost or corrupt')
    .option('--no-wait', 'start the change without waiting for it to finish')
    .addHelpText('after', examples('kubelab replace etcd-raft-1'))
    .action(async (name: string, flags: { wait: boolean }) => {
      const change: Change = { action: 'replace', name };
      const { changeCluster } = await import('../actions/reconfigure/change.js');
      await withExitCode(
        changeCluster(host, getDataDirectory(), change, { wait: flags.wait, commandArgs: program.args }),
      );
    });
};
