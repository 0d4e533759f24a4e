import { deepEqual, type Pod, type PodStatus } from '@kubelab/api';

/**
 * Whether the API still shows the status that the kubelet reported. When a node stops sending heartbeats, a
 * controller writes Ready: False to its pods. The pods themselves have not changed, so without this check the
 * kubelet would never set Ready back to True. A stale cache only causes a redundant write.
 */
export function matchesApiStatus(pod: Pod, { conditions = [] }: PodStatus): boolean {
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
