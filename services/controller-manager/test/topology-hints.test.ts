import {
  type Endpoint,
  type EndpointSlice,
  endpointSliceKind,
  type Node,
  nodeKind,
  podKind,
  type Service,
  serviceKind,
} from '@kubelab/api';
import t from 'tap';
import { withHints } from '../src/controllers/services/topology-hints.js';
import { TestCluster } from './harness.js';

const autoModeService: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name: 'web',
    namespace: 'default',
    annotations: { 'service.kubernetes.io/topology-mode': 'Auto' },
  },
};
const makeNode = (
  name: string,
  zone: string,
  cpu: string,
  extraLabels: Readonly<Record<string, string>> = {},
): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name,
    labels: { ...(zone === '' ? {} : { 'topology.kubernetes.io/zone': zone }), ...extraLabels },
  },
  status: { allocatable: { cpu }, conditions: [{ type: 'Ready', status: 'True' }] },
});
const makeEndpoints = (...zones: readonly string[]): Endpoint[] =>
  zones.map((zone, index) => ({
    addresses: [`10.0.0.${index}`],
    conditions: { ready: true },
    nodeName: `node-${zone}`,
    ...(zone === '' ? {} : { zone }),
  }));
/** `a>b` is an endpoint in zone a with a hint for zone b; `a>` has no hint. */
const formatZoneHints = (allEndpoints: readonly Endpoint[]) =>
  allEndpoints.map(
    ({ zone = '', hints }) => `${zone}>${(hints?.forZones ?? []).map(({ name }) => name).join()}`,
  );

t.test('mode Auto: zones get endpoints in proportion to their CPUs, local endpoints first', async (t) => {
  const equalZones = [makeNode('x', 'a', '4'), makeNode('y', 'b', '4')];
  const cases: readonly (readonly [string, readonly Node[], Endpoint[], readonly string[]])[] = [
    [
      'evenly spread endpoints serve their local zone',
      equalZones,
      makeEndpoints('a', 'a', 'b', 'b'),
      ['a>a', 'a>a', 'b>b', 'b>b'],
    ],
    [
      'endpoints are lent to another zone',
      equalZones,
      makeEndpoints('a', 'a', 'a', 'a', 'a', 'b'),
      ['a>a', 'a>a', 'a>a', 'a>b', 'a>b', 'b>b'],
    ],
    ['a zone without endpoints borrows one', equalZones, makeEndpoints('a', 'a'), ['a>a', 'a>b']],
    [
      'a zone with more CPUs gets more endpoints',
      [makeNode('x', 'a', '6'), makeNode('y', 'b', '2')],
      makeEndpoints('a', 'a', 'b', 'b'),
      ['a>a', 'a>a', 'b>b', 'b>a'],
    ],
    ['no hints with fewer endpoints than zones', equalZones, makeEndpoints('a'), ['a>']],
    ['no hints with only one zone', [makeNode('x', 'a', '4')], makeEndpoints('a', 'a'), ['a>', 'a>']],
    [
      'no hints if a node has no zone',
      [...equalZones, makeNode('z', '', '4')],
      makeEndpoints('a', 'b'),
      ['a>', 'b>'],
    ],
    ['no hints if an endpoint has no zone', equalZones, makeEndpoints('a', ''), ['a>', '>']],
    [
      'no hints if one endpoint would be overloaded',
      [makeNode('x', 'a', '9'), makeNode('y', 'b', '1')],
      makeEndpoints('a', 'b'),
      ['a>', 'b>'],
    ],
    [
      'control planes do not count',
      [...equalZones, makeNode('z', '', '4', { 'node-role.kubernetes.io/control-plane': '' })],
      makeEndpoints('a', 'b'),
      ['a>a', 'b>b'],
    ],
  ];
  for (const [title, nodes, allEndpoints, expectedHints] of cases)
    t.strictSame(
      formatZoneHints(withHints(autoModeService, allEndpoints, nodes).endpoints),
      expectedHints,
      title,
    );
});

t.test('trafficDistribution prefers ready endpoints in the same zone, or on the same node', async (t) => {
  const makeService = (trafficDistribution: string): Service => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: 'default' },
    spec: { trafficDistribution },
  });
  const [zoneAEndpoint, zoneBEndpoint] = makeEndpoints('a', 'b');
  const unreadyEndpoint: Endpoint = {
    ...makeEndpoints('a')[0],
    addresses: ['10.0.0.9'],
    conditions: { ready: false },
  };
  const allEndpoints = [zoneAEndpoint, zoneBEndpoint, unreadyEndpoint].flatMap((endpoint) => endpoint ?? []);
  t.strictSame(formatZoneHints(withHints(makeService('PreferClose'), allEndpoints, []).endpoints), [
    'a>a',
    'b>b',
    'a>',
  ]);
  t.strictSame(withHints(makeService('PreferSameNode'), allEndpoints, []).endpoints[1]?.hints, {
    forNodes: [{ name: 'node-b' }],
    forZones: [{ name: 'b' }],
  });
});

t.test('slices have hints, and lose them when a zone disappears', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['endpointslice'],
    nodes: [],
    podBehavior: () => ({ readyAfterMs: 100 }),
  });
  const labels = { app: 'web' };
  await cluster.create(serviceKind, {
    ...autoModeService,
    spec: { selector: labels, ports: [{ port: 80 }] },
  });
  await cluster.addNode('node-a', makeNode('node-a', 'a', '8'));
  await cluster.addNode('node-b', makeNode('node-b', 'b', '8'));
  // Both pods run in zone a, so deleting node-b changes no pod: only the node's event can remove the hints.
  for (const name of ['web-0', 'web-1'])
    await cluster.create(podKind, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default', labels },
      spec: { nodeName: 'node-a', containers: [{ name: 'main', image: 'node:1' }] },
    });
  const listReadyEndpoints = async () =>
    (await cluster.list<EndpointSlice>(endpointSliceKind))
      .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === 'web')
      .flatMap((slice) => slice.endpoints ?? [])
      .filter(({ conditions }) => conditions?.ready);
  await cluster.waitUntil('both pods are ready', async () => (await listReadyEndpoints()).length === 2);
  await cluster.advance(1_000);
  t.strictSame(
    formatZoneHints(await listReadyEndpoints()).sort(),
    ['a>a', 'a>b'],
    'each zone gets one endpoint',
  );

  await cluster.delete(nodeKind, 'node-b');
  await cluster.advance(1_000);
  t.strictSame(formatZoneHints(await listReadyEndpoints()), ['a>', 'a>'], 'a single zone needs no hints');
  t.strictSame(cluster.errors, []);
});
