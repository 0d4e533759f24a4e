import type { Deployment, ReplicaSet } from '@kubelab/api';
import { byAge } from '../../common/age.js';
import {
  desiredReplicasAnnotation,
  maxReplicasAnnotation,
  maxSurgeOf,
  maxUnavailableOf,
} from './deployment-limits.js';

export interface ScaleStep {
  readonly set: ReplicaSet;
  readonly replicas: number;
}

const replicasOf = (set: ReplicaSet): number => set.spec?.replicas ?? 0;
const totalReplicasOf = (sets: readonly ReplicaSet[]): number =>
  sets.reduce((sum, set) => sum + replicasOf(set), 0);
/**
 * A ReplicaSet's available pods, capped at `spec.replicas`, because the status of a ReplicaSet that has just
 * shrunk still counts the removed pods.
 */
const availableCountOf = (set: ReplicaSet): number =>
  Math.min(replicasOf(set), set.status?.availableReplicas ?? 0);

/** Plans the next steps of a Deployment's rollout. Each step gives a ReplicaSet a new replica count. Pure. */
export function planRollout(
  deployment: Deployment,
  currentSet: ReplicaSet | undefined,
  oldSets: readonly ReplicaSet[],
  oldPodsExist: boolean,
): ScaleStep[] {
  const activeSets = oldSets.filter((set) => replicasOf(set) > 0).sort(byAge);
  if (deployment.spec?.strategy?.type === 'Recreate' && (oldPodsExist || activeSets.length > 0))
    return activeSets.map((set) => ({ set, replicas: 0 }));
  if (currentSet === undefined) return [];
  const replicas = computeNextSize(deployment, replicasOf(currentSet), oldSets);
  return replicas === replicasOf(currentSet)
    ? scaleDown(deployment, currentSet, activeSets)
    : [{ set: currentSet, replicas }];
}

/** Returns the replica count to which the ReplicaSet with the current template may grow. */
export function computeNextSize(
  deployment: Deployment,
  size: number,
  oldSets: readonly ReplicaSet[],
): number {
  const desiredReplicas = deployment.spec?.replicas ?? 1;
  return Math.min(
    desiredReplicas,
    Math.max(size, desiredReplicas + maxSurgeOf(deployment) - totalReplicasOf(oldSets)),
  );
}

/** Shrinks old sets as far as availability allows, starting with pods that are not available anyway. */
function scaleDown(
  deployment: Deployment,
  currentSet: ReplicaSet,
  oldSets: readonly ReplicaSet[],
): ScaleStep[] {
  const minAvailable = (deployment.spec?.replicas ?? 1) - maxUnavailableOf(deployment);
  const steps: ScaleStep[] = [];
  /** Removes up to `budget` replicas. Appends the changes to `steps`, and returns the resized ReplicaSets. */
  const shrink = (
    sets: readonly ReplicaSet[],
    budget: number,
    removableCountOf: (set: ReplicaSet) => number,
  ) => {
    let remainingBudget = budget;
    return sets.map((set) => {
      const reduction = Math.min(removableCountOf(set), remainingBudget);
      if (reduction <= 0 || set.spec === undefined) return set;
      remainingBudget -= reduction;
      const replicas = replicasOf(set) - reduction;
      steps.push({ set, replicas });
      return { ...set, spec: { ...set.spec, replicas } };
    });
  };
  const trimmedSets = shrink(
    oldSets,
    totalReplicasOf(oldSets) + availableCountOf(currentSet) - minAvailable,
    (set) => replicasOf(set) - availableCountOf(set),
  );
  shrink(
    trimmedSets,
    oldSets.reduce((sum, set) => sum + availableCountOf(set), availableCountOf(currentSet)) - minAvailable,
    replicasOf,
  );
  return steps;
}

/** Returns whether the number of replicas has changed since a set with pods was last resized. */
export function isScaling(deployment: Deployment, sets: readonly ReplicaSet[]): boolean {
  const desiredText = String(deployment.spec?.replicas ?? 1);
  return sets.some(
    (set) =>
      replicasOf(set) > 0 &&
      (set.metadata.annotations?.[desiredReplicasAnnotation] ?? desiredText) !== desiredText,
  );
}

/**
 * Distributes a Deployment's new replica count over its ReplicaSets. A single active ReplicaSet gets all
 * replicas. If the current ReplicaSet is fully available, the old ReplicaSets are scaled to zero. During a
 * rollout each set gets a share in proportion to its size, and the largest also gets the remainder. Pure.
 */
export function scaleProportionally(
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  currentSet: ReplicaSet | undefined,
): ScaleStep[] {
  const desiredReplicas = deployment.spec?.replicas ?? 1;
  const activeSets = sets.filter((set) => replicasOf(set) > 0);
  if (activeSets.length <= 1) {
    const set = activeSets[0] ?? currentSet ?? [...sets].sort(byAge).at(-1);
    if (set === undefined || (replicasOf(set) === desiredReplicas && !isScaling(deployment, activeSets)))
      return [];
    return [{ set, replicas: desiredReplicas }];
  }
  if (currentSet !== undefined && isSaturated(deployment, currentSet))
    return activeSets
      .filter((set) => set.metadata.uid !== currentSet.metadata.uid)
      .map((set) => ({ set, replicas: 0 }));
  if (deployment.spec?.strategy?.type === 'Recreate') return [];
  const allowedTotal = desiredReplicas > 0 ? desiredReplicas + maxSurgeOf(deployment) : 0;
  const totalDelta = allowedTotal - totalReplicasOf(activeSets);
  // When growing, prefer larger, then newer sets. When shrinking, prefer larger, then older ones.
  const tieBreaker = totalDelta > 0 ? (a: ReplicaSet, b: ReplicaSet) => byAge(b, a) : byAge;
  const sortedSets = [...activeSets].sort((a, b) => replicasOf(b) - replicasOf(a) || tieBreaker(a, b));
  let assignedDelta = 0;
  const steps = sortedSets.map((set) => {
    const share = totalDelta === assignedDelta ? 0 : computeShare(deployment, set, totalDelta, assignedDelta);
    assignedDelta += share;
    return { set, replicas: replicasOf(set) + share };
  });
  return steps.map(({ set, replicas }, index) => ({
    set,
    replicas: Math.max(0, index === 0 ? replicas + totalDelta - assignedDelta : replicas),
  }));
}

/**
 * Returns whether the current ReplicaSet was last sized for the desired replicas, and has that many available
 * pods.
 */
function isSaturated(deployment: Deployment, currentSet: ReplicaSet): boolean {
  const desiredReplicas = deployment.spec?.replicas ?? 1;
  const annotatedReplicas = Number(
    currentSet.metadata.annotations?.[desiredReplicasAnnotation] ?? Number.NaN,
  );
  return (
    replicasOf(currentSet) === desiredReplicas &&
    annotatedReplicas === desiredReplicas &&
    availableCountOf(currentSet) === desiredReplicas
  );
}

/**
 * Returns a set's share of the replicas to add (or to remove, if negative), in proportion to
 * its previous part of the total.
 */
function computeShare(
  deployment: Deployment,
  set: ReplicaSet,
  totalDelta: number,
  assignedDelta: number,
): number {
  const desiredReplicas = deployment.spec?.replicas ?? 1;
  const previousMax =
    Number(set.metadata.annotations?.[maxReplicasAnnotation] ?? 0) || (deployment.status?.replicas ?? 0);
  const share =
    desiredReplicas === 0
      ? -replicasOf(set)
      : previousMax === 0
        ? 0
        : Math.round((replicasOf(set) * (desiredReplicas + maxSurgeOf(deployment))) / previousMax) -
          replicasOf(set);
  const remainingDelta = totalDelta - assignedDelta;
  return totalDelta > 0 ? Math.min(share, remainingDelta) : Math.max(share, remainingDelta);
}
