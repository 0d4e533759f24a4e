import type { Lab } from './lab.js';

/** Conditions of a behaviour that not every cluster meets. `needs.ts` finds out which ones a cluster does. */
export type Need =
  /** A ready node that runs pods. */
  | 'nodes'
  /** Two of them. */
  | 'two nodes'
  /** Containers with a user, a root file system and an /etc of their own. */
  | 'isolated containers'
  /** The apiserver reaches servers that the checker starts on 127.0.0.1. */
  | 'webhooks'
  /** Pods find Services by name. */
  | 'DNS'
  /** kubectl on this machine. */
  | 'kubectl'
  /** Minutes of waiting (`--slow`). */
  | 'patience';

/** kubelab's own check of a behaviour that Kubernetes' conformance suite asks for. */
export interface Behaviour {
  readonly area: string;
  /** Unique in its area: with it, a row of docs/conformance.md is compared with the next run. */
  readonly title: string;
  readonly needs: readonly Need[];
  /** The minor version of Kubernetes 1 whose suite was the first to ask for it; 0 for all. */
  readonly since: number;
  readonly limitMs: number;
  /** Rejects if the cluster behaves differently. The message says how. */
  readonly run: (lab: Lab) => Promise<void>;
}

export interface BehaviourOptions {
  readonly needs?: readonly Need[];
  readonly since?: number;
  readonly limitMs?: number;
}

/** Makes behaviours of one area. */
export function areaOf(area: string) {
  return (title: string, run: (lab: Lab) => Promise<void>, options: BehaviourOptions = {}): Behaviour => ({
    area,
    title,
    needs: options.needs ?? [],
    since: options.since ?? 0,
    limitMs: options.limitMs ?? 60_000,
    run,
  });
}

/** `second try`: it failed beside the other checks, and passed when it was repeated alone. */
export const states = ['passes', 'second try', 'fails', 'not run'] as const;
export type State = (typeof states)[number];

export interface Outcome {
  readonly area: string;
  readonly title: string;
  readonly state: State;
  /** Why it failed, if only at first, or why it did not run. Empty if it passed at once. */
  readonly note: string;
  readonly tookMs: number;
}
