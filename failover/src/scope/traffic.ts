/** Lets the kubelets measure the traffic of the application's pods, and names the workloads at both ends. */
import { type Node, nodeKind, objectPath, type Pod } from '@kubelab/api';
import { type PodTraffic, type TrafficFlow, trafficPath } from '@kubelab/history/sockets';
import { createObserve, describeFailure } from '../evidence/observe.js';
import { loadPortLookup } from '../run/recovery.js';
import type { Session } from '../session.js';
import type { Link, Traffic } from './call-graph.js';
import { clientName } from './contract.js';
import type { Inventory } from './inventory.js';
import { findDestinations, type Network } from './routes.js';

export async function measureTraffic(session: Session, inventory: Inventory, client?: Pod): Promise<Traffic> {
  const callers = [...inventory.members, ...(client ? [{ pod: client, workload: clientName }] : [])];
  const nodes = new Set(callers.flatMap(({ pod }) => pod.spec?.nodeName ?? []));
  const reports = (await Promise.all([...nodes].map((node) => measureNode(session, node)))).flat();
  const flowsByUid = new Map<string | undefined, readonly TrafficFlow[]>(
    reports.map(({ uid, flows }) => [uid, flows]),
  );
  const observe = createObserve(session.signal, session.warn);
  const network = await observe("The nodes' addresses and ports", () => readNetwork(session, inventory));
  if (network === undefined) return { links: [], unobserved: callers.map(({ workload }) => workload) };
  const links = callers.flatMap(({ pod, workload: from }) =>
    (flowsByUid.get(pod.metadata.uid) ?? []).flatMap(({ peerAddress, port, segments }): Link[] =>
      findDestinations(network, peerAddress, port).map(({ workload: to, node }, _, all) => ({
        from,
        to,
        port,
        segments,
        isShared: all.length > 1,
        isNodeLocal: node !== undefined && node === pod.spec?.nodeName,
      })),
    ),
  );
  return {
    links,
    unobserved: callers
      .filter(({ pod }) => !flowsByUid.has(pod.metadata.uid))
      .map(({ workload }) => workload),
  };
}

async function readNetwork(session: Session, inventory: Inventory): Promise<Network> {
  const { items: nodes } = await session.api.for<Node>(nodeKind).list();
  const nodeAddresses = nodes.flatMap(({ status }) => status?.addresses ?? []).map(({ address }) => address);
  const hostPods = inventory.members.filter(({ pod }) => pod.spec?.hostNetwork).map(({ pod }) => pod);
  const portsOf = hostPods.length === 0 ? undefined : await loadPortLookup(session);
  const listeningPorts = new Map(hostPods.map((pod) => [pod.metadata.uid, portsOf?.(pod) ?? []]));
  return { ...inventory, nodeAddresses, listeningPorts };
}

async function measureNode({ api, signal, warn }: Session, node: string): Promise<PodTraffic[]> {
  const path = `${objectPath(nodeKind, undefined, node)}/proxy${trafficPath}`;
  try {
    const { code, body } = await api.transport.request({ method: 'GET', path, signal });
    if (code === 200) return JSON.parse(new TextDecoder().decode(body));
    warn(`The traffic on ${node} could not be measured: its kubelet responded with status ${code}.`);
  } catch (error) {
    signal.throwIfAborted();
    warn(`The traffic on ${node} could not be measured: ${describeFailure(error)}`);
  }
  return [];
}
