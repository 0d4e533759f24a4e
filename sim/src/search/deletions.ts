import type { Job, KubeObject, PersistentVolume, Pod, Secret } from '@kubelab/api';
import type { Change, EtcdMirror } from '../kubernetes/etcd-mirror.js';
import { isKind } from '../kubernetes/invariants.js';

/** Controllers create and delete these kinds as they need them. The final state shows any mistake. */
const derivedKinds = new Set([
  'APIService',
  'CertificateSigningRequest',
  'Endpoints',
  'Event',
  'IPAddress',
  'Lease',
  'PodCertificateRequest',
  'VolumeAttachment',
]);

/** Decides whether the deletion of an object has a reason. */
export class DeletionReasons {
  readonly #objects: EtcdMirror;
  readonly #requestedUids: ReadonlySet<string>;
  /** The objects whose owner was deleted with the policy Orphan, as `UID/OWNER UID`. */
  readonly #orphanedReferences = new Set<string>();
  /** The pods whose Node did not exist at some time. */
  readonly #nodelessPodUids = new Set<string>();

  constructor(objects: EtcdMirror, requestedUids: ReadonlySet<string>) {
    this.#objects = objects;
    this.#requestedUids = requestedUids;
  }

  /** Must be called for every change, before isJustified(). */
  observe({ object, old }: Change): void {
    if (object?.metadata.finalizers?.includes('orphan'))
      for (const { metadata } of this.#objects.all())
        if (metadata.ownerReferences?.some(({ uid }) => uid === object.metadata.uid))
          this.#orphanedReferences.add(`${metadata.uid}/${object.metadata.uid}`);
    if (object !== undefined || old?.kind !== 'Node') return;
    for (const { metadata, spec } of this.#objects.list<Pod>('Pod'))
      if (spec?.nodeName === old.metadata.name) this.#nodelessPodUids.add(metadata.uid ?? '');
  }

  isJustified(object: KubeObject): boolean {
    return (
      derivedKinds.has(object.kind) ||
      this.#requestedUids.has(object.metadata.uid ?? '') ||
      this.#isContainerTerminating(object) ||
      this.#ownersAllow(object) ||
      this.#kindAllows(object)
    );
  }

  #isContainerTerminating({ apiVersion, kind, metadata }: KubeObject): boolean {
    const definitionName = `${kind.toLowerCase()}s.${apiVersion.split('/')[0]}`;
    return [
      this.#objects.find('Namespace', metadata.namespace ?? ''),
      this.#objects.find('CustomResourceDefinition', definitionName),
    ].some((container) => container?.metadata.deletionTimestamp !== undefined);
  }

  /** A built-in controller may delete its own objects. Other objects go only with their last owner. */
  #ownersAllow({ metadata: { uid: ownUid, ownerReferences = [] } }: KubeObject): boolean {
    const isOrphaned = ownerReferences.some(({ uid }) => this.#orphanedReferences.has(`${ownUid}/${uid}`));
    if (ownerReferences.length === 0 || isOrphaned) return false;
    return ownerReferences.every(({ kind, uid, controller }) => {
      const owner = this.#objects.list(kind).find(({ metadata }) => metadata.uid === uid);
      return (
        controller === true ||
        owner === undefined ||
        owner.metadata.finalizers?.includes('foregroundDeletion')
      );
    });
  }

  #kindAllows(object: KubeObject): boolean {
    if (isKind<Pod>(object, 'Pod')) return this.#podAllows(object);
    if (isKind<Job>(object, 'Job'))
      return object.spec?.ttlSecondsAfterFinished !== undefined && isJobFinished(object);
    if (isKind<Secret>(object, 'Secret')) return object.type?.endsWith('token') === true;
    if (!isKind<PersistentVolume>(object, 'PersistentVolume')) return false;
    const { claimRef, persistentVolumeReclaimPolicy } = object.spec ?? {};
    const claims = this.#objects.list('PersistentVolumeClaim');
    return (
      persistentVolumeReclaimPolicy === 'Delete' &&
      claims.every(({ metadata }) => metadata.uid !== claimRef?.uid)
    );
  }

  #podAllows({ metadata, spec, status }: Pod): boolean {
    const isDisrupted = status?.conditions?.some(
      ({ type, reason }) => type === 'DisruptionTarget' && reason !== 'DeletionByPodGC',
    );
    const hasNoNode = spec?.nodeName !== undefined && this.#objects.find('Node', spec.nodeName) === undefined;
    return isDisrupted === true || hasNoNode || this.#nodelessPodUids.has(metadata.uid ?? '');
  }
}

export function isJobFinished({ status }: Job): boolean {
  return (
    status?.conditions?.some(({ type, status }) => /^(Complete|Failed)$/.test(type) && status === 'True') ===
    true
  );
}
