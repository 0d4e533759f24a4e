import type { HorizontalPodAutoscaler, HPAScalingRules, MetricSpec, MetricStatus } from '@kubelab/api';
import { indentLines, type Lines, labelLines, nameLines, section, table, timeText } from './layout.js';

/** Returns the output of `kubectl describe` for a HorizontalPodAutoscaler. */
export function describeAutoscaler({ metadata, spec, status }: HorizontalPodAutoscaler): Lines {
  const { scaleTargetRef: target, metrics = [], behavior } = spec ?? {};
  const conditionRows = (status?.conditions ?? []).map((condition) => [
    condition.type,
    condition.status,
    condition.reason,
    condition.message,
  ]);
  return [
    nameLines(metadata),
    labelLines(metadata),
    `CreationTimestamp:\t${timeText(metadata.creationTimestamp)}`,
    `Reference:\t${target?.kind}/${target?.name}`,
    'Metrics:\t( current / target )',
    indentLines(metrics.map((metric, index) => metricLine(metric, status?.currentMetrics?.[index]))),
    `Min replicas:\t${spec?.minReplicas ?? '<unset>'}`,
    `Max replicas:\t${spec?.maxReplicas}`,
    section('Behavior', [
      section('Scale Up', ruleLines(behavior?.scaleUp)),
      section('Scale Down', ruleLines(behavior?.scaleDown)),
    ]),
    `${target?.kind} pods:\t${status?.currentReplicas ?? 0} current / ${status?.desiredReplicas ?? 0} desired`,
    section('Conditions', table(['Type', 'Status', 'Reason', 'Message'], conditionRows)),
  ];
}

function metricLine(
  { resource, containerResource, pods, object, external }: MetricSpec,
  status: MetricStatus | undefined,
): string {
  const target = (resource ?? containerResource ?? pods ?? object ?? external)?.target;
  const currentValue = (
    status?.resource ??
    status?.containerResource ??
    status?.pods ??
    status?.object ??
    status?.external
  )?.current;
  const field = target?.averageValue === undefined ? 'value' : 'averageValue';
  const currentAndTarget = `${currentValue?.[field] ?? '<unknown>'} / ${target?.[field]}`;
  const targetText = `(target ${field === 'value' ? '' : 'average '}value):\t${currentAndTarget}`;
  if (external) return `"${external.metric.name}" ${targetText}`;
  if (object)
    return `"${object.metric.name}" on ${object.describedObject.kind}/${object.describedObject.name} ${targetText}`;
  if (pods) return `"${pods.metric.name}" on pods:\t${currentAndTarget}`;
  const subject = `resource ${resource?.name ?? `${containerResource?.name} of container "${containerResource?.container}"`} on pods`;
  if (field === 'averageValue') return `${subject}:\t${currentAndTarget}`;
  const utilization =
    currentValue?.averageUtilization === undefined
      ? '<unknown>'
      : `${currentValue.averageUtilization}% (${currentValue.averageValue})`;
  return `${subject}  (as a percentage of request):\t${utilization} / ${target?.averageUtilization}%`;
}

function ruleLines({
  stabilizationWindowSeconds: windowSeconds,
  selectPolicy = 'Max',
  policies = [],
}: Partial<HPAScalingRules> = {}): Lines {
  return [
    windowSeconds !== undefined && `Stabilization Window: ${windowSeconds} seconds`,
    policies.length > 0 && `Select Policy: ${selectPolicy}`,
    section(
      'Policies',
      policies.map(
        ({ type, value, periodSeconds }) =>
          `- Type: ${type}\tValue: ${value}\tPeriod: ${periodSeconds} seconds`,
      ),
    ),
  ];
}
