import type * as api from '@kubelab/api';
import type { Edit } from '@kubelab/history/changes';

/** The kinds whose present objects the reasoning reads. Secrets and ConfigMaps are not among them. */
export interface Objects {
  CronJob: api.CronJob;
  DaemonSet: api.DaemonSet;
  Deployment: api.Deployment;
  EndpointSlice: api.EndpointSlice;
  Event: api.Event;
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
  Service: api.Service;
  StatefulSet: api.StatefulSet;
  StorageClass: api.StorageClass;
  VolumeAttachment: api.VolumeAttachment;
}

/** An object. It need not exist. */
export interface Ref {
  readonly kind: string;
  /** '' for kinds without namespaces. */
  readonly namespace: string;
  readonly name: string;
}

/** One object, or without a name all objects of a kind in a namespace. */
export type Scope = Omit<Ref, 'name'> & { readonly name?: string | undefined };

/** The answer of `history.traffic { service: 'NAMESPACE/NAME' }`, for operators. */
export interface Traffic {
  readonly succeededMs?: number | undefined;
  /** The latest run of failed connections, unless it is over. */
  readonly failures?: Readonly<Record<'count' | 'denied' | 'fromMs' | 'toMs', number>> | undefined;
}

/**
 * All that the reasoning knows: it has no other input, and changes nothing. The same question always gets the
 * same answer. Answers are promises, so that only what a case needs is fetched.
 */
export interface Evidence {
  readonly nowMs: number;
  /** Redacts a log line of the pod. The messages in lists of Pods and Events are already redacted. */
  redactOutput(pod: api.Pod, text: string): Promise<string>;
  /** Without a namespace, the objects of all. Of Events, only warnings. */
  list<Kind extends keyof Objects>(kind: Kind, namespace?: string): Promise<readonly Objects[Kind][]>;
  /** Oldest first, without credentials. Empty if the history has none. */
  edits(scope: Scope): Promise<readonly Edit[]>;
  traffic(service: string): Promise<Traffic>;
}

/** Values are shortened JSON. An absent value means that the field did not exist. */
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
  /** The change fits the symptom and its time, but no message or rule ties them together. */
  readonly isInferred: boolean;
}

/** With its object's name, `text` makes a sentence: `Service default/web` `has no ready pod`. */
export interface Link extends Ref {
  readonly text: string;
}

export interface Finding {
  /**
   * - `waiting`: it does not work yet, and nothing shows that it will not
   * - `off`: somebody has deleted it, or scaled it to zero
   * - `doubtful`: something looks wrong, but only a connection can show it
   */
  readonly state: 'works' | 'waiting' | 'off' | 'doubtful' | 'broken';
  /** From the symptom to the cause. */
  readonly links: readonly Link[];
  /** The changes that led to the cause, oldest first. Empty: none is known. */
  readonly changes: readonly ObjectChange[];
  /** Only if undoing a change is not the remedy. */
  readonly remedy?: string | undefined;
  /** For crashes: the uid of the pod's controller, by which kubelets group them. */
  readonly group?: string | undefined;
  /** The cause is a failure of the cluster, which has an incident of its own. */
  readonly isFault?: true | undefined;
}
