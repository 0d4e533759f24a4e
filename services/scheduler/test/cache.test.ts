import t from 'tap';
import { SchedulerCache } from '../src/cache/cache.js';
import { DomainCounts, type DomainQuery } from '../src/cache/domain-counts.js';
import { Snapshot } from '../src/cache/snapshot.js';
import { createPodInfo } from '../src/framework/pod-info.js';
import { makePod, node, withRequests, zoneLabel } from './support.js';

const makePodInfo = (...args: Parameters<typeof makePod>) => createPodInfo(makePod(...args));

t.test('an assumed pod uses its resources until it is observed or forgotten', async (t) => {
  const cache = new SchedulerCache();
  cache.putNode(node('a'));
  const requestedMilliCpu = () => cache.node('a')?.requestedMilliCpu;
  t.ok(cache.assume(makePodInfo('x', withRequests('1')), 'a'));
  t.notOk(cache.assume(makePodInfo('x', withRequests('1')), 'a'), 'a pod cannot be assumed twice');
  t.equal(requestedMilliCpu(), 1_000);
  cache.forget(makePodInfo('x'));
  t.equal(requestedMilliCpu(), 0);

  cache.assume(makePodInfo('x', withRequests('1')), 'a');
  cache.assume(makePodInfo('y', withRequests('2')), 'a');
  cache.finishBinding(makePodInfo('x'));
  cache.forgetUnbound();
  t.equal(requestedMilliCpu(), 1_000, 'a former leader keeps only its finished bindings');

  cache.putPod(makePodInfo('x', { boundTo: 'a', ...withRequests('1') }), 'a');
  cache.forget(makePodInfo('x'));
  t.equal(requestedMilliCpu(), 1_000, 'an observed pod is not forgotten');
  cache.removePod('default/x');
  t.equal(requestedMilliCpu(), 0);
});

t.test('a binding that fails late does not affect a later pod of the same name', async (t) => {
  const cache = new SchedulerCache();
  cache.putNode(node('a'));
  const oldPod = makePodInfo('db-0', withRequests('1'));
  const { metadata, ...rest } = makePod('db-0', withRequests('2'));
  const recreatedPod = createPodInfo({ ...rest, metadata: { ...metadata, uid: 'another' } });
  cache.assume(oldPod, 'a');
  cache.removePod('default/db-0');
  cache.assume(recreatedPod, 'a');
  cache.forget(oldPod);
  cache.finishBinding(oldPod);
  t.equal(cache.node('a')?.requestedMilliCpu, 2_000);
  cache.forgetUnbound();
  t.equal(cache.node('a')?.requestedMilliCpu, 0);
});

t.test('a pod counts on its observed node, not on the assumed one', async (t) => {
  const cache = new SchedulerCache();
  for (const name of ['a', 'b']) cache.putNode(node(name));
  cache.assume(makePodInfo('x', withRequests('1')), 'a');
  cache.putPod(makePodInfo('x', { boundTo: 'b', ...withRequests('1') }), 'b');
  t.strictSame([cache.node('a')?.requestedMilliCpu, cache.node('b')?.requestedMilliCpu], [0, 1_000]);
});

t.test('pods that were seen before their node are counted once the node is added', async (t) => {
  const cache = new SchedulerCache();
  cache.putPod(makePodInfo('x', { boundTo: 'a', ...withRequests('1') }), 'a');
  cache.putNode(node('a'));
  t.equal(cache.node('a')?.requestedMilliCpu, 1_000);
});

t.test('a snapshot copies only nodes that changed', async (t) => {
  const cache = new SchedulerCache();
  const snapshot = new Snapshot();
  for (let index = 0; index < 100; index += 1) cache.putNode(node(`n${index}`));
  t.equal(snapshot.update(cache), 100);
  t.equal(snapshot.update(cache), 0);
  const unchangedNode = snapshot.node('n1');
  cache.assume(makePodInfo('x', withRequests('1')), 'n0');
  cache.putNode(node('n2', { cpu: '8' }));
  t.equal(snapshot.node('n0')?.requestedMilliCpu, 0, 'the snapshot does not change during a cycle');
  t.equal(snapshot.update(cache), 2);
  t.equal(snapshot.node('n0')?.requestedMilliCpu, 1_000);
  t.equal(snapshot.node('n2')?.allocatable.milliCpu, 8_000);
  t.equal(snapshot.node('n1'), unchangedNode);
  cache.removeNode('n3');
  snapshot.update(cache);
  t.equal(snapshot.nodes.length, 99);
});

t.test('the order of nodes alternates between zones', async (t) => {
  const cache = new SchedulerCache();
  const snapshot = new Snapshot();
  for (const [name, zoneName] of [
    ['a1', 'a'],
    ['a2', 'a'],
    ['a3', 'a'],
    ['b1', 'b'],
    ['c1', 'c'],
  ] as const)
    cache.putNode(node(name, { labels: { [zoneLabel]: zoneName } }));
  snapshot.update(cache);
  t.strictSame(
    snapshot.nodes.map(({ name }) => name),
    ['a1', 'b1', 'c1', 'a2', 'a3'],
  );
});

const podsByZoneQuery: DomainQuery = {
  key: 'k',
  topologyKey: zoneLabel,
  includesNode: ({ unschedulable }) => !unschedulable,
  countPods: ({ pods }) => pods.length,
};

t.test('counts by topology domain follow changes of nodes and pods', async (t) => {
  const cache = new SchedulerCache();
  const snapshot = new Snapshot();
  const putNodeInZone = (name: string, zoneName: string, overrides = {}) =>
    cache.putNode(node(name, { labels: { [zoneLabel]: zoneName }, ...overrides }));
  const countPodsByZone = () => {
    snapshot.update(cache);
    return Object.fromEntries(
      [...snapshot.countByDomain(podsByZoneQuery).values()].map(([value, { totalPods }]) => [
        value,
        totalPods,
      ]),
    );
  };
  putNodeInZone('a1', 'a');
  putNodeInZone('b1', 'b');
  t.strictSame(countPodsByZone(), { a: 0, b: 0 });
  cache.putPod(makePodInfo('x', { boundTo: 'a1' }), 'a1');
  t.strictSame(countPodsByZone(), { a: 1, b: 0 });
  putNodeInZone('a1', 'c');
  t.strictSame(countPodsByZone(), { b: 0, c: 1 });
  putNodeInZone('b1', 'b', { unschedulable: true });
  t.strictSame(countPodsByZone(), { c: 1 });
  cache.removeNode('a1');
  t.strictSame(countPodsByZone(), {});
});

t.test('a snapshot caches the counts of the 256 most recently used queries', async (t) => {
  const snapshot = new Snapshot();
  const countsOfQuery = (index: number) =>
    snapshot.countByDomain({ ...podsByZoneQuery, key: `query-${index}` });
  const [firstCounts, secondCounts] = Array.from({ length: 256 }, (_, index) => countsOfQuery(index));
  t.equal(countsOfQuery(0), firstCounts);
  // The 257th query evicts query 1, which is the least recently used.
  countsOfQuery(256);
  t.equal(countsOfQuery(0), firstCounts);
  t.not(countsOfQuery(1), secondCounts);
});

t.test('domain counts are recomputed correctly after the change log overflows', async (t) => {
  const cache = new SchedulerCache();
  const snapshot = new Snapshot();
  cache.putNode(node('a', { labels: { [zoneLabel]: 'a' } }));
  snapshot.update(cache);
  snapshot.countByDomain(podsByZoneQuery);
  // The snapshot's change log holds 20,000 entries.
  for (let index = 0; index < 20_100; index += 1) {
    if (index % 2 === 0) cache.assume(makePodInfo('x'), 'a');
    else cache.forget(makePodInfo('x'));
    snapshot.update(cache);
  }
  cache.assume(makePodInfo('y'), 'a');
  snapshot.update(cache);
  t.equal(snapshot.countByDomain(podsByZoneQuery).podsIn('a'), 1);
});

t.test('DomainCounts finds the lowest pod count, optionally overriding one domain’s count', async (t) => {
  const cache = new SchedulerCache();
  const counts = new DomainCounts(podsByZoneQuery);
  t.equal(counts.minPods(), 0, 'without domains');
  for (const [name, zoneName, pods] of [
    ['a', 'a', 3],
    ['b', 'b', 1],
    ['c', 'c', 2],
  ] as const) {
    cache.putNode(node(name, { labels: { [zoneLabel]: zoneName } }));
    for (let index = 0; index < pods; index += 1)
      cache.putPod(makePodInfo(`${name}${index}`, { boundTo: name }), name);
    counts.updateNode(name, cache.node(name));
  }
  t.equal(counts.minPods(), 1);
  t.equal(counts.minPods('b', 5), 2, 'another domain becomes the lowest');
  t.equal(counts.minPods('a', 0), 0);
  t.equal(counts.minPods('c', 9), 1);
});

t.test(
  'affinity terms of existing pods: one entry per template, until its last pod is deleted',
  async (t) => {
    const cache = new SchedulerCache();
    const snapshot = new Snapshot();
    const antiAffinity = {
      affinity: {
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: zoneLabel, labelSelector: { matchLabels: { app: 'x' } } },
          ],
        },
      },
    };
    cache.putNode(node('a', { labels: { [zoneLabel]: 'a' } }));
    for (const name of ['x', 'y']) cache.putPod(makePodInfo(name, { boundTo: 'a', ...antiAffinity }), 'a');
    snapshot.update(cache);
    const antiAffinityDomains = () =>
      [...snapshot.affinityTerms.byKind.requiredAnti.values()].map(({ podCountByDomain }) => [
        ...podCountByDomain,
      ]);
    t.strictSame(antiAffinityDomains(), [[['a', 2]]]);
    cache.putNode(node('a', { labels: { [zoneLabel]: 'b' } }));
    snapshot.update(cache);
    t.strictSame(antiAffinityDomains(), [[['b', 2]]]);
    for (const name of ['x', 'y']) cache.removePod(`default/${name}`);
    snapshot.update(cache);
    t.strictSame(antiAffinityDomains(), []);
  },
);
