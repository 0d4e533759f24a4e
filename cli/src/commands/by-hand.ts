import { UsageError } from '@kubelab/terminal';
import { type Command, Option } from 'commander';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';
import type { CommandHost } from '../host/command-host.js';
import { numberWithin, parseWholeNumber } from '../host/option-values.js';

const byHandExamples = (...lines: readonly string[]) =>
  examples(...lines.map((line) => `kubelab --name hand by-hand ${line}`));

export const addByHandCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  const byHand = program
    .command('by-hand')
    .description('build a cluster one component at a time, to learn what each does (docs/start/by-hand.md)')
    .addHelpText('after', byHandExamples('certificates', 'start etcd-raft-0', 'check'));
  byHand
    .command('certificates')
    .description('create the certificates for a new cluster, or replace missing and invalid ones')
    .option(
      '--port <port>',
      "first port of the cluster's port range (default: one that no other named cluster uses)",
      parseWholeNumber,
    )
    .addOption(
      new Option(
        '--runtime <name>',
        'let pods run any command, as host processes that can change your files; exec and static pods need this',
      ).choices(['process']),
    )
    .addHelpText('after', byHandExamples('certificates --port 10443 --runtime process'))
    .action(async ({ port, runtime }: { port?: number; runtime?: 'process' }) => {
      await (await import('../actions/by-hand/certificates.js')).createCertificates(
        host,
        getDataDirectory(),
        port,
        runtime,
      );
    });
  byHand
    .command('check')
    .description('diagnose problems or show the next step; exits with 1 if something is wrong')
    .addHelpText('after', byHandExamples('check'))
    .action(async () =>
      withExitCode((await import('../actions/by-hand/check.js')).check(host, getDataDirectory())),
    );
  addProcessCommands(byHand, host, getDataDirectory);
  addEtcdCommands(byHand, host, getDataDirectory);
  byHand
    .command('binding')
    .description('print a Binding that assigns the first unscheduled pod to node-1')
    .addHelpText('after', byHandExamples('binding | kubelab --name hand kubectl create -f -'))
    .action(async () =>
      (await import('../actions/by-hand/binding.js')).printBinding(host, getDataDirectory()),
    );
  byHand
    .command('static')
    .description('run control plane components as static pods on node-1')
    .argument('[name...]')
    .option('--all', 'select all etcd members, apiservers, controller-managers and schedulers', false)
    .addHelpText('after', byHandExamples('static scheduler-0', 'static --all'))
    .action(async (names: string[], { all }: { all: boolean }) => {
      // Requires either names or --all, but not both.
      if (all === names.length > 0) throw new UsageError('specify components, or use --all', 2);
      await (await import('../actions/by-hand/static-pods.js')).convertToStaticPods(
        host,
        getDataDirectory(),
        all ? 'all' : names,
      );
    });
};

function addProcessCommands(byHand: Command, host: CommandHost, getDataDirectory: () => string): void {
  byHand
    .command('start')
    .description('start components in the background, explain their flags, and wait until they are ready')
    .argument('<name...>', 'etcd-raft-0, apiserver-0, node-1, ...')
    .addHelpText('after', byHandExamples('start etcd-raft-0', 'start apiserver-1 endpoint-0'))
    .action(async (names: string[]) =>
      (await import('../actions/by-hand/start.js')).start(host, getDataDirectory(), names),
    );
  byHand
    .command('line')
    .description('add a component and print its command line, so that you can start it yourself')
    .argument('<name>')
    .addHelpText('after', byHandExamples('line scheduler-1'))
    .action(async (name: string) =>
      (await import('../actions/by-hand/start.js')).printStartCommand(host, getDataDirectory(), name),
    );
  byHand
    .command('log')
    .description("print the last lines of a component's log")
    .argument('<name>')
    .option('--tail <lines>', 'number of lines', numberWithin({ min: 1, max: 100_000 }), 20)
    .addHelpText('after', byHandExamples('log etcd-raft-0 --tail 100'))
    .action(async (name: string, { tail }: { tail: number }) => {
      await (await import('../actions/by-hand/log.js')).printLog(host, getDataDirectory(), name, tail);
    });
  for (const [action, signal] of [
    ['stop', 'SIGTERM'],
    ['kill', 'SIGKILL'],
  ] as const)
    byHand
      .command(action)
      .description(`send ${signal} to components, no matter how they were started`)
      .argument('<name...>')
      .addHelpText('after', byHandExamples(`${action} scheduler-0`))
      .action(async (names: string[]) =>
        (await import('../actions/by-hand/kill-or-stop.js')).killOrStop(
          host,
          getDataDirectory(),
          action,
          names,
        ),
      );
}

function addEtcdCommands(byHand: Command, host: CommandHost, getDataDirectory: () => string): void {
  const store = byHand
    .command('store')
    .description('read and write etcd keys without etcdctl')
    .addHelpText(
      'after',
      byHandExamples('store put greeting hello', 'store get greeting', 'store keys /registry/apps'),
    );
  store
    .command('keys')
    .description('list the keys that begin with a prefix')
    .argument('[prefix]', 'default: all keys')
    .action(async (prefix?: string) =>
      (await import('../actions/by-hand/store.js')).listKeys(host, getDataDirectory(), prefix ?? ''),
    );
  store
    .command('get')
    .description('print the value of a key')
    .argument('<key>')
    .action(async (key: string) =>
      (await import('../actions/by-hand/store.js')).get(host, getDataDirectory(), key),
    );
  store
    .command('put')
    .description('write a key')
    .argument('<key>')
    .argument('<value>')
    .action(async (key: string, value: string) =>
      (await import('../actions/by-hand/store.js')).put(host, getDataDirectory(), { key, value }),
    );
  byHand
    .command('add-learner')
    .description('add an etcd member as a learner, which replicates the data but does not vote')
    .argument('<member>', 'etcd-raft-1 or etcd-raft-2')
    .addHelpText('after', byHandExamples('add-learner etcd-raft-1'))
    .action(async (name: string) =>
      (await import('../actions/by-hand/members.js')).addLearner(host, getDataDirectory(), name),
    );
  byHand
    .command('promote')
    .description('promote a learner to a voting member once it has caught up')
    .argument('<member>')
    .addHelpText('after', byHandExamples('promote etcd-raft-1'))
    .action(async (name: string) =>
      (await import('../actions/by-hand/members.js')).promote(host, getDataDirectory(), name),
    );
}
