// Valid configuration, policy and Node objects. Validation tests mutate their fields one at a time (see
// sample.ts). `onlyPaths` limits which fields are mutated, `extraValues` lists more values to try,
// `createOnly` skips updates, and `sortCauses` ignores the order of validation errors.

import { conditions, selector, timestamp } from './parts.js';
import type { Sample } from './sample.js';

const microTime = "'2005-01-01T00:00:00.000000Z'";
const secretTypes = [
  'service-account-token',
  'dockercfg',
  'dockerconfigjson',
  'basic-auth',
  'ssh-auth',
  'tls',
];
const rbacGroup = 'rbac.authorization.k8s.io';
const ruleFields = 'apiGroups: [a.io], resources: [things], resourceNames: [a], verbs: [get]';
const bindingBody = `{roleRef: {apiGroup: ${rbacGroup}, kind: ClusterRole, name: none},
  subjects: [{kind: ServiceAccount, name: a, namespace: a}, {kind: User, apiGroup: ${rbacGroup}, name: a}]}`;
const eventFields = `reason: Seen, type: Normal, action: Look, reportingInstance: a, eventTime: ${microTime},
  series: {count: 2, lastObservedTime: ${microTime}}`;
const certificateRequest = btoa(`-----BEGIN CERTIFICATE REQUEST-----
MIGLMD8CAQAwDDEKMAgGA1UEAwwBYTAqMAUGAytlcAMhANxIxuXi4pnLIGXgQNe7
cJX+nyIdLJ4POIPsAfYxLOz5oAAwBQYDK2VwA0EAS+FFH6ymEWz+5M1prRAXGpNg
ljva9PLW7UrRuqO+9YC49mgsNpYUO3vO/D10en7JEZlpXa48N70/QVj/z7+DDA==
-----END CERTIFICATE REQUEST-----
`);

export const configSamples: readonly Sample[] = [
  {
    kind: 'v1 ConfigMap',
    body: `{metadata: {generateName: generated-, labels: {a: b}, annotations: {a: b}, finalizers: [a.io/b],
      ownerReferences: [{apiVersion: a.io/v1, kind: Thing, name: a, uid: a, controller: true}]}}`,
    onlyPaths: ['metadata'],
    extraValues: {
      apiVersion: [undefined, '', 'v2'],
      kind: [undefined, '', 'Other'],
      'metadata.finalizers': [['orphan', 'foregroundDeletion']],
      'metadata.labels': [{ 'a/b/c': '' }, { '/a': '' }, { 'A/': '' }],
    },
    createOnly: true,
  },
  { kind: 'v1 ConfigMap', body: '{}', onlyPaths: ['metadata'] },
  {
    kind: 'v1 ConfigMap',
    body: '{data: {a: b}, binaryData: {c: YQ==}, immutable: true}',
    extraValues: { data: [{ c: 'b' }, { '.': '' }, { '..a': '' }] },
  },
  {
    kind: 'v1 Secret',
    body: '{type: Opaque, data: {a: YQ==}, immutable: true}',
    extraValues: { type: secretTypes.map((type) => `kubernetes.io/${type}`) },
  },
  {
    kind: 'v1 Secret',
    body: '{type: kubernetes.io/dockerconfigjson, data: {.dockerconfigjson: e30=}}',
    onlyPaths: ['data'],
  },
  {
    kind: 'v1 Secret',
    body: '{type: kubernetes.io/ssh-auth, data: {ssh-privatekey: YQ==}}',
    onlyPaths: ['data'],
  },
  {
    kind: 'v1 Secret',
    body: '{type: kubernetes.io/tls, data: {tls.crt: YQ==, tls.key: YQ==}}',
    onlyPaths: ['data'],
  },
  {
    kind: 'v1 ServiceAccount',
    body: '{secrets: [{name: a}], imagePullSecrets: [{name: a}]}',
    extraValues: { 'metadata.annotations': [{ 'kubernetes.io/enforce-mountable-secrets': 'true' }] },
  },
  {
    kind: 'v1 Namespace',
    body: `{spec: {finalizers: [kubernetes]}, status: {phase: Active, conditions: ${conditions}}}`,
  },
  {
    kind: 'coordination.k8s.io/v1 Lease',
    body: '{spec: {holderIdentity: a, leaseDurationSeconds: 1, leaseTransitions: 1}}',
  },
  {
    kind: 'v1 Event',
    body: '{involvedObject: {kind: Pod, name: a, namespace: NAMESPACE}, reason: Seen, message: a, count: 1}',
  },
  { kind: 'v1 Event', body: `{involvedObject: {namespace: a}, reportingComponent: a, ${eventFields}}` },
  {
    kind: 'events.k8s.io/v1 Event',
    body: `{regarding: {namespace: a}, reportingController: a, note: a, ${eventFields}}`,
    extraValues: { note: ['b'.repeat(1025)] },
  },
];

export const policySamples: readonly Sample[] = [
  {
    kind: 'v1 LimitRange',
    body: `{spec: {limits: [{type: Container, min: {cpu: 1}, max: {cpu: 4}, default: {cpu: 2}, defaultRequest: {cpu: 2},
      maxLimitRequestRatio: {cpu: 2}}, {type: Pod, max: {memory: 1Gi}}, {type: PersistentVolumeClaim, min: {storage: 1Gi}}]}}`,
    sortCauses: true,
  },
  {
    kind: 'v1 ResourceQuota',
    body: `{spec: {hard: {pods: 1, requests.cpu: 1, limits.cpu: 2}, scopes: [NotBestEffort],
        scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [a]},
          {scopeName: Terminating, operator: Exists}]}},
      status: {hard: {pods: 1}, used: {pods: 1}}}`,
    extraValues: {
      'spec.scopes': [['BestEffort', 'NotBestEffort'], ['VolumeAttributesClass']],
      'spec.hard': [
        { services: '1' },
        { storage: '1' },
        { 'count/pods': '1500m' },
        { 'requests.ephemeral-storage': '1' },
      ],
    },
  },
  { kind: `${rbacGroup}/v1 Role`, body: `{rules: [{${ruleFields}}]}` },
  { kind: `${rbacGroup}/v1 ClusterRole`, body: '{rules: [{nonResourceURLs: [/a], verbs: [get]}]}' },
  {
    kind: `${rbacGroup}/v1 ClusterRole`,
    body: `{aggregationRule: {clusterRoleSelectors: [${selector}]}}`,
    createOnly: true,
  },
  { kind: `${rbacGroup}/v1 RoleBinding`, body: bindingBody },
  {
    kind: `${rbacGroup}/v1 ClusterRoleBinding`,
    body: bindingBody,
    extraValues: { 'roleRef.kind': ['Role'] },
  },
  {
    kind: 'scheduling.k8s.io/v1 PriorityClass',
    body: '{value: 1, preemptionPolicy: Never}',
    extraValues: { 'metadata.name': ['system-a', 'system-node-critical'] },
  },
  {
    kind: 'node.k8s.io/v1 RuntimeClass',
    body: '{handler: a, overhead: {podFixed: {cpu: 1}}, scheduling: {nodeSelector: {a: b}, tolerations: [{key: a, value: b}]}}',
    extraValues: { 'scheduling.nodeSelector': [{ 'beta.kubernetes.io/os': 'linux' }] },
  },
  {
    kind: 'certificates.k8s.io/v1 CertificateSigningRequest',
    body: `{spec: {request: ${certificateRequest}, signerName: a.io/b, usages: [client auth], expirationSeconds: 600},
      status: {conditions: [{type: Failed, status: 'True', lastUpdateTime: ${timestamp}}]}}`,
    extraValues: {
      'spec.signerName': ['a/b', 'A.io/B', 'a.io/', 'kubernetes.io/legacy-unknown'],
      'status.conditions.0.type': ['Approved', 'Denied'],
    },
  },
];

export const nodeSamples: readonly Sample[] = [
  {
    kind: 'v1 Node',
    body: `{spec: {podCIDR: 10.0.0.0/24, podCIDRs: [10.0.0.0/24, 'fd01::/64'], providerID: a,
        taints: [{key: a, value: b, effect: NoSchedule}, {key: node.kubernetes.io/not-ready, effect: NoSchedule}]},
      status: {capacity: {cpu: 1, pods: 1}, allocatable: {cpu: 1}, addresses: [{type: InternalIP, address: a}],
        conditions: [{type: Ready, status: 'False'}], nodeInfo: {swap: {capacity: 1}}}}`,
    skippedPaths: ['spec.taints.1'],
  },
];
