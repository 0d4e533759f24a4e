import { amountOf } from '../framework/amounts.js';
import type { NodeInfo } from '../framework/node-info.js';
import type { PodInfo } from '../framework/pod-info.js';

export interface ResourceWeight {
  readonly name: string;
  readonly weight: number;
}

export const defaultResources: readonly ResourceWeight[] = [
  { name: 'cpu', weight: 1 },
  { name: 'memory', weight: 1 },
];

/**
 * The utilization of one resource on a node if the pod were placed there. Used by the resource score plugins.
 */
export interface ResourceUsage {
  capacity: number;
  requested: number;
  weight: number;
}

/**
 * `resourceUsages` reuses these result objects on every call, so that scoring does not allocate memory.
 * Callers must use them immediately.
 */
const usagePool: ResourceUsage[] = [];
const usageListsByLength = new Map<number, ResourceUsage[]>();

function pooledUsages(length: number): ResourceUsage[] {
  let usages = usageListsByLength.get(length);
  if (usages === undefined) {
    while (usagePool.length < length) usagePool.push({ capacity: 0, requested: 0, weight: 0 });
    usages = usagePool.slice(0, length);
    usageListsByLength.set(length, usages);
  }
  return usages;
}

/**
 * Returns how much of each resource would be used with the pod on the node. `withDefaults` assumes requests
 * for containers that have none, so that such pods do not all go to the same node. An extended resource
 * counts only if the pod requests it; otherwise its capacity is 0.
 */
export function resourceUsages(
  info: PodInfo,
  node: NodeInfo,
  resources: readonly ResourceWeight[],
  mode: 'withDefaults' | 'asRequested',
): readonly ResourceUsage[] {
  const usages = pooledUsages(resources.length);
  const podRequests = mode === 'withDefaults' ? info.scoredRequests : info.requests;
  for (let index = 0; index < resources.length; index += 1) {
    const resource = resources[index];
    const usage = usages[index];
    if (resource === undefined || usage === undefined) continue;
    usage.weight = resource.weight;
    if (resource.name === 'cpu') {
      usage.capacity = node.allocatableMilliCpu;
      usage.requested =
        (mode === 'withDefaults' ? node.scoredMilliCpu : node.requestedMilliCpu) + podRequests.milliCpu;
    } else if (resource.name === 'memory') {
      usage.capacity = node.allocatableMemoryBytes;
      usage.requested =
        (mode === 'withDefaults' ? node.scoredMemoryBytes : node.requestedMemoryBytes) +
        podRequests.memoryBytes;
    } else if (resource.name === 'ephemeral-storage') {
      usage.capacity = node.allocatable.ephemeralBytes;
      usage.requested = node.requestedEphemeralBytes + podRequests.ephemeralBytes;
    } else {
      const podRequest = amountOf(podRequests, resource.name);
      usage.capacity = podRequest === 0 ? 0 : amountOf(node.allocatable, resource.name);
      usage.requested = (node.requestedScalars?.get(resource.name) ?? 0) + podRequest;
    }
  }
  return usages;
}
