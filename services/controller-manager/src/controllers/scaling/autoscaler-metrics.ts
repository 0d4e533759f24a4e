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
import { readyCondition } from '../../pods.js';

/**
 * The size is not changed while the ratio of usage to target is within this tolerance of 1 (Kubernetes'
 * --horizontal-pod-autoscaler-tolerance).
 */
export const toleranceDefault = 0.1;
/** For this time after a pod's start, its CPU usage says little about the load. */
const cpuInitializationMs = 300_000;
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
  if (!Array.isArray(items)) throw new ApiError(unreadable);
  const found = new Map<string, PodUsage>();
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
    const window = /^(\d+(?:\.\d+)?)s$/.exec(String(item.window));
    found.set(item.metadata.name, { byContainer, timestampMs, windowMs: Number(window?.[1] ?? 0) * 1000 });
  }
  return found;
}

const unreadable = {
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Failure',
  message: 'the metrics API answered with something else than a list',
  code: 500,
} as const;

export interface Proposal {
  readonly replicas: number;
  readonly status: MetricStatus;
  readonly what: string;
}

export interface Question {
  readonly spec: MetricSpec;
  readonly pods: readonly Pod[];
  /** Selects the same pods. */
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

export const isWithin = (ratio: number, { up, down }: Tolerance): boolean =>
  ratio <= 1 + up && ratio >= 1 - down;

/**
 * Computes the number of replicas that a Resource, ContainerResource or Pods metric recommends
 * (replica_calculator). Returns a text if that is not possible.
 */
export function proposeReplicas(question: Question): Proposal | string {
  const { spec, usage } = question;
  const source = sourceOf(spec);
  if (source === undefined) return `unknown metric source type ${JSON.stringify(spec.type)}`;
  const container = spec.containerResource?.container;
  const usageOf = (name: string): number | undefined => {
    const found = usage.get(name)?.byContainer;
    if (found === undefined) return undefined;
    return container === undefined
      ? Object.values(found).reduce((sum, value) => sum + value, 0)
      : found[container];
  };
  const groups = groupPods(question, source.name, usageOf);
  if (groups.measured.length === 0)
    return 'did not receive metrics for targeted pods (pods might be unready)';
  const { averageUtilization, averageValue } = source.target;
  const request = (pod: Pod): number => requestOf(pod, source.name, container);
  const used = groups.measured.reduce((sum, pod) => sum + (usageOf(pod.metadata.name) ?? 0), 0);
  const average = used / groups.measured.length;
  const named = { name: source.name, ...(container === undefined ? {} : { container }) };
  const wrap = (current: object): MetricStatus => {
    if (spec.pods !== undefined) return { type: 'Pods', pods: { metric: spec.pods.metric, current } };
    return spec.type === 'Resource'
      ? { type: 'Resource', resource: { name: source.name, current } }
      : {
          type: 'ContainerResource',
          containerResource: { name: source.name, container: container ?? '', current },
        };
  };
  const text = quantityText(average, source.name);
  if (averageUtilization === undefined) {
    const target = quantityValue(averageValue);
    const replicas = replicasFor(
      question,
      groups,
      (pod) => usageOf(pod.metadata.name) ?? 0,
      () => target,
    );
    const what = spec.pods === undefined ? `${named.name} resource` : `pods metric ${spec.pods.metric.name}`;
    return { replicas, status: wrap({ averageValue: text }), what };
  }
  const missing = missingRequest(question.pods, source.name, container);
  if (missing !== undefined) return missing;
  const requested = groups.measured.reduce((sum, pod) => sum + request(pod), 0);
  if (requested === 0) return 'no metrics returned matched known pods';
  const utilization = Math.floor((used * 100) / requested);
  const replicas = replicasFor(
    question,
    groups,
    (pod) => usageOf(pod.metadata.name) ?? 0,
    (pod) => (request(pod) * averageUtilization) / 100,
  );
  const status = wrap({ averageUtilization: utilization, averageValue: text });
  return { replicas, status, what: `${named.name} resource utilization (percentage of request)` };
}

/** A metric of pods has no resource, such as cpu, to which special rules apply. */
function sourceOf({ type, resource, containerResource, pods }: MetricSpec) {
  if (pods !== undefined) return { name: '', target: pods.target };
  return type === 'Resource' ? resource : containerResource;
}

interface Groups {
  readonly measured: readonly Pod[];
  readonly unready: readonly Pod[];
  readonly missing: readonly Pod[];
}

/**
 * Groups the pods. Failed and terminating pods are ignored. CPU usage of young or unready pods is not used.
 */
function groupPods(
  { pods, usage, nowMs }: Question,
  resource: string,
  usageOf: (name: string) => number | undefined,
): Groups {
  const measured: Pod[] = [];
  const unready: Pod[] = [];
  const missing: Pod[] = [];
  for (const pod of pods) {
    const { name, deletionTimestamp } = pod.metadata;
    if (deletionTimestamp !== undefined || pod.status?.phase === 'Failed') continue;
    if (pod.status?.phase === 'Pending') unready.push(pod);
    else if (usageOf(name) === undefined) missing.push(pod);
    else if (resource === 'cpu' && isUnsettled(pod, usage.get(name), nowMs)) unready.push(pod);
    else measured.push(pod);
  }
  return { measured, unready, missing };
}

function isUnsettled(pod: Pod, usage: PodUsage | undefined, nowMs: number): boolean {
  const condition = readyCondition(pod);
  const startMs = Date.parse(pod.status?.startTime ?? '');
  if (condition === undefined || Number.isNaN(startMs)) return true;
  const changedMs = Date.parse(condition.lastTransitionTime ?? '');
  if (startMs + cpuInitializationMs > nowMs)
    return condition.status !== 'True' || (usage?.timestampMs ?? 0) < changedMs + (usage?.windowMs ?? 0);
  return condition.status !== 'True' && startMs + initialReadinessMs > changedMs;
}

/**
 * Returns the containers that run as long as the pod, or only the one with the given name. Sidecars are
 * included, because they are part of the usage.
 */
function lastingContainers({ spec }: Pod, name: string | undefined): Container[] {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return [...(spec?.containers ?? []), ...sidecars].filter(
    (container) => name === undefined || container.name === name,
  );
}

function requestOf(pod: Pod, resource: string, container: string | undefined): number {
  const containers = lastingContainers(pod, container);
  return containers.reduce((sum, { resources }) => sum + quantityValue(resources?.requests?.[resource]), 0);
}

/** Utilization is a percentage of the requests, so every container must have a request. */
function missingRequest(
  pods: readonly Pod[],
  resource: string,
  container: string | undefined,
): string | undefined {
  for (const pod of pods) {
    const containers = lastingContainers(pod, container);
    const silent = containers.find(({ resources }) => resources?.requests?.[resource] === undefined);
    if (silent !== undefined)
      return `missing request for ${resource} in container ${silent.name} of Pod ${pod.metadata.name}`;
  }
  return undefined;
}

/**
 * Returns the recommended size, which is conservative if some pods have no metrics: they count as idle when
 * scaling up and as fully used when scaling down. If that reverses the direction, the size stays.
 */
function replicasFor(
  question: Question,
  groups: Groups,
  used: (pod: Pod) => number,
  target: (pod: Pod) => number,
): number {
  const { currentReplicas, tolerance } = question;
  const ratioOf = (pods: readonly (readonly [value: number, target: number])[]): number => {
    const wanted = pods.reduce((sum, [, podTarget]) => sum + podTarget, 0);
    return wanted === 0 ? 1 : pods.reduce((sum, [value]) => sum + value, 0) / wanted;
  };
  const measured = groups.measured.map((pod) => [used(pod), target(pod)] as const);
  const ratio = ratioOf(measured);
  const withUnready = ratio > 1 && groups.unready.length > 0;
  if (!withUnready && groups.missing.length === 0)
    return isWithin(ratio, tolerance) ? currentReplicas : Math.ceil(roundOff(ratio * groups.measured.length));
  const idle = (pods: readonly Pod[]) => pods.map((pod) => [0, target(pod)] as const);
  const busy = (pods: readonly Pod[]) => pods.map((pod) => [target(pod), target(pod)] as const);
  const all = [
    ...measured,
    ...(ratio < 1 ? busy(groups.missing) : idle(groups.missing)),
    ...(withUnready ? idle(groups.unready) : []),
  ];
  const careful = ratioOf(all);
  if (isWithin(careful, tolerance) || (ratio < 1 && careful > 1) || (ratio > 1 && careful < 1))
    return currentReplicas;
  const replicas = Math.ceil(roundOff(careful * all.length));
  const turnsRound =
    (careful < 1 && replicas > currentReplicas) || (careful > 1 && replicas < currentReplicas);
  return turnsRound ? currentReplicas : replicas;
}

/** Corrects rounding errors: 3.0000000000000004 pods are 3. */
const roundOff = (value: number): number => Math.round(value * 1e9) / 1e9;

/** Rounds up to thousandths: `1500m`, `2`. */
export function milliText(value: number): string {
  const text = `${Math.ceil(roundOff(value * 1000))}m`;
  return parseQuantity(text)?.text ?? text;
}

function quantityText(value: number, resource: string): string {
  if (resource === '') return milliText(value);
  return resource === 'cpu' ? `${Math.ceil(value * 1000)}m` : String(Math.ceil(value));
}
