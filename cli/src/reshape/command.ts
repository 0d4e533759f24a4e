import type { Change } from '@kubelab/supervisor/control';
import { addableWords, scalableKinds } from '@kubelab/supervisor/kinds';
import { Argument } from 'commander';
import type { AddCommands } from '../command-line/command-host.js';
import { examples } from '../command-line/help.js';
import { repeated } from '../command-line/option-values.js';
import type { AddFlags } from './requests.js';

/** Adds `kubelab add`, `remove`, `replace` and `finish`. */
export const addReshape: AddCommands = (program, host, data, withCode) => {
  const change = async (wanted: Change, { wait }: { readonly wait: boolean }) => {
    const { changeCluster } = await import('./change.js');
    await withCode(changeCluster(host, data(), wanted, { wait, words: program.args }));
  };
  const kinds = [...new Set([...addableWords, ...scalableKinds.map(({ kind }) => kind)])];
  program
    .command('add')
    .description('add a node, a member of the store or another component to the running cluster')
    .addArgument(new Argument('<kind>', 'the kind of component').choices(kinds))
    .argument('[args...]', 'arguments for --program, after --')
    .option('--cpu <amount>', "a node's CPU, such as 2 or 500m (default: that of the machine)")
    .option('--memory <amount>', "a node's memory, such as 4Gi (default: that of the machine)")
    .option('--zone <name>', "a node's zone")
    .option('--label <key=value>', 'a label of a node; can be repeated', repeated)
    .option('--taint <key=value:effect>', 'a taint of a node; can be repeated', repeated)
    .option('--program <file>', "a program that runs as scheduler or controller-manager instead of kubelab's")
    .option('--no-wait', 'return when the change has begun')
    .addHelpText(
      'after',
      examples(
        'kubelab add member',
        'kubelab add node --cpu 1 --memory 2Gi --zone b --taint gpu=true:NoSchedule',
        'kubelab add scheduler --program /usr/local/bin/kube-scheduler -- --v=2',
      ),
    )
    .action(async (word: string, args: string[], flags: AddFlags) => {
      const { additionOf } = await import('./requests.js');
      await change(additionOf(host, { word, args, flags }), flags);
    });
  program
    .command('remove')
    .description('remove a component and its data; a node is drained first')
    .argument('<component>', 'node-3, etcd-raft-3, apiserver-2, scheduler-1, controller-manager-1')
    .option(
      '--force',
      'for a node: although pods are lost or a disruption budget objects; deletes its local volumes',
      false,
    )
    .option('--no-wait', 'return when the change has begun')
    .addHelpText('after', examples('kubelab remove node-3', 'kubelab remove etcd-raft-0'))
    .action((name: string, flags: { force: boolean; wait: boolean }) =>
      change({ action: 'remove', name, force: flags.force }, flags),
    );
  program
    .command('replace')
    .description('give a member of the store an empty disk, and let it join again')
    .argument('<member>', 'a member whose data is lost or damaged')
    .option('--no-wait', 'return when the change has begun')
    .addHelpText('after', examples('kubelab replace etcd-raft-1'))
    .action((name: string, flags: { wait: boolean }) => change({ action: 'replace', name }, flags));
  program
    .command('finish')
    .description('complete an add, remove or replace whose command has ended early')
    .addHelpText('after', examples('kubelab finish'))
    .action(async () => {
      const { finishChanges } = await import('./change.js');
      await withCode(finishChanges(host, data()));
    });
};
