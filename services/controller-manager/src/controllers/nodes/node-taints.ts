import type { Node, Taint } from '@kubelab/api';

export const unreachable = 'node.kubernetes.io/unreachable';
const notReadyTaintKey = 'node.kubernetes.io/not-ready';
const unschedulable = 'node.kubernetes.io/unschedulable';

/** Maps each unhealthy node condition to its taint key (KEP-382). */
const conditionTaints: ReadonlyMap<string, string> = new Map([
  ['Ready=False', notReadyTaintKey],
  ['Ready=Unknown', unreachable],
  ['MemoryPressure=True', 'node.kubernetes.io/memory-pressure'],
  ['DiskPressure=True', 'node.kubernetes.io/disk-pressure'],
  ['PIDPressure=True', 'node.kubernetes.io/pid-pressure'],
  ['NetworkUnavailable=True', 'node.kubernetes.io/network-unavailable'],
]);
const managedKeys = new Set([...conditionTaints.values(), unschedulable]);

export function isReadinessNoExecute({ key, effect }: Taint): boolean {
  return effect === 'NoExecute' && (key === notReadyTaintKey || key === unreachable);
}

/**
 * Returns the taints that a node should have: those derived from its conditions, plus any that this
 * controller does not manage. Pure.
 */
export function taintsFor({ spec, status }: Node, mayEvict: boolean, timeAdded: string): Taint[] {
  const taintKeys = (status?.conditions ?? []).flatMap(
    ({ type, status: state }) => conditionTaints.get(`${type}=${state}`) ?? [],
  );
  if (spec?.unschedulable === true) taintKeys.push(unschedulable);
  const withEffect = (effect: string) => [...new Set(taintKeys)].map((key) => ({ key, effect, timeAdded }));
  const desiredTaints = [
    ...withEffect('NoSchedule'),
    ...(mayEvict ? withEffect('NoExecute').filter(isReadinessNoExecute) : []),
  ];
  const isManaged = (taint: Taint) =>
    isReadinessNoExecute(taint) || (taint.effect === 'NoSchedule' && managedKeys.has(taint.key));
  const retainedTaints = (spec?.taints ?? []).filter((taint) => !isManaged(taint) || hasTaint(desiredTaints, taint));
  return [...retainedTaints, ...desiredTaints.filter((taint) => !hasTaint(retainedTaints, taint))];
}

function hasTaint(taints: readonly Taint[], { key, effect }: Taint): boolean {
  return taints.some((taint) => taint.key === key && taint.effect === effect);
}
