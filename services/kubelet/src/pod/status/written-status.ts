import { deepEqual, type Pod, type PodStatus } from '@kubelab/api';
import type { PodSyncState } from '../sync-state.js';

/** Remembers the status of a pod from a response or a watch event, unless a later status is known. */
export function recordStoredStatus(podState: PodSyncState, { metadata, status = {} }: Pod): void {
  const { resourceVersion = '' } = metadata;
  if (Number(resourceVersion) >= Number(podState.stored?.resourceVersion ?? 0))
    podState.stored = { resourceVersion, status };
}

/** Returns the pod with the latest known status, and with the resourceVersion of that status. */
export function withStoredStatus(pod: Pod, { stored }: PodSyncState): Pod {
  const isBehind = Number(pod.metadata.resourceVersion) < Number(stored?.resourceVersion);
  if (stored === undefined || !isBehind) return pod;
  const { resourceVersion, status } = stored;
  return { ...pod, metadata: { ...pod.metadata, resourceVersion }, status };
}

/**
 * Whether the API still shows the status that the kubelet reported. When a node stops sending heartbeats, a
 * controller writes Ready: False to its pods. The pods themselves have not changed, so without this check the
 * kubelet would never set Ready back to True. A restored backup can also bring back an earlier phase or
 * earlier containers.
 */
export function matchesApiStatus(
  pod: Pod,
  { conditions = [], phase, containerStatuses }: PodStatus,
): boolean {
  const idsOf = (statuses: PodStatus['containerStatuses']) =>
    statuses?.map(({ containerID }) => containerID).join();
  if (pod.status?.phase !== phase || idsOf(pod.status?.containerStatuses) !== idsOf(containerStatuses))
    return false;
  const storedConditions = pod.status?.conditions ?? [];
  return conditions.every(({ type, status }) => {
    const storedCondition = storedConditions.find((condition) => condition.type === type);
    return storedCondition === undefined || storedCondition.status === status;
  });
}

/**
 * Whether a change of the pod consists only of the kubelet's own status write (`writtenVersion`), which needs
 * no reconciliation. Always false for terminated pods, because they still have to be cleaned up.
 */
export function isOwnWrite(pod: Pod, oldPod: Pod | undefined, writtenVersion: string | undefined): boolean {
  const { resourceVersion, generation, deletionTimestamp, labels, annotations } = pod.metadata;
  const { phase } = pod.status ?? {};
  return (
    oldPod !== undefined &&
    writtenVersion !== undefined &&
    writtenVersion === resourceVersion &&
    phase !== 'Succeeded' &&
    phase !== 'Failed' &&
    generation === oldPod.metadata.generation &&
    deletionTimestamp === oldPod.metadata.deletionTimestamp &&
    deepEqual(labels, oldPod.metadata.labels) &&
    deepEqual(annotations, oldPod.metadata.annotations)
  );
}
