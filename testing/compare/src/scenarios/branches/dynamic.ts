// Edge cases of dynamic admission control (policies and webhooks). Each scenario runs on Kubernetes and on
// kubelab, and the results are compared. ../api/script.ts describes the step notation. $NS is the namespace
// of the scenario. $CLIENT is the test webhook's clientConfig. `quiet` omits the body of a successful
// response. `settle` waits until objects stop changing.

import type { Scenario } from '../../contract.js';
import { bindingsPath, namespaceSelector, policiesPath, secretCreationRule } from '../api/admission.js';
import { scriptedScenario } from '../api/script.js';
import { webhookScenario } from '../usage/webhooks.js';
import { grantAllVerbs, podYaml } from './script-fragments.js';

const admissionApi = 'admissionregistration.k8s.io/v1';
const mutatingWebhookTypeMeta = `apiVersion: ${admissionApi}, kind: MutatingWebhookConfiguration`;
const selectorsFor = (name: string) => `${namespaceSelector}, objectSelector: {matchLabels: {case: ${name}}}`;
const denyAll = "validations: [{expression: 'false'}]";
const withConfigMapParams = `paramKind: {apiVersion: v1, kind: ConfigMap}, ${denyAll}`;
const paramRef = (extraFields = '') => `paramRef: {name: a, parameterNotFoundAction: Deny, ${extraFields}}`;
const policyYaml = (name: string, spec: string) =>
  `{metadata: {name: $NS-${name}}, spec: {${spec}, matchConstraints: {${selectorsFor(name)}, resourceRules: [${secretCreationRule}]}}}`;
const bindingYaml = (name: string, spec: string) =>
  `{metadata: {name: $NS-${name}}, spec: {policyName: $NS-${name}, validationActions: [Warn], ${spec}}}`;

/** Each case is [policy spec, binding spec]. All bindings use the action Warn. */
const policyCases = Object.entries<readonly [string, string]>({
  'unknown-kind': [`paramKind: {apiVersion: v1, kind: Absent}, ${denyAll}`, ''],
  'ignored-kind': [
    `paramKind: {apiVersion: a.io/v1, kind: Absent}, failurePolicy: Ignore, ${denyAll}`,
    paramRef(),
  ],
  'no-param': [withConfigMapParams, paramRef()],
  'no-ref': [withConfigMapParams, ''],
  'cluster-param': [`paramKind: {apiVersion: v1, kind: Namespace}, ${denyAll}`, paramRef('namespace: a')],
  annotation: ["auditAnnotations: [{key: a, valueExpression: 'string(object.a)'}]", ''],
  condition: [`matchConditions: [{name: a, expression: 'object.a == 1'}], ${denyAll}`, ''],
  newline: [`validations: [{expression: 'false', messageExpression: '"a\\n"'}]`, ''],
  long: [
    `validations: [{expression: 'false', messageExpression: '"${'a'.repeat(80)}".replace("a", "${'b'.repeat(80)}")'}]`,
    '',
  ],
});

const webhookYaml = (
  name: string,
  fields: string,
) => `{name: ${name}.example.com, clientConfig: $CLIENT, sideEffects: None, ${fields},
      admissionReviewVersions: [v1], rules: [{apiGroups: [''], apiVersions: [v1], resources: [secrets, pods], operations: ['*']}]}`;
const patchAnnotation = (path: string, value: string) =>
  `annotations: {patch: '[{"op":"add","path":"${path}","value":${value}}]'}`;

export const dynamicScenarios: readonly Scenario[] = [
  scriptedScenario(
    'policy-misconfigured',
    `
    ${policyCases.map(([name, [spec]]) => `POST ${policiesPath} quiet ${policyYaml(name, spec)}`).join('\n    ')}
    ${policyCases.map(([name, [, spec]]) => `POST ${bindingsPath} quiet ${bindingYaml(name, spec)}`).join('\n    ')}
    settle
    settle
    settle
    ${policyCases.map(([name]) => `POST v1/secrets quiet {metadata: {name: ${name}, labels: {case: ${name}}}}`).join('\n    ')}`,
  ),
  scriptedScenario(
    'policy-parameter-rights',
    `
    ${grantAllVerbs('$NS', 'validatingadmissionpolicies, validatingadmissionpolicybindings, services')}
    POST ${policiesPath} impersonate-user:$NS ${policyYaml('a', withConfigMapParams)}
    POST ${bindingsPath} impersonate-user:$NS ${bindingYaml('a', paramRef())}
    POST ${policiesPath} quiet ${policyYaml('a', withConfigMapParams)}
    POST ${bindingsPath} impersonate-user:$NS ${bindingYaml('a', paramRef())}
    MERGE ${policiesPath}/$NS-a quiet impersonate-user:$NS {spec: {failurePolicy: Ignore}}
    MERGE ${policiesPath}/$NS-a quiet {spec: {paramKind: {kind: Absent}}}
    POST ${bindingsPath} impersonate-user:$NS ${bindingYaml('a', paramRef())}
    MERGE ${policiesPath}/$NS-a quiet impersonate-user:$NS {spec: {paramKind: {kind: Service}}}
    POST ${bindingsPath} quiet impersonate-user:$NS ${bindingYaml('a', paramRef())}`,
  ),
  // Each webhook responds with the JSON patch that it finds in the object's `patch` annotation.
  webhookScenario(
    'webhook-chain',
    ({ object }, session) => {
      session.record('called with', object?.metadata.labels);
      const patch = object ? object.metadata.annotations?.patch : '[{"op":"add","path":"/a","value":1}]';
      return {
        allowed: true,
        ...(patch === undefined ? {} : { patchType: 'JSONPatch', patch: btoa(patch) }),
      };
    },
    `
    create {${mutatingWebhookTypeMeta}, metadata: {name: $NS}, webhooks: [${webhookYaml('a', selectorsFor('a'))},
      ${webhookYaml('b', selectorsFor('b'))}, ${webhookYaml('c', selectorsFor('a'))}]}
    settle
    settle
    POST v1/secrets {metadata: {name: a, labels: {case: a}, ${patchAnnotation('/metadata/labels/case', '"b"')}}}
    MERGE v1/secrets/a {metadata: {${patchAnnotation('/metadata/name', '"b"')}}}
    MERGE v1/secrets/a {metadata: {${patchAnnotation('/stringData', '{"a":"b"}')}}}
    MERGE v1/secrets/a {metadata: {${patchAnnotation('/metadata/generation', '7')}}}
    DELETE v1/secrets/a
    POST v1/pods?dryRun=All ${podYaml('', '', `name: a, labels: {case: b}, ${patchAnnotation('/spec/serviceAccountName', '"absent"')}`)}
    POST v1/pods?dryRun=All ${podYaml('', '', `name: a, labels: {case: b}, ${patchAnnotation('/spec/priorityClassName', '"system-node-critical"')}`)}
    DELETE /apis/${admissionApi}/mutatingwebhookconfigurations/$NS quiet`,
  ),
];
