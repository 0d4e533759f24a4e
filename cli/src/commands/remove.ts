import type { Change } from '@kubelab/supervisor/control';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';

export const addRemoveCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('remove')
    .description('remove a component and its data; a node is drained first')
    .argument(
      '<component>',
      'component name, such as node-3, etcd-raft-3, apiserver-2, scheduler-1, controller-manager-1',
    )
    .option(
      '--force',
      'remove a node even if that loses pods or violates a PodDisruptionBudget; deletes its local volumes',
      false,
    )
    .option('--no-wait', 'start the change without waiting for it to finish')
    .addHelpText('after', examples('kubelab remove node-3', 'kubelab remove etcd-raft-0'))
    .action(async (name: string, flags: { force: boolean; wait: boolean }) => {
      const change: Change = { action: 'remove', name, force: flags.force };
      const { changeCluster } = await import('../actions/reconfigure/change.js');
      await withExitCode(
        changeCluster(host, getDataDirectory(), change, { wait: flags.wait, commandArgs: program.args }),
      );
    });
};
