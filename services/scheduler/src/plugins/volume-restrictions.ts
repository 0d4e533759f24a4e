import type { Pod, Volume } from '@kubelab/api';
import type { Handle, Plugin } from '../framework/contract.js';
import { claimNames, type PodInfo } from '../framework/pod-info.js';
import { unresolvable, unschedulable } from '../framework/status.js';
import { podPvcChangedHint } from './volume-claims.js';

const name = 'VolumeRestrictions';
const diskConflict = unschedulable(name, 'node(s) had no available disk');
const pvcConflict = unschedulable(
  name,
  'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod',
);

/**
 * Identifies the GCE, AWS, iSCSI or RBD disk behind a volume. Pods on one node can share such a disk only if
 * they all mount it read-only.
 */
function diskOf(volume: Volume): { readonly id: string; readonly readOnly: boolean } | undefined {
  const { gcePersistentDisk, awsElasticBlockStore, iscsi, rbd } = volume;
  if (gcePersistentDisk !== undefined)
    return { id: `gce ${gcePersistentDisk.pdName}`, readOnly: gcePersistentDisk.readOnly === true };
  // AWS disks cannot be shared, not even read-only.
  if (awsElasticBlockStore !== undefined)
    return { id: `aws ${awsElasticBlockStore.volumeID}`, readOnly: false };
  if (iscsi !== undefined) return { id: `iscsi ${iscsi.iqn}`, readOnly: iscsi.readOnly === true };
  if (rbd !== undefined) {
    const { monitors, pool = 'rbd', image } = rbd;
    return { id: `rbd ${[...monitors].sort().join(',')} ${pool} ${image}`, readOnly: rbd.readOnly === true };
  }
  return undefined;
}

function disksOf({ pod }: PodInfo) {
  return (pod.spec?.volumes ?? []).map(diskOf).filter((disk) => disk !== undefined);
}

/**
 * Rejects conflicting use of disks, and of claims that only one pod in the cluster may use (ReadWriteOncePod,
 * KEP-2485).
 */
export function volumeRestrictions({ listers }: Pick<Handle, 'listers'>): Plugin {
  return {
    name,
    preFilter: (info, snapshot) => {
      const disks = disksOf(info);
      if (info.claimKeys.length === 0 && disks.length === 0) return undefined;
      const missingPvc = claimNames(info.pod).find(
        (claim) => !claim.ephemeral && listers.claims.get(`${info.namespace}/${claim.name}`) === undefined,
      );
      if (missingPvc !== undefined)
        return { refused: unresolvable(name, `persistentvolumeclaim "${missingPvc.name}" not found`) };
      const exclusivePvcs = new Set(
        info.claimKeys.filter((key) =>
          listers.claims.get(key)?.spec?.accessModes?.includes('ReadWriteOncePod'),
        ),
      );
      if (exclusivePvcs.size === 0 && disks.length === 0) return undefined;
      let conflictingUses = 0;
      for (const node of exclusivePvcs.size === 0 ? [] : snapshot.nodes)
        for (const claim of exclusivePvcs) conflictingUses += node.podCountByClaim?.get(claim) ?? 0;
      const exclusiveUsesOf = (other: PodInfo) =>
        other.claimKeys.filter((claim) => exclusivePvcs.has(claim)).length;
      return {
        filter: {
          filter: (node) => {
            const hasDiskConflict = (other: PodInfo) =>
              disksOf(other).some((otherDisk) =>
                disks.some(
                  (podDisk) => podDisk.id === otherDisk.id && !(podDisk.readOnly && otherDisk.readOnly),
                ),
              );
            if (disks.length > 0 && node.pods.some(hasDiskConflict)) return diskConflict;
            return conflictingUses > 0 ? pvcConflict : undefined;
          },
          addPod: (added) => {
            conflictingUses += exclusiveUsesOf(added);
          },
          removePod: (removed) => {
            conflictingUses -= exclusiveUsesOf(removed);
          },
        },
      };
    },
    queueingHints: [
      {
        eventKinds: ['AssignedPod/Delete'],
        shouldRequeue: (info, event) => 'pod' in event && sharesVolume(info, event.pod.before),
      },
      podPvcChangedHint,
      { eventKinds: ['Node/Add'] },
    ],
  };
}

/** Returns whether the deleted pod used a disk or claim that this pod needs. */
function sharesVolume(info: PodInfo, deletedPod: Pod | undefined): boolean {
  if (deletedPod === undefined) return false;
  const disks = (deletedPod.spec?.volumes ?? []).map(diskOf).filter((disk) => disk !== undefined);
  const claims = claimNames(deletedPod).map(
    (claim) => `${deletedPod.metadata.namespace ?? ''}/${claim.name}`,
  );
  return (
    claims.some((claim) => info.claimKeys.includes(claim)) ||
    disksOf(info).some(({ id }) => disks.some((disk) => disk.id === id))
  );
}
