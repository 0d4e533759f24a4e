import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Node, Pod } from '@kubelab/api';
import { Client, EventRecorder } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation, type Simulation, type World } from '@kubelab/world';
import { parsePeriodMs } from '@kubelab/world/duration';
import t from 'tap';
import { boundedTransport } from '../src/hollow/bounded-transport.js';
import { HollowNodes, hollowNodeSpecs } from '../src/hollow/hollow-nodes.js';
import { HollowPods } from '../src/hollow/hollow-pods.js';
import { podRulesConfigMap } from '../src/hollow/rule-source.js';
import { Backoff } from '../src/pod/containers/backoff.js';
import { lifecycleOf } from '../src/runtime/hollow/lifecycle.js';
import { TimingWheel } from '../src/runtime/hollow/timing-wheel.js';
import { PodApi } from './pod-api.js';

const minuteMs = 60_000;

interface HollowCluster {
  readonly simulation: Simulation;
  readonly world: World;
  readonly api: PodApi;
  readonly nodes: HollowNodes;
  readonly pods: HollowPods;
  readonly warnings: readonly string[];
  /** Replaces the ConfigMap of pod rules, which configure how matching simulated pods behave. */
  setRules(data: Record<string, string>): void;
  pod(name: string): Pod | undefined;
  addPod(
    name: string,
    options?: { annotations?: Record<string, string>; node?: number; spec?: object },
  ): void;
  deletePod(name: string): void;
  /** Advances virtual time. */
  advanceTime(ms: number): Promise<void>;
  stop(): void;
}

/**
 * Starts hollow (simulated) nodes against a fake apiserver, in virtual time. Passing a stopped cluster reuses
 * its API and clock, which simulates a kubelet restart.
 */
function startHollowCluster(
  nodeCount: number,
  options: { readonly previousCluster?: HollowCluster; readonly startDelayMs?: number } = {},
): HollowCluster {
  const simulation = options.previousCluster?.simulation ?? createSimulation({ seed: 1 });
  const world = options.previousCluster?.world ?? simulation.world('hollow');
  const api = options.previousCluster?.api ?? new PodApi();
  const { log } = silentTelemetry(world, 'kubelet', 'hollow');
  const client = new Client(api);
  const wheel = new TimingWheel(world);
  const commonOptions = { world, log, client, wheel, nodes: hollowNodeSpecs(nodeCount) };
  const events = new EventRecorder({ world, log, client, component: 'kubelet' });
  const warnings: string[] = [];
  const pods = new HollowPods({
    ...commonOptions,
    events,
    backoff: new Backoff(10_000),
    nodeIp: '127.0.0.1',
    onInvalidRules: (_configMap, message) => void warnings.push(message),
    startDelayMs: options.startDelayMs ?? 0,
  });
  const nodes = new HollowNodes({
    ...commonOptions,
    address: { host: '127.0.0.1', port: 10_250 },
    capacity: { cpu: '32', memory: '256Gi', 'ephemeral-storage': '1Ti', pods: '110' },
    tainted: false,
  });
  pods.start();
  nodes.start();
  return {
    simulation,
    world,
    api,
    nodes,
    pods,
    warnings,
    setRules: (data) => {
      const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: podRulesConfigMap, data };
      api.put('configmaps', configMap);
    },
    pod: (name) => api.pod(name),
    addPod: (name, { annotations = {}, node = 0, spec = {} } = {}) => {
      const creationTimestamp = new Date(world.clock.nowMs()).toISOString();
      const metadata = { name, namespace: 'default', uid: `uid-${name}`, annotations, creationTimestamp };
      const containers = [{ name: 'main', image: 'web', livenessProbe: { tcpSocket: { port: 80 } } }];
      const basePod = { apiVersion: 'v1', kind: 'Pod', metadata };
      api.putPod({ ...basePod, spec: { nodeName: `hollow-${node}`, containers, ...spec } });
    },
    deletePod: (name) => api.deletePod(name, world.clock.nowMs()),
    advanceTime: async (ms) => {
      // An empty event advances the time even if nothing else is scheduled.
      simulation.schedule(ms, () => {});
      await simulation.run({ untilMs: simulation.nowMs + ms });
    },
    stop: () => {
      pods.stop();
      nodes.stop();
      wheel.stop();
      events.stop();
    },
  };
}

const mainStatus = (pod: Pod | undefined) => pod?.status?.containerStatuses?.[0];
const readyStatusOf = (pod: Pod | undefined) =>
  pod?.status?.conditions?.find(({ type }) => type === 'Ready')?.status;

t.test("durations are parsed, and annotations set a container's run time and exit code", async (t) => {
  const durations = { '250ms': 250, '1m30s': 90_000, '1.5s': 1_500, '0': 0, '1h': 3_600_000 };
  for (const [text, ms] of Object.entries(durations)) t.equal(parsePeriodMs(text), ms, text);
  for (const text of ['', '5', 's', '5s x', '-1s']) t.equal(parsePeriodMs(text), undefined, text);
  const defaultLifecycle = { runMs: Number.POSITIVE_INFINITY, exitCode: 0, readyMs: 0, stopMs: 0 };
  t.match(lifecycleOf({}, 'main', 0), defaultLifecycle);
  const annotations = {
    'hollow.kubelab.dev/run-duration': '5s',
    'other.hollow.kubelab.dev/run-duration': '7s',
    'hollow.kubelab.dev/failures': '2',
  };
  t.match(lifecycleOf(annotations, 'main', 0), { runMs: 5_000, exitCode: 1 });
  t.match(lifecycleOf(annotations, 'other', 1), { runMs: 7_000, exitCode: 1 });
  t.match(lifecycleOf(annotations, 'main', 2), { runMs: 5_000, exitCode: 0 });
});

t.test('the timing wheel runs due tasks in order and once, and has no timer when it is empty', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const wheel = new TimingWheel(simulation.world('wheel'));
  const executedTasks: string[] = [];
  const recordRun = (name: string) => () => void executedTasks.push(`${name}@${simulation.nowMs}`);
  wheel.schedule(1_000, recordRun('b'));
  wheel.schedule(250, recordRun('a'));
  wheel.schedule(500, recordRun('cancelled')).cancel();
  await simulation.run({ untilMs: 5_000 });
  t.strictSame(executedTasks, ['a@300', 'b@1000']);
  // `events` counts the events, such as timer callbacks, that the simulation has run.
  const { eventCount } = simulation;
  await simulation.run({ untilMs: 100_000 });
  t.equal(simulation.eventCount, eventCount, 'an empty wheel sets no timer');
  wheel.schedule(100, recordRun('late'));
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  t.equal(executedTasks.length, 3);
});

t.test('nodes are registered, and their lease renewals are spread evenly over time', async (t) => {
  const cluster = startHollowCluster(200);
  await cluster.advanceTime(minuteMs);
  t.ok(cluster.nodes.allRegistered);
  t.equal(cluster.api.list('nodes').length, 200);
  const [firstLease] = cluster.api.list('leases');
  t.ok(firstLease);
  const writesBefore = cluster.api.writes.length;
  const writesPerSecond: number[] = [];
  for (let second = 0; second < 20; second += 1) {
    const writesAtStart = cluster.api.writes.length;
    await cluster.advanceTime(1_000);
    writesPerSecond.push(cluster.api.writes.length - writesAtStart);
  }
  const totalWrites = cluster.api.writes.length - writesBefore;
  t.ok(totalWrites >= 390 && totalWrites <= 410, `one lease each 10 s: ${totalWrites} in 20 s`);
  t.ok(
    Math.max(...writesPerSecond) < 60,
    `no second has far more than the average of 20: ${writesPerSecond.join(' ')}`,
  );
  cluster.stop();
});

t.test('a hollow node can stop its heartbeats, and resume them', async (t) => {
  const cluster = startHollowCluster(2);
  await cluster.advanceTime(minuteMs);
  const countLeaseWrites = (name: string) =>
    cluster.api.writes.filter(({ request }) => request.path.endsWith(`/leases/${name}`)).length;
  const node = () => cluster.api.get('nodes', 'hollow-1') as Node;
  const annotate = (annotations: Record<string, string>) =>
    cluster.api.put('nodes', { ...node(), metadata: { ...node().metadata, annotations } });
  annotate({ 'hollow.kubelab.dev/heartbeat': 'stop' });
  await cluster.advanceTime(20_000);
  const [stoppedNodeWrites, healthyNodeWrites] = [countLeaseWrites('hollow-1'), countLeaseWrites('hollow-0')];
  await cluster.advanceTime(minuteMs);
  t.equal(countLeaseWrites('hollow-1'), stoppedNodeWrites);
  t.equal(countLeaseWrites('hollow-0'), healthyNodeWrites + 6);
  const unknownConditions = [{ type: 'Ready', status: 'Unknown' }];
  cluster.api.put('nodes', { ...node(), status: { conditions: unknownConditions } });
  annotate({});
  await cluster.advanceTime(20_000);
  t.ok(countLeaseWrites('hollow-1') > stoppedNodeWrites);
  const conditions = node().status?.conditions ?? [];
  t.match(
    conditions.find(({ type }) => type === 'Ready'),
    { status: 'True' },
  );
  cluster.stop();
});

function liveHeapBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return process.memoryUsage().heapUsed;
}

t.test('a hollow kubelet remembers only the deletions of its own nodes', async (t) => {
  const cluster = startHollowCluster(1);
  await cluster.advanceTime(minuteMs);
  // Long names make a leak measurable with few nodes. They are allocated before the first measurement, so
  // that the change log of the fake apiserver does not count as growth.
  const names = Array.from({ length: 200 }, (_, index) => Buffer.alloc(100_000, `${index}-`).toString());
  const beforeBytes = liveHeapBytes();
  for (const name of names) {
    const metadata = { name, uid: 'other', labels: { type: 'hollow' } };
    cluster.api.put('nodes', { apiVersion: 'v1', kind: 'Node', metadata });
    cluster.api.remove('nodes', name);
    await cluster.advanceTime(1);
  }
  const growthBytes = liveHeapBytes() - beforeBytes;
  t.ok(growthBytes < 8e6, `the heap grew by ${growthBytes} bytes after 20 MB of node names`);
  cluster.api.remove('nodes', 'hollow-0');
  await cluster.advanceTime(1_000);
  const writeCount = cluster.api.writes.length;
  await cluster.advanceTime(10 * minuteMs);
  t.equal(cluster.api.writes.length, writeCount, 'a deleted node reports no status');
  cluster.api.put('nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: 'hollow-0' } });
  await cluster.advanceTime(minuteMs);
  t.equal(cluster.api.writes.length, writeCount + 7, 'a recreated node gets a status and six lease renewals');
  cluster.stop();
});

t.test('hollow pods run with any RuntimeClass', async (t) => {
  const cluster = startHollowCluster(1);
  cluster.addPod('confined', { spec: { runtimeClassName: 'gvisor' } });
  await cluster.advanceTime(1_000);
  t.equal(cluster.pod('confined')?.status?.phase, 'Running');
  cluster.stop();
});

t.test("a pod runs with an IP from its node's CIDR after one status write, then is deleted", async (t) => {
  const cluster = startHollowCluster(3);
  cluster.addPod('web', { node: 2 });
  await cluster.advanceTime(1_000);
  t.match(cluster.pod('web')?.status, { phase: 'Running', podIP: /^10\.128\.2\.\d+$/, hostIP: '127.0.0.1' });
  t.equal(readyStatusOf(cluster.pod('web')), 'True', 'probes do not delay a hollow pod');
  t.equal(cluster.api.writeCount('PATCH pods/status'), 1);
  cluster.deletePod('web');
  await cluster.advanceTime(1_000);
  t.equal(cluster.pod('web'), undefined);
  cluster.stop();
});

t.test('hollow pods follow their start, readiness and stop delays', async (t) => {
  const cluster = startHollowCluster(1, { startDelayMs: 2_000 });
  const annotation = (key: string, value: string) => ({ [`hollow.kubelab.dev/${key}`]: value });
  cluster.addPod('default');
  cluster.addPod('slow', {
    annotations: { ...annotation('start-delay', '10s'), ...annotation('ready-delay', '5s') },
  });
  cluster.addPod('lingers', {
    annotations: { ...annotation('start-delay', '0'), ...annotation('stop-delay', '8s') },
  });
  await cluster.advanceTime(1_500);
  t.equal(cluster.pod('lingers')?.status?.phase, 'Running');
  t.equal(cluster.pod('default')?.status, undefined);
  await cluster.advanceTime(1_000);
  t.equal(cluster.pod('default')?.status?.phase, 'Running');
  await cluster.advanceTime(9_000);
  t.equal(cluster.pod('slow')?.status?.phase, 'Running');
  t.equal(readyStatusOf(cluster.pod('slow')), 'False');
  await cluster.advanceTime(7_000);
  t.equal(readyStatusOf(cluster.pod('slow')), 'True');
  cluster.deletePod('lingers');
  await cluster.advanceTime(7_000);
  t.ok(cluster.pod('lingers'));
  await cluster.advanceTime(2_000);
  t.notOk(cluster.pod('lingers'));
  cluster.stop();
});

t.test('hollow containers complete, fail, and restart with back-off', async (t) => {
  const cluster = startHollowCluster(1);
  cluster.addPod('job', { spec: { restartPolicy: 'Never' } });
  const failureAnnotations = { 'hollow.kubelab.dev/exit-code': '3' };
  cluster.addPod('bad', { spec: { restartPolicy: 'Never' }, annotations: failureAnnotations });
  cluster.addPod('twice', { annotations: { 'hollow.kubelab.dev/failures': '3' } });
  const initContainers = [{ name: 'setup', image: 'busybox' }];
  cluster.addPod('initialized', { spec: { initContainers } });
  await cluster.advanceTime(500);
  t.equal(cluster.pod('initialized')?.status?.phase, 'Pending');
  await cluster.advanceTime(3_500);
  t.equal(cluster.pod('job')?.status?.phase, 'Succeeded');
  t.match(cluster.pod('bad')?.status, {
    phase: 'Failed',
    containerStatuses: [{ state: { terminated: { exitCode: 3, reason: 'Error' } } }],
  });
  t.equal(cluster.pod('initialized')?.status?.phase, 'Running');
  // Kubernetes restarts immediately the first time, then after 10 s and 20 s.
  const getRestartCount = () => mainStatus(cluster.pod('twice'))?.restartCount;
  t.equal(getRestartCount(), 1);
  t.match(mainStatus(cluster.pod('twice'))?.state, { waiting: { reason: 'CrashLoopBackOff' } });
  await cluster.advanceTime(9_000);
  t.equal(getRestartCount(), 2);
  await cluster.advanceTime(15_000);
  t.equal(getRestartCount(), 2);
  await cluster.advanceTime(8_000);
  t.equal(getRestartCount(), 3);
  await cluster.advanceTime(10 * minuteMs);
  t.match(mainStatus(cluster.pod('twice')), { restartCount: 3, ready: true });
  cluster.stop();
});

t.test('an image with an invalid registry is not pulled', async (t) => {
  const cluster = startHollowCluster(1);
  cluster.addPod('bad', { spec: { containers: [{ name: 'main', image: 'registry.invalid/web:1' }] } });
  await cluster.advanceTime(3_000);
  t.match(mainStatus(cluster.pod('bad'))?.state?.waiting?.reason, /^(ErrImagePull|ImagePullBackOff)$/);
  cluster.stop();
});

t.test('pod rules from the ConfigMap set the delays and failures of new pods', async (t) => {
  const cluster = startHollowCluster(1);
  cluster.setRules({
    rules: `
      - { match: { name: slow }, startDelay: 2s, readyDelay: 5s }
      - { match: { name: crashes }, exitCode: 3 }
      - { match: { name: greedy }, oomKilled: true, failures: 1 }
      - { match: { name: missing }, imagePullFails: true }
      - { match: { name: job }, runDuration: forever }`,
  });
  for (const name of ['slow', 'crashes', 'greedy', 'missing', 'other']) cluster.addPod(name);
  cluster.addPod('job', {
    spec: { restartPolicy: 'Never', initContainers: [{ name: 'setup', image: 'web' }] },
  });
  await cluster.advanceTime(6_000);
  t.match(mainStatus(cluster.pod('slow')), { started: true, ready: false });
  t.match(mainStatus(cluster.pod('crashes')), {
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 3 } },
  });
  t.match(mainStatus(cluster.pod('greedy')), {
    ready: true,
    restartCount: 1,
    lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } },
  });
  t.equal(mainStatus(cluster.pod('missing'))?.state?.waiting?.reason, 'ImagePullBackOff');
  t.equal(readyStatusOf(cluster.pod('other')), 'True', 'a pod with the same image but no rule is ready');
  t.equal(cluster.pod('job')?.status?.phase, 'Running');
  cluster.setRules({});
  await cluster.advanceTime(minuteMs);
  for (const name of ['slow', 'crashes', 'missing']) t.equal(readyStatusOf(cluster.pod(name)), 'True', name);
  t.equal(cluster.pod('job')?.status?.phase, 'Succeeded');
  cluster.stop();
});

t.test('rules and annotations change pods that already run', async (t) => {
  const cluster = startHollowCluster(1);
  cluster.addPod('web');
  await cluster.advanceTime(minuteMs);
  cluster.setRules({ a: '[{ readyDelay: 5s }]' });
  await cluster.advanceTime(2_000);
  t.equal(
    cluster.api.writeCount('PATCH pods/status'),
    1,
    'a readyDelay that has already elapsed causes no status write',
  );
  cluster.setRules({ b: '[{ ready: false }]', a: '[{ ready: true }]', c: '[{ redy: true }]' });
  await cluster.advanceTime(2_000);
  t.equal(readyStatusOf(cluster.pod('web')), 'False');
  t.match(cluster.warnings, [/key 'c' .* unknown field 'redy'/]);
  const annotations = { 'hollow.kubelab.dev/ready': 'true', 'hollow.kubelab.dev/failures': '1' };
  cluster.api.changePod('web', (pod) => ({ ...pod, metadata: { ...pod.metadata, annotations } }));
  await cluster.advanceTime(2_000);
  t.match(mainStatus(cluster.pod('web')), { ready: true, restartCount: 1 });
  cluster.stop();
});

t.test('a node cleans up a pod whose same-named replacement is on another node or unscheduled', async (t) => {
  for (const nodeName of ['hollow-1', '']) {
    const cluster = startHollowCluster(2);
    cluster.addPod('db-0');
    await cluster.advanceTime(1_000);
    cluster.api.changePod('db-0', ({ status: _status, ...pod }) => ({
      ...pod,
      metadata: { ...pod.metadata, uid: 'successor' },
      spec: { containers: [{ name: 'main', image: 'web' }], nodeName },
    }));
    cluster.setRules({});
    await cluster.advanceTime(1_000);
    t.equal(cluster.pods.usage().pods.length, nodeName === '' ? 0 : 1);
    cluster.stop();
  }
});

t.test("a restarted hollow kubelet keeps its pods' IPs, start times and restart counts", async (t) => {
  const originalCluster = startHollowCluster(2);
  originalCluster.addPod('web');
  originalCluster.addPod('ends', { annotations: { 'hollow.kubelab.dev/run-duration': '60s' } });
  await originalCluster.advanceTime(5_000);
  const statusBefore = originalCluster.pod('web')?.status;
  originalCluster.stop();
  await originalCluster.advanceTime(10_000);
  const restartedCluster = startHollowCluster(2, { previousCluster: originalCluster });
  restartedCluster.addPod('new');
  await restartedCluster.advanceTime(5_000);
  t.strictSame(restartedCluster.pod('web')?.status, statusBefore);
  t.not(
    restartedCluster.pod('new')?.status?.podIP,
    statusBefore?.podIP,
    'an IP that is in use is not assigned again',
  );
  await restartedCluster.advanceTime(35_000);
  t.equal(mainStatus(restartedCluster.pod('ends'))?.restartCount, 0);
  await restartedCluster.advanceTime(10_000);
  t.equal(
    mainStatus(restartedCluster.pod('ends'))?.restartCount,
    1,
    'the 60 s count from the original start',
  );
  restartedCluster.stop();
});

t.test('a restarted hollow kubelet restores all pods before it starts a new one', async (t) => {
  const originalCluster = startHollowCluster(1);
  originalCluster.addPod('new', { node: 9 }); // It comes first in the list, but has no node yet.
  originalCluster.addPod('job', {
    annotations: { 'hollow.kubelab.dev/run-duration': '60s' },
    spec: { restartPolicy: 'Never', initContainers: [{ name: 'setup', image: 'web' }] },
  });
  await originalCluster.advanceTime(5_000);
  const statusBefore = originalCluster.pod('job')?.status;
  originalCluster.stop();
  originalCluster.addPod('new');
  const cluster = startHollowCluster(1, { previousCluster: originalCluster });
  await cluster.advanceTime(5_000);
  t.strictSame(cluster.pod('job')?.status, statusBefore);
  t.not(cluster.pod('new')?.status?.podIP, statusBefore?.podIP);
  cluster.stop();
});

t.test('500 nodes and 2,000 pods: every pod runs after one status write', async (t) => {
  const cluster = startHollowCluster(500);
  await cluster.advanceTime(20_000);
  const writesBefore = cluster.api.writes.length;
  for (let index = 0; index < 2_000; index += 1) cluster.addPod(`pod-${index}`, { node: index % 500 });
  await cluster.advanceTime(5_000);
  const pods = Array.from({ length: 2_000 }, (_, index) => cluster.pod(`pod-${index}`)?.status);
  t.equal(pods.filter((status) => status?.phase === 'Running').length, 2_000);
  const statusWriteCount = cluster.api.writes
    .slice(writesBefore)
    .filter(({ request }) => request.path.endsWith('/status')).length;
  t.equal(statusWriteCount, 2_000, 'one status write per pod');
  t.equal(new Set(pods.map((status) => status?.podIP)).size, 2_000);
  cluster.stop();
});

t.test('a bounded transport limits concurrent calls, in order, also after failures', async (t) => {
  const resolvers: (() => void)[] = [];
  const startedPaths: string[] = [];
  let shouldFail = false;
  const transport = boundedTransport(
    {
      request: async ({ path }) => {
        startedPaths.push(path);
        await new Promise<void>((resolve) => resolvers.push(resolve));
        if (shouldFail) throw new Error('broke');
        return { code: 200, headers: {}, body: new Uint8Array() };
      },
      stream: () => Promise.reject(new Error('none')),
      close: async () => {},
    },
    2,
  );
  const responses = ['a', 'b', 'c', 'd'].map((path) =>
    transport.request({ method: 'GET', path }).catch(() => 'failed'),
  );
  const nextTick = () => new Promise((resolve) => setImmediate(resolve));
  await nextTick();
  t.strictSame(startedPaths, ['a', 'b']);
  shouldFail = true;
  resolvers[0]?.();
  await nextTick();
  t.strictSame(startedPaths, ['a', 'b', 'c']);
  shouldFail = false;
  for (let index = 1; index < 4; index += 1) {
    resolvers[index]?.();
    await nextTick();
  }
  t.equal(await responses[0], 'failed');
  await Promise.all(responses);
  t.strictSame(startedPaths, ['a', 'b', 'c', 'd']);
});
