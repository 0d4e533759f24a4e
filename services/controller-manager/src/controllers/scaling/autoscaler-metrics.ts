import {
  ApiError,
  type Container,
  isObject,
  type MetricSpec,
  type MetricStatus,
  type Pod,
  parseQuantity,
  quantityValue,
} from '@kubelab/api';
import { readyConditionOf } from '../../pods.js';

/**
 * The HPA keeps the replica count while the ratio of usage to target is within this tolerance of 1
 * (Kubernetes'
 * --horizontal-pod-autoscaler-tolerance).
 */
export const toleranceDefault = 0.1;
/** For this time after a pod's start, its CPU usage says little about the load. */
const cpuInitializationMs = 300_000;
/**
 * An unready pod whose readiness last changed within this time of its start counts as never having been
 * ready.
 */
const initialReadinessMs = 30_000;

/** The usage of one pod by container, in cores or bytes. */
export interface PodUsage {
  readonly byContainer: Readonly<Record<string, number>>;
  readonly timestampMs: number;
  readonly windowMs: number;
}

/** Reads one resource from a response of metrics.k8s.io. */
export function readPodMetrics(list: unknown, resource: string): Map<string, PodUsage> {
  const items: unknown = isObject(list) ? list.items : undefined;
  if (!Array.isArray(items)) throw new ApiError(invalidResponseStatus);
  const usageByPod = new Map<string, PodUsage>();
  for (const item of items) {
    if (!isObject(item) || !isObject(item.metadata) || typeof item.metadata.name !== 'string') continue;
    const containers: unknown[] = Array.isArray(item.containers) ? item.containers : [];
    const byContainer: Record<string, number> = {};
    for (const container of containers) {
      if (!isObject(container) || typeof container.name !== 'string' || !isObject(container.usage)) continue;
      const usage = container.usage[resource];
      if (typeof usage === 'string') byContainer[container.name] = quantityValue(usage);
    }
    const timestampMs = Date.parse(String(item.timestamp));
    const windowMatch = /^(\d+(?:\.\d+)?)s$/.exec(String(item.window));
    usageByPod.set(item.metadata.name, {
      byContainer,
      timestampMs,
      windowMs: Number(windowMatch?.[1] ?? 0) * 1000,
    });
  }
  return usageByPod;
}

const invalidResponseStatus = {
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Failure',
  message: "the metrics API's response is not a list",
  code: 500,
} as const;

/** The replica count that one metric of a HorizontalPodAutoscaler recommends. */
export interface Proposal {
  readonly replicas: number;
  readonly status: MetricStatus;
  /** Describes the metric in Events and conditions. */
  readonly metricName: string;
}

export interface ScalingInput {
  readonly spec: MetricSpec;
  readonly pods: readonly Pod[];
  /** The label selector that matches `pods`. */
  readonly podSelector: string;
  readonly usage: ReadonlyMap<string, PodUsage>;
  readonly currentReplicas: number;
  readonly nowMs: number;
  /** The tolerance in each direction. */
  readonly tolerance: Tolerance;
}

interface Tolerance {
  readonly up: number;
  readonly down: number;
}

export const isWithinTolerance = (ratio: number, { up, down }: Tolerance): boolean =>
  ratio <= 1 + up && ratio >= 1 - down;

/**
 * Computes the number of replicas that a Resource, ContainerResource or Pods metric recommends
 * (replica_calculator). Returns an error message if that is not possible.
 */
export function proposeReplicas(input: ScalingInput): Proposal | string {
  const { spec, usage } = input;
  const source = sourceOf(spec);
  if (source === undefined) return `unknown metric source type ${JSON.stringify(spec.type)}`;
  const container = spec.containerResource?.container;
  const usageOf = (name: string): number | undefined => {
    const values = Object.entries(usage.get(name)?.byContainer ?? {}).filter(
      ([containerName]) => containerName === (container ?? containerName),
    );
    return values.length === 0 ? undefined : sum(values.map(([, value]) => toMilli(value)));
  };
  if (input.pods.length === 0) return 'no pods returned by selector while calculating replica count';
  const groups = groupPods(input, source.name, usageOf);
  if (groups.measuredPods.length === 0)
    return 'did not receive metrics for targeted pods (pods might be unready)';
  const { averageUtilization, averageValue } = source.target;
  const totalUsage = sum(groups.measuredPods.map(({ metadata }) => usageOf(metadata.name) ?? 0));
  const toMetricStatus = (current: object): MetricStatus => {
    if (spec.pods !== undefined) return { type: 'Pods', pods: { metric: spec.pods.metric, current } };
    return spec.type === 'Resource'
      ? { type: 'Resource', resource: { name: source.name, current } }
      : {
          type: 'ContainerResource',
          containerResource: { name: source.name, container: container ?? '', current },
        };
  };
  const average = Math.floor(totalUsage / groups.measuredPods.length) / 1000;
  const averageText = source.name === 'memory' ? formatBytes(Math.floor(average)) : formatMilli(average);
  if (averageUtilization === undefined) {
    const target = toMilli(quantityValue(averageValue));
    const ratioOf = (total: number, pods: readonly Pod[]) => Math.floor(total / pods.length) / target;
    const replicas = computeReplicas(input, groups, { totalUsage, ratioOf, assumedUsageOf: () => target });
    const metricName =
      spec.pods === undefined ? `${source.name} resource` : `pods metric ${spec.pods.metric.name}`;
    return { replicas, status: toMetricStatus({ averageValue: averageText }), metricName };
  }
  const missingRequestError = describeMissingRequest(input.pods, source.name, container);
  if (missingRequestError !== undefined) return missingRequestError;
  const requestMilliOf = (pod: Pod): number => toMilli(requestOf(pod, source.name, container));
  const percentOf = (total: number, pods: readonly Pod[]) =>
    Math.floor((total * 100) / sum(pods.map(requestMilliOf)));
  const utilization = percentOf(totalUsage, groups.measuredPods);
  if (!Number.isFinite(utilization)) return 'no metrics returned matched known pods';
  const replicas = computeReplicas(input, groups, {
    totalUsage,
    ratioOf: (total, pods) => percentOf(total, pods) / averageUtilization,
    assumedUsageOf: (pod) => (requestMilliOf(pod) * Math.max(100, averageUtilization)) / 100,
  });
  const status = toMetricStatus({ averageUtilization: utilization, averageValue: averageText });
  const scope = container === undefined ? 'resource' : 'container resource';
  return { replicas, status, metricName: `${source.name} ${scope} utilization (percentage of request)` };
}

/** A metric of type Pods has no resource, so special rules such as those for cpu do not apply. */
function sourceOf({ type, resource, containerResource, pods }: MetricSpec) {
  if (pods !== undefined) return { name: '', target: pods.target };
  return type === 'Resource' ? resource : containerResource;
}

interface PodGroups {
  readonly measuredPods: readonly Pod[];
  readonly unreadyPods: readonly Pod[];
  readonly podsWithoutMetrics: readonly Pod[];
}

/**
 * Groups the pods by whether their metrics are usable. Failed and terminating pods are ignored. CPU usage of
 * young or unready pods is not used.
 */
function groupPods(
  { pods, usage, nowMs }: ScalingInput,
  resource: string,
  usageOf: (name: string) => number | undefined,
): PodGroups {
  const measuredPods: Pod[] = [];
  const unreadyPods: Pod[] = [];
  const podsWithoutMetrics: Pod[] = [];
  for (const pod of pods) {
    const { name, deletionTimestamp } = pod.metadata;
    if (deletionTimestamp !== undefined || pod.status?.phase === 'Failed') continue;
    if (pod.status?.phase === 'Pending') unreadyPods.push(pod);
    else if (usageOf(name) === undefined) podsWithoutMetrics.push(pod);
    else if (resource === 'cpu' && isWarmingUp(pod, usage.get(name), nowMs)) unreadyPods.push(pod);
    else measuredPods.push(pod);
  }
  return { measuredPods, unreadyPods, podsWithoutMetrics };
}

function isWarmingUp(pod: Pod, usage: PodUsage | undefined, nowMs: number): boolean {
  const condition = readyConditionOf(pod);
  const startedAtMs = Date.parse(pod.status?.startTime ?? '');
  if (condition === undefined || Number.isNaN(startedAtMs)) return true;
  const readinessChangedAtMs = Date.parse(condition.lastTransitionTime ?? '');
  if (startedAtMs + cpuInitializationMs > nowMs)
    return (
      condition.status !== 'True' || (usage?.timestampMs ?? 0) < readinessChangedAtMs + (usage?.windowMs ?? 0)
    );
  return condition.status !== 'True' && startedAtMs + initialReadinessMs > readinessChangedAtMs;
}

/**
 * Returns the containers that run as long as the pod, or only the one with the given name. Sidecars are
 * included, because they are part of the usage.
 */
function longRunningContainers({ spec }: Pod, name: string | undefined): Container[] {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return [...(spec?.containers ?? []), ...sidecars].filter(
    (container) => name === undefined || container.name === name,
  );
}

function requestOf(pod: Pod, resource: string, container: string | undefined): number {
  const podLevelRequest = podLevelRequestOf(pod, resource, container);
  if (podLevelRequest !== undefined) return quantityValue(podLevelRequest);
  return sum(
    longRunningContainers(pod, container).map(({ resources }) =>
      quantityValue(resources?.requests?.[resource]),
    ),
  );
}

function podLevelRequestOf(
  { spec }: Pod,
  resource: string,
  container: string | undefined,
): string | undefined {
  return container === undefined ? spec?.resources?.requests?.[resource] : undefined;
}

/** Utilization is a percentage of the requests, so every container must have a request. */
function describeMissingRequest(
  pods: readonly Pod[],
  resource: string,
  container: string | undefined,
): string | undefined {
  for (const pod of pods) {
    if (podLevelRequestOf(pod, resource, container) !== undefined) continue;
    const containers = longRunningContainers(pod, container);
    const containerWithoutRequest = containers.find(
      ({ resources }) => resources?.requests?.[resource] === undefined,
    );
    if (containerWithoutRequest !== undefined)
      return `missing request for ${resource} in container ${containerWithoutRequest.name} of Pod ${pod.metadata.name}`;
  }
  return undefined;
}

/**
 * Describes how the pods' usage compares with a metric's target. All amounts are in thousandths, such as
 * millicores.
 */
interface UsageModel {
  /** The usage of all measured pods. */
  readonly totalUsage: number;
  /** Returns the ratio to the target if these pods have this usage together. */
  readonly ratioOf: (total: number, pods: readonly Pod[]) => number;
  /** The usage that is assumed for a pod without metrics when scaling down. */
  readonly assumedUsageOf: (pod: Pod) => number;
}

/**
 * Returns the recommended replica count, which is conservative if some pods have no metrics: they count as
 * idle when scaling up and as fully used when scaling down. If that reverses the direction, the count is
 * unchanged.
 */
function computeReplicas(
  { currentReplicas, tolerance }: ScalingInput,
  { measuredPods, podsWithoutMetrics, unreadyPods }: PodGroups,
  { totalUsage, ratioOf, assumedUsageOf }: UsageModel,
): number {
  const ratio = ratioOf(totalUsage, measuredPods);
  const countedPods = [
    ...measuredPods,
    ...(ratio === 1 ? [] : podsWithoutMetrics),
    ...(ratio > 1 ? unreadyPods : []),
  ];
  if (countedPods.length === measuredPods.length)
    return isWithinTolerance(ratio, tolerance) ? currentReplicas : Math.ceil(ratio * measuredPods.length);
  const conservativeRatio = ratioOf(
    ratio < 1 ? totalUsage + sum(podsWithoutMetrics.map(assumedUsageOf)) : totalUsage,
    countedPods,
  );
  if (
    isWithinTolerance(conservativeRatio, tolerance) ||
    (ratio < 1 && conservativeRatio > 1) ||
    (ratio > 1 && conservativeRatio < 1)
  )
    return currentReplicas;
  const replicas = Math.ceil(conservativeRatio * countedPods.length);
  const reversesDirection =
    (conservativeRatio < 1 && replicas > currentReplicas) ||
    (conservativeRatio > 1 && replicas < currentReplicas);
  return reversesDirection ? currentReplicas : replicas;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/**
 * Kubernetes calculates with whole thousandths. A rounding error, as in 3.0000000000000004, must not round
 * up.
 */
const toMilli = (value: number): number => Math.ceil(Number((value * 1000).toPrecision(15)));

/** Rounds up to thousandths: `1500m`, `2`. */
export function formatMilli(value: number): string {
  const text = `${toMilli(value)}m`;
  return parseQuantity(text)?.text ?? text;
}

/** Uses the largest binary suffix that leaves a whole number: `100Mi`. */
function formatBytes(bytes: number): string {
  const text = bytes % 1024 === 0 ? `${bytes / 1024}Ki` : undefined;
  return text === undefined ? String(bytes) : (parseQuantity(text)?.text ?? text);
}
