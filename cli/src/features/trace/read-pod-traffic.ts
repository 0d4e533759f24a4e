import { ApiError, type Pod, podKind } from '@kubelab/api';
import { labelMatcher } from '@kubelab/api/label-selector';
import { activePodCuts, chaosMethods, type FaultRecord, type PodCut } from '@kubelab/chaos';
import { type ObservedPod, type SocketsAnswer, socketSampleMs } from '@kubelab/history/sockets';
import { withApiClient } from '@kubelab/supervisor/api-client';
import type { KnownCluster } from '@kubelab/supervisor/cluster';
import { noBytes, type WireClient, type WireContext, WireError } from '@kubelab/wire';
import { aborted } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import { PodTraffic, type TrafficRecord } from './pod-traffic.js';

const deadlineMs = 3_000;
const noArguments = { head: {}, payload: noBytes };

interface PodTrafficOptions {
  readonly context: WireContext;
  readonly known: KnownCluster;
  /** Returns undefined if the cluster has no such component. */
  readonly clientOf: (kind: 'history' | 'chaos') => WireClient | undefined;
  /** `NAMESPACE/NAME` */
  readonly pod: string;
  readonly forever: boolean;
  readonly signal: AbortSignal;
  readonly take: (record: TrafficRecord) => void;
  /** Called once for each kind of evidence that is missing. */
  readonly warn: (text: string) => void;
}

/** Reports a pod's current flows and cuts. With `forever`, it then reports changes until `signal` aborts. */
export async function readPodTraffic(options: PodTrafficOptions): Promise<void> {
  const { pod, forever, signal, take, warn } = options;
  const { clock, timers } = options.context.world;
  const traffic = new PodTraffic(pod);
  const warned = new Set<string>();
  const missing = (text: string) => (error: unknown) => {
    if (signal.aborted) return undefined;
    if (!(error instanceof WireError || error instanceof ApiError)) throw error;
    if (!warned.has(text)) warn(`${text}: ${error.message}`);
    warned.add(text);
    return undefined;
  };
  let cuts: readonly PodCut[] = [];
  while (!signal.aborted) {
    const [pods = [], latestCuts] = await Promise.all([
      readSockets(options).catch(missing('pod sockets are not observed')),
      readCuts(options).catch(missing('active faults are unknown')),
    ]);
    if (signal.aborted) return;
    cuts = latestCuts ?? cuts;
    for (const record of traffic.changes({ timeMs: clock.nowMs(), pods, cuts })) take(record);
    if (!forever) return;
    await timers.sleep(socketSampleMs, signal).catch(() => aborted(signal));
  }
}

async function readSockets({ clientOf, signal }: PodTrafficOptions): Promise<readonly ObservedPod[]> {
  const history = clientOf('history');
  if (history === undefined) throw new WireError('unavailable', 'this cluster has no history-0');
  const { payload } = await history.request('history.sockets', noArguments, { deadlineMs, signal });
  const { pods }: SocketsAnswer = JSON.parse(new TextDecoder().decode(payload));
  return pods;
}

async function readCuts({ clientOf, context, known, signal }: PodTrafficOptions): Promise<PodCut[]> {
  const response = await clientOf('chaos')?.request(chaosMethods.list, noArguments, { deadlineMs, signal });
  const { faults } = propertiesOf(response?.head);
  const records: readonly FaultRecord[] = Array.isArray(faults) ? faults : [];
  // Most faults concern no pods, and need no list of them.
  if (activePodCuts(records, [], labelMatcher).length === 0) return [];
  const { items } = await withApiClient(context, known, (client) =>
    client.for<Pod>(podKind).list({}, { signal, deadlineMs }),
  );
  const pods = items.map(({ metadata: { namespace = '', name, uid = '', labels = {} }, spec }) => ({
    namespace,
    name,
    uid,
    labels,
    node: spec?.nodeName ?? '',
  }));
  return activePodCuts(records, pods, labelMatcher);
}
