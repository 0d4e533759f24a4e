import type { Logger } from '@kubelab/telemetry';
import type { InterfaceStats } from '../machine/interfaces.adapter.js';
import { type ContainerRuntime, RuntimeError } from '../runtime/cri.js';
import type { PodSandboxStats } from '../runtime/cri-stats.js';

export interface NetworkDependencies {
  readonly log: Logger;
  readonly runtime: ContainerRuntime;
  /** Reads the counters of the node's network interface. Omitted if the node shares the machine's network. */
  readonly nodeInterface?: (() => InterfaceStats | undefined) | undefined;
}

/**
 * Returns a function that measures the traffic of pods. If the runtime fails, the function resolves to
 * undefined instead of rejecting, so that CPU and memory are still reported. Only the first of consecutive
 * failures is logged.
 */
export function createPodTrafficReader({
  runtime,
  log,
}: NetworkDependencies): () => Promise<PodSandboxStats[] | undefined> {
  let lastReadFailed = false;
  return async () => {
    try {
      const stats = (await runtime.ListPodSandboxStats?.()) ?? [];
      lastReadFailed = false;
      return stats;
    } catch (error) {
      if (!(error instanceof RuntimeError)) throw error;
      if (!lastReadFailed) log.warn({ error }, "the runtime does not report the pods' traffic");
      lastReadFailed = true;
      return undefined;
    }
  };
}
