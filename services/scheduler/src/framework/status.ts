/**
 * A scheduler plugin's reasons for rejecting a pod, worded as in Kubernetes. The code is `unschedulable` if
 * preemption might make the pod fit, `unresolvable` if preemption cannot help, and `error` if the plugin
 * itself failed.
 */
export interface Status {
  readonly code: 'unschedulable' | 'unresolvable' | 'error';
  readonly reasons: readonly string[];
  /** Extra explanation that `kubelab why` shows. Not included in Events or pod conditions. */
  readonly detail?: string;
  /** The plugin that returned the status. */
  readonly plugin: string;
}

/** A node that a plugin rejected. */
export interface RejectedNode {
  readonly node: string;
  readonly status: Status;
}

/**
 * Counts the rejected nodes per status. Consecutive nodes usually share a status, so the map is updated only
 * when the status changes.
 */
export function countStatuses(rejectedNodes: readonly RejectedNode[]): Map<Status, number> {
  const counts = new Map<Status, number>();
  let previousStatus: Status | undefined;
  let count = 0;
  for (const { status } of rejectedNodes) {
    if (status === previousStatus) {
      count += 1;
      continue;
    }
    if (previousStatus !== undefined) counts.set(previousStatus, count);
    previousStatus = status;
    count = (counts.get(status) ?? 0) + 1;
  }
  if (previousStatus !== undefined) counts.set(previousStatus, count);
  return counts;
}

export function unschedulable(plugin: string, ...reasons: readonly string[]): Status {
  return { code: 'unschedulable', reasons, plugin };
}

export function unresolvable(plugin: string, ...reasons: readonly string[]): Status {
  return { code: 'unresolvable', reasons, plugin };
}

export function errorStatus(plugin: string, message: string): Status {
  return { code: 'error', reasons: [message], plugin };
}
