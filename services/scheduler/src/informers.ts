import {
  type CSIDriver,
  type CSINode,
  type CSIStorageCapacity,
  convertedKinds,
  type DeviceClass,
  type DeviceTaintRule,
  hasFeature,
  type KindInfo,
  type KubeObject,
  kinds,
  type Namespace,
  type Node,
  namespaceKind,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  type PodDisruptionBudget,
  podKind,
  type ReplicaSet,
  type ReplicationController,
  type ResourceResourceClaim as ResourceClaim,
  type ResourceSlice,
  replicaSetKind,
  type Service,
  type StatefulSet,
  type StorageClass,
  serviceKind,
  type VolumeAttachment,
} from '@kubelab/api';
import { type Client, Informer } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { Listers } from './framework/contract.js';

function kindOf(name: string, candidates = kinds): KindInfo {
  const found = candidates.find(({ kind }) => kind === name);
  if (found === undefined) throw new Error(`kind ${name} is not served`);
  return found;
}

/** The events.k8s.io Event kind, which the scheduler uses to write event series. */
export const seriesEventKind = kindOf('Event', convertedKinds);
export const claimKind = kindOf('PersistentVolumeClaim');
export const resourceClaimKind = kindOf('ResourceClaim');
export const volumeKind = kindOf('PersistentVolume');

/** The informers of all kinds that the scheduler watches. */
export class Informers implements Listers {
  readonly pods: Informer<Pod>;
  readonly nodes: Informer<Node>;
  readonly namespaces: Informer<Namespace>;
  readonly services: Informer<Service>;
  readonly replicaSets: Informer<ReplicaSet>;
  readonly replicationControllers: Informer<ReplicationController>;
  readonly statefulSets: Informer<StatefulSet>;
  readonly disruptionBudgets: Informer<PodDisruptionBudget>;
  readonly claims: Informer<PersistentVolumeClaim>;
  readonly volumes: Informer<PersistentVolume>;
  readonly storageClasses: Informer<StorageClass>;
  readonly csiNodes: Informer<CSINode>;
  readonly csiDrivers: Informer<CSIDriver>;
  readonly storageCapacities: Informer<CSIStorageCapacity>;
  readonly volumeAttachments: Informer<VolumeAttachment>;
  readonly deviceClasses: Informer<DeviceClass>;
  readonly deviceTaintRules: Informer<DeviceTaintRule>;
  readonly #hasTaintRules: boolean;
  readonly resourceSlices: Informer<ResourceSlice>;
  readonly resourceClaims: Informer<ResourceClaim>;

  constructor(client: Client, options: { readonly world: World; readonly log: Logger }) {
    // With `mayBeAbsent`, an informer tolerates an apiserver that does not serve its kind.
    const createInformer = <T extends KubeObject>(kind: KindInfo) =>
      new Informer<T>(client, kind, { ...options, mayBeAbsent: true });
    this.pods = createInformer<Pod>(podKind);
    this.nodes = createInformer<Node>(nodeKind);
    this.namespaces = createInformer<Namespace>(namespaceKind);
    this.services = createInformer<Service>(serviceKind);
    this.replicaSets = createInformer<ReplicaSet>(replicaSetKind);
    this.replicationControllers = createInformer<ReplicationController>(kindOf('ReplicationController'));
    this.statefulSets = createInformer<StatefulSet>(kindOf('StatefulSet'));
    this.disruptionBudgets = createInformer<PodDisruptionBudget>(kindOf('PodDisruptionBudget'));
    this.claims = createInformer<PersistentVolumeClaim>(claimKind);
    this.volumes = createInformer<PersistentVolume>(volumeKind);
    this.storageClasses = createInformer<StorageClass>(kindOf('StorageClass'));
    this.csiNodes = createInformer<CSINode>(kindOf('CSINode'));
    this.csiDrivers = createInformer<CSIDriver>(kindOf('CSIDriver'));
    this.storageCapacities = createInformer<CSIStorageCapacity>(kindOf('CSIStorageCapacity'));
    this.volumeAttachments = createInformer<VolumeAttachment>(kindOf('VolumeAttachment'));
    this.deviceClasses = createInformer<DeviceClass>(kindOf('DeviceClass'));
    this.deviceTaintRules = createInformer<DeviceTaintRule>(kindOf('DeviceTaintRule'));
    this.#hasTaintRules = hasFeature(options.world, 'DRADeviceTaintRules');
    this.resourceSlices = createInformer<ResourceSlice>(kindOf('ResourceSlice'));
    this.resourceClaims = createInformer<ResourceClaim>(resourceClaimKind);
  }

  get #enabledInformers() {
    return [
      this.nodes,
      this.namespaces,
      this.services,
      this.replicaSets,
      this.replicationControllers,
      this.statefulSets,
      this.disruptionBudgets,
      this.claims,
      this.volumes,
      this.storageClasses,
      this.csiNodes,
      this.csiDrivers,
      this.storageCapacities,
      this.volumeAttachments,
      this.deviceClasses,
      ...(this.#hasTaintRules ? [this.deviceTaintRules] : []),
      this.resourceSlices,
      this.resourceClaims,
      this.pods,
    ];
  }

  get synced(): boolean {
    return this.#enabledInformers.every(({ synced }) => synced);
  }

  async whenSynced(): Promise<void> {
    await Promise.all(this.#enabledInformers.map((informer) => informer.whenSynced()));
  }

  start(): void {
    for (const informer of this.#enabledInformers) informer.start();
  }

  stop(): void {
    for (const informer of this.#enabledInformers) informer.stop();
  }
}
