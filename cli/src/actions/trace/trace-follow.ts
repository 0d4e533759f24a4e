import { setMaxListeners } from 'node:events';
import { debugMethods } from '@kubelab/component/methods';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import type { MessageRecord } from '@kubelab/telemetry';
import { dialWire, type QueryTarget, type WireContext } from '@kubelab/wire';
import { readFeed } from '../../features/trace/component-feed.js';
import { LiveMessages } from '../../features/trace/live-messages.js';
import { hidesRoutine, type TraceFilter } from '../../features/trace/message-filter.js';
import { routineHiddenNote } from '../../features/trace/routine-messages.js';
import type { CommandHost } from '../../host/command-host.js';
import { reorderWindowMs, type TraceMerger } from './merger.js';

/**
 * While no message matches the filter, a hint that lists the observed message kinds is refreshed at this
 * interval.
 */
const noMatchHintIntervalMs = 3_000;
/**
 * If no component is connected for this time, the cluster has stopped. Restarting a killed component takes
 * less time than this.
 */
const clusterStoppedAfterMs = 5_000;

interface FollowOptions {
  readonly context: WireContext;
  readonly knownCluster: KnownCluster;
  readonly filter: TraceFilter;
  readonly merger: TraceMerger;
  readonly abortController: AbortController;
}

/**
 * Implements `kubelab trace --follow`: prints new messages between components until `abortController` aborts,
 * or the cluster stops.
 */
export async function followMessages(
  host: CommandHost,
  { context, knownCluster, filter, merger, abortController }: FollowOptions,
): Promise<void> {
  const { clock, timers } = host.world;
  const { terminal } = host;
  // Lifts the listener limit, because the streams of all components share this signal.
  setMaxListeners(0, abortController.signal);
  host.onInterrupt(async () => abortController.abort());
  if (hidesRoutine(filter)) terminal.progress(routineHiddenNote);
  const targets = components(knownCluster.cluster).map(({ name, listen }) => ({
    name,
    client: dialWire(context, { addresses: [listen], tls: knownCluster.tls, to: name }),
  }));
  const componentNames = targets.map(({ name }) => name);
  const liveMessages = new LiveMessages(componentNames);
  const feedOptions = {
    method: debugMethods.messages,
    requestAfter: (since: number) => ({ since, ...(filter.bodies && { contentsOf: componentNames }) }),
    sinceMs: clock.nowMs(),
    signal: abortController.signal,
  };
  const readers = targets.map(({ name, client }) => {
    const onBatch = (batch: readonly MessageRecord[]) => {
      // With --bodies, skips messages without content. They were sent before the stream opened and enabled
      // content capture.
      for (const record of liveMessages.select(name, batch))
        if (!filter.bodies || 'content' in record) merger.add(record);
      // `readFeed` resumes from this time after a reconnect.
      return Math.max(0, ...batch.map(({ timeMs }) => timeMs));
    };
    return readFeed(timers, client, { onBatch, ...feedOptions });
  });
  const checkConnections = createConnectionMonitor(targets, {
    lost: (name) => {
      for (const record of liveMessages.takeUnreported(name)) merger.add(record);
      terminal.progress(`${name} is not responding; any messages that it still sends are missing`);
    },
    back: (name) => terminal.progress(`${name} is responding again`),
  });
  let connectedAtMs = clock.monotonicMs();
  const flushTimer = timers.setInterval(() => {
    checkConnections();
    merger.flush(false);
    if (targets.some(({ client }) => client.connected)) connectedAtMs = clock.monotonicMs();
    if (abortController.signal.aborted || clock.monotonicMs() - connectedAtMs < clusterStoppedAfterMs) return;
    terminal.progress('no component is responding: the cluster has stopped');
    abortController.abort();
  }, reorderWindowMs / 2);
  const hintTimer = timers.setInterval(() => merger.explainNoOutput(), noMatchHintIntervalMs);
  await Promise.all(readers);
  hintTimer.cancel();
  flushTimer.cancel();
  merger.flush(true);
  await Promise.all(targets.map(({ client }) => client.close()));
}

/**
 * Returns a function to call periodically. It reports a lost connection one call later, so that records from
 * the component's peers arrive first.
 */
function createConnectionMonitor(
  targets: readonly QueryTarget[],
  listeners: Record<'lost' | 'back', (name: string) => void>,
): () => void {
  const connectionStates = new Map<string, 'connected' | 'failing' | 'lost'>();
  return () => {
    for (const { name, client } of targets) {
      const state = connectionStates.get(name);
      if (client.connected) {
        connectionStates.set(name, 'connected');
        if (state === 'lost') listeners.back(name);
      } else if (state === 'failing') {
        connectionStates.set(name, 'lost');
        listeners.lost(name);
      } else if (state === 'connected' || (state === undefined && client.dialFailures > 0)) {
        connectionStates.set(name, 'failing');
      }
    }
  };
}
