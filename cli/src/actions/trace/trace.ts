import { setMaxListeners } from 'node:events';
import { components } from '@kubelab/supervisor/cluster';
import type { MessageRecord } from '@kubelab/telemetry';
import { ConnectionJoiner } from '@kubelab/telemetry/connections';
import { dialWire, type WireClient } from '@kubelab/wire';
import type { Timer, World } from '@kubelab/world';
import { namedObject, parseObjectName } from '../../cluster/named-object.js';
import { clusterOf, requireRunning } from '../../cluster/running-cluster.js';
import { readFeed } from '../../features/trace/component-feed.js';
import { connectionMatches, unseenConnections } from '../../features/trace/connection-filter.js';
import {
  hidesRoutine,
  matches,
  requireKnown,
  type TraceFilter,
} from '../../features/trace/message-filter.js';
import { records } from '../../features/trace/message-records.js';
import { PassingMessages } from '../../features/trace/passing-messages.js';
import { isTraffic } from '../../features/trace/pod-traffic.js';
import { readPodTraffic } from '../../features/trace/read-pod-traffic.js';
import { RoutineMessages, routineName } from '../../features/trace/routine-messages.js';
import type { CommandHost } from '../../host/command-host.js';
import { BodyPrinter, formatRecord } from './message-lines.js';

/** How long records wait, so that those of several components are printed in order of time. */
const settleMs = 150;
/** With `--bodies`, a request waits this long for its answer. A later answer repeats the request. */
const answerMs = 600;
const heldMax = 50_000;
/**
 * If nothing matches the filter for this time, prints which messages there are, and
 * again when there are new kinds.
 */
const silentMs = 3_000;
/** If no component is connected for this time, the cluster has ended. A killed component is back sooner. */
const goneMs = 5_000;
const goneLookMs = 500;

export interface TraceCommand extends Omit<TraceFilter, 'about'> {
  /** KIND/NAME: only messages about this object. */
  readonly object?: string | undefined;
  readonly namespace: string;
}

/**
 * Prints the messages between components, similar to tcpdump. Each message appears once: as the sender
 * reports it, or the receiver if the sender is not a component.
 */
export async function trace(
  host: CommandHost,
  dataDirectory: string,
  { object, namespace, ...given }: TraceCommand,
): Promise<void> {
  if (object !== undefined) parseObjectName(object);
  const known = await clusterOf(host, dataDirectory);
  const { cluster, tls } = known;
  const specs = components(cluster);
  for (const name of [given.from, given.to]) requireKnown(name, specs);
  await requireRunning(host.world, known);
  const context = host.wireContext('kubelab-trace');
  const about =
    object === undefined ? undefined : await namedObject(context, known, { text: object, namespace });
  const filter: TraceFilter = { ...given, about, follow: given.follow || given.bodies === true };
  const stop = new AbortController();
  // Lifts the listener limit, because the streams of all components share this signal.
  setMaxListeners(0, stop.signal);
  const merger = new Merger(host, filter, {
    components: new Set(specs.map(({ name }) => name)),
    done: () => stop.abort(),
  });
  host.onInterrupt(async () => stop.abort());
  if (filter.follow && hidesRoutine(filter))
    host.terminal.progress(`${routineName} are hidden; --all shows them`);
  const clients = specs.map((spec) => dialWire(context, { addresses: [spec.listen], tls, to: spec.name }));
  const take = (head: unknown) => {
    const all = records(head);
    // Messages between the start of this command and that of its stream were not captured.
    for (const record of all) if (!filter.bodies || 'content' in record) merger.add(record);
    return Math.max(0, ...all.map(({ timeMs }) => timeMs));
  };
  const sinceMs = filter.follow ? host.world.clock.nowMs() : 0;
  const contentsOf = filter.bodies ? specs.map(({ name }) => name) : undefined;
  const feed = {
    method: 'debug.messages',
    contentsOf,
    sinceMs,
    forever: filter.follow,
    signal: stop.signal,
    take,
  };
  const readers = clients.map((client) => readFeed(host.world.timers, client, feed));
  if (about?.kind.kind === 'Pod' && !filter.bodies) {
    // The current state comes after the stored messages.
    if (!filter.follow) await Promise.all(readers);
    readers.push(
      readPodTraffic({
        ...feed,
        context,
        known,
        pod: `${about.namespace}/${about.name}`,
        clientOf: (kind) => clients[specs.findIndex((spec) => spec.kind === kind)],
        take: (record) => merger.add(record),
        warn: (text) => host.terminal.progress(text),
      }),
    );
  }
  const flush = host.world.timers.setInterval(() => merger.flush(false), settleMs / 2);
  const hint = host.world.timers.setInterval(() => merger.explainSilence(), silentMs);
  const end = whenAllAreGone(host.world, clients, () => {
    if (filter.follow) host.terminal.progress('no component is responding: the cluster has stopped');
    stop.abort();
  });
  await Promise.all(readers);
  end.cancel();
  hint.cancel();
  flush.cancel();
  merger.flush(true);
  if (!filter.follow) merger.explainSilence();
  await Promise.all(clients.map((client) => client.close()));
}

/** Calls `ended` when no client has been connected for a while. */
function whenAllAreGone({ clock, timers }: World, clients: readonly WireClient[], ended: () => void): Timer {
  let seenMs = clock.monotonicMs();
  const look = timers.setInterval(() => {
    if (clients.some(({ connected }) => connected)) seenMs = clock.monotonicMs();
    if (clock.monotonicMs() - seenMs < goneMs) return;
    look.cancel();
    ended();
  }, goneLookMs);
  return look;
}

/**
 * Sorts the records of all components by time and prints those that match the filter. With a limit, prints
 * the first matches when following, otherwise the latest stored ones.
 */
export class Merger {
  readonly #host: Pick<CommandHost, 'world' | 'terminal'>;
  readonly #filter: TraceFilter;
  readonly #components: ReadonlySet<string>;
  readonly #done: () => void;
  readonly #passing = new PassingMessages();
  readonly #routine = new RoutineMessages();
  readonly #bodies = new BodyPrinter();
  readonly #connections = new ConnectionJoiner();
  #held: MessageRecord[] = [];
  #printed = 0;
  /** Whether a message matched the filter, but was not printed because it is routine. */
  #hidden = false;
  #hint = '';

  constructor(
    host: Pick<CommandHost, 'world' | 'terminal'>,
    filter: TraceFilter,
    { components, done }: { readonly components: ReadonlySet<string>; readonly done: () => void },
  ) {
    this.#host = host;
    this.#filter = filter;
    this.#components = components;
    this.#done = done;
  }

  add(record: MessageRecord): void {
    if (isTraffic(record)) {
      if (matches(record, { ...this.#filter, about: undefined })) this.#held.push(record);
      return;
    }
    if (record.direction !== 'send' && this.#components.has(record.from)) return;
    this.#passing.add(record);
    this.#routine.observe(record);
    if (this.#connections.add(record, this.#host.world.clock.monotonicMs())) return;
    const kept = this.#filter.bodies ? this.#bodies.keep(record) : record;
    if (matches(record, this.#filter)) this.#held.push(kept);
    if (this.#held.length > heldMax) this.#overflow();
  }

  explainSilence(): void {
    if (this.#printed > 0 || this.#held.some((record) => this.#shows(record))) return;
    const hint = this.#whySilent();
    if (hint !== this.#hint) this.#host.terminal.progress(hint);
    this.#hint = hint;
  }

  #whySilent(): string {
    const { follow, about } = this.#filter;
    if (about?.kind.kind === 'Service') return `no connection${follow ? ' yet' : ''}. ${unseenConnections}`;
    if (this.#hidden || this.#held.length > 0)
      return follow ? 'no other messages yet' : `there were only ${routineName}; --all shows them`;
    return `no message matches${follow ? ' yet' : ''}; ${this.#passing.hint(this.#filter)}`;
  }

  #shows(record: MessageRecord): boolean {
    return isTraffic(record) || !this.#routine.hides(record, this.#filter);
  }

  #overflow(): void {
    if (this.#wantsLatest)
      this.#held = inOrder(this.#held.filter((record) => this.#shows(record))).slice(-heldMax / 2);
    else this.flush(true);
  }

  /** With a limit and without `follow`, printing waits for the end, when the latest records are known. */
  get #wantsLatest(): boolean {
    return !this.#filter.follow && this.#filter.limit !== undefined;
  }

  flush(all: boolean): void {
    const nowMs = all ? Number.POSITIVE_INFINITY : this.#host.world.clock.monotonicMs();
    for (const record of this.#connections.take(nowMs))
      if (connectionMatches(record, this.#filter)) this.#held.push(record);
    if (this.#wantsLatest) {
      if (!all) return;
      this.#held = inOrder(this.#held.filter((record) => this.#shows(record))).slice(
        -(this.#filter.limit ?? 0),
      );
    }
    const settled = all
      ? Number.POSITIVE_INFINITY
      : this.#host.world.clock.nowMs() - (this.#filter.bodies ? answerMs : settleMs);
    const ready = inOrder(this.#held.filter((record) => record.timeMs <= settled));
    this.#held = this.#held.filter((record) => record.timeMs > settled);
    const shown = ready.filter((record) => this.#shows(record));
    this.#hidden ||= shown.length < ready.length;
    for (const record of shown) {
      if (this.#printed >= (this.#filter.limit ?? Number.POSITIVE_INFINITY)) return;
      const { terminal } = this.#host;
      const { output } = this.#filter;
      const lines = this.#bodies.linesOf(terminal, record, output) ?? [
        output === 'json' ? JSON.stringify(record) : formatRecord(terminal, record),
      ];
      if (lines.length === 0) continue;
      for (const line of lines) terminal.print(line);
      this.#printed += 1;
      if (this.#printed === this.#filter.limit) this.#done();
    }
  }
}

function inOrder(records: readonly MessageRecord[]): MessageRecord[] {
  return [...records].sort((a, b) => a.timeMs - b.timeMs);
}
