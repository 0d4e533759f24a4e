import type { PersistentVolumeClaim } from '@kubelab/api';
import type { Handle, Plugin } from '../framework/contract.js';
import { unschedulable } from '../framework/status.js';
import { podPvcChangedHint, storageClassOf } from './volume-claims.js';

const name = 'NodeVolumeLimits';
const limitExceeded = unschedulable(name, 'node(s) exceed max volume count');

/**
 * Enforces the maximum number of volumes per driver, which CSINode defines. A volume that several pods use
 * counts once. A volume that is still attached counts even if no pod uses it.
 */
export function volumeLimits({ listers }: Pick<Handle, 'listers'>): Plugin {
  // Identifies a PVC's CSI volume. An unbound PVC counts as a future volume of its provisioner.
  const volumeOf = (claim: PersistentVolumeClaim | undefined) => {
    if (claim === undefined) return undefined;
    const csi = listers.volumes.get(claim.spec?.volumeName ?? '')?.spec?.csi;
    if (csi !== undefined) return { driver: csi.driver, id: csi.volumeHandle };
    const driver = listers.storageClasses.get(storageClassOf(claim))?.provisioner;
    if ((claim.spec?.volumeName ?? '') !== '' || driver === undefined) return undefined;
    return { driver, id: `${claim.metadata.namespace ?? ''}/${claim.metadata.name}` };
  };
  const volumesOf = (claims: Iterable<string>) =>
    [...claims].map((key) => volumeOf(listers.claims.get(key))).filter((volume) => volume !== undefined);
  const volumesAttachedTo = (nodeName: string) =>
    listers.volumeAttachments.list().flatMap(({ spec }) => {
      if (spec.nodeName !== nodeName) return [];
      const csi = listers.volumes.get(spec.source.persistentVolumeName ?? '')?.spec?.csi;
      return csi === undefined ? [] : [{ driver: spec.attacher, id: csi.volumeHandle }];
    });
  return {
    name,
    preFilter: ({ claimKeys }) => {
      const podVolumes = claimKeys.length === 0 ? [] : volumesOf(claimKeys);
      if (podVolumes.length === 0) return undefined;
      const requiredDrivers = podVolumes
        .filter(({ driver }) => listers.csiDrivers.get(driver)?.spec.preventPodSchedulingIfMissing)
        .map(({ driver }) => ({
          driver,
          status: unschedulable(name, `${driver} CSI driver is not installed on the node`),
        }));
      return {
        filter: {
          filter: (node) => {
            const drivers = listers.csiNodes.get(node.name)?.spec.drivers ?? [];
            const limitByDriver = new Map(drivers.map((driver) => [driver.name, driver.allocatable?.count]));
            const missingDriver = requiredDrivers.find(({ driver }) => !limitByDriver.has(driver));
            if (missingDriver !== undefined) return missingDriver.status;
            if (podVolumes.every(({ driver }) => limitByDriver.get(driver) === undefined)) return undefined;
            const claimsInUse = [...(node.podCountByClaim ?? [])]
              .filter(([, podCount]) => podCount > 0)
              .map(([key]) => key);
            const volumeIdsByDriver = new Map<string, Set<string>>();
            for (const { driver, id } of [...volumesOf(claimsInUse), ...volumesAttachedTo(node.name)])
              volumeIdsByDriver.set(driver, (volumeIdsByDriver.get(driver) ?? new Set()).add(id));
            for (const { driver, id } of podVolumes) {
              const volumeIds = volumeIdsByDriver.get(driver) ?? new Set();
              volumeIdsByDriver.set(driver, volumeIds);
              if (volumeIds.has(id)) continue;
              volumeIds.add(id);
              if (volumeIds.size > (limitByDriver.get(driver) ?? Number.POSITIVE_INFINITY))
                return limitExceeded;
            }
            return undefined;
          },
        },
      };
    },
    queueingHints: [
      podPvcChangedHint,
      {
        eventKinds: [
          'CSINode/Change',
          'CSIDriver/Change',
          'AssignedPod/Delete',
          'VolumeAttachment/Delete',
          'Node/Add',
        ],
      },
    ],
  };
}
