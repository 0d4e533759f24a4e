import {
  type CSIDriver,
  findKind,
  type KubeObject,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  type PodCertificateRequest,
  podKind,
  referencedObjects,
  type VolumeAttachment,
} from '@kubelab/api';
import { objectKeyText } from '../storage/keys.js';
import type { Storage } from '../storage/storage.js';
import type { StoredObject } from '../storage/stored-object.js';

/**
 * The vertex types of the graph: resources that a node may access only if an object that is bound to the node
 * uses them.
 */
export type Vertex =
  | 'secrets'
  | 'configmaps'
  | 'persistentvolumeclaims'
  | 'persistentvolumes'
  | 'resourceclaims'
  | 'serviceaccounts'
  | 'pods'
  | 'podcertificaterequests'
  | 'volumeattachments';

const mirrorAnnotation = 'kubernetes.io/config.mirror';

/**
 * The objects that a node needs: its pods, the objects that those pods reference, the PVs of their PVCs, and
 * the Secrets of those PVs (https://kubernetes.io/docs/reference/access-authn-authz/node/). References of
 * mirror pods are ignored, because kubelets create these pods themselves.
 *
 * Each authorization check scans all pods to find the requesting node's pods. Only the names that a pod
 * refers to are cached. Kubernetes stores the edges of the graph instead, which is faster for more than
 * several thousand pods.
 */
export class NodeGraph {
  readonly #storage: Storage;
  readonly #referencesByPod = new WeakMap<StoredObject, ReadonlySet<string>>();

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  /** Whether a pod or attachment of the node references the object, directly or through a PVC. */
  hasPathTo(nodeName: string, target: { vertex: Vertex; namespace: string; name: string }): boolean {
    const { vertex, namespace, name } = target;
    if (vertex === 'pods') return this.getPod(namespace, name)?.spec?.nodeName === nodeName;
    if (vertex === 'volumeattachments') return this.#getAttachment(name)?.spec.nodeName === nodeName;
    if (vertex === 'podcertificaterequests') {
      const request = this.#lookUp('certificates.k8s.io', 'PodCertificateRequest', namespace, name);
      return (request as PodCertificateRequest | undefined)?.spec.nodeName === nodeName;
    }
    const targetKey = `${vertex}/${namespace}/${name}`;
    for (const stored of this.#storage.cache(podKind).values()) {
      const pod = stored.object as Pod;
      if (pod.spec?.nodeName !== nodeName) continue;
      // Pods of all namespaces count: volumes are cluster-scoped, and their secrets may be in any namespace.
      const references = this.#referencesOf(stored, pod);
      if (references.has(targetKey)) return true;
      if (vertex === 'persistentvolumes' || vertex === 'secrets')
        for (const claim of references)
          if (claim.startsWith('persistentvolumeclaims/') && this.#claimReachesTarget(claim, target))
            return true;
    }
    return false;
  }

  getPod(namespace: string, name: string): Pod | undefined {
    const key = objectKeyText(podKind, namespace, name);
    return this.#storage.cache(podKind).get(key)?.object as Pod | undefined;
  }

  getNode(name: string): KubeObject | undefined {
    return this.#lookUp('', 'Node', '', name);
  }

  /**
   * Whether a volume of the pod needs a token with this audience. An empty audience means the apiserver
   * itself.
   */
  requestsAudience({ metadata, spec }: Pod, audience: string): boolean {
    for (const { name, projected, csi, persistentVolumeClaim, ephemeral } of spec?.volumes ?? []) {
      const tokens = (projected?.sources ?? []).flatMap((source) => source.serviceAccountToken ?? []);
      if (tokens.some((token) => (token.audience ?? '') === audience)) return true;
      const pvcName = ephemeral === undefined ? persistentVolumeClaim?.claimName : `${metadata.name}-${name}`;
      const volume = pvcName === undefined ? undefined : this.#volumeOf(metadata.namespace ?? '', pvcName);
      const driverName = csi?.driver ?? volume?.spec?.csi?.driver;
      const csiDriver =
        driverName === undefined ? undefined : this.#lookUp('storage.k8s.io', 'CSIDriver', '', driverName);
      const tokenRequests = (csiDriver as CSIDriver | undefined)?.spec.tokenRequests ?? [];
      if (tokenRequests.some((request) => request.audience === audience)) return true;
    }
    return false;
  }

  #referencesOf(stored: StoredObject, pod: Pod): ReadonlySet<string> {
    const cached = this.#referencesByPod.get(stored);
    if (cached !== undefined) return cached;
    const isMirror = pod.metadata.annotations?.[mirrorAnnotation] !== undefined;
    const references = new Set(isMirror ? [] : referencedObjects(pod));
    this.#referencesByPod.set(stored, references);
    return references;
  }

  /**
   * Whether a PVC (`persistentvolumeclaims/ns/name`) is bound to the target PV, or to a PV that references
   * the target Secret.
   */
  #claimReachesTarget(claim: string, target: { vertex: Vertex; namespace: string; name: string }): boolean {
    const [, namespace = '', name = ''] = claim.split('/');
    const volume = this.#volumeOf(namespace, name);
    if (volume === undefined) return false;
    if (target.vertex === 'persistentvolumes') return target.name === volume.metadata.name;
    return volumeSecrets(volume, namespace).includes(`${target.namespace}/${target.name}`);
  }

  /** Returns the PV of a PVC, provided that the PV's claimRef points back to the PVC. */
  #volumeOf(namespace: string, name: string): PersistentVolume | undefined {
    const claim = this.#lookUp('', 'PersistentVolumeClaim', namespace, name) as
      | PersistentVolumeClaim
      | undefined;
    const volumeName = claim?.spec?.volumeName ?? '';
    if (volumeName === '') return undefined;
    const volume = this.#lookUp('', 'PersistentVolume', '', volumeName) as PersistentVolume | undefined;
    const claimRef = volume?.spec?.claimRef;
    return claimRef?.namespace === namespace && claimRef.name === name ? volume : undefined;
  }

  #getAttachment(name: string): VolumeAttachment | undefined {
    return this.#lookUp('storage.k8s.io', 'VolumeAttachment', '', name) as VolumeAttachment | undefined;
  }

  #lookUp(group: string, kindName: string, namespace: string, name: string): KubeObject | undefined {
    const kind = findKind({ group, version: 'v1', kind: kindName });
    if (kind === undefined) return undefined;
    return this.#storage.cache(kind).get(objectKeyText(kind, namespace, name))?.object;
  }
}

/** Returns `namespace/name` of the secrets that the volume source names. */
function volumeSecrets({ spec }: PersistentVolume, claimNamespace: string): string[] {
  const { csi, azureFile, cephfs, cinder, flexVolume, iscsi, rbd, scaleIO } = spec ?? {};
  const references = [
    csi?.controllerExpandSecretRef,
    csi?.controllerPublishSecretRef,
    csi?.nodeExpandSecretRef,
    csi?.nodePublishSecretRef,
    csi?.nodeStageSecretRef,
    cephfs?.secretRef,
    cinder?.secretRef,
    flexVolume?.secretRef,
    iscsi?.secretRef,
    rbd?.secretRef,
    scaleIO?.secretRef,
    azureFile === undefined
      ? undefined
      : { name: azureFile.secretName, namespace: azureFile.secretNamespace ?? claimNamespace },
  ];
  return references.flatMap((reference) =>
    reference?.name === undefined ? [] : [`${reference.namespace ?? claimNamespace}/${reference.name}`],
  );
}
