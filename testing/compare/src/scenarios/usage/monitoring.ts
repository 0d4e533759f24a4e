// Compares the types, labels and buckets of the apiserver metrics of Kubernetes and kubelab.

import type { Scenario } from '../../contract.js';
import { crdPrefix, crdsPath, thingsPath } from '../api/custom.js';
import { manifestHeader } from './script-fragments.js';
import { registerWebhook, webhookScenario } from './webhooks.js';

/** The stable and beta metrics of kube-apiserver, without those that docs/reference/differences.md names. */
const metricNames = [
  ...['controller', 'step', 'webhook'].map(
    (part) => `apiserver_admission_${part}_admission_duration_seconds`,
  ),
  'apiserver_cel_compilation_duration_seconds',
  'apiserver_cel_evaluation_duration_seconds',
  'apiserver_current_inflight_requests',
  'apiserver_flowcontrol_current_executing_requests',
  'apiserver_flowcontrol_current_executing_seats',
  'apiserver_flowcontrol_current_inqueue_requests',
  'apiserver_flowcontrol_dispatched_requests_total',
  'apiserver_flowcontrol_nominal_limit_seats',
  'apiserver_flowcontrol_request_wait_duration_seconds',
  'apiserver_longrunning_requests',
  'apiserver_request_duration_seconds',
  'apiserver_request_total',
  'apiserver_requested_deprecated_apis',
  'apiserver_response_sizes',
  'apiserver_storage_objects',
  'apiserver_storage_size_bytes',
  'apiserver_validating_admission_policy_check_duration_seconds',
  'apiserver_validating_admission_policy_check_total',
];
const admissionApi = 'admissionregistration.k8s.io/v1';

/**
 * Generates requests first, because many metrics appear only once they have a value. Each script line is a
 * step (see ../api/script.ts): `$NS` is the namespace, and `quiet` omits a successful response's body from
 * the comparison.
 */
const warmUpScenario = webhookScenario(
  'monitoring',
  () => ({ allowed: true }),
  `
    POST ${crdsPath} quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true,
      schema: {openAPIV3Schema: {type: object, x-kubernetes-validations: [{rule: 'true'}]}}}]}}
    condition customresourcedefinitions/things.$NS.io Established
    create {${manifestHeader(admissionApi, 'ValidatingAdmissionPolicy', '$NS')}, spec: {validations: [{expression: 'false'}],
      matchConstraints: {resourceRules: [{apiGroups: [$NS.io], apiVersions: [v1], operations: [CREATE], resources: [things]}]}}}
    create {${manifestHeader(admissionApi, 'ValidatingAdmissionPolicyBinding', '$NS')}, spec: {policyName: $NS, validationActions: [Warn]}}
    ${registerWebhook('Validating', 'operations: [CREATE], resources: [things]')}
    POST ${thingsPath} quiet {${manifestHeader('$NS.io/v1', 'Thing', 'a')}}
    GET v1/endpoints`,
);

/** Returns the parts of a metric that queries rely on: its type, the names of its labels, and its buckets. */
function parseMetricSchema(metricsText: string, name: string): object {
  const series = metricsText.match(new RegExp(`^${name}(_bucket)?[{ ].*`, 'gm'))?.join() ?? '';
  return {
    type: new RegExp(`# TYPE ${name} (\\w+)`).exec(metricsText)?.[1],
    labels: [...new Set(series.match(/\w+(?==")/g))].sort(),
    buckets: [...new Set(series.match(/(?<=\ble=")\d[^"]*/g))].map(Number),
  };
}

export const monitoringScenario: Scenario = {
  ...warmUpScenario,
  async run(session) {
    await warmUpScenario.run(session);
    await session.request({
      path: '/metrics',
      select: ({ body }) =>
        Object.fromEntries(metricNames.map((name) => [name, parseMetricSchema(String(body), name)])),
    });
  },
};
