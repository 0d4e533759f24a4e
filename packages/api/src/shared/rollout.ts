import type { KubeObject } from '../contract.js';
import type { DaemonSetStatus, Deployment, StatefulSetSpec, StatefulSetStatus } from '../generated/types.js';

/**
 * The stage at which a rollout is waiting. `unobserved` means that the controller has not seen the latest
 * spec.
 */
export type RolloutStage = 'unobserved' | 'updating' | 'terminating' | 'unavailable' | 'complete';

/** The state of a Deployment, StatefulSet or DaemonSet, whose statuses name the pod counts differently. */
interface RolloutProgress {
  /** If false, the counts describe an earlier spec. */
  readonly isObserved: boolean;
  readonly desired: number;
  readonly updated: number;
  /** The pods of earlier templates. Always 0 for a DaemonSet, which counts nodes. */
  readonly old: number;
  readonly ready: number;
  /** The pods that have been ready for minReadySeconds. */
  readonly available: number;
}

interface Workload extends KubeObject {
  readonly spec?: Partial<Pick<StatefulSetSpec, 'replicas' | 'updateStrategy'>>;
  readonly status?: Partial<Omit<StatefulSetStatus & DaemonSetStatus, 'conditions'>>;
}

export function rolloutProgress(workload: KubeObject): RolloutProgress {
  const { kind, metadata, spec, status }: Workload = workload;
  return {
    isObserved: (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0),
    desired: kind === 'DaemonSet' ? (status?.desiredNumberScheduled ?? 0) : (spec?.replicas ?? 1),
    updated: status?.updatedReplicas ?? status?.updatedNumberScheduled ?? 0,
    old: (status?.replicas ?? 0) - (status?.updatedReplicas ?? 0),
    ready: status?.readyReplicas ?? status?.numberReady ?? 0,
    available: status?.availableReplicas ?? status?.numberAvailable ?? 0,
  };
}

/**
 * Returns the rollout stage of a Deployment, StatefulSet or DaemonSet as `kubectl rollout status` does.
 * kubectl does not support the OnDelete strategy. That strategy never replaces pods by itself, so for
 * OnDelete only availability is checked.
 */
export function rolloutStage(workload: KubeObject): RolloutStage {
  const { kind, spec, status }: Workload = workload;
  const { isObserved, desired, updated, old, ready, available } = rolloutProgress(workload);
  if (!isObserved) return 'unobserved';
  const isOnDelete = spec?.updateStrategy?.type === 'OnDelete';
  if (kind === 'StatefulSet') {
    if (ready < desired) return 'unavailable';
    const partition = spec?.updateStrategy?.rollingUpdate?.partition;
    const isUpdated =
      partition === undefined
        ? status?.updateRevision === status?.currentRevision
        : updated >= desired - partition;
    return isOnDelete || isUpdated ? 'complete' : 'updating';
  }
  if (!isOnDelete && updated < desired) return 'updating';
  if (old > 0) return 'terminating';
  return available < (kind === 'DaemonSet' ? desired : updated) ? 'unavailable' : 'complete';
}

/** Whether the rollout is complete and any scale-down has finished too. */
export function isDeploymentSettled(deployment: Deployment): boolean {
  const { spec, status } = deployment;
  return rolloutStage(deployment) === 'complete' && (status?.replicas ?? 0) === (spec?.replicas ?? 1);
}
