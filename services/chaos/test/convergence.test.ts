import type { Deployment, Pod, ReplicaSet } from '@kubelab/api';
import t from 'tap';
import { type ClusterObjects, describeUnconverged } from '../src/verdict/convergence.js';

const commonMetadata = { namespace: 'default', generation: 2 };
const makeDeployment = (status: Deployment['status']): Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', ...commonMetadata },
  spec: { replicas: 1, selector: {}, template: {} },
  ...(status === undefined ? {} : { status }),
});
const makeReplicaSet = (availableCount: number): ReplicaSet => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name: 'web-1', uid: 'rs', ...commonMetadata },
  spec: { replicas: 1, selector: {} },
  status: { replicas: 1, availableReplicas: availableCount, observedGeneration: 2 },
});
const makePod = (isReady: boolean): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: 'web-1-a',
    namespace: 'default',
    labels: { app: 'web' },
    ownerReferences: [
      { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-1', uid: 'rs', controller: true },
    ],
  },
  status: {
    phase: 'Running',
    podIP: '127.64.1.9',
    conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
  },
});
const makeSlice = (addresses: string[], addressType = 'IPv4') => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  addressType,
  metadata: { name: 'web-x', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
  endpoints: [{ addresses, conditions: { ready: true } }],
});
const makeEndpoints = (ips: string[]) => ({
  apiVersion: 'v1',
  kind: 'Endpoints',
  metadata: { name: 'web', namespace: 'default' },
  subsets: [{ addresses: ips.map((ip) => ({ ip })) }],
});
const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'default' },
  spec: { selector: { app: 'web' } },
};
const serviceWithFamilies = (...ipFamilies: string[]) => ({
  ...service,
  spec: { ...service.spec, ipFamilies },
});
const dualStackStatus = { ...makePod(true).status, podIPs: [{ ip: '127.64.1.9' }, { ip: 'fd00:244::9' }] };
const settledStatus = { observedGeneration: 2, replicas: 1, updatedReplicas: 1, availableReplicas: 1 };
const convergedCluster: ClusterObjects = {
  deployments: [makeDeployment(settledStatus)],
  replicaSets: [makeReplicaSet(1)],
  statefulSets: [],
  daemonSets: [],
  pods: [makePod(true)],
  services: [service],
  endpointSlices: [makeSlice(['127.64.1.9'])],
  endpoints: [makeEndpoints(['127.64.1.9'])],
};

/** Each case has a title, changes to the converged cluster, and the problems that should be reported. */
const cases: readonly (readonly [string, Partial<ClusterObjects>, readonly RegExp[]])[] = [
  ['everything matches its spec', {}, []],
  [
    'a Deployment whose latest generation was not observed',
    { deployments: [makeDeployment({ ...settledStatus, observedGeneration: 1 })] },
    [/^Deployment default\/web is not reconciled yet$/],
  ],
  [
    'a rollout that is stuck',
    {
      deployments: [
        makeDeployment({
          ...settledStatus,
          replicas: 2,
          conditions: [{ type: 'Progressing', status: 'False', reason: 'ProgressDeadlineExceeded' }],
        }),
      ],
    },
    [/^Deployment default\/web: 1 of 1 available, 1 updated, 2 total \(ProgressDeadlineExceeded\)$/],
  ],
  [
    'a ReplicaSet that lacks a pod although its status reports all replicas',
    { pods: [], endpointSlices: [], endpoints: [] },
    [/^ReplicaSet default\/web-1 has 0 pods, not 1$/],
  ],
  [
    'endpoints of a pod that is no longer ready',
    { pods: [makePod(false)], endpoints: [] },
    [/^EndpointSlices of default\/web list 127.64.1.9, but the ready pods have nothing$/],
  ],
  [
    'a Service with an IPv6 address only',
    {
      pods: [{ ...makePod(true), status: dualStackStatus }],
      services: [serviceWithFamilies('IPv6')],
      endpointSlices: [makeSlice(['fd00:244::9'], 'IPv6')],
      endpoints: [makeEndpoints(['fd00:244::9'])],
    },
    [],
  ],
  [
    'a dual-stack Service that has no IPv6 endpoints yet',
    {
      pods: [{ ...makePod(true), status: dualStackStatus }],
      services: [serviceWithFamilies('IPv4', 'IPv6')],
    },
    [/^EndpointSlices of default\/web list nothing, but the ready pods have fd00:244::9$/],
  ],
];

for (const [name, overrides, expectedProblems] of cases)
  t.test(`convergence: ${name}`, (t) => {
    const problems = describeUnconverged({ ...convergedCluster, ...overrides });
    t.equal(problems.length, expectedProblems.length, problems.join('; '));
    for (const [index, pattern] of expectedProblems.entries()) t.match(problems[index], pattern);
    t.end();
  });
