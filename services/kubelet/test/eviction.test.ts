import type { Pod } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import {
  type Candidate,
  EvictionManager,
  evictionMessage,
  listCandidates,
  parseThresholds,
  rankForMemory,
} from '../src/node/eviction.js';

const mebibyte = 2 ** 20;

function createCandidate(
  name: string,
  usedMebibytes: number,
  options: { readonly request?: string; readonly priority?: number; readonly isStatic?: boolean } = {},
): Candidate {
  const { request, priority, isStatic } = options;
  const annotations: Record<string, string> =
    isStatic === true ? { 'kubernetes.io/config.source': 'file' } : {};
  const resources = request === undefined ? {} : { resources: { requests: { memory: request } } };
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default', uid: name, annotations },
    spec: { containers: [{ name: 'main', ...resources }], ...(priority === undefined ? {} : { priority }) },
    status: { phase: 'Running' },
  };
  const container = { id: name, name: 'main', image: '', startedAtMs: 0, processes: 1 };
  const containerUsage = {
    ...container,
    cpuNanoSeconds: 0,
    cpuNanoCores: 0,
    memoryBytes: usedMebibytes * mebibyte,
  };
  return {
    pod,
    usage: { namespace: 'default', name, uid: name, startedAtMs: 0, containers: [containerUsage] },
  };
}

t.test('thresholds are parsed, and invalid ones refused', async (t) => {
  t.strictSame(parseThresholds('memory.available<100Mi,nodefs.available<1Gi'), [
    { signal: 'memory.available', bytes: 100 * mebibyte, text: '100Mi' },
    { signal: 'nodefs.available', bytes: 1024 * mebibyte, text: '1Gi' },
  ]);
  t.strictSame(parseThresholds(''), []);
  for (const text of ['memory<1', 'memory.available', 'memory.available<10%', 'memory.available<x'])
    t.throws(() => parseThresholds(text), Error, text);
});

t.test('pods above their request are evicted first, by priority and then by excess usage', async (t) => {
  const candidates = [
    createCandidate('within', 500, { request: '1Gi' }),
    createCandidate('little-above', 20, { request: '10Mi' }),
    createCandidate('far-above', 200, { request: '10Mi' }),
    createCandidate('important', 300, { priority: 1_000 }),
    createCandidate('critical', 900, { priority: 2_000_000_000 }),
    createCandidate('static', 900, { isStatic: true }),
  ];
  t.strictSame(
    rankForMemory(candidates).map(({ pod }) => pod.metadata.name),
    ['far-above', 'little-above', 'important', 'within'],
  );
});

t.test("the eviction message matches Kubernetes' message", async (t) => {
  const [threshold] = parseThresholds('memory.available<100Mi');
  t.ok(threshold);
  if (threshold === undefined) return;
  t.equal(
    evictionMessage(threshold, 50 * mebibyte, createCandidate('web', 20, { request: '10Mi' })),
    'The node was low on resource: memory. Threshold quantity: 100Mi, available: 51200Ki. ' +
      'Container main was using 20480Ki, request is 10Mi, has larger consumption of memory. ',
  );
});

t.test('one pod is evicted per check, until enough memory is free', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('node-1');
  const { log } = silentTelemetry(world, 'kubelet', 'node-1');
  const runningCandidates = [createCandidate('a', 10), createCandidate('b', 60), createCandidate('c', 30)];
  const evictedNames: string[] = [];
  const manager = new EvictionManager({
    world,
    log,
    thresholds: parseThresholds('nodefs.available<1Mi,memory.available<100Mi'),
    readAvailableBytes: async (signal) =>
      signal === 'memory.available' ? (evictedNames.length < 2 ? 0 : 200 * mebibyte) : undefined,
    getCandidates: async () =>
      runningCandidates.filter(({ pod }) => !evictedNames.includes(pod.metadata.name)),
    measureDiskBytes: async () => 0,
    evict: (pod) => void evictedNames.push(pod.metadata.name),
  });
  manager.start();
  await simulation.run({ untilMs: 15_000 });
  t.strictSame(evictedNames, ['b']);
  await simulation.run({ untilMs: 60_000 });
  t.strictSame(evictedNames, ['b', 'c']);
  manager.stop();
});

t.test('terminated and terminating pods are not candidates', async (t) => {
  const runningCandidate = createCandidate('a', 1);
  const countCandidates = (pod: Pod) => listCandidates([pod], [runningCandidate.usage]).length;
  t.equal(countCandidates(runningCandidate.pod), 1);
  t.equal(countCandidates({ ...runningCandidate.pod, status: { phase: 'Succeeded' } }), 0);
  t.equal(
    countCandidates({
      ...runningCandidate.pod,
      metadata: { ...runningCandidate.pod.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    }),
    0,
  );
  t.equal(
    countCandidates({
      ...runningCandidate.pod,
      metadata: { ...runningCandidate.pod.metadata, uid: 'other' },
    }),
    0,
  );
});

t.test('disk pressure evicts the pod that uses the most disk space, not the most memory', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('node-1');
  const evictedNames: string[] = [];
  const manager = new EvictionManager({
    world,
    log: silentTelemetry(world, 'kubelet', 'node-1').log,
    thresholds: parseThresholds('nodefs.available<1Mi'),
    readAvailableBytes: async () => 0,
    getCandidates: async () => [createCandidate('cache', 900), createCandidate('logger', 1)],
    measureDiskBytes: async ({ metadata }) => (metadata.name === 'logger' ? mebibyte : 1),
    evict: (pod) => void evictedNames.push(pod.metadata.name),
  });
  manager.start();
  await simulation.run({ untilMs: 15_000 });
  manager.stop();
  t.strictSame(evictedNames, ['logger']);
});
