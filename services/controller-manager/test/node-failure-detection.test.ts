// Tests how node failures are detected and handled. A `ControllerFixture` runs the node lifecycle controller
// against fixed objects and records its writes.

import { apiError, type Node } from '@kubelab/api';
import type { WatchProcess } from '@kubelab/client';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { evictionsPerSecond } from '../src/controllers/nodes/eviction-rates.js';
import { NodeHeartbeats, resolveNodeTimeouts } from '../src/controllers/nodes/node-heartbeats.js';
import { nodeLifecycleController } from '../src/controllers/nodes/node-lifecycle.js';
import { computeTaints } from '../src/controllers/nodes/node-taints.js';
import { atSecond, baseObject, ControllerFixture, podInState } from './controller-fixture.js';

const makeTaint = (state: string, effect: string) => ({ key: `node.kubernetes.io/${state}`, effect });
function makeNode(name: string, status = 'True', spec: Node['spec'] = {}, heartbeatAtSecond = 0): Node {
  const conditions = [
    { type: 'Custom', status: 'True' },
    { type: 'Ready', status, lastHeartbeatTime: atSecond(heartbeatAtSecond) },
  ];
  return { ...baseObject('Node', name), spec, status: { conditions } };
}

t.test('a node is lost after 40 s without a heartbeat, once the Lease watch gets an event', async (t) => {
  const fixture = new ControllerFixture(
    nodeLifecycleController,
    makeNode('a'),
    makeNode('b'),
    podInState('Ready', 'x'),
    podInState('Running', 'y'),
  );
  const unrelatedLease = baseObject('Lease', 'a');
  fixture.writeErrors.set('PATCH pods', apiError('NotFound', 'gone'));
  await fixture.collectWrites(39_500);
  t.strictSame(
    await fixture.put(unrelatedLease, makeNode('a'), makeNode('b', 'True', {}, 39)).collectWrites(5_000),
    [],
  );
  t.strictSame(await fixture.put(unrelatedLease).collectWrites(1_000), ['PATCH nodes/a']);
  t.hasStrict(fixture.writtenStatus, {
    conditions: [
      { status: 'True' },
      { reason: 'NodeStatusUnknown' },
      { type: 'MemoryPressure', reason: 'NodeStatusNeverUpdated' },
    ],
  });
  t.strictSame(
    ['x', 'y'].filter((name) => fixture.lastWrite(`pods/${name}`)),
    ['x'],
  );
  await fixture
    .put(
      makeNode(
        'a',
        'True',
        { taints: [makeTaint('unreachable', 'NoExecute'), { key: 'k', effect: 'NoSchedule' }] },
        46,
      ),
    )
    .collectWrites();
  await fixture.remove(makeNode('b')).collectWrites();
  t.equal(
    fixture.events.map((event) => event.split(':')[0]).join(),
    'RegisteredNode,RegisteredNode,NodeNotReady,RemovingNode',
  );
  t.equal(
    fixture.incidentSteps.map(({ kind }) => kind).join(),
    'node.lost,node.notReady,node.tainted,node.ready,node.removed',
  );
});

t.test('at most one node is tainted NoExecute per ten seconds, and none if no node is Ready', async (t) => {
  const [noSchedule, noExecute] = [makeTaint('not-ready', 'NoSchedule'), makeTaint('not-ready', 'NoExecute')];
  const makeUnreadyNode = (name: string, taints = [noSchedule]) => makeNode(name, 'False', { taints });
  const fixture = new ControllerFixture(
    nodeLifecycleController,
    makeUnreadyNode('a'),
    makeUnreadyNode('b'),
    makeNode('c'),
  );
  t.strictSame(await fixture.collectWrites(), ['PATCH nodes/a']);
  fixture.put(makeUnreadyNode('a', [noSchedule, noExecute]));
  t.strictSame(
    [await fixture.collectWrites(9_900), await fixture.collectWrites(200)],
    [[], ['PATCH nodes/b']],
  );
  await fixture.put(makeUnreadyNode('c')).collectWrites(1_000);
  t.strictSame(fixture.lastWrite('nodes/a')?.spec, { taints: [noSchedule] });
});

t.test('in a mostly unhealthy zone, evictions slow down, or stop if the zone is small', async (t) => {
  // The rate is reduced if at least three nodes and 55 % of a zone are unhealthy, but not if all are. A zone
  // of up to 50 nodes is small.
  for (const [unhealthyCount, nodeCount, expectedRate] of [
    [2, 3, 0.1],
    [3, 4, 0],
    [10, 20, 0.1],
    [11, 20, 0],
    [40, 50, 0],
    [40, 51, 0.01],
    [4, 4, 0.1],
  ] as const) {
    const nodes = Array.from({ length: nodeCount }, (_, index) =>
      makeNode('n', index < unhealthyCount ? 'False' : 'True'),
    );
    // A healthy zone keeps evictions enabled. The other nodes have no region or zone label, so their zone key
    // is `/`.
    const nodeInOtherZone = {
      ...makeNode('e'),
      ...baseObject('Node', 'e', { labels: { 'topology.kubernetes.io/zone': 'e' } }),
    };
    t.equal(
      evictionsPerSecond('/', [nodeInOtherZone, ...nodes]),
      expectedRate,
      `${unhealthyCount} of ${nodeCount}`,
    );
  }
});

t.test('user-defined taints are preserved, and beta labels are synced with stable labels', async (t) => {
  const taints = [
    makeTaint('other', 'NoSchedule'),
    makeTaint('disk-pressure', 'NoExecute'),
    makeTaint('not-ready', 'PreferNoSchedule'),
  ];
  t.strictSame(computeTaints(makeNode('a', 'True', { taints }), true, ''), taints);
  const labels = {
    'kubernetes.io/os': 'linux',
    'kubernetes.io/arch': 'arm',
    'beta.kubernetes.io/arch': 'arm',
  };
  const fixture = new ControllerFixture(nodeLifecycleController, baseObject('Node', 'a', { labels }));
  await fixture.collectWrites();
  t.strictSame(fixture.lastWrite('PATCH')?.metadata.labels, { 'beta.kubernetes.io/os': 'linux' });
});

function setUpHeartbeats({ isPortClosed = true } = {}) {
  const state = {
    nowMs: 1_000,
    exitCallbacksByPort: new Map<number, () => void>(),
    exitedNodes: new Set<string>(),
  };
  const world = {
    ...createSimulation({ seed: 1 }).world('a'),
    clock: { nowMs: () => 0, monotonicMs: () => state.nowMs },
  };
  /** Only the kubelet at port 1 has responded. All kubelets exit at 2 s. */
  const watchProcess: WatchProcess = ({ address: { port }, onExit }) => {
    state.exitCallbacksByPort.set(port, () => onExit?.());
    return {
      exitedAtMs: 2_000,
      hasResponded: port === 1,
      isConnected: false,
      confirmExited: async () => isPortClosed,
      close: () => state.exitCallbacksByPort.delete(port),
    };
  };
  const timeouts = resolveNodeTimeouts({ nodeMonitorGraceMs: 40_000, caPem: '', localVolumeDir: '' });
  const heartbeats = new NodeHeartbeats(
    { world, watchProcess },
    { timeouts, checkIntervalMs: 1_000, onKubeletExit: (name) => state.exitedNodes.add(name) },
  );
  /** Returns why a node with this kubelet port is lost (`ended` if its kubelet has exited), or undefined. */
  const checkNode = (name: string, Port: number, type = 'InternalIP') =>
    heartbeats.lossReasonOf({
      ...baseObject('Node', name),
      status: { addresses: [{ type, address: '127.0.0.1' }], daemonEndpoints: { kubeletEndpoint: { Port } } },
    });
  return { state, heartbeats, checkNode };
}

t.test('a node is lost 5 s after its kubelet exits, or 20 s if the kubelet never responded', async (t) => {
  const { state, heartbeats, checkNode } = setUpHeartbeats();
  // `expected` joins the loss reasons of the nodes a and b with a comma. A node that is not lost has an empty
  // reason.
  for (const [nowMs, expected] of [
    [1_000, ','],
    [7_000, ','],
    [7_001, 'ended,'],
    [22_001, 'ended,ended'],
  ] as const) {
    state.nowMs = nowMs;
    t.equal([checkNode('a', 1), checkNode('b', 2)].join(), expected);
  }
  heartbeats.recordHeartbeat('a');
  heartbeats.forget('b');
  t.strictSame([checkNode('a', 1), checkNode('b', 2)], [undefined, undefined]);
  t.strictSame(resolveNodeTimeouts({ nodeMonitorGraceMs: 8_000, caPem: '', localVolumeDir: '' }), {
    heartbeatTimeoutMs: 20_000,
    restartGraceMs: 8_000,
  });
});

t.test('a heartbeat in flight when its kubelet exited does not delay failure detection', async (t) => {
  for (const [arrivalMs, isPortClosed, expected] of [
    [2_300, true, 'ended'],
    [2_300, false, undefined],
    [7_001, true, undefined],
  ] as const) {
    const { state, heartbeats, checkNode } = setUpHeartbeats({ isPortClosed });
    checkNode('a', 1);
    state.nowMs = arrivalMs;
    heartbeats.recordHeartbeat('a');
    await new Promise(setImmediate);
    state.nowMs = 7_001;
    t.equal(checkNode('a', 1), expected);
  }
});

t.test("a kubelet's process is watched while any Node reports that kubelet's address", async (t) => {
  const { state, heartbeats, checkNode } = setUpHeartbeats();
  const listWatchedPorts = () => [...state.exitCallbacksByPort.keys()];
  for (const [name, port] of Object.entries({ a: 1, b: 1, c: 2, d: 0, e: 65_536 })) checkNode(name, port);
  checkNode('f', 9, 'Hostname');
  for (const simulateExit of state.exitCallbacksByPort.values()) simulateExit();
  t.strictSame([...state.exitedNodes], ['a', 'b']);
  heartbeats.forget('a');
  checkNode('b', 1);
  t.strictSame(listWatchedPorts(), [1, 2]);
  checkNode('b', 3);
  t.strictSame(listWatchedPorts(), [2, 3]);
  for (let port = 10; port < 300; port += 1) checkNode(`n${port}`, port);
  // At most 256 kubelets are watched.
  t.equal(listWatchedPorts().length, 256);
  heartbeats.stop();
  checkNode('a', 1);
  t.strictSame(listWatchedPorts(), []);
});
