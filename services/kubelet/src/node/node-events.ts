import type { Node } from '@kubelab/api';
import type { EventRecorder } from '@kubelab/client';

/** The reasons of Kubernetes' Events, by a condition's type and new status. */
const reasonsByCondition: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  MemoryPressure: { True: 'NodeHasInsufficientMemory', False: 'NodeHasSufficientMemory' },
  DiskPressure: { True: 'NodeHasDiskPressure', False: 'NodeHasNoDiskPressure' },
  PIDPressure: { True: 'NodeHasInsufficientPID', False: 'NodeHasSufficientPID' },
  Ready: { True: 'NodeReady', False: 'NodeNotReady' },
};

const statusOf = ({ status }: Node, type: string): string =>
  status?.conditions?.find((condition) => condition.type === type)?.status ?? '';

/** Records an Event for each condition of the kubelet that has changed, and for cordoning and uncordoning. */
export function recordNodeChanges(events: Pick<EventRecorder, 'record'>, node: Node, oldNode: Node): void {
  const reasons = Object.entries(reasonsByCondition).flatMap(([type, reasonsByStatus]) => {
    const status = statusOf(node, type);
    return status === statusOf(oldNode, type) ? [] : (reasonsByStatus[status] ?? []);
  });
  const isCordoned = node.spec?.unschedulable === true;
  if (isCordoned !== (oldNode.spec?.unschedulable === true))
    reasons.push(isCordoned ? 'NodeNotSchedulable' : 'NodeSchedulable');
  const { resourceVersion, ...metadata } = node.metadata;
  for (const reason of reasons) {
    const message = `Node ${metadata.name} status is now: ${reason}`;
    events.record({ ...node, metadata }, { type: 'Normal', reason, message });
  }
}
