// Tests the Service, budget and token controllers with lagging informers and lost responses.

import {
  deploymentKind,
  type EndpointSlice,
  endpointSliceKind,
  endpointsKind,
  type KubeObject,
  knownKind,
  podKind,
  secretKind,
  serviceAccountKind,
  serviceKind,
  timestamp,
} from '@kubelab/api';
import t from 'tap';
import { disruptionBudgetKind } from '../src/kinds.js';
import { makePodTemplate, TestCluster } from './harness.js';

const labels = { app: 'web' };
const metadata = { name: 'web', namespace: 'default' };
const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: { selector: labels, ports: [{ port: 80 }] },
};
const podOn = (nodeName: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { ...metadata, labels },
  spec: makePodTemplate(labels, { nodeName }).spec,
});

async function start(t: Parameters<typeof TestCluster.start>[0], ...controllers: string[]) {
  const cluster = await TestCluster.start(t, { controllers, podBehavior: () => ({ readyAfterMs: 200 }) });
  await cluster.advance(1_000);
  return cluster;
}

/** Returns the number of endpoints in each of the Service's slices. */
const sliceSizes = async (cluster: TestCluster) =>
  (await cluster.list<EndpointSlice>(endpointSliceKind))
    .filter((slice) => slice.metadata.name.startsWith('web-'))
    .map(({ endpoints }) => endpoints?.length ?? 0);

for (const losesResponse of [false, true])
  t.test(
    `a lagging slice informer causes no duplicate${losesResponse ? ' after a lost response' : ''}`,
    async (t) => {
      const cluster = await start(t, 'endpointslice');
      cluster.faults.stallWatch('endpointslices');
      if (losesResponse) cluster.faults.loseResponse(/POST .*endpointslices/);
      await cluster.create(serviceKind, service);
      await cluster.advance(5_000);
      await cluster.create(podKind, podOn('node-1'));
      await cluster.advance(10_000);
      t.strictSame([await sliceSizes(cluster), cluster.errors], [[1], []]);
    },
  );

t.test('a pod on a Node that the informer lacks becomes an endpoint', async (t) => {
  const cluster = await start(t, 'endpointslice');
  cluster.faults.stallWatch('nodes');
  await cluster.addNode('node-2');
  await cluster.create(serviceKind, service);
  await cluster.create(podKind, podOn('node-2'));
  await cluster.advance(5_000);
  t.strictSame([await sliceSizes(cluster), await cluster.events('FailedToUpdateEndpointSlices')], [[1], []]);
});

t.test("the Endpoints of a Service's successor survive the late report of the deletion", async (t) => {
  const cluster = await start(t, 'endpoints');
  const manualService = { ...service, spec: { ports: [{ port: 80 }] } };
  await cluster.create(serviceKind, manualService);
  await cluster.advance(1_000);
  const resume = cluster.faults.stallWatch('services');
  await cluster.delete(serviceKind, 'web');
  await cluster.advance(1_000);
  await cluster.create(serviceKind, manualService);
  await cluster.create(endpointsKind, { apiVersion: 'v1', kind: 'Endpoints', metadata });
  await cluster.advance(1_000);
  resume();
  cluster.faults.stallWatch('services');
  await cluster.advance(1_000);
  t.ok(await cluster.find(endpointsKind, 'web'));
});

t.test('Endpoints get the labels of their Service back after a change that was undone', async (t) => {
  const cluster = await start(t, 'endpoints');
  await cluster.create(serviceKind, service);
  await cluster.advance(1_000);
  const resume = cluster.faults.stallWatch('endpoints');
  for (const tier of ['a', null]) {
    await cluster.patch(serviceKind, 'web', { metadata: { labels: { tier } } });
    await cluster.advance(1_000);
  }
  resume();
  await cluster.advance(1_000);
  t.equal((await cluster.get(endpointsKind, 'web')).metadata.labels?.tier, undefined);
});

t.test('a ServiceCIDR stays while it has an address that the informer lacks', async (t) => {
  const cluster = await start(t, 'service-cidr');
  const rangeKind = knownKind('networking.k8s.io', 'v1', 'ServiceCIDR');
  const range = { apiVersion: 'networking.k8s.io/v1', kind: 'ServiceCIDR', metadata: { name: 'extra' } };
  await cluster.create(rangeKind, { ...range, spec: { cidrs: ['10.200.0.0/24'] } });
  await cluster.advance(1_000);
  cluster.faults.stallWatch('ipaddresses');
  await cluster.create(serviceKind, { ...service, spec: { ...service.spec, clusterIP: '10.200.0.5' } });
  await cluster.delete(rangeKind, 'extra');
  await cluster.advance(15_000);
  t.ok(await cluster.find(rangeKind, 'extra'));
});

t.test('a budget uses the scale of the Deployment of a ReplicaSet that the informer lacks', async (t) => {
  const cluster = await start(t, 'disruption');
  cluster.faults.stallWatch('replicasets');
  const selector = { matchLabels: labels };
  const spec = { selector, template: makePodTemplate(labels) };
  const ownedBy = ({ apiVersion, kind, metadata: { name, uid = '' } }: KubeObject) => ({
    ...metadata,
    labels,
    ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
  });
  const deployment = await cluster.create(deploymentKind, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { ...spec, replicas: 3 },
  });
  const set = await cluster.create(knownKind('apps', 'v1', 'ReplicaSet'), {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: ownedBy(deployment),
    spec,
  });
  await cluster.create(podKind, { ...podOn('node-1'), metadata: ownedBy(set) });
  await cluster.create(disruptionBudgetKind, {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata,
    spec: { selector, maxUnavailable: 1 },
  });
  await cluster.advance(2_000);
  t.match((await cluster.get(disruptionBudgetKind, 'web')).status, {
    expectedPods: 3,
    disruptionsAllowed: 0,
  });
});

t.test('a token Secret belongs to the present account, not to its cached predecessor', async (t) => {
  const cluster = await start(t, 'serviceaccount-token');
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata };
  await cluster.create(serviceAccountKind, account);
  await cluster.advance(1_000);
  const resume = cluster.faults.stallWatch('serviceaccounts');
  await cluster.delete(serviceAccountKind, 'web');
  const { uid } = (await cluster.create<KubeObject>(serviceAccountKind, account)).metadata;
  await cluster.create(secretKind, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...metadata, annotations: { 'kubernetes.io/service-account.name': 'web' } },
    type: 'kubernetes.io/service-account-token',
  });
  await cluster.advance(1_000);
  resume();
  await cluster.advance(1_000);
  t.equal(
    (await cluster.find(secretKind, 'web'))?.metadata.annotations?.['kubernetes.io/service-account.uid'],
    uid,
  );
});

t.test('a bootstrap token whose expiration was extended is kept', async (t) => {
  const cluster = await start(t, 'token-cleaner');
  const expiringIn = (ms: number) => ({
    stringData: { expiration: timestamp(cluster.world.clock.nowMs() + ms) },
  });
  const token = await cluster.create(secretKind, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'bootstrap-token-abcdef', namespace: 'kube-system' },
    type: 'bootstrap.kubernetes.io/token',
    ...expiringIn(10_000),
  });
  await cluster.advance(1_000);
  cluster.faults.stallWatch('secrets');
  await cluster.runUntilDone(() => cluster.client.for(secretKind).patch(token, 'merge', expiringIn(600_000)));
  await cluster.advance(20_000);
  t.ok(await cluster.find(secretKind, token.metadata.name));
});
