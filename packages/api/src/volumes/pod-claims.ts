import type { PersistentVolume, PersistentVolumeClaim, Pod, VolumeAttachment } from '../generated/types.js';

/** Returns the names of a pod's PVCs, including the PVCs of generic ephemeral volumes (KEP-1698). */
export function claimNamesOf({ metadata, spec }: Pod): string[] {
  return (spec?.volumes ?? []).flatMap(
    ({ name, persistentVolumeClaim, ephemeral }) =>
      persistentVolumeClaim?.claimName ?? (ephemeral === undefined ? [] : `${metadata.name}-${name}`),
  );
}

/**
 * Returns the VolumeAttributesClasses of a PVC or PersistentVolume: the requested class, the current class,
 * and the target of an ongoing modification.
 */
export function attributesClassesOf({ spec, status }: PersistentVolumeClaim): string[] {
  const names = [
    spec?.volumeAttributesClassName,
    status?.currentVolumeAttributesClassName,
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
  ];
  return names.flatMap((name) => name || []);
}

/** A pod's PVC, with its PersistentVolume and VolumeAttachments. */
export interface ClaimChain {
  readonly name: string;
  readonly claim: PersistentVolumeClaim | undefined;
  readonly volume: PersistentVolume | undefined;
  /** The attachments of this volume, on any node. */
  readonly attachments: readonly VolumeAttachment[];
}

export function claimChainsOf(
  pod: Pod,
  objects: {
    /** The PVCs in the pod's namespace. */
    readonly claims: readonly PersistentVolumeClaim[];
    readonly volumes: readonly PersistentVolume[];
    readonly attachments: readonly VolumeAttachment[];
  },
): ClaimChain[] {
  return [...new Set(claimNamesOf(pod))].map((name) => {
    const claim = objects.claims.find(({ metadata }) => metadata.name === name);
    const volumeName = claim?.status?.phase === 'Bound' ? claim.spec?.volumeName : undefined;
    const volume = objects.volumes.find(({ metadata }) => metadata.name === volumeName);
    const attachments = objects.attachments.filter(
      ({ spec }) => volume !== undefined && spec.source.persistentVolumeName === volumeName,
    );
    return { name, claim, volume, attachments };
  });
}

/**
 * Describes for users where a PVC's volume is attached. `isAwaited` is true if a pod on `node` still has to
 * wait for the volume.
 */
export function describeClaimAttachment(
  chain: ClaimChain,
  node: string,
): { text: string; isAwaited: boolean } {
  const { claim, volume, attachments } = chain;
  const waitingState = (text: string) => ({ text, isAwaited: true });
  if (claim === undefined) return waitingState('the claim does not exist');
  if (volume === undefined) return waitingState('the claim has no volume yet');
  const attachment = attachments.find(({ spec }) => spec.nodeName === node);
  const otherNodeAttachment = attachments.find(({ spec }) => spec.nodeName !== node);
  const { attached, attachError, detachError } = (attachment ?? otherNodeAttachment)?.status ?? {};
  const attachedNode = (attachment ?? otherNodeAttachment)?.spec.nodeName;
  if (attachedNode === undefined) return { text: describeUnattachedVolume(volume), isAwaited: false };
  if ((attachment ?? otherNodeAttachment)?.metadata.deletionTimestamp !== undefined)
    return waitingState(
      `being detached from ${attachedNode}${detachError ? `: ${detachError.message}` : ''}`,
    );
  if (attachment !== undefined && attached === true) return { text: `attached to ${node}`, isAwaited: false };
  if (attachment !== undefined)
    return waitingState(`being attached to ${node}${attachError ? `: ${attachError.message}` : ''}`);
  if (node === '' || volume.spec?.accessModes?.some((mode) => mode.endsWith('Many')))
    return { text: `attached to ${attachedNode}`, isAwaited: false };
  const taintCommand = `kubectl taint node ${attachedNode} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`;
  return waitingState(
    `still attached to ${attachedNode}, until no pod there uses it. If that node is lost: ${taintCommand}`,
  );
}

function describeUnattachedVolume({ spec }: PersistentVolume): string {
  if (spec?.csi !== undefined) return 'not attached to any node';
  const terms = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const hosts = terms
    .flatMap(({ matchExpressions = [] }) => matchExpressions)
    .flatMap(({ key, operator, values = [] }) =>
      key === 'kubernetes.io/hostname' && operator === 'In' ? values : [],
    );
  return hosts.length === 0 ? 'needs no attachment' : `local to ${hosts.join(', ')}; it cannot move`;
}
