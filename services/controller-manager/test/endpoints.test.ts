import {
  type Endpoint,
  type EndpointSlice,
  type Endpoints,
  endpointSliceKind,
  endpointsKind,
  podKind,
  type Service,
  serviceKind,
} from '@kubelab/api';
import t from 'tap';
import { planSlices } from '../src/controllers/services/slices-plan.js';
import { TestCluster } from './harness.js';

const labels = { app: 'web' };
const makeService = (overrides: object = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'default' },
  spec: { selector: labels, ports: [{ name: 'http', port: 80, targetPort: 8080 }], ...overrides },
});
const startCluster = (t: Parameters<typeof TestCluster.start>[0]) =>
  TestCluster.start(t, {
    controllers: ['endpoints', 'endpointslice', 'endpointslicemirroring'],
    podBehavior: () => ({ readyAfterMs: 200, stopAfterMs: 5_000 }),
  });
const addPod = (cluster: TestCluster, name: string) =>
  cluster.create(podKind, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default', labels },
    spec: { containers: [{ name: 'main', image: 'node:1' }] },
  });
const listSlices = async (cluster: TestCluster) =>
  (await cluster.list<EndpointSlice>(endpointSliceKind)).filter(
    ({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === 'web',
  );
const listSliceEndpoints = async (cluster: TestCluster) =>
  (await listSlices(cluster)).flatMap(({ endpoints }) => endpoints ?? []);

t.test("ready pods become endpoints; a terminating pod's endpoint is serving but not ready", async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(serviceKind, makeService());
  await addPod(cluster, 'a');
  await addPod(cluster, 'b');
  await cluster.waitUntil(
    '2 ready',
    async () =>
      (await listSliceEndpoints(cluster)).filter(({ conditions }) => conditions?.ready).length === 2,
  );
  const [slice] = await listSlices(cluster);
  t.match(slice, {
    addressType: 'IPv4',
    metadata: {
      labels: { 'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io' },
      ownerReferences: [{ kind: 'Service' }],
    },
    ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
  });
  const storedEndpoints = await cluster.get<Endpoints>(endpointsKind, 'web');
  t.equal(storedEndpoints.subsets?.[0]?.addresses?.length, 2);
  await cluster.delete(podKind, 'a');
  await cluster.waitUntil('terminating', async () =>
    (await listSliceEndpoints(cluster)).some(({ conditions }) => conditions?.terminating),
  );
  t.match((await listSliceEndpoints(cluster)).find(({ conditions }) => conditions?.terminating)?.conditions, {
    ready: false,
    serving: true,
  });
  await cluster.waitUntil('gone', async () => (await listSliceEndpoints(cluster)).length === 1);
  t.equal((await listSlices(cluster))[0]?.metadata.name, slice?.metadata.name, 'the same slice is reused');
  t.strictSame(cluster.errors, []);
});

t.test('Endpoints that differ from the last reconciled state are reconciled again', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(serviceKind, makeService());
  await addPod(cluster, 'a');
  const getAddresses = async () =>
    (await cluster.get<Endpoints>(endpointsKind, 'web')).subsets?.[0]?.addresses ?? [];
  await cluster.waitUntil('1 ready', async () => (await getAddresses()).length === 1);
  // Simulates a stale write that the controller's cache did not contain during the last reconciliation.
  await cluster.patch(endpointsKind, 'web', { subsets: null });
  await cluster.advance(1_000);
  t.equal((await getAddresses()).length, 1);
  t.strictSame(cluster.errors, []);
});

t.test('Endpoints left by a deleted Service are removed; those that await their Service stay', async (t) => {
  const makeEndpoints = (name: string): Endpoints => ({
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { name, namespace: 'default' },
    subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 9 }] }],
  });
  const cluster = await TestCluster.start(t, {
    controllers: ['endpoints'],
    beforeControllers: async (setupCluster) => {
      await setupCluster.create(endpointsKind, makeEndpoints('left'));
      await setupCluster.create(endpointsKind, makeEndpoints('kept'));
      const { selector: _selector, ...spec } = makeService().spec ?? {};
      const { metadata, ...rest } = makeService();
      await setupCluster.create(serviceKind, { ...rest, metadata: { ...metadata, name: 'kept' }, spec });
    },
  });
  await cluster.waitUntil(
    'gone',
    async () => (await cluster.find(endpointsKind, 'left')) === undefined,
    10_000,
  );
  await cluster.create(endpointsKind, makeEndpoints('early'));
  await cluster.patch(endpointsKind, 'early', { subsets: [{ addresses: [{ ip: '192.0.2.2' }] }] });
  await cluster.advance(5_000);
  t.ok(await cluster.find(endpointsKind, 'early'));
  t.ok(await cluster.find(endpointsKind, 'kept'));
  // Endpoints left by a controller that was disconnected or paused when the Service was deleted.
  const labels = { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' };
  const leftoverEndpoints = makeEndpoints('late');
  await cluster.create(endpointsKind, {
    ...leftoverEndpoints,
    metadata: { ...leftoverEndpoints.metadata, labels },
  });
  await cluster.waitUntil(
    'the leftover Endpoints are deleted',
    async () => (await cluster.find(endpointsKind, 'late')) === undefined,
    10_000,
  );
  t.strictSame(cluster.errors, []);
});

t.test('publishNotReadyAddresses marks endpoints as ready; headless slices get a label', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['endpoints', 'endpointslice'],
    podBehavior: () => ({ readyAfterMs: 200 }),
  });
  await cluster.create(serviceKind, makeService({ clusterIP: 'None', publishNotReadyAddresses: true }));
  await addPod(cluster, 'a');
  await cluster.waitUntil('there', async () => (await listSliceEndpoints(cluster)).length === 1);
  const now = new Date(cluster.world.clock.nowMs()).toISOString().replace(/\.\d+/, '');
  await cluster.patch(
    podKind,
    'a',
    { status: { conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: now }] } },
    'status',
  );
  await cluster.advance(1_000);
  t.match((await listSliceEndpoints(cluster))[0]?.conditions, {
    ready: true,
    serving: false,
    terminating: false,
  });
  t.ok((await listSlices(cluster))[0]?.metadata.labels?.['service.kubernetes.io/headless'] !== undefined);
  t.ok(
    (await cluster.get<Endpoints>(endpointsKind, 'web')).metadata.labels?.[
      'service.kubernetes.io/headless'
    ] !== undefined,
  );
});

t.test('Endpoints of a Service without a selector are copied to slices, also after changes', async (t) => {
  const cluster = await startCluster(t);
  const { selector: _selector, ...spec } = makeService().spec ?? {};
  await cluster.create(serviceKind, { ...makeService(), spec });
  const subsets = [
    { addresses: [{ ip: '192.0.2.1' }, { ip: '192.0.2.2' }], ports: [{ name: 'http', port: 9 }] },
  ];
  await cluster.create(endpointsKind, {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { name: 'web', namespace: 'default' },
    subsets,
  });
  await cluster.waitUntil('mirrored', async () => (await listSliceEndpoints(cluster)).length === 2);
  t.match((await listSlices(cluster))[0], {
    metadata: {
      labels: { 'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io' },
    },
    ports: [{ name: 'http', port: 9 }],
  });
  await cluster.patch(endpointsKind, 'web', {
    metadata: { labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } },
  });
  await cluster.waitUntil('mirroring stops', async () => (await listSlices(cluster)).length === 0);
  t.strictSame(cluster.errors, []);
});

t.test('slices have the labels of their Service, and the protocols of its ports', async (t) => {
  const cluster = await startCluster(t);
  const ports = [{ name: 'http', port: 80, targetPort: 8080, appProtocol: 'kubernetes.io/h2c' }];
  const baseService = makeService({ ports });
  await cluster.create(serviceKind, {
    ...baseService,
    metadata: { ...baseService.metadata, labels: { tier: 'front' } },
  });
  await addPod(cluster, 'a');
  await cluster.waitUntil('there', async () => (await listSliceEndpoints(cluster)).length === 1);
  t.match((await listSlices(cluster))[0], {
    metadata: { labels: { tier: 'front' } },
    ports: [{ name: 'http', port: 8080, appProtocol: 'kubernetes.io/h2c' }],
  });
  const storedEndpoints = await cluster.get<Endpoints>(endpointsKind, 'web');
  t.match(storedEndpoints.subsets?.[0]?.ports, [{ name: 'http', appProtocol: 'kubernetes.io/h2c' }]);
  await cluster.patch(serviceKind, 'web', { metadata: { labels: { tier: null, team: 'a' } } });
  await cluster.advance(2_000);
  t.strictSame((await listSlices(cluster))[0]?.metadata.labels, {
    team: 'a',
    'kubernetes.io/service-name': 'web',
    'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
  });
  t.strictSame(cluster.errors, []);
});

t.test('each IP family of a Service has its own slices', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['endpoints', 'endpointslice', 'endpointslicemirroring'],
    podBehavior: () => ({ readyAfterMs: 200 }),
    serviceCidr: '10.96.0.0/16,fd00:96::/112',
  });
  const getAddressesByFamily = async () =>
    Object.fromEntries(
      (await listSlices(cluster)).map(({ addressType, endpoints = [] }) => [
        addressType,
        endpoints.flatMap(({ addresses }) => addresses),
      ]),
    );
  await cluster.create(serviceKind, makeService({ ipFamilyPolicy: 'PreferDualStack', ipFamilies: ['IPv6'] }));
  await cluster.waitUntil('a slice for each family', async () => (await listSlices(cluster)).length === 2);
  t.strictSame(await getAddressesByFamily(), { IPv4: [], IPv6: [] });
  await addPod(cluster, 'a');
  await cluster.waitUntil('2 endpoints', async () => (await listSliceEndpoints(cluster)).length === 2);
  t.strictSame(await getAddressesByFamily(), { IPv4: ['10.244.1.2'], IPv6: ['fd00:244:1::2'] });
  const storedEndpoints = await cluster.get<Endpoints>(endpointsKind, 'web');
  t.match(
    storedEndpoints.subsets?.[0]?.addresses,
    [{ ip: 'fd00:244:1::2' }],
    'Endpoints have the first family',
  );
  await cluster.patch(serviceKind, 'web', { spec: { ipFamilyPolicy: 'SingleStack' } });
  await cluster.waitUntil('one family', async () => (await listSlices(cluster)).length === 1);
  t.strictSame(Object.keys(await getAddressesByFamily()), ['IPv6']);

  await cluster.create(serviceKind, {
    ...makeService(),
    metadata: { name: 'own', namespace: 'default' },
    spec: { clusterIP: 'None' },
  });
  await cluster.create(endpointsKind, {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { name: 'own', namespace: 'default' },
    subsets: [{ addresses: [{ ip: '192.0.2.1' }, { ip: '2001:db8::1' }], ports: [{ port: 9 }] }],
  });
  const listMirroredSlices = async () =>
    (await cluster.list<EndpointSlice>(endpointSliceKind)).filter(
      ({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === 'own',
    );
  await cluster.waitUntil('mirrored', async () => (await listMirroredSlices()).length === 2);
  t.strictSame((await listMirroredSlices()).map(({ addressType }) => addressType).sort(), ['IPv4', 'IPv6']);
  t.strictSame(cluster.errors, []);
});

const makeEndpoint = (name: string, ready = true): Endpoint => ({
  addresses: [`10.0.0.${name}`],
  conditions: { ready },
  targetRef: { uid: name },
});
const makeSlice = (name: string, endpoints: Endpoint[]): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name },
  addressType: 'IPv4',
  endpoints,
  ports: [],
});
const endpointRange = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, index) => makeEndpoint(String(from + index)));
t.test('as few slices as possible are written', async (t) => {
  const sliceA = makeSlice('a', endpointRange(0, 3));
  const sliceB = makeSlice('b', endpointRange(3, 5));
  /**
   * Plans for at most three endpoints per slice. Returns the sizes of new slices, the names and sizes of
   * updated slices, and the names of removed slices.
   */
  const summarizePlan = (desiredEndpoints: Endpoint[]) => {
    const { create, update, remove } = planSlices(
      [sliceA, sliceB],
      [{ addressType: 'IPv4', ports: [], endpoints: desiredEndpoints }],
      3,
      () => true,
    );
    return {
      create: create.map((group) => group.endpoints.length),
      update: update.map((change) => [change.slice.metadata.name, change.group.endpoints.length]),
      remove: remove.map(({ metadata }) => metadata.name),
    };
  };
  t.strictSame(summarizePlan(endpointRange(0, 5)), { create: [], update: [], remove: [] }, 'nothing changed');
  t.strictSame(
    summarizePlan(endpointRange(0, 6)),
    { create: [], update: [['b', 3]], remove: [] },
    'a new endpoint goes to the slice with room',
  );
  t.strictSame(
    summarizePlan(endpointRange(1, 5)),
    { create: [], update: [['a', 2]], remove: [] },
    'a removal moves no other endpoint',
  );
  t.strictSame(
    summarizePlan(endpointRange(1, 6)),
    { create: [], update: [['a', 3]], remove: [] },
    'a new endpoint joins a slice that is written anyway',
  );
  t.strictSame(
    summarizePlan(endpointRange(0, 9)),
    { create: [3, 1], update: [], remove: [] },
    'new slices are created if the additions do not fit into an existing slice',
  );
  t.strictSame(
    summarizePlan(endpointRange(0, 3)),
    { create: [], update: [], remove: ['b'] },
    'an empty slice is removed',
  );
  t.strictSame(summarizePlan([]), { create: [], update: [['a', 0]], remove: ['b'] }, 'one empty slice stays');
});

t.test('Endpoints omit pods without the named port, and an ExternalName Service has none', async (t) => {
  const cluster = await startCluster(t);
  const externalNameService = makeService({ type: 'ExternalName', externalName: 'x.example' });
  await cluster.create(serviceKind, {
    ...externalNameService,
    metadata: { name: 'external', namespace: 'default' },
  });
  await cluster.create(serviceKind, makeService({ ports: [{ port: 80, targetPort: 'mistyped' }] }));
  await addPod(cluster, 'a');
  await cluster.advance(2_000);
  t.match(await listSlices(cluster), [{ metadata: { generateName: 'web-' }, endpoints: [{}] }]);
  t.equal((await cluster.get<Endpoints>(endpointsKind, 'web')).subsets, undefined);
  t.notOk((await cluster.list(endpointsKind)).some(({ metadata }) => metadata.name === 'external'));
});
