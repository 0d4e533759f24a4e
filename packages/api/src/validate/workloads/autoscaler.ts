import { hasFeature } from '../../features.js';
import type {
  CrossVersionObjectReference,
  HorizontalPodAutoscaler,
  HPAScalingRules,
  MetricSpec,
  MetricTarget,
} from '../../generated/types.js';
import { quantityValue } from '../../values/quantity.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateDnsLabel, validatePathSegment } from '../formats.js';
import { groupVersionFormat } from '../names.js';
import { containerResourceFormat, nonNegativeAmount } from '../resources.js';

export const autoscalerValidator: Validator<HorizontalPodAutoscaler> = {
  requiresQualifiedFinalizers: true,
  check(autoscaler) {
    const spec = autoscaler.at('spec');
    const { minReplicas = 1, metrics = [] } = spec.fields;
    spec.ifSet('minReplicas')?.atLeast(hasFeature(spec, 'HPAScaleToZero') ? 0 : 1);
    spec.at('maxReplicas').atLeast(1, 'must be greater than 0');
    spec.at('maxReplicas').atLeast(minReplicas, 'must be greater than or equal to `minReplicas`');
    const target = spec.at('scaleTargetRef');
    checkReference(target);
    if (target.fields.kind !== 'ReplicationController' && /^\/?[^/]*$/.test(target.at('apiVersion').text))
      target.at('apiVersion').invalid('apiVersion must specify API group');
    spec.itemsAt('metrics').forEach(checkMetric);
    if (minReplicas === 0 && !metrics.some(({ type }) => type === 'Object' || type === 'External'))
      spec
        .at('metrics')
        .forbidden('must specify at least one Object or External metric to support scaling to zero replicas');
    spec.at('behavior').ifSet('scaleUp')?.check(checkScalingRules);
    spec.at('behavior').ifSet('scaleDown')?.check(checkScalingRules);
  },
  checkStatus: (autoscaler) => autoscaler.at('status').nonNegative('currentReplicas', 'desiredReplicas'),
};

function checkReference(reference: FieldCursor<CrossVersionObjectReference>): void {
  reference.requireField('kind')?.checkFormat(validatePathSegment);
  reference.requireField('name')?.checkFormat(validatePathSegment);
  reference.at('apiVersion').checkFormat(groupVersionFormat);
}

const sourceNames = ['object', 'external', 'pods', 'resource', 'containerResource'] as const;

function checkMetric(metric: FieldCursor<MetricSpec>): void {
  metric.requireField('type', 'must specify a metric source type');
  const type = metric.at('type');
  // Without arguments, `checkEnum` checks the value against the field's enum values. It returns whether the
  // value is valid.
  type.checkEnum();
  const presentSources = sourceNames.filter((sourceName) => metric.fields[sourceName] !== undefined);
  const [firstSource] = presentSources;
  if (firstSource === 'resource' || firstSource === 'containerResource')
    checkResourceMetric(metric, firstSource);
  else if (firstSource !== undefined) checkCustomMetric(metric, firstSource);
  // The type is checked again, because Kubernetes reports an unknown type twice.
  const expectedSource = type.checkEnum()
    ? sourceNames.find((sourceName) => sourceName.toLowerCase() === type.text.toLowerCase())
    : undefined;
  if (expectedSource !== undefined)
    metric.requireField(expectedSource, 'must populate information for the given metric source');
  if (presentSources.length > 1)
    for (const sourceName of presentSources)
      if (sourceName !== expectedSource)
        metric.at(sourceName).forbidden('must populate the given metric source only');
}

function checkResourceMetric(
  metric: FieldCursor<MetricSpec>,
  sourceName: 'resource' | 'containerResource',
): void {
  const resource = metric.at(sourceName).requireField('name', 'must specify a resource name');
  if (sourceName === 'containerResource') {
    resource?.checkFormat(containerResourceFormat);
    metric
      .at(sourceName)
      .requireField('container', 'must specify a container')
      ?.checkFormat(validateDnsLabel);
  }
  const target = metric.at(sourceName).at('target');
  checkTarget(target);
  if (target.fields.averageValue === undefined)
    target.requireField('averageUtilization', 'must set either a target raw value or a target utilization');
  else if (target.fields.averageUtilization !== undefined)
    target.at('averageValue').forbidden('may not set both a target raw value and a target utilization');
}

const missingTargetMessages = {
  object: 'must set either a target value or averageValue',
  external: 'must set either a target value for metric or a per-pod target',
  pods: 'must specify a positive target averageValue',
};

function checkCustomMetric(
  metric: FieldCursor<MetricSpec>,
  sourceName: keyof typeof missingTargetMessages,
): void {
  if (sourceName === 'object') checkReference(metric.at(sourceName).at('describedObject'));
  metric
    .at(sourceName)
    .at('metric')
    .requireField('name', 'must specify a metric name')
    ?.checkFormat(validatePathSegment);
  const target = metric.at(sourceName).at('target');
  checkTarget(target);
  if (sourceName === 'pods' || target.fields.value === undefined)
    target.requireField('averageValue', missingTargetMessages[sourceName]);
  if (sourceName === 'external' && target.fields.averageValue !== undefined)
    target.ifSet('value')?.forbidden('may not set both a target value for metric and a per-pod target');
}

function checkTarget(target: FieldCursor<MetricTarget>): void {
  target.requireField('type', 'must specify a metric target type');
  if (!['Utilization', 'Value', 'AverageValue'].includes(target.at('type').text))
    target.at('type').invalid('must be either Utilization, Value, or AverageValue');
  for (const amount of [target.ifSet('value'), target.ifSet('averageValue')])
    if (quantityValue(amount?.text) <= 0) amount?.invalid('must be positive');
  target.ifSet('averageUtilization')?.atLeast(1, 'must be greater than 0');
}

function checkScalingRules(rules: FieldCursor<HPAScalingRules>): void {
  rules.at('stabilizationWindowSeconds').atLeast(0, 'must be greater than or equal to zero');
  rules.at('stabilizationWindowSeconds').atMost(3_600);
  rules.ifSet('selectPolicy')?.checkEnum();
  for (const policy of rules.requireField('policies', 'must specify at least one Policy')?.items() ?? []) {
    policy.at('type').checkEnum();
    policy.at('value').atLeast(1, 'must be greater than zero');
    policy.at('periodSeconds').atLeast(1, 'must be greater than zero');
    policy.at('periodSeconds').atMost(1_800);
  }
  rules.ifSet('tolerance')?.checkFormat(nonNegativeAmount);
}
