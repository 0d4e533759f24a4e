import { createHash } from 'node:crypto';
import type { CsiVolumeId } from '@kubelab/api/csi-volumes';

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/**
 * Returns the CSI folders below a kubelet's data directory. Unlike in Kubernetes, target paths are outside
 * the pod directories, because runtimes delete those recursively, which would destroy the volume's data.
 */
export function csiPaths(dataDirectory: string) {
  const own = `${dataDirectory}/plugins/kubernetes.io/csi`;
  return {
    own,
    registry: `${dataDirectory}/plugins_registry`,
    /** Contains `UID/VOLUME/mount` and `UID/VOLUME/vol_data.json`. */
    pods: `${own}/pods`,
    staging: ({ driver, volumeHandle }: CsiVolumeId) =>
      `${own}/${driver}/${sha256(volumeHandle)}/globalmount`,
  };
}
