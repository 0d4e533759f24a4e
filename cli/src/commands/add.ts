import { addableNames, scalableKinds } from '@kubelab/supervisor/kinds';
import { Argument } from 'commander';
import type { AddFlags } from '../features/reconfigure/add-arguments.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';
import { collectValues } from '../host/option-values.js';

const addableKinds = [...new Set([...addableNames, ...scalableKinds.map(({ kind }) => kind)])];

/** Registers `kubelab add`. */
export const addAddCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('add')
    .description('add a node, an etcd member or another component to the running cluster')
    .addArgument(new Argument('<kind>', 'the kind of component').choices(addableKinds))
    .argument('[args...]', 'arguments for --program, after --')
    .option('--cpu <amount>', "CPU capacity of the node, such as 2 or 500m (default: this machine's)")
    .option('--memory <amount>', "memory capacity of the node, such as 4Gi (default: this machine's)")
    .option('--zone <name>', 'zone of the node')
    .option('--label <key=value>', 'label to set on the node; can be repeated', collectValues)
    .option('--taint <key=value:effect>', 'taint to set on the node; can be repeated', collectValues)
    .option('--program <file>', "run this program instead of kubelab's scheduler or controller-manager")
    .option('--no-wait', 'start the change without waiting for it to finish')
    .addHelpText(
      'after',
      examples(
        'kubelab add member',
        'kubelab add node --cpu 1 --memory 2Gi --zone b --taint gpu=true:NoSchedule',
        'kubelab add scheduler --program /usr/local/bin/kube-scheduler -- --v=2',
      ),
    )
    .action(async (kindName: string, args: string[], flags: AddFlags) => {
      const { parseAddArguments } = await import('../features/reconfigure/add-arguments.js');
      const addition = parseAddArguments(host, { kindName, args, flags });
      const { changeCluster } = await import('../actions/reconfigure/change.js');
      await withExitCode(
        changeCluster(host, getDataDirectory(), addition, { wait: flags.wait, commandArgs: program.args }),
      );
    });
};
