import { UsageError } from '@kubelab/terminal';
import { InvalidArgumentError } from 'commander';
import type { ActionHost } from '../actions/action-host.js';
import { chosenNamespace, namespaceOfObject } from '../features/kubeconfig/chosen-namespace.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';
import { duration, wholeNumber } from '../host/option-values.js';

interface TraceOptions {
  readonly follow: boolean;
  readonly bodies: boolean;
  readonly from?: string;
  readonly to?: string;
  readonly kind?: string;
  readonly about?: string;
  readonly limit?: number;
  readonly namespace?: string;
  readonly all: boolean;
  readonly output: 'text' | 'json';
}

interface ApplyOptions {
  readonly filename: string;
  readonly timeout: number;
  readonly namespace: string;
  readonly all: boolean;
  readonly output: 'text' | 'json';
}

export const addTrace: AddCommand<ActionHost> = (program, host, data, withCode) => {
  const command = program
    .command('trace')
    .description('show messages between components; with KIND/NAME, the history of that object')
    .argument('[object]', 'for example deployment/web: each change, its author and its cause')
    .option('-f, --follow', 'show new messages until Ctrl-C', false)
    .option(
      '--bodies',
      'like --follow, with the content, answer and effect of each message; no secrets',
      false,
    )
    .option(
      '--from <component>',
      'only messages from this component (a name or a kind: etcd-raft-0, etcd-raft)',
    )
    .option('--to <component>', 'only messages to this component')
    .option('--kind <text>', 'only messages whose kind contains the text: AppendEntries, store.txn, MODIFIED')
    .option('--about <object>', 'only messages that name this object, as KIND/NAME')
    .option('--limit <n>', 'show the latest n messages; with --follow, end after n', wholeNumber)
    .option('-n, --namespace <name>', "namespace of the object (default: that of kubectl's context)")
    .option(
      '--all',
      "include routine messages (leases, heartbeats, health checks, kubelab's own questions); for an object, every span of its traces",
      false,
    )
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab trace --follow --from scheduler',
        'kubelab trace --follow --about deployment/web',
        'kubelab trace --bodies --from scheduler',
        'kubelab trace -f --kind AppendEntries -o json',
        'kubelab trace apply -f examples/echo.yaml',
        'kubelab trace deployment/echo',
        'kubelab trace record /tmp/failover.ndjson.gz --duration 60s',
        'kubelab trace replay /tmp/failover.ndjson.gz --speed 2x --kind AppendEntries',
      ),
    )
    .action(
      async (object: string | undefined, given: Omit<TraceOptions, 'namespace'> & { namespace?: string }) => {
        // A followed object may not exist yet, so its absence says nothing about its namespace.
        const named = object ?? (given.follow || given.bodies ? undefined : given.about);
        const namespace = await namespaceOfObject(host, data(), given.namespace, named ? [named] : []);
        const options = { ...given, namespace };
        if (object === undefined) {
          const { trace } = host.actions ?? (await import('../actions/trace/trace.js'));
          return trace(host, data(), { ...options, object: options.about });
        }
        if (options.bodies)
          throw new UsageError(`--bodies shows new messages; try --bodies --about ${object}`, 2);
        const { traceObject } = host.actions ?? (await import('../actions/trace/trace-object.js'));
        return withCode(traceObject(host, data(), { object, ...options }));
      },
    );
  addApply(command, host, data, withCode);
  addRecording(command, host, data, withCode);
};

const addApply: AddCommand<ActionHost> = (command, host, data, withCode) => {
  command
    .command('apply')
    .description('apply manifests, wait until they are ready, and show the work of each component')
    .requiredOption('-f, --filename <file>', 'file with manifests; - reads standard input')
    .option('--timeout <seconds>', 'how long to wait', wholeNumber, 60)
    .option(
      '-n, --namespace <name>',
      "namespace for manifests without one (default: that of kubectl's context)",
    )
    .option('--all', 'show every span: Raft, admission, Events, and work without effect', false)
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab trace apply -f examples/echo.yaml',
        'kubectl create deployment web --image=kubelab/echo --dry-run=client -o yaml | kubelab trace apply -f -',
        'kubelab trace apply -f examples/echo.yaml -o json | jq ".[].name"',
      ),
    )
    .action(async ({ filename: file, timeout, ...options }: ApplyOptions) => {
      const { traceApply } = host.actions ?? (await import('../actions/trace/trace-apply.js'));
      const namespace = await chosenNamespace(host, data(), options.namespace);
      await withCode(traceApply(host, data(), { ...options, namespace, file, timeoutMs: timeout * 1_000 }));
    });
};

interface ReplayCommandOptions {
  readonly speed: number;
  readonly from?: string;
  readonly to?: string;
  readonly kind?: string;
  readonly all: boolean;
  readonly limit?: number;
  readonly output: 'text' | 'json';
}

const addRecording: AddCommand = (command, host, data, withCode) => {
  command
    .command('record')
    .description('record messages, states, spans and faults of the cluster in a file (.gz: compressed)')
    .argument('<file>', 'at most 100 MiB of text')
    .option('--duration <time>', 'time to record, for example 60s or 5m; without it, until Ctrl-C', duration)
    .addHelpText('after', examples('kubelab trace record /tmp/failover.ndjson.gz --duration 60s'))
    .action(async (file: string, { duration: durationMs }: { duration?: number }) => {
      requireFiles(host);
      const { traceRecord } = await import('../actions/trace/trace-record.js');
      await withCode(traceRecord(host, data(), { path: host.resolvePath(file), durationMs }));
    });
  command
    .command('replay')
    .description('print a recording; without a filter, changes of state are included')
    .argument('<file>', "recording of 'trace record' or 'npm run sim -- --seed N --record FILE'")
    .option('--speed <factor>', '2x is twice the original speed; max prints without pauses', speed, 1)
    .option('--from <component>', 'only messages from this component (a name or a kind)')
    .option('--to <component>', 'only messages to this component')
    .option('--kind <text>', 'only messages whose kind contains the text')
    .option('--all', 'include routine messages (leases, heartbeats, health checks)', false)
    .option('--limit <n>', 'end after n messages', wholeNumber)
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab trace replay /tmp/failover.ndjson.gz --speed 2x',
        'kubelab trace replay /tmp/failover.ndjson.gz --speed max --kind AppendEntries -o json',
      ),
    )
    .action(async (file: string, options: ReplayCommandOptions) => {
      requireFiles(host);
      const { traceReplay } = await import('../actions/trace/trace-replay.js');
      await withCode(traceReplay(host, { ...options, path: host.resolvePath(file) }));
    });
};

function requireFiles({ simulatedCluster }: ActionHost): void {
  if (simulatedCluster !== undefined)
    throw new UsageError(
      "a browser tab needs no recording: 'Rewind' and 'Copy a link' repeat its whole run",
      2,
    );
}

function speed(text: string): number {
  if (text === 'max') return Number.POSITIVE_INFINITY;
  const factor = Number(/^(\d+(?:\.\d+)?)x?$/.exec(text)?.[1] ?? 0);
  if (factor <= 0) throw new InvalidArgumentError('a factor like 2x or 0.5x, or max, is needed.');
  return factor;
}
