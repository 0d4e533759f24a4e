/** Lets the kubelets measure the traffic of the application's pods, and names the workloads at both ends. */
import { ApiError, nodeKind, objectPath, type Pod } from '@kubelab/api';
import { type PodTraffic, type TrafficFlow, trafficPath } from '@kubelab/history/sockets';
import type { Session } from '../session.js';
import type { Link, Traffic } from './call-graph.js';
import { clientName } from './contract.js';
import { type Inventory, workloadsBehind } from './inventory.js';

export async function measureTraffic(session: Session, inventory: Inventory, client?: Pod): Promise<Traffic> {
  const callers = [...inventory.members, ...(client ? [{ pod: client, workload: clientName }] : [])];
  const nodes = new Set(callers.flatMap(({ pod }) => pod.spec?.nodeName ?? []));
  const reports = (await Promise.all([...nodes].map((node) => measureNode(session, node)))).flat();
  const flowsByUid = new Map<string | undefined, readonly TrafficFlow[]>(
    reports.map(({ uid, flows }) => [uid, flows]),
  );
  const links = callers.flatMap(({ pod, workload: from }) =>
    (flowsByUid.get(pod.metadata.uid) ?? []).flatMap(({ peerAddress, port, segments }): Link[] =>
      workloadsAt(inventory, peerAddress).map((to, _, all) => ({
        from,
        to,
        port,
        segments,
        isShared: all.length > 1,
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

/** Callers of a headless Service connect to a pod's own address. */
function workloadsAt(inventory: Inventory, address: string): string[] {
  const service = inventory.services.find(({ spec }) => spec?.clusterIPs?.includes(address));
  if (service !== undefined) return workloadsBehind(inventory, service);
  return inventory.members
    .filter(({ pod }) => !pod.spec?.hostNetwork && pod.status?.podIPs?.some(({ ip }) => ip === address))
    .map(({ workload }) => workload);
}

async function measureNode({ api, signal, warn }: Session, node: string): Promise<PodTraffic[]> {
  const path = `${objectPath(nodeKind, undefined, node)}/proxy${trafficPath}`;
  try {
    const { code, body } = await api.transport.request({ method: 'GET', path, signal });
    if (code === 200) return JSON.parse(new TextDecoder().decode(body));
    warn(`The traffic on ${node} could not be measured: its kubelet responded with status ${code}.`);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    warn(`The traffic on ${node} could not be measured: ${error.message}`);
  }
  return [];
}
