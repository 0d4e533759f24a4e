import type { Pod } from '@kubelab/api';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import type { Plugin } from '../src/framework/contract.js';
import { createPodInfo } from '../src/framework/pod-info.js';
import type { ClusterEvent } from '../src/queue/cluster-event.js';
import { HintTable } from '../src/queue/hint-table.js';
import { KeyedHeap } from '../src/queue/keyed-heap.js';
import { SchedulingQueue } from '../src/queue/scheduling-queue.js';
import { createCluster, makePod, node, withRequests } from './support.js';

/** Creates a queue with the default profile in virtual time. */
function setUp(extraPlugins: readonly Plugin[] = []) {
  const simulation = createSimulation({ seed: 1 });
  const { profile } = createCluster({ nodes: [] });
  const preEnqueue = [...profile.plugins.preEnqueue, ...extraPlugins];
  const gatedKeys: string[] = [];
  const [sortPlugin] = profile.plugins.queueSort;
  const queue = new SchedulingQueue({
    world: simulation.world('scheduler'),
    compare: (x, y) => sortPlugin?.compare?.(x, y) ?? 0,
    profileOf: () => ({ preEnqueue, hints: new HintTable(profile) }),
    backoffInitialMs: 1_000,
    backoffMaxMs: 10_000,
    onGated: ({ key }) => gatedKeys.push(key),
  });
  queue.start();
  const addPod = (pending: Pod) => queue.add(createPodInfo(pending));
  /**
   * Takes the next pod and fails its attempt: as rejected by `plugin`, or with an error if no plugin is
   * given.
   */
  const rejectNext = (plugin?: string) => {
    const queuedPod = queue.tryTake();
    if (queuedPod === undefined) throw new Error('nothing to take');
    queue.markUnschedulable(queuedPod, queuedPod.info, new Set(plugin === undefined ? [] : [plugin]));
    return queuedPod;
  };
  const advanceTo = (untilMs: number) => simulation.run({ untilMs });
  return { queue, addPod, rejectNext, advanceTo, gatedKeys };
}

const podDeleted: ClusterEvent = {
  kind: 'AssignedPod/Delete',
  pod: { before: makePod('x', { boundTo: 'a' }) },
};
const nodeAdded = (...args: Parameters<typeof node>): ClusterEvent => ({
  kind: 'Node/Add',
  node: { after: node(...args) },
});

t.test('pods are sorted by priority, then by age', async (t) => {
  const { queue, addPod, advanceTo } = setUp();
  addPod(makePod('a'));
  await advanceTo(1);
  addPod(makePod('b', { priority: 10 }));
  addPod(makePod('c', { priority: 10 }));
  const names = [1, 2, 3].map(() => queue.tryTake()?.info.pod.metadata.name);
  t.strictSame(names, ['b', 'c', 'a']);
  t.equal(queue.tryTake(), undefined);
});

t.test('backoff is 1 s, 2 s, 4 s, 8 s, then 10 s', async (t) => {
  const { queue, addPod, rejectNext, advanceTo } = setUp();
  addPod(makePod('p'));
  let nowMs = 0;
  for (const backoffMs of [1_000, 2_000, 4_000, 8_000, 10_000, 10_000]) {
    rejectNext();
    t.strictSame(queue.sizes, { active: 0, backoff: 1, unschedulable: 0, gated: 0 });
    await advanceTo(nowMs + backoffMs - 1);
    t.equal(queue.sizes.active, 0, `not before ${backoffMs} ms`);
    nowMs += backoffMs;
    await advanceTo(nowMs);
    t.equal(queue.sizes.active, 1, `after ${backoffMs} ms`);
  }
});

t.test('after an event, a pod waits for the rest of its backoff, if there is any', async (t) => {
  const { queue, addPod, rejectNext, advanceTo } = setUp();
  addPod(makePod('p'));
  rejectNext('NodeResourcesFit');
  queue.handleEvent(podDeleted);
  t.strictSame(queue.sizes, { active: 0, backoff: 1, unschedulable: 0, gated: 0 });
  await advanceTo(1_000);
  rejectNext('NodeResourcesFit');
  await advanceTo(5_000);
  queue.handleEvent(podDeleted);
  t.strictSame(queue.sizes, { active: 1, backoff: 0, unschedulable: 0, gated: 0 });
});

t.test('a backoff ends early if no pod is active, except after an error', async (t) => {
  const { queue, addPod, rejectNext } = setUp();
  addPod(makePod('failed'));
  rejectNext();
  addPod(makePod('refused', { priority: 10 }));
  rejectNext('NodeResourcesFit');
  queue.handleEvent(podDeleted);
  addPod(makePod('new'));
  t.strictSame(
    [1, 2, 3].map(() => queue.tryTake()?.info.pod.metadata.name),
    ['new', 'refused', undefined],
  );
});

t.test('unschedulable pods that no event requeues are retried after five minutes', async (t) => {
  const { queue, addPod, rejectNext, advanceTo } = setUp();
  addPod(makePod('p'));
  rejectNext('NodeResourcesFit');
  await advanceTo(299_000);
  t.equal(queue.sizes.unschedulable, 1);
  await advanceTo(330_000);
  t.equal(queue.sizes.active, 1);
});

t.test('events that arrive while a pod is being scheduled are not missed', async (t) => {
  const { queue, addPod } = setUp();
  addPod(makePod('p'));
  const queuedPod = queue.tryTake();
  if (queuedPod === undefined) throw new Error('nothing to take');
  queue.handleEvent(podDeleted);
  queue.markUnschedulable(queuedPod, queuedPod.info, new Set(['NodeResourcesFit']));
  t.strictSame(queue.sizes, { active: 0, backoff: 1, unschedulable: 0, gated: 0 });
});

t.test('a pod that is deleted while it is scheduled is not added again', async (t) => {
  const { queue, addPod } = setUp();
  addPod(makePod('p'));
  const queuedPod = queue.tryTake();
  if (queuedPod === undefined) throw new Error('nothing to take');
  queue.remove('default/p');
  queue.markUnschedulable(queuedPod, queuedPod.info, new Set());
  t.strictSame(queue.sizes, { active: 0, backoff: 0, unschedulable: 0, gated: 0 });
});

t.test('finishing the attempt for a deleted pod does not affect a later pod of that name', async (t) => {
  const { queue, addPod } = setUp();
  addPod(makePod('db-0'));
  const oldPod = queue.tryTake();
  queue.remove('default/db-0');
  const { metadata, ...rest } = makePod('db-0');
  addPod({ ...rest, metadata: { ...metadata, uid: 'another' } });
  const recreatedPod = queue.tryTake();
  if (oldPod === undefined || recreatedPod === undefined) throw new Error('nothing to take');
  queue.done(oldPod.info);
  queue.markUnschedulable(oldPod, oldPod.info, new Set());
  queue.markUnschedulable(recreatedPod, recreatedPod.info, new Set(['NodeResourcesFit']));
  t.strictSame(queue.sizes, { active: 0, backoff: 0, unschedulable: 1, gated: 0 });
});

t.test('a pod is scheduled after its last gate was removed', async (t) => {
  const { queue, addPod, gatedKeys } = setUp();
  const before = makePod('p', { schedulingGates: [{ name: 'g' }] });
  addPod(before);
  t.strictSame(gatedKeys, ['default/p']);
  t.equal(queue.tryTake(), undefined);
  queue.handleEvent(podDeleted);
  t.equal(queue.tryTake(), undefined);
  const after = makePod('p');
  queue.update(createPodInfo(after), [{ kind: 'TargetPod/GatesEliminated', pod: { before, after } }]);
  t.equal(queue.tryTake()?.info.key, 'default/p');
});

t.test('activate() moves an unschedulable pod to the active queue without a backoff', async (t) => {
  const { queue, addPod, rejectNext } = setUp();
  addPod(makePod('p'));
  rejectNext('NodeResourcesFit');
  queue.activate('default/p');
  t.equal(queue.sizes.active, 1);
});

t.test('take() waits for a pod, and returns undefined once the queue is closed', async (t) => {
  const { queue, addPod } = setUp();
  const firstTake = queue.take();
  addPod(makePod('p'));
  t.equal((await firstTake)?.info.key, 'default/p');
  const secondTake = queue.take();
  queue.close();
  t.equal(await secondTake, undefined);
});

const nodeUpdated = (
  kind: 'Node/UpdateLabel' | 'Node/UpdateTaint' | 'Node/UpdateAllocatable',
  before: Parameters<typeof node>[1],
  after: Parameters<typeof node>[1],
): ClusterEvent => ({
  kind,
  node: { before: node('a', before), after: node('a', after) },
});
const webAntiAffinity = {
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'web' } } },
      ],
    },
  },
};
const webAffinity = {
  affinity: {
    podAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'web' } } },
      ],
    },
  },
};
const webSpread = {
  topologySpreadConstraints: [
    {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: { app: 'web' } },
    },
  ],
};
const webPod = (namespace = 'default') => makePod('w', { boundTo: 'a', labels: { app: 'web' }, namespace });
const withTaint = { taints: [{ key: 'k', effect: 'NoSchedule' }] };

const hintCases: readonly {
  plugin: string;
  pendingPod: Pod;
  event: ClusterEvent;
  title: string;
  requeues: boolean;
}[] = [
  {
    plugin: 'NodeResourcesFit',
    pendingPod: makePod('p', withRequests('2')),
    event: podDeleted,
    title: 'a pod goes',
    requeues: true,
  },
  {
    plugin: 'NodeResourcesFit',
    pendingPod: makePod('p', withRequests('2')),
    event: nodeAdded('b'),
    title: 'a large enough node is added',
    requeues: true,
  },
  {
    plugin: 'NodeResourcesFit',
    pendingPod: makePod('p', withRequests('5')),
    event: nodeAdded('b'),
    title: 'a node that is too small is added',
    requeues: false,
  },
  {
    plugin: 'NodeResourcesFit',
    pendingPod: makePod('p', withRequests('2')),
    event: nodeUpdated('Node/UpdateAllocatable', { cpu: '1' }, { cpu: '3' }),
    title: 'allocatable CPU increases',
    requeues: true,
  },
  {
    plugin: 'NodeResourcesFit',
    pendingPod: makePod('p', withRequests('2')),
    event: nodeUpdated('Node/UpdateLabel', {}, { labels: { x: '' } }),
    title: 'a label changes',
    requeues: false,
  },
  {
    plugin: 'TaintToleration',
    pendingPod: makePod('p'),
    event: nodeUpdated('Node/UpdateTaint', withTaint, {}),
    title: 'the taint is removed',
    requeues: true,
  },
  {
    plugin: 'TaintToleration',
    pendingPod: makePod('p'),
    event: nodeUpdated('Node/UpdateTaint', {}, withTaint),
    title: 'a taint is added',
    requeues: false,
  },
  {
    plugin: 'TaintToleration',
    pendingPod: makePod('p'),
    event: podDeleted,
    title: 'a pod goes',
    requeues: false,
  },
  {
    plugin: 'NodeUnschedulable',
    pendingPod: makePod('p'),
    event: nodeUpdated('Node/UpdateTaint', { unschedulable: true }, {}),
    title: 'uncordon',
    requeues: true,
  },
  {
    plugin: 'NodeUnschedulable',
    pendingPod: makePod('p'),
    event: nodeAdded('b', { unschedulable: true }),
    title: 'a cordoned node is added',
    requeues: false,
  },
  {
    plugin: 'NodeAffinity',
    pendingPod: makePod('p', { nodeSelector: { x: 'y' } }),
    event: nodeUpdated('Node/UpdateLabel', {}, { labels: { x: 'y' } }),
    title: 'a node gets the required label',
    requeues: true,
  },
  {
    plugin: 'NodeAffinity',
    pendingPod: makePod('p', { nodeSelector: { x: 'y' } }),
    event: nodeUpdated('Node/UpdateLabel', {}, { labels: { x: 'z' } }),
    title: 'a node gets a different label value',
    requeues: false,
  },
  {
    plugin: 'NodeAffinity',
    pendingPod: makePod('p', { nodeSelector: { x: 'y' } }),
    event: nodeAdded('b'),
    title: 'a node without the label',
    requeues: false,
  },
  {
    plugin: 'InterPodAffinity',
    pendingPod: makePod('p', webAffinity),
    event: { kind: 'AssignedPod/Add', pod: { after: webPod() } },
    title: 'a pod that matches the affinity is added',
    requeues: true,
  },
  {
    plugin: 'InterPodAffinity',
    pendingPod: makePod('p', webAffinity),
    event: { kind: 'AssignedPod/Add', pod: { after: webPod('other') } },
    title: 'a pod of another namespace is added',
    requeues: false,
  },
  {
    plugin: 'InterPodAffinity',
    pendingPod: makePod('p', webAntiAffinity),
    event: { kind: 'AssignedPod/Delete', pod: { before: webPod() } },
    title: 'a pod that matches the anti-affinity is deleted',
    requeues: true,
  },
  {
    plugin: 'InterPodAffinity',
    pendingPod: makePod('p', webAntiAffinity),
    event: podDeleted,
    title: 'an unrelated pod is deleted',
    requeues: false,
  },
  {
    plugin: 'InterPodAffinity',
    pendingPod: webPod(),
    event: {
      kind: 'AssignedPod/Delete',
      pod: { before: makePod('x', { boundTo: 'a', ...webAntiAffinity }) },
    },
    title: 'a pod with anti-affinity to the waiting pod is deleted',
    requeues: true,
  },
  {
    plugin: 'PodTopologySpread',
    pendingPod: makePod('p', webSpread),
    event: { kind: 'AssignedPod/Add', pod: { after: webPod() } },
    title: 'a matching pod is added',
    requeues: true,
  },
  {
    plugin: 'PodTopologySpread',
    pendingPod: makePod('p', webSpread),
    event: podDeleted,
    title: 'an unrelated pod is deleted',
    requeues: false,
  },
  {
    plugin: 'PodTopologySpread',
    pendingPod: makePod('p', webSpread),
    event: nodeAdded('b'),
    title: 'a node adds a topology domain',
    requeues: true,
  },
  {
    plugin: 'NodePorts',
    pendingPod: makePod('p', { containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort: 80 }] }] }),
    event: podDeleted,
    title: 'a pod without the host port is deleted',
    requeues: false,
  },
  {
    plugin: 'NodePorts',
    pendingPod: makePod('p', { containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort: 80 }] }] }),
    event: {
      kind: 'AssignedPod/Delete',
      pod: {
        before: makePod('x', {
          boundTo: 'a',
          containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort: 80 }] }],
        }),
      },
    },
    title: 'the pod that uses the host port is deleted',
    requeues: true,
  },
  {
    plugin: 'VolumeBinding',
    pendingPod: makePod('p', { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }),
    event: {
      kind: 'PersistentVolumeClaim/Change',
      object: {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'data', namespace: 'default' },
      },
    },
    title: 'a PVC of the pod changes',
    requeues: true,
  },
  {
    plugin: 'VolumeBinding',
    pendingPod: makePod('p', { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }),
    event: {
      kind: 'PersistentVolumeClaim/Change',
      object: {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'other', namespace: 'default' },
      },
    },
    title: 'an unrelated PVC changes',
    requeues: false,
  },
];

for (const { plugin, pendingPod, event, title, requeues } of hintCases) {
  t.test(`hint of ${plugin}: ${title}: ${requeues ? 'try again' : 'keep waiting'}`, async (t) => {
    const { queue, addPod, rejectNext } = setUp();
    addPod(pendingPod);
    rejectNext(plugin);
    queue.handleEvent(event);
    t.equal(queue.sizes.backoff, requeues ? 1 : 0);
  });
}

t.test('KeyedHeap pops items in ascending order, and can replace and remove items by key', async (t) => {
  const heap = new KeyedHeap<number>((x, y) => x - y);
  for (const [key, value] of [
    ['a', 3],
    ['b', 1],
    ['c', 2],
    ['d', 1],
    ['e', 0],
  ] as const)
    heap.put(key, value);
  t.equal(heap.remove('e'), 0);
  heap.put('a', 0);
  t.equal(heap.remove('nobody'), undefined);
  t.strictSame([heap.pop(), heap.pop(), heap.pop(), heap.pop(), heap.pop()], [0, 1, 1, 2, undefined]);
});
