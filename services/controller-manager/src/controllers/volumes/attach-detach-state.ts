import type { ContainerStatus, Node, PersistentVolume, Pod, VolumeAttachment } from '@kubelab/api';
import { attachmentName, parseUniqueVolumeName } from '@kubelab/api/csi-volumes';
import { isTrue } from '../../common/conditions.js';
import { outOfServiceTaint } from '../nodes/pod-garbage-collector.js';

/** Kubernetes' limit for the wait until an unhealthy node has unmounted a volume. */
export const unmountWaitMs = 6 * 60_000;

/** A volume that pods of one node need attached. */
export interface WantedVolume {
  readonly volume: PersistentVolume;
  readonly driver: string;
  /** Its name in the status of Nodes. */
  readonly uniqueName: string;
  readonly pods: Pod[];
}

/**
 * A pod on a lost node still counts as running while it is being deleted. It keeps its volumes until the
 * pod garbage collector or a person removes it.
 */
export function needsVolumes({ metadata, status }: Pod): boolean {
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed') return false;
  const {
    initContainerStatuses = [],
    containerStatuses = [],
    ephemeralContainerStatuses = [],
  } = status ?? {};
  const mayRun = ({ state }: ContainerStatus) => (state?.terminated ?? state?.waiting) === undefined;
  const containers = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
  return metadata.deletionTimestamp === undefined || containers.some(mayRun);
}

/** Whether this controller created the attachment, judging by its name. */
export function isManaged({ metadata }: VolumeAttachment): boolean {
  return /^csi-[0-9a-f]{64}$/.test(metadata.name);
}

export function allowsSeveralNodes({ spec }: PersistentVolume): boolean {
  return (spec?.accessModes ?? []).some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany');
}

/**
 * Returns the name of the attachment of a volume in a Node's status, or undefined if it is not a CSI volume.
 */
export function attachmentOf(uniqueName: string, nodeName: string): string | undefined {
  const id = parseUniqueVolumeName(uniqueName);
  return id && attachmentName(id, nodeName);
}

/** Whether an attachment that no pod has needed for `unwantedMs` may be removed. Pure. */
export function mayDetach(attachment: string, node: Node | undefined, unwantedMs: number): boolean {
  if (node === undefined) return true;
  const inUse = node.status?.volumesInUse ?? [];
  if (!inUse.some((name) => attachmentOf(name, node.metadata.name) === attachment)) return true;
  if (node.spec?.taints?.some(({ key }) => key === outOfServiceTaint)) return true;
  return !isTrue(node.status?.conditions, 'Ready') && unwantedMs >= unmountWaitMs;
}

/** Kubernetes' text for a pod whose volume is on another node. It names no pods of other namespaces. */
export function multiAttachText(volume: string, pod: Pod, users: readonly Pod[]): string {
  const sameNamespace = users.filter(({ metadata }) => metadata.namespace === pod.metadata.namespace);
  const otherCount = users.length - sameNamespace.length;
  const parts = [
    ...(sameNamespace.length === 0
      ? []
      : [`pod(s) ${sameNamespace.map(({ metadata }) => metadata.name).join(', ')}`]),
    ...(otherCount === 0 ? [] : [`${otherCount} pod(s) in different namespaces`]),
  ];
  const why =
    parts.length === 0
      ? "exclusively attached to one node and can't be attached to another"
      : `used by ${parts.join(' and ')}`;
  return `Multi-Attach error for volume "${volume}" Volume is already ${why}`;
}
