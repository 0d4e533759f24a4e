import type { Lab } from './lab.js';

/** Prerequisites of a behaviour that not every cluster meets. `needs.ts` detects which ones are met. */
export type Need =
  /** A ready node that runs pods. */
  | 'nodes'
  /** Two ready nodes. */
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
  /** Unique within its area. It is the key that matches a result to its entry in record.json. */
  readonly title: string;
  readonly needs: readonly Need[];
  /** The first minor version of Kubernetes whose suite requires this behaviour; 0 for all versions. */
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

/**
 * `second try`: the check failed while others were running, and passed when it was repeated alone.
 * `not applicable`: the check did not pass, but it requires a later Kubernetes version than the cluster runs.
 */
export const states = ['passes', 'second try', 'fails', 'not run', 'not applicable'] as const;
export type State = (typeof states)[number];

export interface Outcome {
  readonly area: string;
  readonly title: string;
  readonly state: State;
  /** Why it failed, if only at first, or why it did not run. Empty if it passed at once. */
  readonly note: string;
  readonly tookMs: number;
}
