import type { PersistentVolumeSpec, Volume } from '@kubelab/api';
import { fieldLines } from './generic.js';
import { flattenLines, formatPairs, type Lines, labelLines, listLines, section } from './layout.js';

type VolumeSource = Pick<Volume, 'hostPath' | 'nfs' | 'downwardAPI' | 'image' | 'ephemeral' | 'csi'> &
  Pick<PersistentVolumeSpec, 'local'> & {
    readonly csi?: { readonly driver: string; readonly volumeHandle?: string };
  };

/**
 * Formats the volume source of a pod or PersistentVolume for `kubectl describe`. Sources without a dedicated
 * layout, such as vendor drivers, are printed field by field.
 */
export function sourceLines(source: VolumeSource): Lines {
  const { hostPath, nfs, local, csi, downwardAPI, image } = source;
  if (hostPath)
    return [
      'Type:\tHostPath (bare host directory volume)',
      `Path:\t${hostPath.path}`,
      `HostPathType:\t${hostPath.type ?? ''}`,
    ];
  if (local)
    return [
      'Type:\tLocalVolume (a persistent volume backed by local storage on a node)',
      `Path:\t${local.path}`,
    ];
  if (nfs)
    return [
      'Type:\tNFS (an NFS mount that lasts the lifetime of a pod)',
      `Server:\t${nfs.server}`,
      `Path:\t${nfs.path}`,
      `ReadOnly:\t${nfs.readOnly ?? false}`,
    ];
  if (image)
    return [
      'Type:\tImage (a container image or OCI artifact)',
      `Reference:\t${image.reference}`,
      `PullPolicy:\t${image.pullPolicy}`,
    ];
  if (downwardAPI)
    return [
      'Type:\tDownwardAPI (a volume populated by information about the pod)',
      section(
        'Items',
        (downwardAPI.items ?? []).map(
          ({ fieldRef, resourceFieldRef, path }) =>
            `${fieldRef?.fieldPath ?? resourceFieldRef?.resource} -> ${path}`,
        ),
      ),
    ];
  const claimTemplate = source.ephemeral?.volumeClaimTemplate;
  if (claimTemplate)
    return [
      'Type:\tEphemeralVolume (an inline specification for a volume that gets created and deleted with the pod)',
      `StorageClass:\t${claimTemplate.spec.storageClassName ?? ''}`,
      `Volume:\t${claimTemplate.spec.volumeName ?? ''}`,
      flattenLines(labelLines({ ...claimTemplate.metadata, name: '' })).map((line) =>
        line.replace('\t', '\t    '),
      ),
      ['Capacity:\t', 'Access Modes:\t', `VolumeMode:\t${claimTemplate.spec.volumeMode}`],
    ];
  if (csi === undefined) return fieldLines({ ...source });
  return [
    'Type:\tCSI (a Container Storage Interface (CSI) volume source)',
    `Driver:\t${csi.driver}`,
    `FSType:\t${csi.fsType ?? ''}`,
    csi.volumeHandle && `VolumeHandle:\t${csi.volumeHandle}`,
    `ReadOnly:\t${csi.readOnly ?? false}`,
    listLines(
      'VolumeAttributes',
      formatPairs(csi.volumeAttributes).map((pair) => `    ${pair}`),
    ),
  ];
}
