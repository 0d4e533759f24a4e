import type { Node, Taint } from '@kubelab/api';

export const unreachableTaintKey = 'node.kubernetes.io/unreachable';
const notReadyTaintKey = 'node.kubernetes.io/not-ready';
const unschedulableTaintKey = 'node.kubernetes.io/unschedulable';

/** Maps each unhealthy node condition to its taint key (KEP-382). */
const conditionTaints: ReadonlyMap<string, string> = new Map([
  ['Ready=False', notReadyTaintKey],
  ['Ready=Unknown', unreachableTaintKey],
  ['MemoryPressure=True', 'node.kubernetes.io/memory-pressure'],
  ['DiskPressure=True', 'node.kubernetes.io/disk-pressure'],
  ['PIDPressure=True', 'node.kubernetes.io/pid-pressure'],
  ['NetworkUnavailable=True', 'node.kubernetes.io/network-unavailable'],
]);
const managedKeys = new Set([...conditionTaints.values(), unschedulableTaintKey]);

export function isReadinessNoExecute({ key, effect }: Taint): boolean {
  return effect === 'NoExecute' && (key === notReadyTaintKey || key === unreachableTaintKey);
}

/**
 * Returns the taints that a node should have: those derived from its conditions, plus any that this
 * controller does not manage. Pure.
 */
export function computeTaints({ spec, status }: Node, mayEvict: boolean, timeAdded: string): Taint[] {
  const taintKeys = (status?.conditions ?? []).flatMap(
    ({ type, status: state }) => conditionTaints.get(`${type}=${state}`) ?? [],
  );
  if (spec?.unschedulable === true) taintKeys.push(unschedulableTaintKey);
  const taintsWithEffect = (effect: string) =>
    [...new Set(taintKeys)].map((key) => ({ key, effect, timeAdded }));
  const desiredTaints = [
    ...taintsWithEffect('NoSchedule'),
    ...(mayEvict ? taintsWithEffect('NoExecute').filter(isReadinessNoExecute) : []),
  ];
  const isManaged = (taint: Taint) =>
    isReadinessNoExecute(taint) || (taint.effect === 'NoSchedule' && managedKeys.has(taint.key));
  const retainedTaints = (spec?.taints ?? []).filter(
    (taint) => !isManaged(taint) || hasTaint(desiredTaints, taint),
  );
  return [...retainedTaints, ...desiredTaints.filter((taint) => !hasTaint(retainedTaints, taint))];
}

function hasTaint(taints: readonly Taint[], { key, effect }: Taint): boolean {
  return taints.some((taint) => taint.key === key && taint.effect === effect);
}
