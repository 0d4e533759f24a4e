import type { InterfaceUse } from '../machine/interfaces.adapter.js';

/** The part of the runtime's interface (cri.ts) that measures. A figure that is not measured is undefined. */

export interface StatsRequest {
  /** Absent: all running containers. */
  readonly ids?: readonly string[];
  /** Details take more time, so they are only measured on request. */
  readonly withDetails?: boolean;
}

export interface ContainerStats {
  readonly id: string;
  readonly podSandboxId: string;
  readonly name: string;
  /** CPU time since the container's start. */
  readonly cpuNanoSeconds: number;
  readonly memoryBytes: number;
  /** 0: not measured. */
  readonly processes: number;
  readonly details?: ContainerDetails;
}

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
  readonly interfaces: readonly InterfaceUse[];
}

export function isRequested({ ids }: StatsRequest, id: string): boolean {
  return ids?.includes(id) ?? true;
}
