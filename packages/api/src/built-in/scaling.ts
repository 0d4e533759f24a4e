// Defines the HPA and PodDisruptionBudget kinds: their names, validation and `kubectl get` columns.

import { propertiesOf } from '@kubelab/world/helpers';
import type { HorizontalPodAutoscaler, PodDisruptionBudget } from '../generated/types.js';
import { isObject } from '../json/json.js';
import { ageColumn, column, integerType, nameColumn, noneText } from '../printing/column.js';
import { autoscalerValidator } from '../validate/workloads/autoscaler.js';
import { pdbValidator } from '../validate/workloads/sets.js';
import type { BuiltInKind } from './contract.js';

/** The Targets column shows at most this many metrics. */
const shownMetricsMax = 2;

/** Formats a metric's value in the form that its target uses. */
function formatMetricValue(value: unknown, target: unknown): string {
  const field =
    ['averageUtilization', 'averageValue', 'value'].find(
      (field) => isObject(target) && target[field] !== undefined,
    ) ?? 'value';
  const amount = isObject(value) ? value[field] : undefined;
  if (amount === undefined) return '<unknown>';
  return field === 'averageUtilization' ? `${String(amount)}%` : String(amount);
}

function averageSuffix(type: string, target: unknown): string {
  const isAverage = isObject(target) && target.averageValue !== undefined;
  return isAverage && (type === 'External' || type === 'Object') ? ' (avg)' : '';
}

/** Formats the Targets column, for example `cpu: <unknown>/80%, memory: 12Mi/50Mi + 1 more...` */
function autoscalerTargets({ spec, status }: HorizontalPodAutoscaler): string {
  const targets = (spec?.metrics ?? []).map((metric, index) => {
    const field = metric.type.charAt(0).toLowerCase() + metric.type.slice(1);
    const source = propertiesOf(metric)[field];
    const metricStatus = status?.currentMetrics?.[index];
    const sourceStatus: unknown = metricStatus === undefined ? undefined : propertiesOf(metricStatus)[field];
    const { name, target } = isObject(source) ? source : {};
    const currentValue = isObject(sourceStatus) ? sourceStatus.current : undefined;
    const prefix = typeof name === 'string' ? `${name}: ` : '';
    return `${prefix}${formatMetricValue(currentValue, target)}/${formatMetricValue(target, target)}${averageSuffix(metric.type, target)}`;
  });
  if (targets.length === 0) return noneText;
  const shownText = targets.slice(0, shownMetricsMax).join(', ');
  return targets.length > shownMetricsMax
    ? `${shownText} + ${targets.length - shownMetricsMax} more...`
    : shownText;
}

const autoscalerColumns = [
  nameColumn,
  column<HorizontalPodAutoscaler>('Reference', ({ spec }) =>
    spec === undefined ? noneText : `${spec.scaleTargetRef.kind}/${spec.scaleTargetRef.name}`,
  ),
  column<HorizontalPodAutoscaler>('Targets', autoscalerTargets),
  column<HorizontalPodAutoscaler>('MinPods', ({ spec }) => String(spec?.minReplicas ?? '<unset>')),
  column<HorizontalPodAutoscaler>('MaxPods', ({ spec }) => spec?.maxReplicas ?? 0),
  column<HorizontalPodAutoscaler>('Replicas', ({ status }) => status?.currentReplicas ?? 0),
  ageColumn,
];

export const horizontalPodAutoscaler: BuiltInKind = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  shortNames: ['hpa'],
  categories: ['all'],
  validator: autoscalerValidator,
  columns: autoscalerColumns,
};

export const horizontalPodAutoscalerV1: BuiltInKind = {
  apiVersion: 'autoscaling/v1',
  kind: 'HorizontalPodAutoscaler',
  shortNames: ['hpa'],
  categories: ['all'],
  storedAs: { group: 'autoscaling', version: 'v2' },
  validator: autoscalerValidator,
  columns: autoscalerColumns,
};

export const podDisruptionBudget: BuiltInKind = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  shortNames: ['pdb'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: pdbValidator,
  columns: [
    nameColumn,
    column<PodDisruptionBudget>('Min Available', ({ spec }) => String(spec?.minAvailable ?? 'N/A')),
    column<PodDisruptionBudget>('Max Unavailable', ({ spec }) => String(spec?.maxUnavailable ?? 'N/A')),
    column<PodDisruptionBudget>(
      'Allowed Disruptions',
      ({ status }) => status?.disruptionsAllowed ?? 0,
      integerType,
    ),
    ageColumn,
  ],
};
