import type { Deployment } from '@kubelab/api';
import { resolvePercent } from '../../common/percent.js';

export const desiredReplicasAnnotation = 'deployment.kubernetes.io/desired-replicas';
export const maxReplicasAnnotation = 'deployment.kubernetes.io/max-replicas';

export function maxSurgeOf(deployment: Deployment): number {
  const { replicas = 1, strategy } = deployment.spec ?? {};
  if (strategy?.type === 'Recreate') return 0;
  return resolvePercent(strategy?.rollingUpdate?.maxSurge ?? '25%', replicas, Math.ceil);
}

export function maxUnavailableOf(deployment: Deployment): number {
  const { replicas = 1, strategy } = deployment.spec ?? {};
  if (strategy?.type === 'Recreate') return 0;
  const unavailable = resolvePercent(strategy?.rollingUpdate?.maxUnavailable ?? '25%', replicas, Math.floor);
  // If both maxSurge and maxUnavailable were zero, the rollout could never proceed.
  return Math.min(replicas, unavailable === 0 && maxSurgeOf(deployment) === 0 ? 1 : unavailable);
}

/**
 * Returns the annotations that record on a ReplicaSet the Deployment's desired and maximum replicas at the
 * time of scaling.
 */
export function replicaAnnotationsOf(deployment: Deployment): Record<string, string> {
  const replicas = deployment.spec?.replicas ?? 1;
  return {
    [desiredReplicasAnnotation]: String(replicas),
    [maxReplicasAnnotation]: String(replicas + maxSurgeOf(deployment)),
  };
}
