import { createHash } from 'node:crypto';
import { knownKind } from '../kinds.js';

/*
 * The CSI volume and attachment names that kubelets, the attach/detach controller and CSI drivers share. The
 * formats match Kubernetes.
 */

export const volumeAttachmentKind = knownKind('storage.k8s.io', 'v1', 'VolumeAttachment');
export const csiDriverKind = knownKind('storage.k8s.io', 'v1', 'CSIDriver');
export const csiNodeKind = knownKind('storage.k8s.io', 'v1', 'CSINode');

/** The attach/detach controller only serves nodes with this annotation. */
export const controllerAttachesAnnotation = 'volumes.kubernetes.io/controller-managed-attach-detach';

export interface CsiVolumeId {
  readonly driver: string;
  readonly volumeHandle: string;
}

/** Returns the name of a volume in `volumesAttached` and `volumesInUse` of a Node. */
export function uniqueVolumeName({ driver, volumeHandle }: CsiVolumeId): string {
  return `kubernetes.io/csi/${driver}^${volumeHandle}`;
}

/** Returns undefined if the name does not belong to a CSI volume. */
export function parseUniqueVolumeName(name: string): CsiVolumeId | undefined {
  const [, driver, volumeHandle] = /^kubernetes\.io\/csi\/([^^]+)\^(.+)$/s.exec(name) ?? [];
  return driver === undefined || volumeHandle === undefined ? undefined : { driver, volumeHandle };
}

export function attachmentName({ driver, volumeHandle }: CsiVolumeId, nodeName: string): string {
  return `csi-${createHash('sha256').update(`${volumeHandle}${driver}${nodeName}`).digest('hex')}`;
}
