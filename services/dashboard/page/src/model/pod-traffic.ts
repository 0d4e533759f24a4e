// Turns observed pod connections (flows) and injected network faults (cuts) into the links and pod warnings
// of the topology diagram.

import type { PodCut } from '@kubelab/chaos';
import type { FlowEndpoint, PodFlow } from '@kubelab/history/pod-flows';
import type { Box } from './boxes.js';
import type { Chart } from './chart.js';
import { type DrawnCurve, drawCurve } from './pod-curves.js';

/** Limit of drawn links. Broken links are kept first, then busy ones. */
const linksMax = 200;

/** A network problem that is shown instead of the pod's API status. */
export interface PodProblem {
  /** Selects the pod's colour. It is 'cut' if an injected network fault targets the pod. */
  readonly tone: 'cut' | 'stalled';
  readonly state: string;
}

/** All flows between two pods, or from a pod to a Service, as one curve. */
export interface PodLink extends DrawnCurve {
  readonly key: string;
  readonly state: 'busy' | 'idle' | 'stalled' | 'cut';
  readonly flows: readonly PodFlow[];
  readonly blockingFault: PodCut | undefined;
  readonly bytesPerSecond: number;
}

const rateOf = (flow: PodFlow) => flow.sentBytesPerSecond + flow.receivedBytesPerSecond;
const podsOf = ({ client, server }: PodFlow) =>
  [client, server].flatMap(({ kind, key }) => (kind === 'pod' ? key : []));

/**
 * Returns the fault that blocks a flow. A flow that still carries traffic is not shown as cut, even if a
 * fault should block it.
 */
function findBlockingFault(flow: PodFlow, networkFaults: readonly PodCut[]): PodCut | undefined {
  const [client, server] = podsOf(flow);
  if (client === undefined || server === undefined) return undefined;
  if (flow.stalled === 0 && flow.receivedBytesPerSecond > 0) return undefined;
  return networkFaults.find((cut) => cut.blocks({ client, server }));
}

/**
 * Marks the targets of faults, and pods that have stalled flows and no working ones. `unresponsivePods` are
 * the pods that do not respond to a kube-proxy.
 */
export function findPodProblems(
  flows: readonly PodFlow[],
  networkFaults: readonly PodCut[],
  unresponsivePods: readonly string[],
): Map<string, PodProblem> {
  const workingPods = new Set(
    flows.filter((flow) => flow.stalled < flow.connections && rateOf(flow) > 0).flatMap(podsOf),
  );
  const stalledFlows = flows.filter(
    (flow) =>
      flow.stalled > 0 && podsOf(flow).length === 2 && findBlockingFault(flow, networkFaults) === undefined,
  );
  const problems = new Map<string, PodProblem>();
  for (const key of [...stalledFlows.flatMap(podsOf), ...unresponsivePods]) {
    if (!workingPods.has(key)) problems.set(key, { tone: 'stalled', state: 'connections stalled' });
  }
  for (const { id, state, targets } of networkFaults) {
    for (const key of targets) problems.set(key, { tone: 'cut', state: `${state} (${id})` });
  }
  return problems;
}

export function buildPodLinks(
  allFlows: readonly PodFlow[],
  networkFaults: readonly PodCut[],
  chart: Chart,
): PodLink[] {
  const boxOf = ({ kind, key }: FlowEndpoint) =>
    kind === 'pod'
      ? chart.pods.get(key)
      : chart.headers.find(({ header }) => header.kind === kind && header.key === key);
  const pairs = new Map<string, { from: Box; to: Box; flows: PodFlow[] }>();
  // Skip healthy connections to Services. They are already drawn, either through a kube-proxy or directly to
  // the pod.
  for (const flow of allFlows.filter(({ server, stalled }) => server.kind === 'pod' || stalled > 0)) {
    const from = boxOf(flow.client);
    const to = boxOf(flow.server);
    if (from === undefined || to === undefined || from === to) continue;
    const key = [flow.client, flow.server]
      .map((end) => `${end.kind}/${end.key}`)
      .sort()
      .join(' ');
    pairs.set(key, { from, to, flows: [...(pairs.get(key)?.flows ?? []), flow] });
  }
  const links = [...pairs].map(([key, { from, to, flows }]) => {
    const blockingFault = flows
      .map((flow) => findBlockingFault(flow, networkFaults))
      .find((candidate) => candidate !== undefined);
    const bytesPerSecond = flows.reduce((sum, flow) => sum + rateOf(flow), 0);
    return {
      key,
      flows,
      blockingFault,
      bytesPerSecond,
      state: stateOf(flows, blockingFault),
      from,
      to,
    };
  });
  const occupiedBoxes: Box[] = [
    ...chart.pods.values(),
    ...chart.headers,
    ...chart.layout.cardsByName.values(),
  ];
  return links
    .sort((a, b) => Number(isBroken(b)) - Number(isBroken(a)) || b.bytesPerSecond - a.bytesPerSecond)
    .slice(0, linksMax)
    .map((link) => ({ ...link, ...drawCurve(link, occupiedBoxes) }));
}

export function isBroken({ state }: Pick<PodLink, 'state'>): boolean {
  return state === 'cut' || state === 'stalled';
}

function stateOf(flows: readonly PodFlow[], cut: PodCut | undefined): PodLink['state'] {
  if (cut !== undefined) return 'cut';
  if (flows.some(({ stalled }) => stalled > 0)) return 'stalled';
  return flows.some((flow) => rateOf(flow) > 0) ? 'busy' : 'idle';
}
