import type { ApiError, CustomKind, KindInfo, KubeObject } from './contract.js';
import { isObject, type JsonObject } from './json/json.js';
import { groupVersionOf } from './kinds.js';
import { cpuMetric } from './rules/conditions.js';
import { apiError } from './status-errors.js';

/**
 * Converts objects of kinds with two versions. One version is stored, and the other is derived from it when
 * objects are read. Annotations keep fields that one version lacks, so that a client of that version can
 * send an object back without loss.
 */
interface Conversion {
  toStored(object: KubeObject): KubeObject;
  fromStored(object: KubeObject): KubeObject;
}

/** Converts an object to the version in which it is stored. */
export function toStored(kind: KindInfo, object: KubeObject): KubeObject {
  if (kind.custom !== undefined) return { ...object, apiVersion: kind.custom.storedApiVersion };
  return kind.storedAs === undefined ? object : conversionOf(kind).toStored(object);
}

/** Converts a stored object to the version of `kind`. */
export function fromStored(kind: KindInfo, object: KubeObject): KubeObject {
  if (kind.custom !== undefined) return customFromStored(kind, kind.custom, object);
  return kind.storedAs === undefined ? object : conversionOf(kind).fromStored(object);
}

/**
 * The conversion strategy None only changes the apiVersion. An object is pruned and gets defaults by the
 * current schema of the version in which it is stored, and is then pruned by that of `kind`. Throws ApiError
 * 500 if its version was removed from the definition, and it cannot be read without a loss.
 */
function customFromStored(kind: KindInfo, custom: CustomKind, object: KubeObject): KubeObject {
  const seen: KubeObject = { ...object, apiVersion: groupVersionOf(kind), kind: kind.kind };
  const own = object.apiVersion === seen.apiVersion ? custom : custom.version?.(object.apiVersion)?.custom;
  if (own === undefined && custom.prune(seen).length > 0) throw removedVersionError(object.apiVersion);
  own?.prune(seen);
  (own ?? custom).applyDefaults(seen);
  if (own !== custom) custom.prune(seen);
  return seen;
}

export function removedVersionError(apiVersion: string): ApiError {
  return apiError('', `request to convert CR from an invalid group/version: ${apiVersion}`);
}

function conversionOf(kind: KindInfo): Conversion {
  const found = conversions[`${kind.group}/${kind.version} ${kind.kind}`];
  if (found === undefined) throw new Error(`no conversion of ${kind.group}/${kind.version} ${kind.kind}`);
  return found;
}

/** Kubernetes' annotations for fields that autoscaling/v1 lacks. */
const annotationOf = {
  metrics: 'autoscaling.alpha.kubernetes.io/metrics',
  behavior: 'autoscaling.alpha.kubernetes.io/behavior',
  currentMetrics: 'autoscaling.alpha.kubernetes.io/current-metrics',
  conditions: 'autoscaling.alpha.kubernetes.io/conditions',
} as const;

const autoscalerV1: Conversion = {
  fromStored: (object) => {
    const spec = isObject(object.spec) ? { ...object.spec } : {};
    const status = isObject(object.status) ? { ...object.status } : {};
    const annotations: Record<string, string> = { ...object.metadata.annotations };
    const metrics = Array.isArray(spec.metrics) ? spec.metrics : [];
    const cpu = metrics.find(isCpuUtilization);
    const others = metrics.filter((metric) => metric !== cpu);
    saveInAnnotation(annotations, annotationOf.metrics, others.length === 0 ? undefined : others);
    saveInAnnotation(annotations, annotationOf.behavior, spec.behavior);
    const current = Array.isArray(status.currentMetrics) ? status.currentMetrics : [];
    const currentCpu = current.find(isCpuUtilization);
    const currentOthers = current.filter((metric) => metric !== currentCpu);
    saveInAnnotation(
      annotations,
      annotationOf.currentMetrics,
      currentOthers.length === 0 ? undefined : currentOthers,
    );
    saveInAnnotation(annotations, annotationOf.conditions, status.conditions);
    delete spec.metrics;
    delete spec.behavior;
    delete status.currentMetrics;
    delete status.conditions;
    const target = cpu?.resource.target?.averageUtilization;
    const now = currentCpu?.resource.current?.averageUtilization;
    return {
      ...object,
      apiVersion: 'autoscaling/v1',
      metadata: withAnnotations(object, annotations),
      spec: { ...spec, ...(target === undefined ? {} : { targetCPUUtilizationPercentage: target }) },
      status: { ...status, ...(now === undefined ? {} : { currentCPUUtilizationPercentage: now }) },
    };
  },
  toStored: (object) => {
    const { targetCPUUtilizationPercentage: target, ...spec } = isObject(object.spec) ? object.spec : {};
    const { currentCPUUtilizationPercentage: now, ...status } = isObject(object.status) ? object.status : {};
    const annotations: Record<string, string> = { ...object.metadata.annotations };
    const others = takeFromAnnotation(annotations, annotationOf.metrics);
    const behavior = takeFromAnnotation(annotations, annotationOf.behavior);
    const currentOthers = takeFromAnnotation(annotations, annotationOf.currentMetrics);
    const conditions = takeFromAnnotation(annotations, annotationOf.conditions);
    const currentCpu = { type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: now } } };
    const cpu = typeof target === 'number' ? [cpuMetric(target)] : [];
    const given = [...cpu, ...(Array.isArray(others) ? others : [])];
    const metrics = given.length === 0 ? [cpuMetric()] : given;
    const current = [
      ...(now === undefined ? [] : [currentCpu]),
      ...(Array.isArray(currentOthers) ? currentOthers : []),
    ];
    return {
      ...object,
      apiVersion: 'autoscaling/v2',
      metadata: withAnnotations(object, annotations),
      spec: {
        ...spec,
        metrics,
        ...(behavior === undefined ? {} : { behavior }),
      },
      status: {
        ...status,
        ...(current.length === 0 ? {} : { currentMetrics: current }),
        ...(conditions === undefined ? {} : { conditions }),
      },
    };
  },
};

interface CpuMetric {
  readonly resource: {
    readonly target?: { readonly averageUtilization?: number };
    readonly current?: { readonly averageUtilization?: number };
  };
}

/** Whether the metric is CPU utilization, the only one that autoscaling/v1 supports. */
function isCpuUtilization(metric: unknown): metric is CpuMetric {
  if (!isObject(metric) || metric.type !== 'Resource' || !isObject(metric.resource)) return false;
  const { name, target, current } = metric.resource;
  const value = isObject(target) ? target : current;
  return name === 'cpu' && isObject(value) && typeof value.averageUtilization === 'number';
}

function saveInAnnotation(annotations: Record<string, string>, key: string, value: unknown): void {
  if (value === undefined) delete annotations[key];
  else annotations[key] = JSON.stringify(value);
}

/**
 * Removes and returns a value from the annotations. A value that is not valid JSON did not come from a
 * conversion, so it stays.
 */
function takeFromAnnotation(annotations: Record<string, string>, key: string): unknown {
  const text = annotations[key];
  if (text === undefined) return undefined;
  const value = parsed(text);
  if (value !== undefined) delete annotations[key];
  return value;
}

function parsed(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined; // Not JSON: the annotation stays unchanged.
  }
}

function withAnnotations(object: KubeObject, annotations: Record<string, string>): KubeObject['metadata'] {
  const { annotations: _before, ...metadata } = object.metadata;
  return Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations };
}

/** Fields with different names in core/v1 and events.k8s.io/v1. */
const eventFields = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
  ['reportingComponent', 'reportingController'],
] as const;

function renamed(object: KubeObject, from: 0 | 1, apiVersion: string): KubeObject {
  const names = new Map<string, string>(eventFields.map((pair) => [pair[from], pair[from === 0 ? 1 : 0]]));
  const fields: JsonObject = {};
  for (const [name, value] of Object.entries(object)) fields[names.get(name) ?? name] = value;
  return { ...fields, apiVersion, kind: object.kind, metadata: object.metadata };
}

const events: Conversion = {
  fromStored: (object) => renamed(object, 0, 'events.k8s.io/v1'),
  toStored: (object) => ({ involvedObject: {}, ...renamed(object, 1, 'v1') }),
};

const conversions: Readonly<Record<string, Conversion>> = {
  'autoscaling/v1 HorizontalPodAutoscaler': autoscalerV1,
  'events.k8s.io/v1 Event': events,
};
