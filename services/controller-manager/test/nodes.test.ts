// Tests the controllers that react to node failures: node lifecycle, taint eviction and pod garbage
// collection.

import { type Lease, leaseKind, type Node, nodeKind, type Pod, podKind } from '@kubelab/api';
import t from 'tap';
import { computeZoneStates, evictionsPerSecond } from '../src/controllers/nodes/eviction-rates.js';
import { computeEvictionTime } from '../src/controllers/nodes/taint-eviction.js';
import { TestCluster } from './harness.js';

const heartbeatIntervalMs = 5_000;
/** Simulates kubelet heartbeats: periodically renews the Lease of each node in `liveNodes`. */
function startHeartbeats(cluster: TestCluster, liveNodes: Set<string>): void {
  const nodesWithLease = new Set<string>();
  const renewLease = async (name: string) => {
    const leases = cluster.client.for<Lease>(leaseKind);
    const lease: Lease = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name, namespace: 'kube-node-lease' },
      spec: { holderIdentity: name },
    };
    const renewTime = new Date(cluster.world.clock.nowMs()).toISOString().replace('Z', '000Z');
    if (nodesWithLease.has(name)) await leases.patch(lease.metadata, 'merge', { spec: { renewTime } });
    else await leases.create({ ...lease, spec: { ...lease.spec, renewTime } });
    nodesWithLease.add(name);
  };
  cluster.world.timers.setInterval(() => {
    for (const name of liveNodes)
      renewLease(name).catch((error: unknown) => cluster.errors.push(String(error)));
  }, heartbeatIntervalMs);
}
const makePod = (name: string, nodeName: string, tolerations: object[] = []): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default' },
  spec: {
    nodeName,
    tolerations: tolerations.map((toleration) => ({ ...toleration })),
    containers: [{ name: 'main', image: 'node:1' }],
  },
});
const listTaints = async (cluster: TestCluster, name: string) =>
  ((await cluster.get<Node>(nodeKind, name)).spec?.taints ?? []).map(
    (taint) => `${taint.key}:${taint.effect}`,
  );

t.test(
  'an unresponsive node becomes Unknown and tainted; its pods are evicted after tolerationSeconds',
  async (t) => {
    const nodes = ['node-1', 'node-2', 'node-3'];
    const cluster = await TestCluster.start(t, {
      controllers: ['node-lifecycle', 'taint-eviction'],
      nodes,
      podBehavior: () => ({ readyAfterMs: 200 }),
    });
    const liveNodes = new Set(nodes);
    startHeartbeats(cluster, liveNodes);
    await cluster.create(
      podKind,
      makePod('patient', 'node-1', [
        {
          key: 'node.kubernetes.io/unreachable',
          operator: 'Exists',
          effect: 'NoExecute',
          tolerationSeconds: 60,
        },
        {
          key: 'node.kubernetes.io/not-ready',
          operator: 'Exists',
          effect: 'NoExecute',
          tolerationSeconds: 60,
        },
      ]),
    );
    await cluster.create(podKind, makePod('stays', 'node-1', [{ operator: 'Exists' }]));
    await cluster.advance(60_000);
    t.strictSame(await listTaints(cluster, 'node-1'), []);
    liveNodes.delete('node-1');
    await cluster.advance(38_000);
    t.strictSame(await listTaints(cluster, 'node-1'), [], 'not before the grace period');
    await cluster.waitUntil('tainted', async () => (await listTaints(cluster, 'node-1')).length === 2);
    t.strictSame(await listTaints(cluster, 'node-1'), [
      'node.kubernetes.io/unreachable:NoSchedule',
      'node.kubernetes.io/unreachable:NoExecute',
    ]);
    const { status } = await cluster.get<Node>(nodeKind, 'node-1');
    t.match(
      status?.conditions?.find((condition) => condition.type === 'Ready'),
      { status: 'Unknown', reason: 'NodeStatusUnknown', message: 'Kubelet stopped posting node status.' },
    );
    const toleratingPod = await cluster.get<Pod>(podKind, 'patient');
    t.match(
      toleratingPod.status?.conditions?.find((condition) => condition.type === 'Ready'),
      { status: 'False' },
    );
    t.equal(toleratingPod.metadata.deletionTimestamp, undefined);
    await cluster.advance(65_000);
    const remainingPods = (await cluster.listPods()).map(({ metadata }) => metadata.name);
    t.strictSame(remainingPods, ['stays']);
    t.match((await cluster.events('TaintManagerEviction'))[0], 'Marking for deletion Pod default/patient');
    t.strictSame(cluster.errors, []);
  },
);

t.test('conditions and cordons of nodes become taints', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: ['node-lifecycle'], nodes: ['node-1'] });
  await cluster.patch(nodeKind, 'node-1', { spec: { unschedulable: true } });
  const now = new Date(cluster.world.clock.nowMs()).toISOString().replace(/\.\d+/, '');
  const makeCondition = (type: string, status: string) => ({
    type,
    status,
    lastTransitionTime: now,
    lastHeartbeatTime: now,
  });
  await cluster.patch(
    nodeKind,
    'node-1',
    { status: { conditions: [makeCondition('Ready', 'True'), makeCondition('MemoryPressure', 'True')] } },
    'status',
  );
  await cluster.waitUntil(
    'the node has both taints',
    async () => (await listTaints(cluster, 'node-1')).length === 2,
  );
  t.strictSame(await listTaints(cluster, 'node-1'), [
    'node.kubernetes.io/unschedulable:NoSchedule',
    'node.kubernetes.io/memory-pressure:NoSchedule',
  ]);
  await cluster.patch(nodeKind, 'node-1', { spec: { unschedulable: false } });
  await cluster.waitUntil('uncordoned', async () => (await listTaints(cluster, 'node-1')).length === 1);
});

t.test("a user's NoExecute taint evicts each pod when its toleration expires", async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['taint-eviction'],
    nodes: ['node-1'],
    podBehavior: () => ({ readyAfterMs: 200 }),
  });
  await cluster.create(podKind, makePod('plain', 'node-1'));
  await cluster.create(
    podKind,
    makePod('short', 'node-1', [
      { key: 'broken', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 30 },
    ]),
  );
  await cluster.create(podKind, makePod('friend', 'node-1', [{ key: 'broken', operator: 'Exists' }]));
  await cluster.patch(nodeKind, 'node-1', {
    spec: { taints: [{ key: 'broken', value: 'yes', effect: 'NoExecute' }] },
  });
  const listPodNames = async () => (await cluster.listPods()).map(({ metadata }) => metadata.name);
  await cluster.waitUntil(
    'the pod without a toleration is evicted',
    async () => !(await listPodNames()).includes('plain'),
    10_000,
  );
  t.strictSame(await listPodNames(), ['friend', 'short']);
  await cluster.waitUntil(
    'the pod with a 30 s toleration is evicted',
    async () => (await listPodNames()).join() === 'friend',
    40_000,
  );
});

t.test('a changed taint or toleration is evaluated again', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['taint-eviction'],
    podBehavior: () => ({ readyAfterMs: 200 }),
  });
  const setNodeTaint = (value: string) =>
    cluster.patch(nodeKind, 'node-1', { spec: { taints: [{ key: 'a', value, effect: 'NoExecute' }] } });
  const listPodNames = async () => (await cluster.listPods()).map(({ metadata }) => metadata.name).join();
  const baseToleration = { key: 'a', operator: 'Exists', effect: 'NoExecute' };
  await setNodeTaint('1');
  await cluster.create(podKind, makePod('one', 'node-1', [{ key: 'a', value: '1', effect: 'NoExecute' }]));
  await cluster.create(
    podKind,
    makePod('patient', 'node-1', [{ ...baseToleration, tolerationSeconds: 3_000 }]),
  );
  await cluster.advance(5_000);
  t.equal(await listPodNames(), 'one,patient');
  await setNodeTaint('2');
  await cluster.waitUntil(
    'the pod that tolerates only the old value is evicted',
    async () => (await listPodNames()) === 'patient',
    10_000,
  );
  const { spec } = await cluster.get<Pod>(podKind, 'patient');
  const tolerations = spec?.tolerations?.map((toleration) =>
    toleration.key === 'a' ? { ...toleration, tolerationSeconds: 1 } : toleration,
  );
  await cluster.patch(podKind, 'patient', { spec: { tolerations } });
  await cluster.waitUntil(
    'the pod with the shortened toleration is evicted',
    async () => (await listPodNames()) === '',
    10_000,
  );
  t.strictSame(cluster.errors, []);
});

t.test('evicting a pod preserves a condition that another client writes concurrently', async (t) => {
  const cases: readonly (readonly [
    controller: string,
    giveUp: (cluster: TestCluster) => Promise<unknown>,
  ])[] = [
    [
      'taint-eviction',
      (cluster) =>
        cluster.patch(nodeKind, 'node-1', { spec: { taints: [{ key: 'a', effect: 'NoExecute' }] } }),
    ],
    ['pod-garbage-collector', (cluster) => cluster.delete(nodeKind, 'node-1')],
  ];
  for (const [controller, triggerDeletion] of cases) {
    let otherWrites = 0;
    const cluster = await TestCluster.start(t, {
      controllers: [controller],
      // Another client writes a condition just before the controller writes DisruptionTarget.
      rejectRequest: ({ method, path }) => {
        if (method !== 'PATCH' || !path.endsWith('/pods/held/status') || otherWrites > 0) return undefined;
        otherWrites += 1;
        const target = { namespace: 'default', name: 'held', subresource: 'status' };
        const status = { conditions: [{ type: 'example.com/gate', status: 'True' }] };
        cluster.client
          .for(podKind)
          .patch(target, 'strategic', { status })
          .catch((error: unknown) => cluster.errors.push(String(error)));
        return undefined;
      },
    });
    const { spec, metadata, ...podFields } = makePod('held', 'node-1');
    const finalizers = ['example.com/wait'];
    await cluster.create(podKind, { ...podFields, spec, metadata: { ...metadata, finalizers } });
    await triggerDeletion(cluster);
    const getPod = () => cluster.get<Pod>(podKind, 'held');
    await cluster.waitUntil(
      'the pod terminates',
      async () => (await getPod()).metadata.deletionTimestamp !== undefined,
    );
    const conditionTypes = (await getPod()).status?.conditions?.map(({ type }) => type).sort();
    t.strictSame(conditionTypes, ['DisruptionTarget', 'example.com/gate'], controller);
    t.strictSame(cluster.errors, []);
  }
});

t.test('pods of a deleted node are removed', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['pod-garbage-collector'],
    nodes: ['node-1', 'node-2'],
  });
  await cluster.create(podKind, makePod('a', 'node-1'));
  await cluster.create(podKind, makePod('b', 'node-2'));
  await cluster.delete(nodeKind, 'node-1');
  await cluster.waitUntil(
    'gone',
    async () => (await cluster.listPods()).map(({ metadata }) => metadata.name).join() === 'b',
  );
  t.strictSame(cluster.errors, []);
});

t.test('terminating pods of an out-of-service node are removed immediately; others stay', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['node-lifecycle', 'taint-eviction', 'pod-garbage-collector'],
    nodes: ['node-1', 'node-2'],
  });
  const liveNodes = new Set(['node-1', 'node-2']);
  startHeartbeats(cluster, liveNodes);
  await cluster.create(podKind, makePod('db-0', 'node-1'));
  await cluster.create(podKind, makePod('stays', 'node-1', [{ operator: 'Exists' }]));
  await cluster.advance(20_000);
  const listPodNames = async () => (await cluster.listPods()).map(({ metadata }) => metadata.name);
  const outOfServiceTaint = {
    key: 'node.kubernetes.io/out-of-service',
    value: 'nodeshutdown',
    effect: 'NoExecute',
  };
  liveNodes.delete('node-1');
  await cluster.delete(podKind, 'db-0');
  await cluster.advance(100_000);
  t.strictSame(await listPodNames(), ['db-0', 'stays'], 'the kubelet has not confirmed the deletion');
  const existingTaints = (await cluster.get<Node>(nodeKind, 'node-1')).spec?.taints ?? [];
  await cluster.patch(nodeKind, 'node-1', { spec: { taints: [...existingTaints, outOfServiceTaint] } });
  await cluster.waitUntil('db-0 is gone', async () => !(await listPodNames()).includes('db-0'), 5_000);
  t.strictSame(await listPodNames(), ['stays']);
  await cluster.delete(nodeKind, 'node-1');
  await cluster.advance(1_000);
  t.strictSame(await cluster.events('RegisteredNode'), [
    'RegisteredNode: Node node-1 event: Registered Node node-1 in Controller',
    'RegisteredNode: Node node-2 event: Registered Node node-2 in Controller',
  ]);
  t.strictSame(await cluster.events('RemovingNode'), [
    'RemovingNode: Node node-1 event: Removing Node node-1 from Controller',
  ]);
  t.strictSame(cluster.errors, []);
});

t.test('pods of a node that was deleted while no controller ran are removed', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['pod-garbage-collector'],
    nodes: ['node-1', 'node-2'],
    beforeControllers: async (initialCluster) => {
      await initialCluster.create(podKind, makePod('a', 'node-1'));
      await initialCluster.create(podKind, makePod('b', 'node-2'));
      await initialCluster.delete(nodeKind, 'node-1');
    },
  });
  const listPodNames = async () => (await cluster.listPods()).map(({ metadata }) => metadata.name).join();
  await cluster.waitUntil('gone', async () => (await listPodNames()) === 'b', 30_000);
  t.strictSame(cluster.errors, []);
});

const makeNode = (name: string, zone: string, ready: boolean): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels: { 'topology.kubernetes.io/zone': zone } },
  status: { conditions: [{ type: 'Ready', status: ready ? 'True' : 'Unknown' }] },
});
const makeZoneNodes = (name: string, readyCount: number, downCount: number) => [
  ...Array.from({ length: readyCount }, (_, index) => makeNode(`${name}-up-${index}`, name, true)),
  ...Array.from({ length: downCount }, (_, index) => makeNode(`${name}-down-${index}`, name, false)),
];
t.test('the state of a zone determines its eviction rate', async (t) => {
  const cases: readonly (readonly [what: string, nodes: Node[], perSecond: number])[] = [
    ['one of three nodes is down', makeZoneNodes('a', 2, 1), 0.1],
    ['most of a small zone is down', makeZoneNodes('a', 2, 3), 0],
    ['most of a large zone is down', makeZoneNodes('a', 20, 40), 0.01],
    [
      'a whole zone is down while another is healthy',
      [...makeZoneNodes('a', 0, 3), ...makeZoneNodes('b', 3, 0)],
      0.1,
    ],
    [
      'all zones are down, which suggests a control plane partition',
      [...makeZoneNodes('a', 0, 3), ...makeZoneNodes('b', 0, 3)],
      0,
    ],
  ];
  // A zone's key is `REGION/ZONE`, and these nodes have no region.
  for (const [title, nodes, perSecond] of cases) t.equal(evictionsPerSecond('/a', nodes), perSecond, title);
  t.strictSame([...computeZoneStates(makeZoneNodes('a', 2, 3))], [['/a', 'partial']]);
});

t.test("a pod's tolerations determine when a NoExecute taint evicts it", async (t) => {
  const taint = { key: 'k', effect: 'NoExecute' };
  const evictionTime = (tolerations: object[]) =>
    computeEvictionTime(makePod('p', 'n', tolerations), [taint], () => 1_000);
  t.equal(evictionTime([]), 0);
  t.equal(evictionTime([{ key: 'k', operator: 'Exists' }]), undefined);
  t.equal(
    evictionTime([
      { key: 'k', operator: 'Exists', tolerationSeconds: 30 },
      { operator: 'Exists', tolerationSeconds: 10 },
    ]),
    31_000,
    'the first toleration that matches counts',
  );
});
