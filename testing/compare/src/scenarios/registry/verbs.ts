// Edge cases of API verbs and request options. Each scenario runs on Kubernetes and on kubelab, and the
// results are compared. ../api/script.ts describes the step notation. MERGE, STRATEGIC, JSON and APPLY are
// patch types. `quiet` omits the body of a successful response. `divergence` names a documented, intentional
// difference.

import type { Scenario } from '../../contract.js';
import { scriptedScenario, unscheduledPodSpec } from '../api/script.js';
import { manifestHeader } from '../usage/script-fragments.js';
import { registerWebhook, webhookScenario } from '../usage/webhooks.js';
import { joinSteps } from './script-fragments.js';

const ownerReference = '{apiVersion: a.io/v1, kind: A, name: a, uid: a}';
const pvcSpecPrefix = 'accessModes: [ReadWriteOnce], storageClassName: none, resources: {requests: {storage';
const podTemplateYaml = (extraFields: string) =>
  `template: {spec: {containers: [{name: c, image: i, ${extraFields}}]}}`;

/**
 * Objects that the apiserver normalizes before it stores them. Each row has apiVersion, kind, resource,
 * fields.
 */
const nonCanonicalObjects = [
  ...[
    'resources: {limits: {cpu: 0.5}}',
    'resources: {limits: {cpu: 1000m}}',
    'resources: {limits: {cpu: 1}}',
    'args: [], tty: false',
    'env: [{name: a, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]',
  ].map((extraFields) => ['v1', 'PodTemplate', 'podtemplates', podTemplateYaml(extraFields)]),
  ...[
    'ingress: []',
    'podSelector: {matchLabels: {}}',
    'policyTypes: []',
    'ingress: [{}]',
    'ingress: [{ports: [{port: 80}]}]',
    'egress: [{to: []}]',
  ].map((spec) => ['networking.k8s.io/v1', 'NetworkPolicy', 'networkpolicies', `spec: {${spec}}`]),
  ...['1Gi}}', '1024Mi}}', '0.5Gi}}', '1Gi}}, selector: {}, volumeName: ""'].map((specSuffix) => [
    'v1',
    'PersistentVolumeClaim',
    'persistentvolumeclaims',
    `spec: {${pvcSpecPrefix}: ${specSuffix}}`,
  ]),
  ['v1', 'Secret', 'secrets', 'stringData: {a: b}'],
  ['v1', 'Secret', 'secrets', 'data: {a: YR==}'],
  ['v1', 'ConfigMap', 'configmaps', 'data: {}'],
  ['v1', 'LimitRange', 'limitranges', 'spec: {limits: [{type: Pod, max: {cpu: 0.5}}]}'],
  ['v1', 'ResourceQuota', 'resourcequotas', 'spec: {hard: {pods: 10}}'],
  ['coordination.k8s.io/v1', 'Lease', 'leases', "spec: {renewTime: '2020-01-01T01:00:00.000000+01:00'}"],
  [
    'resource.k8s.io/v1',
    'ResourceClaim',
    'resourceclaims',
    'spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}',
  ],
];
const applyAll = (managerQuery: string) =>
  joinSteps([
    ...nonCanonicalObjects.map(
      ([apiVersion = '', kind = '', resource, fields], index) =>
        `APPLY ${apiVersion}/${resource}/a${index}?fieldManager=${managerQuery} {${manifestHeader(apiVersion, kind, `a${index}`)}, ${fields}}`,
    ),
    'settle',
  ]);

/** The JSON patches that the mutating webhook returns. The object's `patch` label selects the entry. */
const mutations: Readonly<Record<string, object>> = {
  status: { op: 'add', path: '/status', value: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } },
  spec: { op: 'add', path: '/spec/ingressClassName', value: 'other' },
  name: { op: 'add', path: '/metadata/name', value: 'c' },
  uid: { op: 'add', path: '/metadata/uid', value: 'a' },
  generation: { op: 'add', path: '/metadata/generation', value: 9 },
  namespace: { op: 'add', path: '/metadata/namespace', value: 'default' },
  managers: { op: 'remove', path: '/metadata/managedFields/0/fieldsType' },
  owners: { op: 'copy', from: '/metadata/ownerReferences/0', path: '/metadata/ownerReferences/-' },
};
const ingressesPath = 'networking.k8s.io/v1/ingresses';
const ingressSpec = 'spec: {ingressClassName: a, defaultBackend: {resource: {kind: A, name: a}}}';

const containerPatches = [
  'ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]',
  'ports: [{name: a}]',
  'ports: [{$patch: replace}, {containerPort: 1}]',
  'securityContext: {$patch: replace, runAsUser: 1}',
  'livenessProbe: {$patch: delete}',
  'resources: {$patch: merge}',
  'resources: {$retainKeys: [limits], requests: {}}',
  'env: [{name: a, $patch: merge}]',
  'env: [{name: a}, {name: b}], $setElementOrder/env: [{name: b}, {name: a}]',
];
const patchContainer = (patch: string) =>
  `STRATEGIC v1/podtemplates/a?dryRun=All {${podTemplateYaml(patch)}}`;

export const verbScenarios: readonly Scenario[] = [
  scriptedScenario(
    'verbs-applied-again',
    joinSteps(['', ...['a', 'a', 'b', 'a', 'b&force=true', 'b'].map(applyAll)]),
  ),
  scriptedScenario(
    'verbs-directives',
    `
    POST v1/podtemplates {metadata: {name: a}, ${podTemplateYaml('env: [{name: a}]')}}
    ${joinSteps(containerPatches.map(patchContainer))}`,
  ),
  scriptedScenario(
    'verbs-options',
    `
    ${joinSteps([...'abcdef'].map((name) => `POST v1/secrets quiet {metadata: {name: ${name}}}`))}
    POST v1/secrets {metadata: {name: a, generateName: a}}
    DELETE v1/secrets?limit=1
    DELETE v1/secrets?limit=a
    DELETE v1/secrets?continue=a
    DELETE v1/secrets?resourceVersionMatch=Exact
    DELETE v1/secrets/b?uid=a
    DELETE v1/secrets/b?resourceVersion=a&dryRun=All&gracePeriodSeconds=a
    DELETE v1/secrets/b?propagationPolicy=Orphan {}
    DELETE v1/secrets/c {ignoreStoreReadErrorWithClusterBreakingPotential: true, dryRun: [All]}
    MERGE v1/secrets/d {metadata: {ownerReferences: [${ownerReference}, ${ownerReference}], finalizers: [a.io/a]}}
    PUT v1/secrets/e {metadata: {name: e, ownerReferences: [${ownerReference}, ${ownerReference}]}}
    MERGE v1/secrets/e {metadata: {managedFields: [{}, {}]}}
    DELETE v1/secrets/d
    MERGE v1/secrets/d {metadata: {deletionGracePeriodSeconds: 5}}
    POST v1/secrets?dryRun=All {metadata: {name: d}}
    JSON v1/secrets/f [{op: add, path: /data, valeu: {}}]
    JSON v1/secrets/f [{op: add, path: 1}]
    JSON v1/secrets/f [1]
    JSON v1/secrets/f [null]
    APPLY v1/secrets/f?fieldManager=a raw {${manifestHeader('v1', 'Secret', 'f')}, type: a, type: Opaque}
    APPLY v1/secrets/f?fieldManager=a&fieldValidation=Strict raw {${manifestHeader('v1', 'Secret', 'f')}, type: a, type: Opaque}
    APPLY v1/secrets/f?fieldManager=a {${manifestHeader('v1', 'ConfigMap', 'f')}}
    APPLY v1/secrets/f?fieldManager=a {${manifestHeader('v2', 'Secret', 'f')}}
    APPLY v1/pods/none/status?fieldManager=a {${manifestHeader('v1', 'Pod', 'none')}}
    ${joinSteps([...'abcdefghijkl'].map((name) => `MERGE v1/secrets/f?fieldManager=m${name} quiet {data: {${name}: ''}}`))}
    GET v1/secrets/f
    GET v1/secrets/f?timeout=a
    GET v1/secrets/f?export=true
    GET v1/secrets/f?includeObject=a table
    GET /api/v1/watch/namespaces/$NS/secrets/f?timeoutSeconds=1&fieldSelector=metadata.name%3Dg
    GET /api/v1/nodes?fieldSelector=metadata.namespace%3Da
    GET /api/v1/namespaces?fieldSelector=metadata.namespace%3Da
    GET v1/pods?fieldSelector=spec.host%3Da
    GET apps/v1/replicasets?fieldSelector=status.replicas%3D1
    GET apps/v1/statefulsets?fieldSelector=status.successful%3D1
    POST v1/events quiet {metadata: {name: a}, involvedObject: {namespace: $NS}}
    DELETE v1/events/a?propagationPolicy=Foreground
    POST v1/pods quiet {metadata: {name: a}, spec: {nodeName: none, ${unscheduledPodSpec}}}
    DELETE v1/pods/a quiet
    DELETE v1/pods/a?propagationPolicy=Orphan`,
  ),
  {
    ...scriptedScenario(
      'verbs-slips',
      `
      DELETE v1/secrets/a {dryRun: All}
      GET v1/secrets?watch=1&timeoutSeconds=1&resourceVersion=a`,
    ),
    divergence: 'client errors that kube-apiserver reports as server errors',
  },
  {
    ...scriptedScenario(
      'verbs-dry-deletion',
      `
      POST v1/secrets {metadata: {name: a}}
      DELETE v1/secrets/a?dryRun=All {}`,
    ),
    divergence: 'a deletion with a body, and `dryRun` only in its query',
  },
  webhookScenario(
    'verbs-after-admission',
    ({ object }) => {
      const patch = btoa(JSON.stringify([mutations[object?.metadata.labels?.patch ?? ''] ?? []].flat()));
      return { allowed: true, patchType: 'JSONPatch', patch };
    },
    `
    POST ${ingressesPath} {metadata: {name: a, ownerReferences: [${ownerReference}]}, ${ingressSpec}}
    ${registerWebhook('Mutating', 'operations: [CREATE, UPDATE], resources: [ingresses, ingresses/status]')}
    ${joinSteps(
      Object.keys(mutations).flatMap((name) => [
        `POST ${ingressesPath}?dryRun=All {metadata: {labels: {patch: ${name}}, name: b, ownerReferences: [${ownerReference}]}, ${ingressSpec}}`,
        `MERGE ${ingressesPath}/a?dryRun=All {metadata: {labels: {patch: ${name}}}}`,
        `MERGE ${ingressesPath}/a/status?dryRun=All {metadata: {labels: {patch: ${name}}}}`,
      ]),
    )}`,
  ),
  webhookScenario(
    'verbs-reviewed-generation',
    ({ object }) => ({ allowed: true, warnings: [`generation ${object?.metadata.generation}`] }),
    `
    ${registerWebhook('Validating', 'operations: [CREATE, UPDATE], resources: [ingresses]')}
    POST ${ingressesPath} {metadata: {name: a}, ${ingressSpec}}
    MERGE ${ingressesPath}/a {spec: {ingressClassName: b}}
    MERGE ${ingressesPath}/a {}`,
  ),
];
