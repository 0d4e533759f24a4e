import type { KubeObject } from '../contract.js';
import type { DaemonSet, Deployment, StatefulSet } from '../generated/types.js';
import { isObject } from '../json/json.js';

/** The first unmet condition of a rollout. */
export type RolloutStage = 'unobserved' | 'updating' | 'terminating' | 'unavailable' | 'complete';

/**
 * Judges a Deployment, StatefulSet or DaemonSet as `kubectl rollout status` does. kubectl has no rule for
 * the strategy OnDelete, which replaces no pods by itself, so then only availability counts.
 */
export function rolloutStage(workload: KubeObject): RolloutStage {
  const { kind, metadata, status } = workload;
  const observed = isObject(status) ? Number(status.observedGeneration ?? 0) : 0;
  if (observed < (metadata.generation ?? 0)) return 'unobserved';
  if (kind === 'StatefulSet') return statefulSetStage(workload);
  return kind === 'DaemonSet' ? daemonSetStage(workload) : deploymentStage(workload);
}

/** The rollout is complete, and a scale-down has finished too. */
export function isDeploymentSettled(deployment: Deployment): boolean {
  const { spec, status } = deployment;
  return rolloutStage(deployment) === 'complete' && (status?.replicas ?? 0) === (spec?.replicas ?? 1);
}

function deploymentStage({ spec, status }: Deployment): RolloutStage {
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = status ?? {};
  if (updatedReplicas < (spec?.replicas ?? 1)) return 'updating';
  if (replicas > updatedReplicas) return 'terminating';
  return availableReplicas < updatedReplicas ? 'unavailable' : 'complete';
}

function daemonSetStage({ spec, status }: DaemonSet): RolloutStage {
  const {
    desiredNumberScheduled: desired = 0,
    updatedNumberScheduled = 0,
    numberAvailable = 0,
  } = status ?? {};
  if (spec?.updateStrategy?.type !== 'OnDelete' && updatedNumberScheduled < desired) return 'updating';
  return numberAvailable < desired ? 'unavailable' : 'complete';
}

function statefulSetStage({ spec, status }: StatefulSet): RolloutStage {
  const { readyReplicas = 0, updatedReplicas = 0, currentRevision, updateRevision } = status ?? {};
  const desired = spec?.replicas ?? 1;
  if (readyReplicas < desired) return 'unavailable';
  if (spec?.updateStrategy?.type === 'OnDelete') return 'complete';
  const partition = spec?.updateStrategy?.rollingUpdate?.partition;
  const isUpdated =
    partition === undefined ? updateRevision === currentRevision : updatedReplicas >= desired - partition;
  return isUpdated ? 'complete' : 'updating';
}
