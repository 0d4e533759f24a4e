// Valid admission, API server and device allocation objects. Validation tests mutate their fields one at a
// time (see sample.ts). `onlyPaths` limits which fields are mutated, `extraValues` lists more values to try,
// and `createOnly` skips updates.

import { conditions, nodeSelector } from './parts.js';
import type { Sample } from './sample.js';

const admissionApiVersion = 'admissionregistration.k8s.io/v1';
/** No request matches this rule, so no webhook is called. */
const ruleFields =
  'apiGroups: [fields.invalid], apiVersions: [v1], resources: [things], operations: [CREATE], scope: Cluster';
const matchFields = 'matchPolicy: Exact, namespaceSelector: {matchLabels: {a: b}}, objectSelector: {}';
const matchConditions = "matchConditions: [{name: a, expression: 'true'}]";
const webhookFields =
  'name: a.b.c, admissionReviewVersions: [v1], sideEffects: None, failurePolicy: Ignore, timeoutSeconds: 1';

export const admissionSamples: readonly Sample[] = [
  {
    kind: `${admissionApiVersion} ValidatingWebhookConfiguration`,
    body: `{webhooks: [{${webhookFields}, rules: [{${ruleFields}}], ${matchFields}, ${matchConditions},
      clientConfig: {service: {namespace: a, name: a, path: /a, port: 443}}}]}`,
    extraValues: {
      'webhooks.0.sideEffects': ['Some'],
      'webhooks.0.rules.0.apiGroups': [['*', 'a']],
      'webhooks.0.rules.0.apiVersions': [['*', 'a']],
      'webhooks.0.rules.0.operations': [['*', 'CREATE']],
      'webhooks.0.rules.0.resources': [
        ['*', 'a'],
        ['*/*', 'a'],
        ['a/*', 'a/b'],
        ['*/b', 'a/b'],
      ],
    },
  },
  {
    kind: `${admissionApiVersion} MutatingWebhookConfiguration`,
    body: `{webhooks: [{${webhookFields}, reinvocationPolicy: IfNeeded, clientConfig: {url: 'https://a.invalid/b'}}]}`,
    extraValues: { 'webhooks.0.clientConfig.url': ['http://a@b.invalid/?c#d'] },
  },
  {
    kind: `${admissionApiVersion} ValidatingAdmissionPolicy`,
    body: `{spec: {failurePolicy: Ignore, paramKind: {apiVersion: a.io/v1, kind: Thing}, ${matchConditions},
        matchConstraints: {${matchFields}, resourceRules: [{${ruleFields}, resourceNames: [a]}]}, variables: [{name: a, expression: '1'}],
        validations: [{expression: 'true', message: a, messageExpression: '"a"', reason: Invalid}],
        auditAnnotations: [{key: a, valueExpression: '"a"'}]},
      status: {conditions: ${conditions}, typeChecking: {expressionWarnings: [{fieldRef: spec, warning: a}]}}}`,
    extraValues: {
      'spec.validations.0.expression': ['1'],
      'spec.validations.0.message': [' ', 'a\nb'],
      'spec.auditAnnotations.0.valueExpression': ['1'],
    },
  },
  {
    kind: `${admissionApiVersion} ValidatingAdmissionPolicyBinding`,
    body: `{spec: {policyName: none, validationActions: [Deny], paramRef: {name: a, namespace: a, parameterNotFoundAction: Deny},
      matchResources: {excludeResourceRules: [{${ruleFields}}]}}}`,
    extraValues: { 'spec.validationActions': [['Deny', 'Warn']] },
  },
];

const flowControlApiVersion = 'flowcontrol.apiserver.k8s.io/v1';

export const serverSamples: readonly Sample[] = [
  {
    kind: 'apiregistration.k8s.io/v1 APIService',
    body: `{metadata: {name: v1.a.io}, spec: {group: a.io, version: v1, groupPriorityMinimum: 1, versionPriority: 1,
      caBundle: YQ==, service: {namespace: a, name: a, port: 443}}}`,
    createOnly: true,
  },
  {
    kind: `${flowControlApiVersion} FlowSchema`,
    body: `{spec: {matchingPrecedence: 5000, priorityLevelConfiguration: {name: none}, distinguisherMethod: {type: ByUser},
        rules: [{subjects: [{kind: User, user: {name: a}}, {kind: Group, group: {name: a}},
            {kind: ServiceAccount, serviceAccount: {namespace: a, name: a}}],
          resourceRules: [{verbs: [get], apiGroups: [a], resources: [a], namespaces: [a]}],
          nonResourceRules: [{verbs: [get], nonResourceURLs: [/a]}]}]},
      status: {conditions: ${conditions}}}`,
    extraValues: {
      'spec.matchingPrecedence': [1],
      'spec.rules.0.resourceRules.0': [
        { verbs: ['*', 'a'], apiGroups: ['*', 'a'], resources: ['*', 'a'], namespaces: ['*', 'a'] },
      ],
      'spec.rules.0.nonResourceRules.0.nonResourceURLs': [
        ['*', '/a'],
        ['/a b'],
        ['/a//b'],
        ['/*/a'],
        ['/a/*'],
      ],
    },
  },
  {
    kind: `${flowControlApiVersion} PriorityLevelConfiguration`,
    body: `{spec: {type: Limited, limited: {nominalConcurrencyShares: 1, lendablePercent: 1, borrowingLimitPercent: 1,
      limitResponse: {type: Queue, queuing: {queues: 16, handSize: 4, queueLengthLimit: 5}}}}}`,
    extraValues: { 'spec.type': ['Exempt'], 'spec.limited.limitResponse.type': ['Reject'] },
  },
];

const resourceApiVersion = 'resource.k8s.io/v1';
const celSelectors = "selectors: [{cel: {expression: 'true'}}]";
const opaqueConfig = 'opaque: {driver: a.io, parameters: {a: b}}';
const deviceFields = 'driver: a.io, pool: a, device: a';

const resourceSliceBody = `{spec: {driver: a.io, nodeName: a, pool: {name: a, generation: 1, resourceSliceCount: 1},
  devices: [{name: a, attributes: {a: {string: a}, b: {version: 1.0.0}}, capacity: {c: {value: 1}}}]}}`;

export const deviceSamples: readonly Sample[] = [
  {
    kind: `${resourceApiVersion} DeviceClass`,
    body: `{spec: {${celSelectors}, config: [{${opaqueConfig}}]}}`,
  },
  {
    kind: `${resourceApiVersion} ResourceClaim`,
    body: `{spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a, allocationMode: ExactCount, count: 1}},
          {name: b, firstAvailable: [{name: c, deviceClassName: a, allocationMode: All}]}],
        constraints: [{requests: [a], matchAttribute: a.io/b}], config: [{requests: [b/c], ${opaqueConfig}}]}},
      status: {allocation: {nodeSelector: ${nodeSelector},
          devices: {results: [{request: a, ${deviceFields}}], config: [{source: FromClass, ${opaqueConfig}}]}},
        reservedFor: [{resource: pods, name: a, uid: a}],
        devices: [{${deviceFields}, networkData: {interfaceName: a, ips: [10.0.0.1/8], hardwareAddress: a}}]}}`,
  },
  {
    kind: `${resourceApiVersion} ResourceClaimTemplate`,
    body: '{spec: {metadata: {labels: {a: b}}, spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}}}',
  },
  {
    kind: `${resourceApiVersion} ResourceClaim`,
    body: `{spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a, ${celSelectors}}}]}}}`,
    onlyPaths: ['spec.devices.requests.0.exactly.selectors'],
    createOnly: true,
  },
  { kind: `${resourceApiVersion} ResourceSlice`, body: resourceSliceBody, createOnly: true },
  // Updates cover only some fields: unlike kubelab, Kubernetes increments the generation when an update sets
  // a disabled field (docs/reference/differences.md).
  {
    kind: `${resourceApiVersion} ResourceSlice`,
    body: resourceSliceBody,
    onlyPaths: ['spec.driver', 'spec.nodeName', 'spec.pool', 'spec.devices.0.attributes'],
  },
];
