import { getField, type KubeObject, type Node, type Pod } from '@kubelab/api';

/**
 * Cluster changes that can requeue an unschedulable pod (Kubernetes' EventResource and ActionType). An
 * AssignedPod is a pod that has a node; the TargetPod is the pending pod itself.
 */
export type PodEventKind =
  | 'AssignedPod/Add'
  | 'AssignedPod/UpdateLabel'
  | 'AssignedPod/ScaleDown'
  | 'AssignedPod/Delete'
  | 'TargetPod/UpdateLabel'
  | 'TargetPod/UpdateToleration'
  | 'TargetPod/UpdateClaims'
  | 'TargetPod/ScaleDown'
  | 'TargetPod/GatesEliminated';
export type NodeEventKind =
  | 'Node/Add'
  | 'Node/Delete'
  | 'Node/UpdateDeclaredFeatures'
  | 'Node/UpdateLabel'
  | 'Node/UpdateTaint'
  | 'Node/UpdateAllocatable';
export type OtherEventKind =
  | 'PersistentVolume/Change'
  | 'PersistentVolumeClaim/Change'
  | 'StorageClass/Change'
  | 'ResourceClaim/Change'
  | 'CSIDriver/Change'
  | 'CSIStorageCapacity/Change'
  | 'DeviceClass/Change'
  | 'DeviceTaintRule/Change'
  | 'ResourceSlice/Change'
  | 'VolumeAttachment/Delete'
  | 'CSINode/Change';
export type EventKind = PodEventKind | NodeEventKind | OtherEventKind;

/** `before` is absent for new objects, `after` for deleted ones. */
export type ClusterEvent =
  | { readonly kind: PodEventKind; readonly pod: { readonly before?: Pod; readonly after?: Pod } }
  | { readonly kind: NodeEventKind; readonly node: { readonly before?: Node; readonly after?: Node } }
  | { readonly kind: OtherEventKind; readonly object: KubeObject; readonly before?: KubeObject | undefined };

const isEqual = (a: unknown, b: unknown): boolean => a === b || JSON.stringify(a) === JSON.stringify(b);

/** Returns an event for each node change that may affect waiting pods. */
export function nodeEvents(before: Node, after: Node): ClusterEvent[] {
  const kinds: NodeEventKind[] = [];
  if (!isEqual(before.status?.allocatable, after.status?.allocatable)) kinds.push('Node/UpdateAllocatable');
  if (!isEqual(before.metadata.labels, after.metadata.labels)) kinds.push('Node/UpdateLabel');
  if (!isEqual(before.status?.declaredFeatures, after.status?.declaredFeatures))
    kinds.push('Node/UpdateDeclaredFeatures');
  if (
    !isEqual(before.spec?.taints, after.spec?.taints) ||
    before.spec?.unschedulable !== after.spec?.unschedulable
  )
    kinds.push('Node/UpdateTaint');
  return kinds.map((kind) => ({ kind, node: { before, after } }));
}

/** Whether the event changes the node's label for any of the given topology keys. */
export function changesDomain(
  event: ClusterEvent,
  topologies: readonly { readonly topologyKey: string }[],
): boolean {
  if (!('node' in event)) return false;
  const { before, after } = event.node;
  return topologies.some(
    ({ topologyKey: key }) =>
      getField(before?.metadata.labels, key) !== getField(after?.metadata.labels, key),
  );
}

/** Returns a pair: the resources in the pod's spec, and the resources in its status. */
const resourcesOf = ({ spec, status }: Pod) => [
  [spec, ...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].map((part) => part?.resources),
  [status, ...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].map((part) => [
    part?.allocatedResources,
    part?.resources,
  ]),
];

export function assignedPodEvents(before: Pod, after: Pod): ClusterEvent[] {
  const kinds: PodEventKind[] = [];
  if (!isEqual(before.metadata.labels, after.metadata.labels)) kinds.push('AssignedPod/UpdateLabel');
  // Any resource change counts as ScaleDown. The queueing hint checks whether resources were freed.
  if (!isEqual(resourcesOf(before), resourcesOf(after))) kinds.push('AssignedPod/ScaleDown');
  return kinds.map((kind) => ({ kind, pod: { before, after } }));
}

export function targetPodEvents(before: Pod, after: Pod): ClusterEvent[] {
  const kinds: PodEventKind[] = [];
  if (!isEqual(before.metadata.labels, after.metadata.labels)) kinds.push('TargetPod/UpdateLabel');
  if (!isEqual(before.spec?.tolerations, after.spec?.tolerations)) kinds.push('TargetPod/UpdateToleration');
  if (!isEqual(resourcesOf(before)[0], resourcesOf(after)[0])) kinds.push('TargetPod/ScaleDown');
  if (!isEqual(before.status?.resourceClaimStatuses, after.status?.resourceClaimStatuses))
    kinds.push('TargetPod/UpdateClaims');
  if ((before.spec?.schedulingGates ?? []).length > 0 && (after.spec?.schedulingGates ?? []).length === 0)
    kinds.push('TargetPod/GatesEliminated');
  return kinds.map((kind) => ({ kind, pod: { before, after } }));
}
