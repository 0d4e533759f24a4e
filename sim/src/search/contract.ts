/*
 * The fault search (docs/design/simulation.md) runs each operation of a catalogue without faults, derives
 * faults from that run, and repeats the operation once for each fault. Reading order: search.ts chooses the
 * runs, plans.ts derives the faults, run.ts performs one run, injector.ts injects its fault, and
 * safety.ts and reference.ts judge it.
 */
import type { Entry, ObjectIdentity } from '@kubelab/checker/objects';
import type { EtcdMirror } from '../kubernetes/etcd-mirror.js';
import type { OperationUser } from './user.js';

/** Actions of the user, and the result that Kubernetes documents for them. */
export interface Stage {
  readonly text: string;
  act(user: OperationUser): Promise<unknown>;
  /** Must become true in a fault-free run. Afterwards the objects must not change any more. */
  isDone(objects: EtcdMirror): boolean;
  /**
   * Other actions whose result a fault may also lead to, as when the user races with a component.
   * Only the last stage can have one.
   */
  readonly otherOrder?: Pick<Stage, 'act' | 'isDone'>;
}

export interface Operation {
  readonly name: string;
  /** The operation does not finish without any one of these controllers. A test verifies that. */
  readonly controllers: readonly string[];
  /** The minor version of Kubernetes. Default: the oldest supported one. */
  readonly minor?: number;
  /** Set if components load modules on first use, which takes real time. The first run is discarded. */
  readonly loadsModules?: boolean;
  /** Stage 0, which gets no faults. */
  readonly setUp?: Omit<Stage, 'text'>;
  /** The stages 1, 2 and so on. */
  readonly stages: readonly Stage[];
  /** Objects and fields whose value depends on timing, in the syntax of `kubelab shake --ignore`. */
  readonly ignores?: readonly string[];
  /** Whether informers that the operation does not concern get faults too, such as that of heartbeats. */
  readonly coversEveryInformer?: boolean;
}

/** One of a component's write requests. Runs are deterministic, so it is the same up to the fault. */
export interface Write {
  readonly host: string;
  /** Its position among the host's write requests in the stage, from 1. */
  readonly ordinal: number;
  /** `create`, `patch/status` and so on. */
  readonly action: string;
  readonly target: ObjectIdentity;
}

export type HostFaultKind = 'restart' | 'down' | 'lose-disk' | 'reboot' | 'stale-server' | 'cut-server';

/** One fault in the stage `stage`. The table in docs/design/simulation.md describes the kinds. */
export type Plan = { readonly stage: number } & (
  | {
      readonly kind: 'restart-before' | 'restart-after' | 'lose-response' | 'lose-disk-after';
      readonly write: Write;
    }
  | { readonly kind: HostFaultKind; readonly host: string }
  | { readonly kind: 'lag' | 'miss' | 'unlistable'; readonly host: string; readonly resource: string }
  /** `object` is a key such as `pods/default/web`. This plan is the reference for the next two. */
  | { readonly kind: 'recreate'; readonly object: string }
  | { readonly kind: 'recreate-before'; readonly object: string; readonly write: Write }
  | { readonly kind: 'recreate-lag' | 'recreate-miss'; readonly object: string; readonly host: string }
);

export interface Problem {
  readonly property: string;
  readonly message: string;
}

/** A summary of one stage of a run, from which faults are derived. */
export interface StageRecord {
  /** The writes that had an effect. */
  readonly writes: (Write & { readonly isUserDone: boolean })[];
  /** For each host, the resources of which it received a watch event. */
  readonly notifiedResources: Map<string, Set<string>>;
  /** The keys of the objects that exist at the end, and come back with the same name when deleted. */
  recreatableObjects: readonly string[];
}

export interface Run {
  readonly entries: readonly Entry[];
  /** By stage number. */
  readonly stages: readonly StageRecord[];
  /** For each host, the resources that it has watched. */
  readonly watchedResources: ReadonlyMap<string, ReadonlySet<string>>;
  /** The first property that was violated. */
  readonly problem: Problem | undefined;
  readonly timeline: readonly string[];
}
