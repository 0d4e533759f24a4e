import { countStatuses, type RejectedNode, type Status } from './status.js';

/** The maximum length of messages in Events and conditions (truncateMessage of kube-scheduler). */
const messageLengthMax = 1_024;
const ellipsis = ' ...';

/** Why no node fits a pod. This is the input for the message of the FailedScheduling Event. */
export interface Diagnosis {
  /** The total number of nodes in the cluster. */
  readonly nodeCount: number;
  /** The nodes that a filter plugin rejected. */
  readonly rejectedNodes: readonly RejectedNode[];
  /** The status of nodes that were excluded from the search. */
  readonly exclusionStatus: Status | undefined;
  /** Set if preFilter rejected the pod for all nodes. */
  readonly preFilterRejection: Status | undefined;
}

/** Returns a summary: `0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable.` */
export function formatFitError(diagnosis: Diagnosis): string {
  const prefix = `0/${diagnosis.nodeCount} nodes are available:`;
  if (diagnosis.preFilterRejection !== undefined)
    return `${prefix} ${diagnosis.preFilterRejection.reasons.join(', ')}.`;
  const nodeCountByReason = new Map<string, number>();
  const countReasons = (status: Status, nodes: number) => {
    for (const reason of status.reasons)
      nodeCountByReason.set(reason, (nodeCountByReason.get(reason) ?? 0) + nodes);
  };
  for (const [status, nodes] of countStatuses(diagnosis.rejectedNodes)) countReasons(status, nodes);
  const excludedCount = diagnosis.nodeCount - diagnosis.rejectedNodes.length;
  if (excludedCount > 0 && diagnosis.exclusionStatus !== undefined)
    countReasons(diagnosis.exclusionStatus, excludedCount);
  // Sorts as text, like Kubernetes: `10 x` is before `2 y`.
  const reasons = [...nodeCountByReason].map(([reason, count]) => `${count} ${reason}`).sort();
  return reasons.length === 0 ? prefix : `${prefix} ${reasons.join(', ')}.`;
}

export function truncateMessage(message: string): string {
  return message.length <= messageLengthMax
    ? message
    : `${message.slice(0, messageLengthMax - ellipsis.length)}${ellipsis}`;
}
