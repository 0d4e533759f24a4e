import { requestsNothing } from '../framework/amounts.js';
import type { Plugin } from '../framework/contract.js';
import {
  defaultResources,
  type ResourceUsage,
  type ResourceWeight,
  resourceUsages,
} from './resource-usages.js';

/**
 * Returns 100 × (1 − the standard deviation of the resources' utilization), so equal utilization scores 100.
 * Each entry has a node's capacity and total requests for one resource.
 */
function balanceScore(usages: readonly ResourceUsage[]): number {
  let count = 0;
  let sum = 0;
  let sumOfSquares = 0;
  for (const { capacity, requested } of usages) {
    if (capacity === 0) continue;
    const fraction = Math.min(1, requested / capacity);
    count += 1;
    sum += fraction;
    sumOfSquares += fraction * fraction;
  }
  if (count < 2) return 100;
  const mean = sum / count;
  // For two resources the standard deviation is half of their difference.
  const deviation = Math.sqrt(Math.max(0, sumOfSquares / count - mean * mean));
  // The small addend keeps floating-point error from truncating an exact score.
  return Math.trunc((1 - deviation) * 100 + 1e-9);
}

/**
 * A score plugin that prefers nodes whose resources, by default CPU and memory, would be evenly utilized
 * after placing the pod.
 */
export function balancedAllocation(args: { readonly resources?: readonly ResourceWeight[] } = {}): Plugin {
  const resources = args.resources ?? defaultResources;
  return {
    name: 'NodeResourcesBalancedAllocation',
    // A pod without requests does not change the balance (kubernetes/kubernetes#129138).
    preScore: (info) =>
      requestsNothing(info.requests)
        ? undefined
        : { score: (node) => balanceScore(resourceUsages(info, node, resources, 'asRequested')) },
  };
}
