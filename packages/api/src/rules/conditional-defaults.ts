import { isObject, type JsonObject } from '../json/json.js';

/**
 * Defaults that depend on other fields of the same object, by type. Each function changes the object in
 * place, after the constant defaults from the rule tables are applied.
 */
export const conditionalDefaults: Readonly<Record<string, (object: JsonObject) => void>> = {
  'apps.v1.DaemonSetUpdateStrategy': defaultRollingUpdate,
  /** `rollingUpdate` is defaulted only if the strategy's type is unset. */
  'apps.v1.StatefulSetSpec': ({ updateStrategy }) => {
    if (isObject(updateStrategy) && updateStrategy.type === undefined) updateStrategy.rollingUpdate ??= {};
  },
  'core.v1.ReplicationControllerSpec': (spec) => {
    const labels = templateLabels(spec);
    if (labels !== undefined && isEmpty(spec.selector)) spec.selector = { ...labels };
  },
  /** Also applies to a StatefulSet's volumeClaimTemplates, which are complete PVC objects. */
  'core.v1.PersistentVolumeClaim': (claim) => {
    claim.apiVersion ??= 'v1';
    claim.kind ??= 'PersistentVolumeClaim';
    claim.status ??= { phase: 'Pending' };
  },

  'core.v1.LimitRangeItem': (item) => {
    if (item.type !== 'Container') return;
    const resourcesOf = (field: string) => (isObject(item[field]) ? item[field] : {});
    const limits = { ...resourcesOf('max'), ...resourcesOf('default') };
    // The default request is the default limit or, without one, the minimum.
    const requests = { ...resourcesOf('min'), ...limits, ...resourcesOf('defaultRequest') };
    if (Object.keys(limits).length > 0) item.default = limits;
    if (Object.keys(requests).length > 0) item.defaultRequest = requests;
  },
  'autoscaling.v2.HorizontalPodAutoscalerSpec': (spec) => {
    if (!Array.isArray(spec.metrics) || spec.metrics.length === 0) spec.metrics = [cpuMetric()];
  },
  'autoscaling.v2.HorizontalPodAutoscalerBehavior': (behavior) => {
    const percentPolicy = { type: 'Percent', value: 100, periodSeconds: 15 };
    const podsPolicy = { type: 'Pods', value: 4, periodSeconds: 15 };
    behavior.scaleUp = {
      stabilizationWindowSeconds: 0,
      selectPolicy: 'Max',
      policies: [podsPolicy, percentPolicy],
      ...(isObject(behavior.scaleUp) ? behavior.scaleUp : {}),
    };
    behavior.scaleDown = {
      selectPolicy: 'Max',
      policies: [percentPolicy],
      ...(isObject(behavior.scaleDown) ? behavior.scaleDown : {}),
    };
  },
  'networking.v1.NetworkPolicySpec': (spec) => {
    const hasEgress = Array.isArray(spec.egress) && spec.egress.length > 0;
    const hasPolicyTypes = Array.isArray(spec.policyTypes) && spec.policyTypes.length > 0;
    if (!hasPolicyTypes) spec.policyTypes = ['Ingress', ...(hasEgress ? ['Egress'] : [])];
  },
  'resource.v1.ExactDeviceRequest': defaultExactCount,
  'resource.v1.DeviceSubRequest': defaultExactCount,
  'apiextensions.v1.CustomResourceDefinitionSpec': (spec) => {
    if (!isObject(spec.names) || typeof spec.names.kind !== 'string') return;
    spec.names.singular ??= spec.names.kind.toLowerCase();
    spec.names.listKind ??= `${spec.names.kind}List`;
  },
};

/** The metric of a HorizontalPodAutoscaler that specifies none. */
export function cpuMetric(averageUtilization = 80): JsonObject {
  return { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } } };
}

function defaultRollingUpdate(strategy: JsonObject): void {
  if (strategy.type === 'RollingUpdate') strategy.rollingUpdate ??= {};
}

function defaultExactCount(request: JsonObject): void {
  if (request.allocationMode === 'ExactCount') request.count ??= 1;
}

function isEmpty(value: unknown): boolean {
  return !isObject(value) || Object.keys(value).length === 0;
}

/** Returns the labels of `spec.template`, or undefined if there are none. */
export function templateLabels(spec: JsonObject): JsonObject | undefined {
  const metadata = isObject(spec.template) ? spec.template.metadata : undefined;
  const labels = isObject(metadata) ? metadata.labels : undefined;
  return isObject(labels) && Object.keys(labels).length > 0 ? labels : undefined;
}
