import { UsageError } from '@kubelab/terminal';
import { InvalidArgumentError } from 'commander';
import type { ActionHost } from '../actions/action-host.js';
import { resolveNamespace, resolveObjectNamespace } from '../features/kubeconfig/chosen-namespace.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';
import { parseDurationMs, parseWholeNumber } from '../host/option-values.js';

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

export const addTraceCommand: AddCommand<ActionHost> = (program, host, getDataDirectory, withExitCode) => {
  const command = program
    .command('trace')
    .description('show messages between components, or the history of the object KIND/NAME')
    .argument('[object]', 'show each change to this object (such as deployment/web), who made it and why')
    .option('-f, --follow', 'show new messages until Ctrl-C', false)
    .option(
      '--bodies',
      'like --follow, but with the body, response and effect of each message; secrets are redacted',
      false,
    )
    .option(
      '--from <component>',
      'only messages from this component (a name or a kind: etcd-raft-0, etcd-raft)',
    )
    .option('--to <component>', 'only messages to this component')
    .option('--kind <text>', 'only messages whose kind contains the text: AppendEntries, store.txn, MODIFIED')
    .option('--about <object>', 'only messages about this object, given as KIND/NAME')
    .option('--limit <n>', 'show the latest n messages; with --follow, exit after n', parseWholeNumber)
    .option('-n, --namespace <name>', "namespace of the object (default: kubectl's current namespace)")
    .option(
      '--all',
      "include routine messages (leases, heartbeats, health checks, kubelab's own requests); for an object, show every span",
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
      async (object: string | undefined, flags: Omit<TraceOptions, 'namespace'> & { namespace?: string }) => {
        // When following, the object may not exist yet, so it is not looked up to determine the namespace.
        const lookupObject = object ?? (flags.follow || flags.bodies ? undefined : flags.about);
        const namespace = await resolveObjectNamespace(
          host,
          getDataDirectory(),
          flags.namespace,
          lookupObject ? [lookupObject] : [],
        );
        const options = { ...flags, namespace };
        if (object === undefined) {
          const { trace } = host.preloadedActions ?? (await import('../actions/trace/trace.js'));
          return trace(host, getDataDirectory(), { ...options, object: options.about });
        }
        if (options.bodies)
          throw new UsageError(`--bodies shows new messages; try --bodies --about ${object}`, 2);
        const { traceObject } = host.preloadedActions ?? (await import('../actions/trace/trace-object.js'));
        return withExitCode(traceObject(host, getDataDirectory(), { object, ...options }));
      },
    );
  addApplyCommand(command, host, getDataDirectory, withExitCode);
  addRecordingCommands(command, host, getDataDirectory, withExitCode);
};

const addApplyCommand: AddCommand<ActionHost> = (command, host, getDataDirectory, withExitCode) => {
  command
    .command('apply')
    .description('apply manifests, wait until the objects are ready, and show what each component did')
    .requiredOption('-f, --filename <file>', 'manifest file; - reads standard input')
    .option('--timeout <seconds>', 'how long to wait', parseWholeNumber, 60)
    .option(
      '-n, --namespace <name>',
      "namespace for objects that specify none (default: kubectl's current namespace)",
    )
    .option('--all', 'show every span, including Raft, admission, Events and no-op work', false)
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
      const { traceApply } = host.preloadedActions ?? (await import('../actions/trace/trace-apply.js'));
      const namespace = await resolveNamespace(host, getDataDirectory(), options.namespace);
      await withExitCode(
        traceApply(host, getDataDirectory(), { ...options, namespace, file, timeoutMs: timeout * 1_000 }),
      );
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

const addRecordingCommands: AddCommand = (command, host, getDataDirectory, withExitCode) => {
  command
    .command('record')
    .description(
      'record component messages, Raft states, spans and faults to a file (compressed if named *.gz)',
    )
    .argument('<file>', 'file to write; holds up to 100 MiB of text')
    .option(
      '--duration <time>',
      'how long to record, such as 60s or 5m (default: until Ctrl-C)',
      parseDurationMs,
    )
    .addHelpText('after', examples('kubelab trace record /tmp/failover.ndjson.gz --duration 60s'))
    .action(async (file: string, { duration: durationMs }: { duration?: number }) => {
      requireRealCluster(host);
      const { traceRecord } = await import('../actions/trace/trace-record.js');
      await withExitCode(traceRecord(host, getDataDirectory(), { path: host.resolvePath(file), durationMs }));
    });
  command
    .command('replay')
    .description('print the messages in a recording; without a filter, also print state changes')
    .argument('<file>', "a file from 'trace record' or 'npm run sim -- --seed N --record FILE'")
    .option('--speed <factor>', '2x is twice the original speed; max prints without pauses', parseSpeed, 1)
    .option('--from <component>', 'only messages from this component (a name or a kind)')
    .option('--to <component>', 'only messages to this component')
    .option('--kind <text>', 'only messages whose kind contains the text')
    .option('--all', 'include routine messages (leases, heartbeats, health checks)', false)
    .option('--limit <n>', 'exit after n messages', parseWholeNumber)
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab trace replay /tmp/failover.ndjson.gz --speed 2x',
        'kubelab trace replay /tmp/failover.ndjson.gz --speed max --kind AppendEntries -o json',
      ),
    )
    .action(async (file: string, options: ReplayCommandOptions) => {
      requireRealCluster(host);
      const { traceReplay } = await import('../actions/trace/trace-replay.js');
      await withExitCode(traceReplay(host, { ...options, path: host.resolvePath(file) }));
    });
};

function requireRealCluster({ simulatedCluster }: ActionHost): void {
  if (simulatedCluster !== undefined)
    throw new UsageError(
      "recording is not needed in a browser tab: 'Rewind' and 'Copy a link' replay the whole run",
      2,
    );
}

function parseSpeed(text: string): number {
  if (text === 'max') return Number.POSITIVE_INFINITY;
  const factor = Number(/^(\d+(?:\.\d+)?)x?$/.exec(text)?.[1] ?? 0);
  if (factor <= 0) throw new InvalidArgumentError('expected a factor such as 2x or 0.5x, or max.');
  return factor;
}
