import { findResourceByName } from '@kubelab/api';
import type { ChangeList, ObjectPlace, ObjectRevisions, SpanList } from '@kubelab/history/changes';
import { keyOf } from '@kubelab/history/object-key';
import { connectStore } from '@kubelab/store';
import { addressesOf, type KnownCluster } from '@kubelab/supervisor/cluster';
import { connectFailure } from '@kubelab/supervisor/control';
import { isSampled, type SpanRecord, traceIdOf } from '@kubelab/telemetry';
import { styled, type Terminal, UsageError } from '@kubelab/terminal';
import { withOwnCommands } from '../../cluster/data-directory.js';
import { type HistoryClient, NoHistoryError, withHistory } from '../../cluster/history-client.js';
import { namedObject, parseObjectName } from '../../cluster/named-object.js';
import { requireCluster } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { withWaitNotice } from '../wait-notice.js';
import { historyLines, historyOf, writeOf } from './object-history.js';
import { isUpToDate, type ObjectStates, StoredKey, type StoredState, statesOf } from './object-states.js';
import { collectTraces, treeLines } from './trace-spans.js';
import { wayLines, wayTo } from './trace-way.js';

/** Limit of revisions that are asked of history-0. */
const revisionsMax = 100;
/** Limit of traces that are collected from the components, and of those whose spans are printed. */
const tracesMax = 5;
/** Apiservers report their writes within 200 ms. */
const reportMs = 500;

export interface TraceObjectOptions {
  /** The object as KIND/NAME. */
  readonly object: string;
  readonly namespace: string;
  readonly all: boolean;
  readonly output: 'text' | 'json';
}

interface Inquiry {
  readonly host: CommandHost;
  readonly cluster: KnownCluster;
  readonly options: TraceObjectOptions;
  /** Absent: history-0 is down. */
  readonly history: HistoryClient | undefined;
}

interface Story extends ObjectStates {
  readonly place: ObjectPlace;
  readonly spans: readonly SpanRecord[];
}

/**
 * Prints an object's history: each known revision with its changes, its writer and the reason. Then prints
 * the trace that led to the latest revision.
 */
export async function traceObject(
  host: CommandHost,
  dataDirectory: string,
  options: TraceObjectOptions,
): Promise<number> {
  const { terminal } = host;
  parseObjectName(options.object);
  const cluster = await requireCluster(host.world, dataDirectory);
  const withCommands = (line: string) => withOwnCommands(host, dataDirectory, line);
  const { place, states, before, after, spans } = await withHistory(host, dataDirectory, (history) =>
    storyOf({ host, cluster, options, history }),
  ).catch(async (error: unknown) => {
    if (!(error instanceof NoHistoryError) || !(await isStoreUp(host, cluster))) throw error;
    terminal.progress(withCommands(error.message));
    terminal.progress(
      'Without it, only the revisions of the last minutes are known, and not all of their times.',
    );
    return storyOf({ host, cluster, options, history: undefined });
  });
  const revisions = historyOf(states, spans, place.group === '' && place.resource === 'secrets');
  const traces = traceIdsOf(states)
    .slice(0, tracesMax)
    .map((id) => spans.filter(({ traceId }) => traceId === id));
  if (options.output === 'json') {
    terminal.print(JSON.stringify({ revisions, spans: traces.flat(), missing: { before, after } }, null, 2));
    return 0;
  }
  const lines = [
    ...(before === undefined ? [] : [`(${before})`]),
    ...historyLines(terminal, revisions, host.world.clock.nowMs()),
    ...(after === undefined ? [] : [`(${after})`]),
    '',
    ...wayToRevision(terminal, states, spans).map(withCommands),
    ...(options.all ? traces : []).flatMap((spans) => [
      '',
      ...treeLines(terminal, { spans, silent: [] }, true),
    ]),
  ];
  for (const line of lines) terminal.print(line);
  return 0;
}

/** Explains the latest revision whose trace is known. */
export function wayToRevision(
  terminal: Terminal,
  states: readonly StoredState[],
  spans: readonly SpanRecord[],
): string[] {
  const traced = states.findLast((state) => writeOf(state, spans) !== undefined);
  const write = traced && writeOf(traced, spans);
  const { revision, trace } = states.at(-1) ?? { revision: 0, trace: undefined };
  if (traced !== undefined && write !== undefined)
    return [
      ...wayLines(terminal, `How revision ${traced.revision} came to be`, wayTo(spans, write)),
      ...(traced.revision === revision ? [] : ['Later revisions were not traced.']),
      styled(terminal, 'dim', '--all prints everything that followed from the same causes'),
    ];
  if (isSampled(trace)) return [`The trace of revision ${revision} is not kept.`];
  return [
    `Revision ${revision} was not traced. Each apiserver traces up to 20 changes by clients per second,`,
    "and 1 % of the other requests. 'kubelab trace apply -f FILE' is always traced.",
  ];
}

async function storyOf(inquiry: Inquiry): Promise<Story> {
  const { host } = inquiry;
  const { place, singular } = await withWaitNotice(host, 'the kind of the object', placeOf(inquiry));
  const found = await withWaitNotice(host, 'the revisions', readStates(inquiry, place));
  if (found.states.length === 0) {
    const scope = place.namespace === '' ? '' : ` in namespace ${place.namespace}`;
    throw new UsageError(
      found.isStoreRead
        ? `there is no ${singular} "${place.name}"${scope}`
        : `the store does not answer, and no change of ${singular} "${place.name}"${scope} is kept`,
    );
  }
  return { ...found, place, spans: await withWaitNotice(host, 'the spans', spansOf(inquiry, found.states)) };
}

/** The history can resolve a custom kind even while the API is down, or after its definition was deleted. */
async function placeOf({ host, cluster, options, history }: Inquiry) {
  const { word, name } = parseObjectName(options.object);
  const kept = findResourceByName(word) ? undefined : await history?.ask<ChangeList>('changes', { name });
  const change = kept?.changes.findLast(({ group, resource, kind, namespace }) => {
    const names = [resource, kind.toLowerCase()].flatMap((short) => [short, `${short}.${group}`]);
    return names.includes(word.toLowerCase()) && ['', options.namespace].includes(namespace);
  });
  if (change !== undefined) {
    const { group, resource, namespace, kind } = change;
    return { place: { group, resource, namespace, name }, singular: kind.toLowerCase() };
  }
  const named = { text: options.object, namespace: options.namespace };
  const { kind, namespace } = await namedObject(host.wireContext('kubelab-trace'), cluster, named);
  const { group } = kind.storedAs ?? kind;
  return { place: { group, resource: kind.resource, namespace, name }, singular: kind.singular };
}

async function readStates({ host, cluster, history }: Inquiry, place: ObjectPlace) {
  const ask = async () =>
    (await history?.ask<ObjectRevisions>('revisions', { ...place, limit: revisionsMax })) ?? {
      records: [],
      hasOlder: false,
    };
  const addresses = addressesOf(cluster.cluster, 'etcd-raft');
  const connection = (await isStoreUp(host, cluster))
    ? connectStore(host.wireContext('kubelab-trace'), { addresses, tls: cluster.tls })
    : undefined;
  try {
    const store = connection && new StoredKey(connection, keyOf(place), host.world.clock);
    const current = await store?.read();
    let kept = await ask();
    if (history !== undefined && !isUpToDate(kept, current)) {
      await host.world.timers.sleep(reportMs);
      kept = await ask();
    }
    return { ...(await statesOf({ kept, current, store })), isStoreRead: current !== undefined };
  } finally {
    await connection?.close();
  }
}

async function isStoreUp({ world }: CommandHost, { cluster, tls }: KnownCluster): Promise<boolean> {
  const members = addressesOf(cluster, 'etcd-raft');
  return (await Promise.all(members.map((member) => connectFailure(world, member, tls)))).includes(undefined);
}

/** The components are only asked for the latest traces that history-0 lacks. */
async function spansOf({ host, cluster, history }: Inquiry, states: readonly StoredState[]) {
  const kept = history === undefined ? [] : await keptSpans(history, traceIdsOf(states));
  const lacking = traceIdsOf(states.filter((state) => writeOf(state, kept) === undefined));
  const collected = await collectTraces(host, cluster, lacking.slice(0, tracesMax));
  const all = [...kept, ...collected.flatMap(({ spans }) => spans)];
  return [...new Map(all.map((span) => [span.spanId, span])).values()];
}

async function keptSpans(
  history: HistoryClient,
  traceIds: readonly string[],
): Promise<readonly SpanRecord[]> {
  const { spans, isCut } = await history.ask<SpanList>('spans', { traceIds });
  if (!isCut || traceIds.length === 1) return spans;
  const half = Math.ceil(traceIds.length / 2);
  return [
    ...(await keptSpans(history, traceIds.slice(0, half))),
    ...(await keptSpans(history, traceIds.slice(half))),
  ];
}

/** Returns the sampled traces, the latest first. */
function traceIdsOf(states: readonly StoredState[]): string[] {
  return [
    ...new Set(states.flatMap(({ trace }) => (isSampled(trace) ? (traceIdOf(trace) ?? []) : [])).reverse()),
  ];
}
