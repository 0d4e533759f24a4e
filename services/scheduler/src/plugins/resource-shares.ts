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
export interface Share {
  capacity: number;
  requested: number;
  weight: number;
}

/**
 * `resourceUsages` reuses these result objects on every call, so that scoring does not allocate memory.
 * Callers must use them immediately.
 */
const sharePool: Share[] = [];
const shareListsByLength = new Map<number, Share[]>();

function pooledUsages(length: number): Share[] {
  let shares = shareListsByLength.get(length);
  if (shares === undefined) {
    while (sharePool.length < length) sharePool.push({ capacity: 0, requested: 0, weight: 0 });
    shares = sharePool.slice(0, length);
    shareListsByLength.set(length, shares);
  }
  return shares;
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
): readonly Share[] {
  const shares = pooledUsages(resources.length);
  const podRequests = mode === 'withDefaults' ? info.scoredRequests : info.requests;
  for (let index = 0; index < resources.length; index += 1) {
    const resource = resources[index];
    const share = shares[index];
    if (resource === undefined || share === undefined) continue;
    share.weight = resource.weight;
    if (resource.name === 'cpu') {
      share.capacity = node.allocatableMilliCpu;
      share.requested =
        (mode === 'withDefaults' ? node.scoredMilliCpu : node.requestedMilliCpu) + podRequests.milliCpu;
    } else if (resource.name === 'memory') {
      share.capacity = node.allocatableMemoryBytes;
      share.requested =
        (mode === 'withDefaults' ? node.scoredMemoryBytes : node.requestedMemoryBytes) + podRequests.memoryBytes;
    } else if (resource.name === 'ephemeral-storage') {
      share.capacity = node.allocatable.ephemeralBytes;
      share.requested = node.requestedEphemeralBytes + podRequests.ephemeralBytes;
    } else {
      const podRequest = amountOf(podRequests, resource.name);
      share.capacity = podRequest === 0 ? 0 : amountOf(node.allocatable, resource.name);
      share.requested = (node.scalars?.get(resource.name) ?? 0) + podRequest;
    }
  }
  return shares;
}
