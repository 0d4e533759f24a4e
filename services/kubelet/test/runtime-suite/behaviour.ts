import type { Node, RuntimeUnderTest } from './harness.js';

/** One behaviour that the suite tests, and a row of the table in docs/reference/runtime-behaviour.md. */
export interface Behaviour {
  /** The text in docs/reference/runtime-behaviour.md. Unique. */
  readonly name: string;
  /**
   * The runtimes without this behaviour. `not` gives the reason where a runtime silently lacks it.
   * `refused` matches the pod's event where a runtime rejects the pod.
   */
  readonly not?: Partial<Record<RuntimeUnderTest, string>>;
  readonly refused?: Partial<Record<RuntimeUnderTest, RegExp>>;
  /** The first version of containerd to which `refused` does not apply. */
  readonly sinceContainerd?: string;
  /** Rejects if the runtime behaves differently. */
  readonly run: (node: Node) => Promise<void>;
  /** A pod that the runtime rejects; for behaviours with `refused`. */
  readonly refusedPod?: (
    node: Node,
    name: string,
  ) => { readonly events: () => string[]; until: TestPodUntil };
}

type TestPodUntil = <T>(what: string, check: () => T | undefined | false) => Promise<T>;
