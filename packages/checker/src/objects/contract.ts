/*
 * Records a cluster's objects during a run, and compares them with those of fault-free runs. `kubelab shake`
 * uses this for an operator, and the simulator's fault search for kubelab's own components. A run consists of
 * numbered stages, and states are compared at the end of a stage.
 */
import type { KubeObject } from '@kubelab/api';

/** Identifies an object by its metadata at creation. Absent fields are empty strings. */
export interface ObjectIdentity {
  /** The resource with its API group, such as `secrets` or `deployments.apps`. */
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  readonly generateName: string;
  readonly owner?: ObjectIdentity | undefined;
}

export type ChangeType = 'ADDED' | 'MODIFIED' | 'DELETED';

export type RunEvent =
  /** A change to a stored object, made by any client. */
  | {
      readonly is: 'change';
      readonly type: ChangeType;
      readonly target: ObjectIdentity;
      readonly object: KubeObject;
      readonly revision: number;
    }
  /** A write request from the operator. `action` is `create`, `patch/status` and so on. */
  | {
      readonly is: 'write';
      readonly action: string;
      readonly target: ObjectIdentity;
      readonly code: number;
      readonly hadEffect: boolean;
    }
  /** A watch event for the operator, even if a fault withholds the event. */
  | { readonly is: 'event'; readonly action: ChangeType; readonly target: ObjectIdentity }
  | {
      readonly is: 'read';
      readonly verb: 'list' | 'watch';
      readonly resource: string;
      readonly allowsStale: boolean;
    }
  /** The scenario has applied, patched or deleted the object. */
  | { readonly is: 'input'; readonly target: ObjectIdentity }
  | { readonly is: 'step' | 'fault' | 'note'; readonly text: string };

/** `step` names the stage. It is -1 for the objects that the cluster begins with. */
export type Entry = RunEvent & { readonly step: number };

export interface Difference {
  /**
   * The category of the difference. `rest`: the operator does not settle. `match`: two random values differ
   * that are equal without faults.
   */
  readonly in: 'rest' | 'existence' | 'creations' | 'deletions' | 'field' | 'match' | 'step';
  readonly object: string;
  /** The field, or empty. */
  readonly path: string;
  readonly text: string;
}

export interface StoreChange {
  readonly type: ChangeType;
  readonly resource: string;
  readonly object: KubeObject;
  readonly revision: number;
}

/** The parts of an API request that are recorded. Fields that do not apply are empty strings. */
export interface RecordedRequest {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  readonly generateName: string;
  readonly allowsStale: boolean;
  readonly dryRun: boolean;
}

export interface RecordedResponse {
  readonly code: number;
  /** The object in the response to a successful write. */
  readonly object: KubeObject | undefined;
}
