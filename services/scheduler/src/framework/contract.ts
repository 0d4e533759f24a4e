import type {
  AllocationResult,
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  DeviceClass,
  DeviceTaintRule,
  KubeObject,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  ReplicationController,
  ResourceResourceClaim as ResourceClaim,
  ResourceSlice,
  Service,
  StatefulSet,
  StorageClass,
  Versioned,
  VolumeAttachment,
} from '@kubelab/api';
import type { Snapshot } from '../cache/snapshot.js';
import type { ClusterEvent, EventKind } from '../queue/cluster-event.js';
import type { NodeInfo } from './node-info.js';
import type { PodInfo } from './pod-info.js';
import type { RejectedNode, Status } from './status.js';

/**
 * A plugin of the scheduling framework
 * (https://kubernetes.io/docs/concepts/scheduling-eviction/scheduling-framework/). preEnqueue and
 * queueSort determine which pods wait, and in which order. The extension points from preFilter through permit
 * form one scheduling cycle, which is synchronous, so nothing changes while a plugin runs. preBind, bind and
 * postBind run concurrently with the next cycles. The object that preFilter or preScore returns holds the
 * data that a plugin computes once per cycle.
 */
export interface Plugin {
  readonly name: string;
  /**
   * Called before a pod is queued. If it returns a status, the pod is not queued
   * until one of the `queueingHints` applies.
   */
  preEnqueue?(pod: PodInfo): Status | undefined;
  /**
   * queueSort: returns a negative number if `a` is to be scheduled first. Exactly one
   * plugin of a profile implements it.
   */
  compare?(a: QueuedPod, b: QueuedPod): number;
  /** Prepares the plugin's filter for this pod. Returns undefined to skip the filter. */
  preFilter?(pod: PodInfo, snapshot: Snapshot): PreFilterResult | undefined;
  /** Called if no node fits. The first plugin that nominates a node ends this phase. */
  postFilter?(failedCycle: FailedCycle): PostFilterResult;
  /** Prepares the plugin's scorer for this pod. Returns undefined to skip scoring. */
  preScore?(pod: PodInfo, nodes: readonly NodeInfo[], snapshot: Snapshot): NodeScorer | undefined;
  /**
   * Called after the pod was assumed on the node. If it returns a status, unreserve of
   * every plugin runs in reverse order.
   */
  reserve?(pod: PodInfo, node: NodeInfo): Status | undefined;
  unreserve?(pod: PodInfo, nodeName: string): void;
  /** A status rejects the pod. `wait` delays the binding until the promise settles or the timeout expires. */
  permit?(pod: PodInfo, nodeName: string): Status | PermitWait | undefined;
  /**
   * Whether preBind has work for the pod. If so, the scheduler first publishes the chosen node as
   * `nominatedNodeName` (KEP-5278).
   */
  needsPreBind?(pod: PodInfo): boolean;
  preBind?(pod: PodInfo, nodeName: string): Promise<Status | undefined>;
  /** Returns 'skip' to leave the pod to the next bind plugin. */
  bind?(pod: PodInfo, nodeName: string): Promise<Status | 'bound' | 'skip'>;
  postBind?(pod: PodInfo, nodeName: string): void;
  /** The cluster events that may make a pod schedulable after this plugin rejected it (KEP-4247). */
  readonly queueingHints?: readonly QueueingHint[];
}

export type PreFilterResult =
  /** The pod fits on no node at all. */
  | { readonly refused: Status }
  | {
      readonly filter?: NodeFilter;
      /** Limits the search to these nodes. */
      readonly nodes?: ReadonlySet<string>;
    };

export interface NodeFilter {
  /**
   * Returns undefined if the pod fits. It is called for many nodes, so it must not allocate memory
   * and returns prepared statuses.
   */
  filter(node: NodeInfo): Status | undefined;
  /**
   * Simulates that a pod is added to the node (a nominated pod, or a victim that can
   * stay). `node` already contains it.
   */
  addPod?(addedPod: PodInfo, node: NodeInfo): void;
  /**
   * Simulates that a pod is removed from the node. This method must exactly undo addPod of the same pod, and
   * vice versa.
   */
  removePod?(removedPod: PodInfo, node: NodeInfo): void;
}

export interface NodeScorer {
  /** Returns any number, which normalize() converts to 0..100. Without normalize it must be in 0..100. */
  score(node: NodeInfo): number;
  /** Changes the scores in place. The scores are in the same order as the nodes passed to preScore. */
  normalize?(scores: number[]): void;
}

/** A permit plugin's request to delay the binding. */
export interface PermitWait {
  /** Resolves with undefined if the pod may be bound. */
  readonly wait: Promise<Status | undefined>;
  readonly timeoutMs: number;
}

/** The input of postFilter: the state of a scheduling cycle in which no node fit. */
export interface FailedCycle {
  readonly pod: PodInfo;
  readonly snapshot: Snapshot;
  /** Set if a preFilter rejected the pod for all nodes. */
  readonly preFilterRejection: Status | undefined;
  /**
   * The nodes that the filters rejected. Preemption can only help on nodes with the status `unschedulable`.
   */
  readonly rejectedNodes: readonly RejectedNode[];
  /** Runs all filters of the cycle, taking nominated pods into account. */
  filter(node: NodeInfo): Status | undefined;
  addPod(addedPod: PodInfo, node: NodeInfo): void;
  removePod(removedPod: PodInfo, node: NodeInfo): void;
}

export interface PostFilterResult {
  /** The node to nominate. An empty string clears the pod's nomination, and undefined leaves it unchanged. */
  readonly nominatedNode: string | undefined;
  /** Appended to the message of the filters. */
  readonly message: string;
  /** If true, the remaining postFilter plugins are skipped. */
  readonly isFinal?: boolean;
}

export interface QueueingHint {
  readonly eventKinds: readonly EventKind[];
  /**
   * Returns whether the event may make the pod schedulable. If omitted, every listed event requeues the pod.
   */
  shouldRequeue?(pod: PodInfo, event: ClusterEvent): boolean;
}

export interface QueuedPod {
  readonly info: PodInfo;
  /** Monotonic time when the pod was first queued. */
  readonly addedAtMs: number;
  readonly attempts: number;
}

/** Read-only caches of the cluster's objects. The objects are shared and must not be changed. */
export interface Listers {
  readonly pods: Lister<Pod>;
  readonly nodes: Lister<Node>;
  readonly namespaces: Lister<Namespace>;
  readonly services: Lister<Service>;
  readonly replicaSets: Lister<ReplicaSet>;
  readonly replicationControllers: Lister<ReplicationController>;
  readonly statefulSets: Lister<StatefulSet>;
  readonly disruptionBudgets: Lister<PodDisruptionBudget>;
  readonly claims: Lister<PersistentVolumeClaim>;
  readonly volumes: Lister<PersistentVolume>;
  readonly storageClasses: Lister<StorageClass>;
  readonly csiNodes: Lister<CSINode>;
  readonly csiDrivers: Lister<CSIDriver>;
  readonly storageCapacities: Lister<CSIStorageCapacity>;
  readonly volumeAttachments: Lister<VolumeAttachment>;
  readonly deviceClasses: Lister<DeviceClass>;
  readonly deviceTaintRules: Lister<DeviceTaintRule>;
  readonly resourceSlices: Lister<ResourceSlice>;
  readonly resourceClaims: Lister<ResourceClaim>;
}

export interface Lister<T extends KubeObject> {
  get(key: string): T | undefined;
  list(): readonly T[];
  inNamespace(namespace: string | undefined): readonly T[];
}

/** Changes that plugins can make in the cluster. All calls reject with ApiError. */
export interface SchedulerActions {
  /** Resolves if the pod is bound to the node, even if the response was lost. */
  bind(pod: PodInfo, nodeName: string): Promise<void>;
  /** Asks the API, not the cache, whether the pod still exists and needs a node. */
  isPending(pod: PodInfo): Promise<boolean>;
  /** Sets the condition DisruptionTarget, deletes the pod with its own grace period, and records an Event. */
  preempt(victim: PodInfo, preemptor: PodInfo, nodeName: string): Promise<void>;
  clearNomination(pod: PodInfo): Promise<void>;
  /**
   * Sets volume.kubernetes.io/selected-node, so that the provisioner creates the volume. Returns the written
   * PVC.
   */
  selectNode(claim: PersistentVolumeClaim, nodeName: string): Promise<PersistentVolumeClaim>;
  /** Sets the volume's claimRef. The volume binder then completes the binding. Returns the written volume. */
  bindVolume(volume: PersistentVolume, claim: PersistentVolumeClaim): Promise<PersistentVolume>;
  /** Adds the pod to the claim's consumers, together with a new allocation. Returns the written claim. */
  reserveClaim(
    claim: ResourceClaim,
    pod: PodInfo,
    allocation: AllocationResult | undefined,
  ): Promise<ResourceClaim>;
  deallocateClaim(claim: ResourceClaim): Promise<void>;
}

export interface Nominations {
  /** Returns the pods that are nominated to the node. */
  podsOn(nodeName: string): readonly PodInfo[];
  /** Returns the node to which the pod is nominated, by the pod's key. */
  nodeOf(key: string): string | undefined;
  readonly size: number;
}

/** The scheduler services that plugins can use, like framework.Handle in kube-scheduler. */
export interface Handle extends Versioned {
  /** Called with the number of victims when a preemption begins. */
  readonly onPreemption?: (victimCount: number) => void;
  readonly listers: Listers;
  readonly nominations: Nominations;
  readonly actions: SchedulerActions;
  readonly random: { int(maxExclusive: number): number };
  /** Waits during preBind without blocking the binding of other pods. */
  readonly sleep: (delayMs: number) => Promise<void>;
  /**
   * Requeues the pod immediately. For use when the cluster event that the pod is waiting for will not happen.
   */
  activate(pod: PodInfo): void;
  /** Requeues the pod after its backoff. For use when an API call made for the pod has failed. */
  retry(pod: PodInfo): void;
  now(): number;
}
