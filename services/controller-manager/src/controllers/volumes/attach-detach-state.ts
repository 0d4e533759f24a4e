// Pure helpers with which the attach/detach controller decides which volumes a node needs, and when a volume
// may be detached.

import type { ContainerStatus, Node, PersistentVolume, Pod, VolumeAttachment } from '@kubelab/api';
import { attachmentName, parseUniqueVolumeName } from '@kubelab/api/csi-volumes';
import { isTrue } from '../../common/conditions.js';
import { outOfServiceTaint } from '../nodes/pod-garbage-collector.js';

/**
 * How long to wait for an unhealthy node to unmount a volume before detaching it by force, as in Kubernetes.
 */
export const unmountWaitMs = 6 * 60_000;

/** A volume that pods of one node need attached. */
export interface DesiredVolume {
  readonly volume: PersistentVolume;
  readonly driver: string;
  /** The volume's name in a Node's `volumesAttached` and `volumesInUse`. */
  readonly uniqueName: string;
  readonly pods: Pod[];
}

/**
 * Whether a pod may still be using its volumes. A terminating pod on an unreachable node counts as running
 * until it is force-deleted.
 */
export function needsVolumes({ metadata, status }: Pod): boolean {
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed') return false;
  const {
    initContainerStatuses = [],
    containerStatuses = [],
    ephemeralContainerStatuses = [],
  } = status ?? {};
  const mayBeRunning = ({ state }: ContainerStatus) => (state?.terminated ?? state?.waiting) === undefined;
  const containers = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
  return metadata.deletionTimestamp === undefined || containers.some(mayBeRunning);
}

/** Whether this controller created the attachment, judging by its name. */
export function isManaged({ metadata }: VolumeAttachment): boolean {
  return /^csi-[0-9a-f]{64}$/.test(metadata.name);
}

export function allowsSeveralNodes({ spec }: PersistentVolume): boolean {
  return (spec?.accessModes ?? []).some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany');
}

/**
 * Converts a volume name from a Node's status to the VolumeAttachment's name. Returns undefined for a non-CSI
 * volume.
 */
export function attachmentNameOf(uniqueName: string, nodeName: string): string | undefined {
  const id = parseUniqueVolumeName(uniqueName);
  return id && attachmentName(id, nodeName);
}

/** Whether an attachment that no pod has needed for `unneededForMs` may be removed. Pure. */
export function mayDetach(
  volumeAttachmentName: string,
  node: Node | undefined,
  unneededForMs: number,
): boolean {
  if (node === undefined) return true;
  const volumesInUse = node.status?.volumesInUse ?? [];
  if (!volumesInUse.some((name) => attachmentNameOf(name, node.metadata.name) === volumeAttachmentName))
    return true;
  if (node.spec?.taints?.some(({ key }) => key === outOfServiceTaint)) return true;
  return !isTrue(node.status?.conditions, 'Ready') && unneededForMs >= unmountWaitMs;
}

/**
 * Returns Kubernetes' Event message for a pod whose volume is attached to another node. Pods in other
 * namespaces are counted, but not named.
 */
export function formatMultiAttachError(
  volumeName: string,
  pod: Pod,
  podsUsingVolume: readonly Pod[],
): string {
  const sameNamespacePods = podsUsingVolume.filter(
    ({ metadata }) => metadata.namespace === pod.metadata.namespace,
  );
  const otherCount = podsUsingVolume.length - sameNamespacePods.length;
  const parts = [
    ...(sameNamespacePods.length === 0
      ? []
      : [`pod(s) ${sameNamespacePods.map(({ metadata }) => metadata.name).join(', ')}`]),
    ...(otherCount === 0 ? [] : [`${otherCount} pod(s) in different namespaces`]),
  ];
  const reason =
    parts.length === 0
      ? "exclusively attached to one node and can't be attached to another"
      : `used by ${parts.join(' and ')}`;
  return `Multi-Attach error for volume "${volumeName}" Volume is already ${reason}`;
}
