import { components } from '@kubelab/supervisor/cluster';
import { withQueries } from '../../cluster/component-queries.js';
import { parseObjectName, resolveNamedObject } from '../../cluster/named-object.js';
import { clusterOf, requireRunning } from '../../cluster/running-cluster.js';
import { requireKnownComponent, type TraceFilter } from '../../features/trace/message-filter.js';
import { describeGaps, readPastMessages } from '../../features/trace/past-messages.js';
import { readPodTraffic } from '../../features/trace/read-pod-traffic.js';
import type { CommandHost } from '../../host/command-host.js';
import { TraceMerger } from './merger.js';
import { followMessages } from './trace-follow.js';

export interface TraceCommand extends Omit<TraceFilter, 'about'> {
  /** KIND/NAME: only messages about this object. */
  readonly object?: string | undefined;
  readonly namespace: string;
}

/**
 * Implements `kubelab trace`: prints the messages between components, similar to tcpdump. Each message
 * appears once.
 */
export async function trace(
  host: CommandHost,
  dataDirectory: string,
  { object, namespace, ...flags }: TraceCommand,
): Promise<void> {
  // Validates KIND/NAME before connecting.
  if (object !== undefined) parseObjectName(object);
  const knownCluster = await clusterOf(host, dataDirectory);
  const specs = components(knownCluster.cluster);
  for (const name of [flags.from, flags.to]) requireKnownComponent(name, specs);
  // `--bodies` implies `--follow`, because components capture message contents only on request.
  const follow = flags.follow || flags.bodies === true;
  if (follow || object !== undefined) await requireRunning(host.world, knownCluster);
  const context = host.createWireContext('kubelab-trace');
  const targetObject =
    object === undefined
      ? undefined
      : await resolveNamedObject(context, knownCluster, { text: object, namespace });
  const filter: TraceFilter = { ...flags, about: targetObject, follow };
  const abortController = new AbortController();
  const { signal } = abortController;
  const merger = new TraceMerger(host, filter, () => abortController.abort());
  const warn = (text: string) => host.terminal.progress(text);
  await withQueries(context, knownCluster, async (queries) => {
    const pod =
      targetObject?.kind.kind === 'Pod' && !filter.bodies
        ? `${targetObject.namespace}/${targetObject.name}`
        : undefined;
    const onRecord = merger.add.bind(merger);
    const trafficReader =
      pod && readPodTraffic({ context, knownCluster, queries, pod, follow, signal, onRecord, warn });
    if (follow) {
      await Promise.all([
        followMessages(host, { context, knownCluster, filter, merger, abortController }),
        trafficReader,
      ]);
      return;
    }
    const [storedMessages] = await Promise.all([readPastMessages(queries, specs, filter), trafficReader]);
    // No component returned its message log, so the cluster may be down.
    if (storedMessages.logs.size === 0) await requireRunning(host.world, knownCluster);
    for (const record of storedMessages.records) merger.add(record);
    merger.flush(true);
    merger.explainNoOutput();
    for (const note of describeGaps(storedMessages, filter, merger.shownSinceMs)) warn(note);
  });
}
