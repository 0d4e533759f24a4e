import type { LogStream } from '../../log/entry.js';
import type { ContainerRuntime } from '../cri.js';

/**
 * A runtime without processes. It keeps logs in memory, and reports a configured usage instead of measuring
 * it.
 */
export interface SimulatedRuntime extends ContainerRuntime {
  /** The log of an unknown container is empty. */
  logOf(containerId: string): SimulatedLog;
  /** Lists the pods that have running containers. */
  usage(): readonly PodUsage[];
}

export interface SimulatedLog {
  /** The number of earlier lines that are no longer kept. */
  readonly dropped: number;
  readonly lines: readonly SimulatedLogLine[];
}

export interface SimulatedLogLine {
  readonly timeMs: number;
  readonly stream: LogStream;
  /** Without the newline. */
  readonly text: string;
}

interface PodUsage {
  readonly namespace: string;
  readonly name: string;
  readonly containers: readonly {
    readonly name: string;
    readonly cpuNanoCores: number;
    readonly memoryBytes: number;
  }[];
}
