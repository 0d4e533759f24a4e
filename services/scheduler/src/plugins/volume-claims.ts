// PVC and PV helpers shared by the scheduler's volume plugins.

import {
  compileNodeTerms,
  getField,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  quantityValue,
  type StorageClass,
} from '@kubelab/api';
import type { Listers, QueueingHint } from '../framework/contract.js';
import { claimNames } from '../framework/pod-info.js';
import { compileSelector } from '../framework/selector.js';

export const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node';
const bindCompletedAnnotation = 'pv.kubernetes.io/bind-completed';
const classAnnotation = 'volume.beta.kubernetes.io/storage-class';
const noProvisioner = 'kubernetes.io/no-provisioner';

export type VolumeListers = Pick<Listers, 'claims' | 'volumes' | 'storageClasses'>;

export function claimKey({ metadata }: PersistentVolumeClaim): string {
  return `${metadata.namespace ?? ''}/${metadata.name}`;
}

/** Requeues a pod when one of its PVCs changes. */
export const podPvcChangedHint: QueueingHint = {
  eventKinds: ['PersistentVolumeClaim/Change'],
  shouldRequeue: ({ claimKeys }, event) => 'object' in event && claimKeys.includes(claimKey(event.object)),
};

export function storageClassOf(claim: PersistentVolumeClaim): string {
  return claim.metadata.annotations?.[classAnnotation] ?? claim.spec?.storageClassName ?? '';
}

export function isBound(claim: PersistentVolumeClaim): boolean {
  if ((claim.spec?.volumeName ?? '') === '') return false;
  return (
    claim.metadata.annotations?.[bindCompletedAnnotation] !== undefined || claim.status?.phase === 'Bound'
  );
}

/** Returns the pod's PVCs, or an error message, worded as in Kubernetes, if a PVC is missing or unusable. */
export function resolvePvcsOrError(
  pod: Pod,
  listers: Pick<Listers, 'claims'>,
): PersistentVolumeClaim[] | string {
  const podClaims: PersistentVolumeClaim[] = [];
  for (const { name, ephemeral } of claimNames(pod)) {
    const claim = listers.claims.get(`${pod.metadata.namespace ?? ''}/${name}`);
    if (claim === undefined) {
      return ephemeral
        ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"`
        : `persistentvolumeclaim "${name}" not found`;
    }
    if (claim.status?.phase === 'Lost')
      return `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${claim.spec?.volumeName ?? ''}"`;
    if (claim.metadata.deletionTimestamp !== undefined)
      return `persistentvolumeclaim "${name}" is being deleted`;
    const isOwnedByPod = claim.metadata.ownerReferences?.some(
      ({ uid, controller }) => controller === true && uid === pod.metadata.uid,
    );
    if (ephemeral && isOwnedByPod !== true)
      return `PVC ${pod.metadata.namespace ?? ''}/${name} was not created for pod ${pod.metadata.namespace ?? ''}/${pod.metadata.name} (pod is not owner)`;
    podClaims.push(claim);
  }
  return podClaims;
}

/** Returns whether the claim gets a volume only after its first pod has been scheduled. */
export function waitsForFirstConsumer(claim: PersistentVolumeClaim, listers: VolumeListers): boolean {
  if ((claim.spec?.volumeName ?? '') !== '') return false;
  return listers.storageClasses.get(storageClassOf(claim))?.volumeBindingMode === 'WaitForFirstConsumer';
}

/** Checks the volume's spec.nodeAffinity.required. */
export function volumeFitsNode({ spec }: PersistentVolume, node: Node): boolean {
  const required = spec?.nodeAffinity?.required;
  return required === undefined || compileNodeTerms(required.nodeSelectorTerms)(node);
}

/**
 * Returns the smallest suitable volume for the claim on this node. A volume whose claimRef names the claim
 * has precedence. `isReserved` tells whether a volume is reserved for another claim.
 */
export function findVolume(
  claim: PersistentVolumeClaim,
  node: Node,
  listers: VolumeListers,
  isReserved: (volume: string) => boolean,
): PersistentVolume | undefined {
  const requestedBytes = quantityValue(claim.spec?.resources?.requests?.storage);
  const accessModes = claim.spec?.accessModes ?? [];
  const selector = claim.spec?.selector === undefined ? undefined : compileSelector(claim.spec.selector);
  let smallestVolume: PersistentVolume | undefined;
  let smallestSize = Number.POSITIVE_INFINITY;
  for (const volume of listers.volumes.list()) {
    const { spec, metadata, status } = volume;
    if (isReserved(metadata.name) || metadata.deletionTimestamp !== undefined) continue;
    if ((metadata.annotations?.[classAnnotation] ?? spec?.storageClassName ?? '') !== storageClassOf(claim))
      continue;
    if ((spec?.volumeAttributesClassName ?? '') !== (claim.spec?.volumeAttributesClassName ?? '')) continue;
    if ((spec?.volumeMode ?? 'Filesystem') !== (claim.spec?.volumeMode ?? 'Filesystem')) continue;
    const size = quantityValue(spec?.capacity?.storage);
    if (size < requestedBytes) continue;
    const { claimRef } = spec ?? {};
    if (claimRef !== undefined) {
      const isPreBound =
        claimRef.name === claim.metadata.name &&
        claimRef.namespace === claim.metadata.namespace &&
        (claimRef.uid === undefined || claimRef.uid === '' || claimRef.uid === claim.metadata.uid);
      // The PVC will be bound to its pre-bound PV in any case, so no other PV is considered.
      if (isPreBound) return volumeFitsNode(volume, node) ? volume : undefined;
      continue;
    }
    if (status?.phase !== 'Available' || size >= smallestSize || !volumeFitsNode(volume, node)) continue;
    if (selector !== undefined && !selector.matches(metadata.labels)) continue;
    if (!accessModes.every((mode) => spec?.accessModes?.includes(mode) === true)) continue;
    smallestVolume = volume;
    smallestSize = size;
  }
  return smallestVolume;
}

/** Returns whether a volume for the claim can be provisioned for this node. */
export function canProvision(storageClass: StorageClass | undefined, node: Node): boolean {
  if (storageClass === undefined) return false;
  const { provisioner, allowedTopologies = [] } = storageClass;
  if (provisioner === '' || provisioner === noProvisioner) return false;
  return (
    allowedTopologies.length === 0 ||
    allowedTopologies.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => {
        const value = getField(node.metadata.labels, key);
        return value !== undefined && values.includes(value);
      }),
    )
  );
}

/**
 * Whether the node's storage has room for the claim. Always true if the CSI driver does not report storage
 * capacity (KEP-1472).
 */
export function hasCapacity(claim: PersistentVolumeClaim, node: Node, listers: Listers): boolean {
  const driver = listers.storageClasses.get(storageClassOf(claim))?.provisioner ?? '';
  if (listers.csiDrivers.get(driver)?.spec.storageCapacity !== true) return true;
  return findStorageCapacity(claim, node, listers) !== undefined;
}

export function findStorageCapacity(claim: PersistentVolumeClaim, node: Node, listers: Listers) {
  const requestedBytes = quantityValue(claim.spec?.resources?.requests?.storage);
  return listers.storageCapacities
    .list()
    .find(
      ({ storageClassName, capacity, maximumVolumeSize = capacity, nodeTopology }) =>
        storageClassName === storageClassOf(claim) &&
        quantityValue(maximumVolumeSize) >= requestedBytes &&
        nodeTopology !== undefined &&
        compileSelector(nodeTopology).matches(node.metadata.labels),
    );
}
