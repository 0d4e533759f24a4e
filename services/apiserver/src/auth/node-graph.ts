import {
  type CSIDriver,
  findKind,
  type KubeObject,
  knownKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  referencedObjects,
} from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';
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
  | 'resourceslices'
  | 'serviceaccounts'
  | 'pods'
  | 'podcertificaterequests'
  | 'volumeattachments';

const mirrorAnnotation = 'kubernetes.io/config.mirror';
const volumeKind = knownKind('', 'v1', 'PersistentVolume');
/** The kinds whose objects belong to the node in their `spec.nodeName`. */
const boundKinds: Readonly<Partial<Record<Vertex, readonly [group: string, kind: string]>>> = {
  pods: ['', 'Pod'],
  podcertificaterequests: ['certificates.k8s.io', 'PodCertificateRequest'],
  resourceslices: ['resource.k8s.io', 'ResourceSlice'],
  volumeattachments: ['storage.k8s.io', 'VolumeAttachment'],
};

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

  /** Whether the object is bound to the node, or one of its pods references it, directly or through a PVC. */
  hasPathTo(nodeName: string, target: { vertex: Vertex; namespace: string; name: string }): boolean {
    const { vertex, namespace, name } = target;
    const boundKind = boundKinds[vertex];
    if (boundKind !== undefined)
      return propertiesOf(this.#lookUp(...boundKind, namespace, name)?.spec).nodeName === nodeName;
    if (vertex === 'persistentvolumes') {
      const volume = this.#lookUp('', 'PersistentVolume', namespace, name) as PersistentVolume | undefined;
      return volume !== undefined && this.#referencesAny(nodeName, claimReferences(volume));
    }
    if (this.#referencesAny(nodeName, [`${vertex}/${namespace}/${name}`])) return true;
    if (vertex !== 'secrets') return false;
    const volumes = this.#storage
      .cache(volumeKind)
      .all()
      .map(({ object }) => object as PersistentVolume)
      .filter((volume) => volumeSecrets(volume).includes(`${namespace}/${name}`));
    return volumes.length > 0 && this.#referencesAny(nodeName, volumes.flatMap(claimReferences));
  }

  #referencesAny(nodeName: string, targets: readonly string[]): boolean {
    for (const stored of this.#storage.cache(podKind).values()) {
      const pod = stored.object as Pod;
      if (pod.spec?.nodeName !== nodeName) continue;
      const references = this.#referencesOf(stored, pod);
      if (targets.some((target) => references.has(target))) return true;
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
   * itself. `errors` names the missing objects that prevented a complete check.
   */
  findAudience({ metadata, spec }: Pod, audience: string): { isRequested: boolean; errors: string[] } {
    const errors = new Set<string>();
    const find = <T extends KubeObject>(
      group: string,
      kind: string,
      name: string | undefined,
      namespace = '',
    ) => {
      if (name === undefined) return undefined;
      const object = this.#lookUp(group, kind, namespace, name);
      if (object === undefined)
        errors.add(`${kind.toLowerCase()}${group && `.${group}`} "${name}" not found`);
      return object as T | undefined;
    };
    const isRequested = (spec?.volumes ?? []).some((volume) => {
      const { name, projected, csi, persistentVolumeClaim, ephemeral } = volume;
      const tokens = (projected?.sources ?? []).flatMap((source) => source.serviceAccountToken ?? []);
      const pvcName = ephemeral === undefined ? persistentVolumeClaim?.claimName : `${metadata.name}-${name}`;
      const pvc = find<PersistentVolumeClaim>('', 'PersistentVolumeClaim', pvcName, metadata.namespace);
      const pv = pvc && find<PersistentVolume>('', 'PersistentVolume', pvc.spec?.volumeName ?? '');
      const driver = find<CSIDriver>('storage.k8s.io', 'CSIDriver', csi?.driver ?? pv?.spec?.csi?.driver);
      return [...tokens, ...(driver?.spec.tokenRequests ?? [])].some(
        (token) => (token.audience ?? '') === audience,
      );
    });
    return { isRequested, errors: [...errors] };
  }

  #referencesOf(stored: StoredObject, pod: Pod): ReadonlySet<string> {
    const cached = this.#referencesByPod.get(stored);
    if (cached !== undefined) return cached;
    const isMirror = pod.metadata.annotations?.[mirrorAnnotation] !== undefined;
    const references = new Set(isMirror ? [] : referencedObjects(pod));
    this.#referencesByPod.set(stored, references);
    return references;
  }

  #lookUp(group: string, kindName: string, namespace: string, name: string): KubeObject | undefined {
    const kind = findKind({ group, version: 'v1', kind: kindName });
    if (kind === undefined || kind.namespaced !== (namespace !== '')) return undefined;
    return this.#storage.cache(kind).get(objectKeyText(kind, namespace, name))?.object;
  }
}

/** Returns the PVC for which the volume is reserved, in the notation of `referencedObjects`. */
function claimReferences({ spec }: PersistentVolume): string[] {
  const claim = spec?.claimRef;
  return claim === undefined ? [] : [`persistentvolumeclaims/${claim.namespace}/${claim.name}`];
}

/** Returns `namespace/name` of the volume's Secrets, except those that only a CSI controller uses. */
function volumeSecrets({ spec }: PersistentVolume): string[] {
  const { claimRef, csi, azureFile, cephfs, cinder, flexVolume, iscsi, rbd, scaleIO, storageos } = spec ?? {};
  const claimNamespace = claimRef?.namespace;
  const references = [
    csi?.nodeExpandSecretRef,
    csi?.nodePublishSecretRef,
    csi?.nodeStageSecretRef,
    cephfs?.secretRef,
    cinder?.secretRef,
    flexVolume?.secretRef,
    iscsi?.secretRef,
    rbd?.secretRef,
    scaleIO?.secretRef,
    storageos?.secretRef,
    azureFile === undefined
      ? undefined
      : { name: azureFile.secretName, namespace: azureFile.secretNamespace ?? claimNamespace },
  ];
  return references.flatMap((reference) =>
    reference?.name === undefined ? [] : [`${reference.namespace ?? claimNamespace}/${reference.name}`],
  );
}
