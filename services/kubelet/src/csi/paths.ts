import { createHash } from 'node:crypto';
import type { CsiVolumeId } from '@kubelab/api/csi-volumes';

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/**
 * Returns the CSI folders below a kubelet's data directory. Unlike in Kubernetes, target paths are outside
 * the pod directories, because runtimes delete those recursively, which would destroy the volume's data.
 */
export function csiPaths(dataDirectory: string) {
  const root = `${dataDirectory}/plugins/kubernetes.io/csi`;
  return {
    root,
    registry: `${dataDirectory}/plugins_registry`,
    /** Contains `UID/VOLUME/mount` and `UID/VOLUME/vol_data.json`. */
    pods: `${root}/pods`,
    staging: ({ driver, volumeHandle }: CsiVolumeId) =>
      `${root}/${driver}/${sha256(volumeHandle)}/globalmount`,
  };
}
