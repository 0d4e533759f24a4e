import { type Pod, podKind } from '@kubelab/api';
import t from 'tap';
import { findSurplusPods } from '../src/controllers/nodes/terminated-pods.js';
import { TestCluster } from './harness.js';

const makePod = (name: string, createdAtSecond: number, phase: string, reason?: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', creationTimestamp: `2026-01-01T00:00:0${createdAtSecond}Z` },
  spec: { containers: [] },
  status: { phase, ...(reason === undefined ? {} : { reason }) },
});

t.test('terminated pods are deleted in order: evicted, then oldest; running ones stay', async (t) => {
  const pods = [
    makePod('old', 1, 'Succeeded'),
    makePod('runs', 0, 'Running'),
    makePod('new', 5, 'Failed'),
    makePod('evicted', 4, 'Failed', 'Evicted'),
    makePod('waits', 0, 'Pending'),
    makePod('middle', 3, 'Succeeded'),
  ];
  const surplusNamesFor = (threshold: number) =>
    findSurplusPods(pods, threshold).map(({ metadata }) => metadata.name);
  t.strictSame(surplusNamesFor(3), ['evicted']);
  t.strictSame(surplusNamesFor(1), ['evicted', 'old', 'middle']);
  t.strictSame(surplusNamesFor(4), []);
  t.strictSame(surplusNamesFor(0), [], 'a limit of 0 disables deletion');
});

t.test('the number of terminated pods is limited', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['pod-garbage-collector'],
    podBehavior: () => ({ readyAfterMs: 10, exitAfterMs: 100 }),
    options: { terminatedPodsMax: 2 },
  });
  for (const name of ['a', 'b', 'c', 'd']) {
    await cluster.create(podKind, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default' },
      spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'node:1' }] },
    });
    await cluster.advance(2_000);
  }
  await cluster.waitUntil('two are left', async () => (await cluster.list<Pod>(podKind)).length === 2);
  t.strictSame((await cluster.list<Pod>(podKind)).map(({ metadata }) => metadata.name).sort(), ['c', 'd']);
  t.strictSame(cluster.errors, []);
});
