import { isExtendedResource } from '@kubelab/api';
import { type Amounts, amountOf, nodeAmounts, requestsNothing } from '../framework/amounts.js';
import type { Plugin, PreFilterResult } from '../framework/contract.js';
import type { NodeInfo } from '../framework/node-info.js';
import { createPodInfo, type PodInfo } from '../framework/pod-info.js';
import type { Status } from '../framework/status.js';
import { defaultResources, type ResourceWeight, resourceUsages } from './resource-usages.js';

const name = 'NodeResourcesFit';

export interface ResourcesFitArgs {
  readonly ignoredResources?: readonly string[];
  /** Prefixes before the slash, such as `example.com`. */
  readonly ignoredResourceGroups?: readonly string[];
  readonly scoringStrategy?: ScoringStrategy;
}

export interface ScoringStrategy {
  readonly type: 'LeastAllocated' | 'MostAllocated' | 'RequestedToCapacityRatio';
  readonly resources?: readonly ResourceWeight[];
  readonly shape?: Shape;
}

/**
 * The `shape` of RequestedToCapacityRatio: the points of a curve from utilization (0..100) to score (0..10),
 * sorted by utilization.
 */
export type Shape = readonly { readonly utilization: number; readonly score: number }[];

/**
 * Caches one status per combination of reasons, because the filter can reject thousands of nodes per pod in a
 * full cluster.
 */
const statusCache = new Map<string, Status>();
const statusCacheMax = 1_000;

/**
 * Caches the common case of a single reason, which needs no combined key. `final` is the unresolvable variant
 * of the status, and `open` is the unschedulable variant.
 */
const singleReasonStatuses = new Map<string, Readonly<Record<'final' | 'open', Status>>>();

function rejectionStatus(reasons: readonly string[], isUnresolvable: boolean): Status {
  const [firstReason = ''] = reasons;
  if (reasons.length > 1) return cachedStatus(reasons, isUnresolvable);
  let variants = singleReasonStatuses.get(firstReason);
  if (variants === undefined) {
    variants = { final: cachedStatus(reasons, true), open: cachedStatus(reasons, false) };
    if (singleReasonStatuses.size >= statusCacheMax) singleReasonStatuses.clear();
    singleReasonStatuses.set(firstReason, variants);
  }
  return isUnresolvable ? variants.final : variants.open;
}

function cachedStatus(reasons: readonly string[], isUnresolvable: boolean): Status {
  const key = `${isUnresolvable}|${reasons.join('|')}`;
  const cached = statusCache.get(key);
  if (cached !== undefined) return cached;
  if (statusCache.size >= statusCacheMax) statusCache.clear();
  const status: Status = { code: isUnresolvable ? 'unresolvable' : 'unschedulable', reasons, plugin: name };
  statusCache.set(key, status);
  return status;
}

/**
 * Returns which resources are insufficient. If the pod requests more than the whole node has, preemption
 * cannot help, so the status is `unresolvable`.
 */
function checkResources(
  requests: Amounts,
  node: NodeInfo,
  isIgnored: (resource: string) => boolean,
): Status | undefined {
  const lacksPodSlot = node.podCount + 1 > node.podsMax;
  const lacksCpu =
    requests.milliCpu > 0 && requests.milliCpu > node.allocatableMilliCpu - node.requestedMilliCpu;
  const lacksMemory =
    requests.memoryBytes > 0 &&
    requests.memoryBytes > node.allocatableMemoryBytes - node.requestedMemoryBytes;
  const lacksDisk =
    requests.ephemeralBytes > 0 &&
    requests.ephemeralBytes > node.allocatable.ephemeralBytes - node.requestedEphemeralBytes;
  if (requests.scalars === undefined && !lacksDisk && !lacksMemory && !lacksPodSlot) {
    if (!lacksCpu) return undefined;
    return requests.milliCpu > node.allocatableMilliCpu ? cpuAboveCapacity : tooLittleCpu;
  }
  const { allocatable } = node;
  const reasons: string[] = [];
  let isUnresolvable = false;
  const addShortage = (resource: string, amount: number, capacity: number) => {
    reasons.push(`Insufficient ${resource}`);
    isUnresolvable ||= amount > capacity;
  };
  if (lacksPodSlot) reasons.push('Too many pods');
  if (lacksCpu) addShortage('cpu', requests.milliCpu, allocatable.milliCpu);
  if (lacksMemory) addShortage('memory', requests.memoryBytes, allocatable.memoryBytes);
  if (lacksDisk) addShortage('ephemeral-storage', requests.ephemeralBytes, allocatable.ephemeralBytes);
  for (const [resource, amount] of requests.scalars ?? []) {
    if (amount === 0 || isIgnored(resource)) continue;
    const capacity = allocatable.scalars?.get(resource) ?? 0;
    if (amount > capacity - (node.requestedScalars?.get(resource) ?? 0))
      addShortage(resource, amount, capacity);
  }
  return reasons.length === 0 ? undefined : rejectionStatus(reasons, isUnresolvable);
}

/**
 * Compares requests with the free resources of a node, and scores nodes by their utilization
 * (KEP-2458 describes the strategies).
 */
export function resourcesFit(args: ResourcesFitArgs = {}): Plugin {
  const ignoredResources = new Set(args.ignoredResources ?? []);
  const ignoredGroups = new Set(args.ignoredResourceGroups ?? []);
  const isIgnored = (resource: string) =>
    (ignoredResources.has(resource) ||
      (ignoredGroups.size > 0 && ignoredGroups.has(resource.split('/', 1)[0] ?? ''))) &&
    isExtendedResource(resource);
  const strategy = args.scoringStrategy ?? { type: 'LeastAllocated' };
  const scoredResources = strategy.resources ?? defaultResources;
  const scoreUsages = createScorer(strategy);
  return {
    name,
    preFilter: ({ requests }): PreFilterResult => {
      if (requestsNothing(requests)) return { filter: { filter: checkPodCount } };
      return { filter: { filter: (node) => checkResources(requests, node, isIgnored) } };
    },
    preScore: (info) => ({
      score: (node) => scoreUsages(resourceUsages(info, node, scoredResources, 'withDefaults')),
    }),
    queueingHints: [
      { eventKinds: ['AssignedPod/Delete'] },
      {
        eventKinds: ['AssignedPod/ScaleDown'],
        shouldRequeue: (info, event) =>
          'pod' in event &&
          event.pod.before !== undefined &&
          event.pod.after !== undefined &&
          freesRequestedResource(info, createPodInfo(event.pod.before), createPodInfo(event.pod.after)),
      },
      { eventKinds: ['TargetPod/ScaleDown'] },
      {
        eventKinds: ['Node/Add', 'Node/UpdateAllocatable'],
        shouldRequeue: ({ requests }, event) => {
          if (!('node' in event) || event.node.after === undefined) return false;
          const { amounts, podsMax } = nodeAmounts(event.node.after);
          const isLargeEnough = (resource: string, amount: number) =>
            isIgnored(resource) || amount <= amountOf(amounts, resource);
          return (
            podsMax > 0 &&
            requests.milliCpu <= amounts.milliCpu &&
            requests.memoryBytes <= amounts.memoryBytes &&
            requests.ephemeralBytes <= amounts.ephemeralBytes &&
            [...(requests.scalars ?? [])].every(([resource, amount]) => isLargeEnough(resource, amount))
          );
        },
      },
    ],
  };
}

const tooManyPods = rejectionStatus(['Too many pods'], false);
const tooLittleCpu = rejectionStatus(['Insufficient cpu'], false);
const cpuAboveCapacity = rejectionStatus(['Insufficient cpu'], true);

function checkPodCount(node: NodeInfo): Status | undefined {
  return node.podCount + 1 > node.podsMax ? tooManyPods : undefined;
}

function freesRequestedResource({ requests }: PodInfo, before: PodInfo, after: PodInfo): boolean {
  const resourceNames = ['cpu', 'memory', 'ephemeral-storage', ...(requests.scalars?.keys() ?? [])];
  return resourceNames.some(
    (resource) =>
      amountOf(requests, resource) > 0 &&
      amountOf(after.requests, resource) < amountOf(before.requests, resource),
  );
}

type ResourceUsages = ReturnType<typeof resourceUsages>;

function createScorer({ type, shape }: ScoringStrategy): (usages: ResourceUsages) => number {
  if (type === 'RequestedToCapacityRatio') return createRatioScorer(shape ?? []);
  const prefersLeastAllocated = type === 'LeastAllocated';
  return (usages) => {
    let sum = 0;
    let totalWeight = 0;
    for (const { capacity, requested, weight } of usages) {
      if (capacity === 0) continue;
      const used = Math.min(requested, capacity);
      const scoredAmount = prefersLeastAllocated ? capacity - used : used;
      sum += Math.trunc((scoredAmount * 100) / capacity) * weight;
      totalWeight += weight;
    }
    return totalWeight === 0 ? 0 : Math.trunc(sum / totalWeight);
  };
}

/** Interpolates linearly between the points of the shape. Scores of 0..10 become 0..100. */
export function createScoreCurve(shape: Shape): (utilization: number) => number {
  const points = shape.map(({ utilization, score }) => ({ utilization, score: score * 10 }));
  const lastScore = points.at(-1)?.score ?? 0;
  return (utilization: number): number => {
    for (const [index, point] of points.entries()) {
      if (utilization > point.utilization) continue;
      const previousPoint = points[index - 1];
      if (previousPoint === undefined) return point.score;
      const scaledRise = (point.score - previousPoint.score) * (utilization - previousPoint.utilization);
      return previousPoint.score + Math.trunc(scaledRise / (point.utilization - previousPoint.utilization));
    }
    return lastScore;
  };
}

function createRatioScorer(shape: Shape): (usages: ResourceUsages) => number {
  const scoreAt = createScoreCurve(shape);
  return (usages) => {
    let sum = 0;
    let totalWeight = 0;
    for (const { capacity, requested, weight } of usages) {
      if (capacity === 0) continue;
      const utilization = requested > capacity ? 100 : Math.trunc((requested * 100) / capacity);
      const score = scoreAt(utilization);
      if (score <= 0) continue;
      sum += score * weight;
      totalWeight += weight;
    }
    return totalWeight === 0 ? 0 : Math.round(sum / totalWeight);
  };
}
