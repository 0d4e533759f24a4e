import type { InterfaceStats } from '../machine/interfaces.adapter.js';

/** The statistics part of the runtime interface (cri.ts). A value that is not measured is undefined. */

export interface StatsRequest {
  /** The containers to measure. Defaults to all running containers. */
  readonly ids?: readonly string[];
  /** Details take more time, so they are only measured on request. */
  readonly withDetails?: boolean;
  readonly withPressure?: boolean;
}

export interface ContainerStats {
  readonly id: string;
  readonly podSandboxId: string;
  readonly name: string;
  /** CPU time since the container's start. */
  readonly cpuNanoSeconds: number;
  readonly memoryBytes: number;
  /** The number of processes, or 0 if it is not measured. */
  readonly processes: number;
  readonly details?: ContainerDetails;
  /** Measured separately for the container, pod and node cgroups, because stall times cannot be added up. */
  readonly pressure?: Readonly<Record<'container' | 'pod' | 'node', Pressure>>;
}

/**
 * Pressure stall information (PSI). The averages are the percentage of time stalled in the last 10, 60 and
 * 300 seconds. The total is in microseconds.
 */
export type Stalls = Readonly<Record<'total' | 'avg10' | 'avg60' | 'avg300', number>>;

/** The time in which some or all tasks waited for a resource (KEP-4205). */
export type Pressure = Partial<Record<'cpu' | 'memory' | 'io', Readonly<Record<'some' | 'full', Stalls>>>>;

/** Times, counts and transferred bytes are totals since the container's start. */
export type ContainerDetails = {
  readonly [Name in
    | 'userSeconds'
    | 'systemSeconds'
    | 'periods'
    | 'throttledPeriods'
    | 'throttledSeconds'
    | 'usageBytes'
    | 'maxUsageBytes'
    | 'rssBytes'
    | 'cacheBytes'
    | 'mappedFileBytes'
    | 'swapBytes'
    | 'limitHits'
    | 'oomKills'
    | 'pageFaults'
    | 'majorPageFaults'
    | 'threads'
    | 'readBytes'
    | 'writtenBytes'
    // Set only if the writable layer is outside of the container's folder.
    | 'writableLayerBytes'
    // The limits that are in force, in the units of LinuxContainerResources.
    | 'cpuPeriod'
    | 'cpuQuota'
    | 'cpuShares'
    | 'memoryLimitBytes']?: number | undefined;
};

/** The traffic of a pod that has a network of its own. */
export interface PodSandboxStats {
  readonly podSandboxId: string;
  readonly interfaces: readonly InterfaceStats[];
}

export function isContainerRequested({ ids }: StatsRequest, id: string): boolean {
  return ids?.includes(id) ?? true;
}
