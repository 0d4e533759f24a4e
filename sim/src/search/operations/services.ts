import type { Operation } from '../contract.js';
import { all, exists, has, hasCondition, isGone, isSet, readyEndpoints, readyPods } from './goals.js';
import { clusterObject, object, pod, service } from './manifests.js';

const web = service('web');
const webEndpoints = object('v1', 'Endpoints', 'web');
const external = service('external', {});
const externalEndpoints = object('v1', 'Endpoints', 'external', {
  subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }],
});
const range = clusterObject('networking.k8s.io/v1', 'ServiceCIDR', 'extra', {
  spec: { cidrs: ['10.97.0.0/24'] },
});
const inRange = service('in-range', { clusterIP: '10.97.0.5' });

export const serviceOperations: readonly Operation[] = [
  {
    name: 'service',
    controllers: ['endpoints', 'endpointslice'],
    setUp: { act: (user) => user.create(pod('web')), isDone: readyPods(1) },
    stages: [
      {
        text: 'create a Service',
        act: (user) => user.create(web),
        isDone: all(readyEndpoints('web', 1), has(webEndpoints, 'subsets', isSet)),
      },
      {
        text: 'replace its pod',
        act: async (user) => {
          await user.delete(pod('web'), { gracePeriodSeconds: 0 });
          await user.create(pod('next', { metadata: { labels: { app: 'web' } } }));
        },
        isDone: all(
          readyEndpoints('web', 1),
          has(webEndpoints, 'subsets.0.addresses.0.targetRef.name', 'next'),
        ),
      },
      {
        text: 'delete the Service',
        act: (user) => user.delete(web),
        isDone: all(isGone(webEndpoints), readyEndpoints('web', 0)),
      },
    ],
  },
  {
    name: 'mirroring',
    controllers: ['endpointslicemirroring'],
    stages: [
      {
        text: 'create a Service with its own Endpoints',
        act: (user) => user.create(external, externalEndpoints),
        isDone: readyEndpoints('external', 1),
      },
      {
        text: 'delete the Endpoints',
        act: (user) => user.delete(externalEndpoints),
        isDone: readyEndpoints('external', 0),
      },
    ],
  },
  {
    name: 'service-cidr',
    controllers: ['service-cidr'],
    setUp: { act: (user) => user.create(range), isDone: hasCondition(range, 'Ready') },
    stages: [
      {
        text: 'create a Service, and delete the ServiceCIDR of its address',
        act: async (user) => {
          await user.create(inRange);
          await user.delete(range);
          await user.sleep(15_000);
        },
        isDone: all(exists(inRange), hasCondition(range, 'Ready', 'False')),
      },
      { text: 'delete the Service', act: (user) => user.delete(inRange), isDone: isGone(range) },
    ],
  },
];
