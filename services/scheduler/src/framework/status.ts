/**
 * Why a pod does not fit, with Kubernetes' texts. A plugin may give several reasons. `unschedulable`:
 * removing pods from the node may help. `unresolvable`: it cannot help. `error`: the plugin failed.
 */
export interface Status {
  readonly code: 'unschedulable' | 'unresolvable' | 'error';
  readonly reasons: readonly string[];
  /** Only for `kubelab why`; Events and conditions leave it out. */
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
 * Counts equal statuses. Neighbouring nodes mostly have the same one, so the map is
 * accessed only when it changes.
 */
export function countStatuses(refusals: readonly RejectedNode[]): Map<Status, number> {
  const counts = new Map<Status, number>();
  let last: Status | undefined;
  let count = 0;
  for (const { status } of refusals) {
    if (status === last) {
      count += 1;
      continue;
    }
    if (last !== undefined) counts.set(last, count);
    last = status;
    count = (counts.get(status) ?? 0) + 1;
  }
  if (last !== undefined) counts.set(last, count);
  return counts;
}

export function unschedulable(plugin: string, ...reasons: readonly string[]): Status {
  return { code: 'unschedulable', reasons, plugin };
}

export function unresolvable(plugin: string, ...reasons: readonly string[]): Status {
  return { code: 'unresolvable', reasons, plugin };
}

export function failure(plugin: string, message: string): Status {
  return { code: 'error', reasons: [message], plugin };
}
