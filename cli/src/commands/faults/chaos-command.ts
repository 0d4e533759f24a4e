import { type Command, InvalidArgumentError } from 'commander';
import type { AddCommands } from '../../command-line/command-host.js';
import { examples, outputOption } from '../../command-line/help.js';
import { wholeNumber } from '../../command-line/option-values.js';
import type { ActionHost } from '../../in-tab/action-host.js';
import type { EngineOptions } from './chaos.js';
import { type FaultOptions, faultOf } from './chaos-arguments.js';

type Output = { readonly output: 'table' | 'json' };
type InjectOptions = FaultOptions & EngineOptions & Output & { readonly reason?: string };

const injectExamples = [
  'kubelab chaos inject kill leader',
  'kubelab chaos inject pause node-1 --duration 5s',
  'kubelab chaos inject stop active scheduler',
  'kubelab chaos inject partition leader / etcd-raft --duration 10s',
  "kubelab chaos inject link etcd-raft-0 '*' --drop AppendEntries",
  'kubelab chaos inject link apiserver node-1 --messages "watch pods" --delay 2s',
  'kubelab chaos inject disk leader --fsync-delay 1s',
  'kubelab chaos inject clock etcd-raft-1 --skew -10s',
  'kubelab chaos inject certificate apiserver-0',
  'kubelab chaos inject dns dns --answer none --names db',
  'kubelab chaos inject pod default/app=web --count 2',
  'kubelab chaos inject pod-partition db-0 app=db --duration 30s',
  'kubelab chaos inject pod-delay shop/app=web shop/app=db --delay 200ms',
  'kubelab chaos inject api fail --code 409 --service-account shop/operator --count 3',
  'kubelab chaos inject api lose-answer --user-agent kubectl --verbs create --count 1',
  'kubelab chaos inject api lag-watch --user system:kube-scheduler --resource pods --delay 5s',
] as const;

/** Adds `kubelab chaos`, which injects faults into a running cluster, lists them and heals them. */
export const addChaos: AddCommands<ActionHost> = (program, host, data, withCode) => {
  const command = program
    .command('chaos')
    .description('break parts of the running cluster, list what is broken, repair it');
  addInject(command, host, data);
  withEngineOptions(command.command('list').description('list active and past faults, with their hits'))
    .addOption(outputOption('table'))
    .action(async (options: EngineOptions & Output) => {
      const { chaosList } = host.actions ?? (await import('./chaos.js'));
      await chaosList(host, data(), options);
    });
  withEngineOptions(
    command
      .command('report')
      .description(
        'show the effects of a fault: time without a leader, lost writes, failed requests and more',
      )
      .argument('[id]', 'f1, f2, ...; without it, the latest fault or kill'),
  )
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples('kubelab verdict start', 'kubelab chaos inject kill leader', 'kubelab chaos report'),
    )
    .action(async (id: string | undefined, options: EngineOptions & { output: 'text' | 'json' }) => {
      const { chaosReport } = host.actions ?? (await import('./chaos-report.js'));
      await chaosReport(host, data(), { ...options, id });
    });
  withEngineOptions(
    command
      .command('heal')
      .description('repair a fault, or all; exits with 1 if something stays broken')
      .argument('[id]', 'f1, f2, ...; without it, everything that is broken'),
  )
    .addOption(outputOption('table'))
    .addHelpText('after', examples('kubelab chaos heal', 'kubelab chaos heal f3'))
    .action(async (id: string | undefined, options: EngineOptions & Output) => {
      const { chaosHeal } = host.actions ?? (await import('./chaos.js'));
      await withCode(chaosHeal(host, data(), { ...options, id }));
    });
};

function addInject(command: Command, host: ActionHost, data: () => string): void {
  const inject = command
    .command('inject')
    .description(
      'kill, stop, pause, restart, partition, link, disk, clock, certificate, dns, pod, pod-partition, pod-delay or api (docs/chaos.md)',
    )
    .argument(
      '<what...>',
      'kind and targets: an instance, a kind, leader, or active scheduler. After api the effect: fail, lose-answer, delay, hold-watch, lag-watch or stale-list',
    )
    .option('--duration <time>', 'repair it after this time: 500ms, 30s, 5m')
    .option('--whole-node', 'process faults: kubelet, kube-proxy and pods of node-N')
    .option('--one-way', 'partition, pod-partition, pod-delay: only from the first group to the others')
    .option('--drop <kinds>', 'link: lose messages of these kinds: AppendEntries', words)
    .option('--messages <kinds>', 'link: apply the other options to these kinds only: "watch pods"', words)
    .option('--block', 'link: lose all messages')
    .option('--delay <time>', 'link, dns, pod-delay, api: delay messages, answers or requests by this time')
    .option('--jitter <time>', 'link: add a random delay of up to this time')
    .option('--loss <rate>', 'link: share of lost messages: 5% or 0.05')
    .option('--duplicate <rate>', 'link: share of datagrams (Raft) that arrive twice')
    .option('--reorder <rate>', 'link: share of datagrams that arrive late, after others')
    .option('--bandwidth <rate>', 'link: limit, for example 64KB/s')
    .option('--fsync-delay <time>', 'disk: delay each sync by this time')
    .option('--full', 'disk: fail writes as if no space was left')
    .option('--skew <time>', 'clock: set it 10s ahead, or -10s behind')
    .option('--answer <what>', 'dns: none, SERVFAIL, NXDOMAIN or wrong (an address where nobody listens)')
    .option('--names <names>', 'dns: only for these names: db,api.example.com', words)
    .option('--count <n>', 'pod: number of pods to delete; api: number of requests to hit', wholeNumber)
    .option('--skip <n>', 'api: let so many matching requests pass first', wholeNumber)
    .option('--user <name>', 'api: only requests of this user')
    .option('--group <name>', 'api: only requests of users in this group')
    .option('--service-account <name>', 'api: only requests of this NAMESPACE/NAME')
    .option('--user-agent <text>', 'api: only requests whose User-Agent begins with this')
    .option('--verbs <verbs>', 'api: only these verbs: update,patch', words)
    .option('--resource <plural>', 'api: only this resource: pods, deployments.apps, widgets/status')
    .option('--namespace <name>', 'api: only requests in this namespace')
    .option('--object-name <name>', 'api: only objects with this name; a final * matches any rest')
    .option('--code <status>', 'api fail: 409, 429 or 500', wholeNumber)
    .option('--retry-after-seconds <n>', 'api fail: Retry-After of the code 429 (default: 1)', wholeNumber)
    .option(
      '--revision <n>',
      'api stale-list: resourceVersion to show (default: the current one)',
      wholeNumber,
    )
    .option('--reason <text>', 'note that is stored with the fault');
  withEngineOptions(inject)
    .addOption(outputOption('table'))
    .addHelpText('after', examples(...injectExamples))
    .action(async (what: string[], options: InjectOptions) => {
      const { engine, kubeconfig, output, reason, ...ofFault } = options;
      const fault = faultOf(what, ofFault);
      const { chaosInject } = host.actions ?? (await import('./chaos.js'));
      await chaosInject(host, data(), { ...options, fault });
    });
}

export function withEngineOptions(command: Command): Command {
  return command
    .option('--engine <address>', 'HOST:PORT of chaos-0, for a cluster that runs elsewhere', address)
    .option('--kubeconfig <file>', 'kubeconfig of that cluster');
}

function words(text: string): string[] {
  return text.split(',').map((word) => word.trim());
}

function address(text: string): { host: string; port: number } {
  const [, host, port] = /^([^:]+):(\d{1,5})$/.exec(text) ?? [];
  if (host === undefined) throw new InvalidArgumentError('HOST:PORT is needed.');
  return { host, port: Number(port) };
}
