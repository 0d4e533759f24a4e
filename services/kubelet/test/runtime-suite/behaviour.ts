import type { RuntimeUnderTest, TestNode } from './harness.js';

/**
 * A test case that the runtime suite runs against each container runtime. Each case is also a row of the
 * table in docs/reference/runtime-behaviour.md.
 */
export interface Behaviour {
  /** The unique test name, which is also the text of the table row. */
  readonly name: string;
  /** The runtimes that accept the pod but lack this behaviour, each with the reason. */
  readonly unsupportedBy?: Partial<Record<RuntimeUnderTest, string>>;
  /** The runtimes that reject the pod, each with a pattern for the expected pod event. */
  readonly rejectedBy?: Partial<Record<RuntimeUnderTest, RegExp>>;
  /** The first containerd version that supports this behaviour instead of rejecting the pod. */
  readonly sinceContainerd?: string;
  /** Runs the test on a node, and throws if it fails. */
  readonly run: (node: TestNode) => Promise<void>;
  /** Creates the pod for the runtimes that are expected to reject it. */
  readonly createRejectedPod?: (
    node: TestNode,
    name: string,
  ) => { readonly events: () => string[]; until: WaitUntil };
}

type WaitUntil = <T>(description: string, check: () => T | undefined | false) => Promise<T>;
