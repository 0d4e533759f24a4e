// The input (`Evidence`) and output (`Finding`) of a diagnosis, which explains why an object does not work.
// `kubelab why` and the history service (history-0) both run diagnoses.

import type * as api from '@kubelab/api';
import type { Edit } from '@kubelab/history/changes';
import type {
  Dependency,
  DependencyList,
  FailedConnection,
  Reachability,
  Traffic,
} from '@kubelab/history/service-traffic';
import type { ObservedPod } from '@kubelab/history/sockets';

/** The kinds whose current objects a diagnosis reads. Secrets and ConfigMaps are not among them. */
export interface ObjectsByKind {
  CronJob: api.CronJob;
  DaemonSet: api.DaemonSet;
  Deployment: api.Deployment;
  EndpointSlice: api.EndpointSlice;
  Event: api.Event;
  HorizontalPodAutoscaler: api.HorizontalPodAutoscaler;
  Ingress: api.Ingress;
  IngressClass: api.IngressClass;
  Job: api.Job;
  Namespace: api.Namespace;
  NetworkPolicy: api.NetworkPolicy;
  Node: api.Node;
  PersistentVolume: api.PersistentVolume;
  PersistentVolumeClaim: api.PersistentVolumeClaim;
  Pod: api.Pod;
  ReplicaSet: api.ReplicaSet;
  ReplicationController: api.ReplicationController;
  ResourceQuota: api.ResourceQuota;
  Service: api.Service;
  StatefulSet: api.StatefulSet;
  StorageClass: api.StorageClass;
  VolumeAttachment: api.VolumeAttachment;
}

/** A reference to an API object, which may not exist. */
export interface Ref {
  readonly kind: string;
  /** '' for kinds without namespaces. */
  readonly namespace: string;
  readonly name: string;
}

/** One object, or without a name all objects of a kind in a namespace. */
export type Scope = Omit<Ref, 'name'> & { readonly name?: string | undefined };

export type { Dependency, DependencyList, FailedConnection, Reachability, Traffic };

/**
 * - `total`: the fault prevents the pod from serving any client
 * - `partial`: the fault is aimed at the pod, but some of its connections may work
 * - `peer`: the pod is affected only indirectly, or only by delay or packet loss
 */
export type FaultImpact = 'total' | 'partial' | 'peer';

export interface ActiveFault {
  readonly id: string;
  readonly text: string;
  readonly fault: { readonly kind: string; readonly answer?: string; readonly names?: readonly string[] };
  /** The components and the nodes that it acts on. */
  readonly targets: readonly string[];
  readonly nodes?: readonly string[];
  impactOn(pod: api.Pod): FaultImpact | undefined;
}

/** A component that is running, but cannot list or watch a kind. */
export interface Stall {
  readonly instance: string;
  /** In a controller-manager, the controllers that need the kind. */
  readonly controllers?: readonly string[];
  /** A sentence that begins with the instance. */
  readonly problem: string;
  readonly remedy: string;
  /** False for a standby, and for a stall that is only a warning. */
  readonly blocksWork: boolean;
}

/**
 * The input of a diagnosis: it has no other input, and changes nothing. The same query always gets the same
 * result. Results are promises, so that a diagnosis fetches only the data that it needs.
 */
export interface Evidence extends Partial<Reachability> {
  readonly nowMs: number;
  /** Like `components`, these are read only by `explain()`, and are absent if they are unknown. */
  readonly faults?: readonly ActiveFault[];
  readonly stalls?: readonly Stall[];
  /** The API is down, so the lists have the last known objects. */
  readonly isOutdated?: boolean;
  /** Redacts a log line of the pod. The messages in lists of Pods and Events are already redacted. */
  redactOutput(pod: api.Pod, text: string): Promise<string>;
  /**
   * Without a namespace, lists all namespaces. For Events, returns only warnings. The result may lack the
   * objects that `needed` does not select.
   */
  list<Kind extends keyof ObjectsByKind>(
    kind: Kind,
    namespace?: string,
    needed?: Selection,
  ): Promise<readonly ObjectsByKind[Kind][]>;
  /**
   * Returns the recorded edits of the objects in `scope`, oldest first and without credentials. Empty if the
   * history has none.
   */
  edits(scope: Scope): Promise<readonly Edit[]>;
  traffic(service: string): Promise<Traffic>;
  /**
   * Returns the sampled sockets of the pods in a namespace, or in all namespaces for ''. Pods without a
   * sample are omitted.
   */
  sockets(namespace: string): Promise<readonly ObservedPod[]>;
  /** Latest first. */
  failedConnections(): Promise<readonly FailedConnection[]>;
  /**
   * Returns the container's last log line in the period, not redacted. Always undefined in history-0, so that
   * no log line can reach an incident report.
   */
  lastLogLine(
    pod: api.Pod,
    run: { readonly container: string; readonly sinceMs: number; readonly untilMs: number },
  ): Promise<string | undefined>;
  /**
   * Looks up a Secret's type. The result has no `type` if the Secret does not exist. Undefined if Secrets
   * cannot be read.
   */
  secretType(secret: Ref): Promise<{ readonly type?: string } | undefined>;
}

/**
 * Values are shortened JSON, or `(not kept)` if they may not be shown. An absent value means that the field
 * did not exist.
 */
export interface FieldChange {
  readonly field: string;
  readonly old?: string | undefined;
  readonly new?: string | undefined;
}

export interface ObjectChange extends Ref {
  readonly type: 'created' | 'updated' | 'deleted';
  readonly fields: readonly FieldChange[];
  readonly user: string;
  readonly manager: string;
  readonly timeMs: number;
  /** The change matches the symptom and its time, but no message or rule ties them together. */
  readonly isInferred: boolean;
  /** The change is suspected only because of its timing, so undoing it is not suggested. */
  readonly isCircumstantial?: true | undefined;
}

/**
 * One step in a chain of causes. The object's name followed by `text` forms a sentence: `Service default/web`
 * `has no ready pod`.
 */
export interface CauseLink extends Ref {
  readonly text: string;
  /** The statement was observed, but its role as the cause of the previous link is inferred. */
  readonly isInferred?: true | undefined;
}

export interface Finding {
  /**
   * - `waiting`: the object does not work yet, but there is no sign of a failure
   * - `off`: somebody has deleted it, or scaled it to zero
   * - `doubtful`: something looks wrong, but only a connection attempt can confirm the problem
   */
  readonly state: 'works' | 'waiting' | 'off' | 'doubtful' | 'broken';
  /** From the symptom to the cause. */
  readonly links: readonly CauseLink[];
  /** The changes that led to the cause, oldest first. Empty: none is known. */
  readonly changes: readonly ObjectChange[];
  /** Advice for the user, other than undoing a change. */
  readonly remedy?: string | undefined;
  /** Advice that is shown instead of the suggestion to undo the change. */
  readonly fix?: string | undefined;
  /**
   * The machine-readable class of the failure. `unexplained`: connections fail, and no object shows why.
   * `unconfirmed`: the last known objects show no problem.
   */
  readonly symptom?:
    | 'deniedClients'
    | 'deniedDns'
    | 'dependency'
    | 'noPod'
    | 'noRoute'
    | 'podsRejected'
    | 'unconfirmed'
    | 'unexplained'
    | undefined;
  /** Other connections to the same port succeed. */
  readonly isPartial?: true | undefined;
  /** The cause is not a failure: the `off` state was requested, or `waiting` pods are still on time. */
  readonly isExpected?: true | undefined;
  /** The kind of component that has to act next. */
  readonly waitsFor?: 'scheduler' | 'controller-manager' | undefined;
  /** The last line that a crashed container printed, redacted. */
  readonly lastLogLine?: string | undefined;
  /** For crashes: the uid of the pod's controller, by which kubelets group them. */
  readonly group?: string | undefined;
  /** The cause is a failure of the cluster, which has an incident of its own. */
  readonly isFault?: true | undefined;
}

export type Selection =
  | { readonly name: string }
  | { readonly labels: Readonly<Record<string, string>> | undefined };
