// Tests the garbage collector and the namespace, ServiceAccount and quota controllers while some of their
// informers lag or cannot list.

import {
  type CustomResourceDefinition,
  configMapKind,
  crdKind,
  type KindInfo,
  type KubeObject,
  knownKind,
  leaseKind,
  namespaceKind,
  type ResourceQuota,
  secretKind,
  serviceAccountKind,
  statusErrors,
} from '@kubelab/api';
import { type ApiRequest, type ApiTransport, Client, EventRecorder } from '@kubelab/client';
import t, { type Test } from 'tap';
import { runControllers } from '../src/controller.js';
import { controllers } from '../src/controllers/index.js';
import { kindOfCrd } from '../src/custom-kinds.js';
import { ownedBy } from './controller-fixture.js';
import { TestCluster } from './harness.js';

const quotaKind = knownKind('', 'v1', 'ResourceQuota');

/** A cluster whose controllers can be restarted, and whose requests can be disturbed by resource. */
async function setUp(t: Test, ...names: string[]) {
  const cluster = await TestCluster.start(t, { controllers: [] });
  const { world } = cluster;
  /** The watches of these resources deliver nothing until the resource is removed from the set. */
  const lagging = new Set<string>();
  /** The lists and new watches of these resources fail. */
  const unlistable = new Set<string>();
  const real = cluster.transportOf({
    name: 'system:kube-controller-manager',
    groups: ['system:authenticated'],
  });
  const resourceOf = ({ path }: ApiRequest) => path.split('/').at(-1) ?? '';
  const failIfUnlistable = (request: ApiRequest) => {
    if (request.method === 'GET' && unlistable.has(resourceOf(request)))
      throw statusErrors.internal('no list');
  };
  const transport: ApiTransport = {
    close: () => real.close(),
    request: async (request) => {
      failIfUnlistable(request);
      return real.request(request);
    },
    stream: async (request) => {
      failIfUnlistable(request);
      const stream = await real.stream(request);
      async function* delayed() {
        for await (const chunk of stream) {
          while (lagging.has(resourceOf(request)) && !request.signal?.aborted) await world.timers.sleep(500);
          yield chunk;
        }
      }
      return {
        code: stream.code,
        headers: stream.headers,
        cancel: () => stream.cancel(),
        [Symbol.asyncIterator]: delayed,
      };
    },
  };
  let stopController = new AbortController();
  t.teardown(() => stopController.abort());
  const restart = async () => {
    stopController.abort();
    stopController = new AbortController();
    const [client, log] = [new Client(transport), cluster.errorRecordingLogger('controller-manager')];
    const events = new EventRecorder({ world, log, client, component: 'test' });
    const enabledControllers = controllers.filter(({ name }) => names.includes(name));
    const dependencies = { world, log, client, events, options: cluster.options };
    void runControllers(enabledControllers, dependencies, stopController.signal);
    await cluster.advance(1_000);
  };
  const create = (kind: KindInfo, name: string, metadata: Partial<KubeObject['metadata']> = {}) =>
    cluster.create(kind, {
      apiVersion: kind.group === '' ? 'v1' : `${kind.group}/${kind.version}`,
      kind: kind.kind,
      metadata: { name, ...(kind.namespaced && { namespace: 'default' }), ...metadata },
    });
  const namesOf = async (kind: KindInfo) => (await cluster.list(kind)).map(({ metadata }) => metadata.name);
  return { cluster, lagging, unlistable, restart, create, namesOf };
}

const widgetVersion = (name: string, isServed = true) => ({
  name,
  served: isServed,
  storage: name === 'v1',
  schema: { openAPIV3Schema: { type: 'object' } },
});

async function defineWidgets(cluster: TestCluster): Promise<KindInfo> {
  const name = 'widgets.example.com';
  await cluster.create(crdKind, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [widgetVersion('v1'), widgetVersion('v2')],
    },
  });
  await cluster.advance(1_000);
  const kind = kindOfCrd(await cluster.get<CustomResourceDefinition>(crdKind, name));
  if (kind === undefined) throw new Error('the CRD is not established');
  return kind;
}

for (const resource of ['widgets', 'customresourcedefinitions'])
  t.test(`orphaning finds a dependent although the informer of ${resource} lags`, async (t) => {
    const { cluster, lagging, restart, create } = await setUp(t, 'garbage-collector');
    await restart();
    lagging.add(resource);
    const widgetKind = await defineWidgets(cluster);
    await create(widgetKind, 'dependent', ownedBy(await create(configMapKind, 'owner')));
    await cluster.delete(configMapKind, 'owner', { propagationPolicy: 'Orphan' });
    await cluster.advance(1_000);
    t.equal(await cluster.find(configMapKind, 'owner'), undefined);
    lagging.clear();
    await cluster.advance(5_000);
    t.notOk((await cluster.get(widgetKind, 'dependent')).metadata.ownerReferences?.length);
    t.strictSame(cluster.errors, []);
  });

t.test('an orphan deletion that precedes the start of the controller keeps a custom object', async (t) => {
  const { cluster, restart, create, namesOf } = await setUp(t, 'garbage-collector');
  const widgetKind = await defineWidgets(cluster);
  await create(widgetKind, 'dependent', ownedBy(await create(configMapKind, 'owner')));
  await cluster.delete(configMapKind, 'owner', { propagationPolicy: 'Orphan' });
  await restart();
  t.equal(await cluster.find(configMapKind, 'owner'), undefined);
  t.strictSame(await namesOf(widgetKind), ['dependent']);
});

for (const resource of ['widgets', 'customresourcedefinitions'])
  t.test(`while ${resource} cannot be listed, orphans survive and garbage is collected`, async (t) => {
    const { cluster, unlistable, restart, create, namesOf } = await setUp(t, 'garbage-collector');
    const widgetKind = await defineWidgets(cluster);
    await create(widgetKind, 'dependent', ownedBy(await create(configMapKind, 'owner')));
    await create(secretKind, 'garbage', ownedBy(await create(configMapKind, 'other')));
    unlistable.add(resource);
    await cluster.delete(configMapKind, 'owner', { propagationPolicy: 'Orphan' });
    await cluster.delete(configMapKind, 'other');
    await restart();
    await cluster.advance(10_000);
    t.strictSame(await namesOf(secretKind), []);
    t.ok(await cluster.find(configMapKind, 'owner'), 'the owner waits for the kind');
    await cluster.advance(30_000);
    t.notOk(await cluster.find(configMapKind, 'owner'), 'but not forever');
    unlistable.clear();
    await restart();
    await cluster.advance(10_000);
    t.notOk((await cluster.get(widgetKind, 'dependent')).metadata.ownerReferences?.length);
    t.notOk(await cluster.find(leaseKind, 'kubelab-orphaned-owners'));
    t.strictSame(cluster.errors, []);
  });

t.test('a foreground deletion waits for a chain of dependents that no informer has seen', async (t) => {
  const { cluster, lagging, restart, create } = await setUp(t, 'garbage-collector');
  await restart();
  lagging.add('secrets');
  const blockedBy = (owner: KubeObject) => ownedBy(owner, { blockOwnerDeletion: true });
  const child = await create(configMapKind, 'child', blockedBy(await create(configMapKind, 'owner')));
  await create(secretKind, 'leaf', { finalizers: ['example.com/hold'], ...blockedBy(child) });
  await cluster.delete(configMapKind, 'owner', { propagationPolicy: 'Foreground' });
  await cluster.advance(60_000);
  t.ok(await cluster.find(configMapKind, 'owner'));
  t.ok((await cluster.get(secretKind, 'leaf')).metadata.deletionTimestamp);
  await cluster.patch(secretKind, 'leaf', { metadata: { finalizers: null } });
  await cluster.advance(35_000);
  t.notOk(await cluster.find(configMapKind, 'owner'));
});

t.test('a dependent is kept if its cached owner waits for it, but now orphans it', async (t) => {
  const { cluster, lagging, restart, create, namesOf } = await setUp(t, 'garbage-collector');
  const owner = await create(configMapKind, 'owner');
  await create(secretKind, 'blocker', {
    finalizers: ['example.com/hold'],
    ...ownedBy(owner, { blockOwnerDeletion: true }),
  });
  await cluster.delete(configMapKind, 'owner', { propagationPolicy: 'Foreground' });
  await restart();
  lagging.add('configmaps');
  await cluster.patch(configMapKind, 'owner', { metadata: { labels: { a: 'b' } } });
  await cluster.delete(configMapKind, 'owner', { propagationPolicy: 'Orphan' });
  await create(secretKind, 'late', ownedBy(owner));
  await cluster.advance(5_000);
  t.strictSame(await namesOf(secretKind), ['blocker', 'late']);
});

t.test('an owner whose API version is no longer served does not count as deleted', async (t) => {
  const { cluster, lagging, restart, create, namesOf } = await setUp(t, 'garbage-collector');
  const widgetKind = await defineWidgets(cluster);
  await restart();
  lagging.add('widgets').add('customresourcedefinitions');
  const owner = await create(widgetKind, 'owner');
  const versions = [widgetVersion('v1', false), widgetVersion('v2')];
  await cluster.patch(crdKind, 'widgets.example.com', { spec: { versions } });
  await cluster.advance(1_000);
  await create(secretKind, 'dependent', ownedBy(owner));
  await cluster.advance(5_000);
  t.strictSame(await namesOf(secretKind), ['dependent']);
  await cluster.delete(crdKind, 'widgets.example.com');
  await cluster.advance(15_000);
  t.strictSame(await namesOf(secretKind), [], 'the deletion of the CRD is noticed without an informer');
});

t.test('a namespace is emptied of a kind that the CRD informer has not seen', async (t) => {
  const { cluster, lagging, restart, create, namesOf } = await setUp(t, 'namespace');
  await restart();
  lagging.add('customresourcedefinitions');
  const widgetKind = await defineWidgets(cluster);
  await create(namespaceKind, 'shop');
  await create(widgetKind, 'a', { namespace: 'shop' });
  await cluster.delete(namespaceKind, 'shop');
  await cluster.advance(10_000);
  t.notOk(await cluster.find(namespaceKind, 'shop'));
  t.strictSame(await namesOf(widgetKind), []);
});

t.test('a namespace stays while a kind cannot be listed, but loses its other content', async (t) => {
  for (const resource of ['customresourcedefinitions', 'apiservices', 'configmaps']) {
    const { cluster, unlistable, restart, create, namesOf } = await setUp(t, 'namespace');
    await create(namespaceKind, 'shop');
    await create(secretKind, 'a', { namespace: 'shop' });
    unlistable.add(resource);
    await restart();
    await cluster.delete(namespaceKind, 'shop');
    await cluster.advance(10_000);
    t.strictSame(await namesOf(secretKind), []);
    t.match(JSON.stringify((await cluster.get(namespaceKind, 'shop')).status), /no list/);
  }
});

t.test('a stale cache does not let the controller empty a recreated namespace', async (t) => {
  const { cluster, lagging, restart, create, namesOf } = await setUp(t, 'namespace');
  await create(namespaceKind, 'shop');
  await create(secretKind, 'old', { namespace: 'shop', finalizers: ['example.com/hold'] });
  await cluster.delete(namespaceKind, 'shop');
  await restart();
  await cluster.advance(10_000);
  lagging.add('namespaces');
  const body = { metadata: { name: 'shop' }, spec: { finalizers: [] } };
  await cluster.runUntilDone(() => cluster.client.for(namespaceKind).put({ name: 'shop' }, 'finalize', body));
  await create(namespaceKind, 'shop');
  await create(secretKind, 'new', { namespace: 'shop' });
  await cluster.advance(20_000);
  t.strictSame(await namesOf(secretKind), ['new', 'old']);
});

t.test('the default ServiceAccount is created after a rejection has ended', async (t) => {
  const { cluster, restart, create } = await setUp(t, 'serviceaccount');
  await create(namespaceKind, 'shop');
  const metadata = { name: 'none', namespace: 'shop' };
  const spec = { hard: { 'count/serviceaccounts': '0' } };
  await cluster.create(quotaKind, { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec });
  await restart();
  await cluster.runUntilDone(() => cluster.client.for(quotaKind).delete(metadata));
  await cluster.advance(5_000);
  t.ok(await cluster.get(serviceAccountKind, 'default', 'shop'));
});

t.test('a quota counts the kinds that can be listed, and the others when they can again', async (t) => {
  const { cluster, unlistable, restart, create } = await setUp(t, 'resourcequota');
  await create(secretKind, 'a');
  const metadata = { name: 'limits', namespace: 'default' };
  const spec = { hard: { secrets: '5', configmaps: '5' } };
  await cluster.create(quotaKind, { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec });
  const usage = async () => (await cluster.get<ResourceQuota>(quotaKind, 'limits')).status?.used;
  unlistable.add('configmaps');
  await restart();
  await cluster.advance(6_000);
  t.strictSame(await usage(), { secrets: '1' });
  unlistable.clear();
  await cluster.advance(6_000);
  t.strictSame(await usage(), { secrets: '1', configmaps: '0' });
});
