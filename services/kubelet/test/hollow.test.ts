import type { Node, Pod } from '@kubelab/api';
import { Client, EventRecorder } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation, type Simulation, type World } from '@kubelab/world';
import { periodMs } from '@kubelab/world/duration';
import t from 'tap';
import { boundedTransport } from '../src/hollow/bounded-transport.js';
import { HollowNodes, hollowNodeSpecs } from '../src/hollow/hollow-nodes.js';
import { HollowPods } from '../src/hollow/hollow-pods.js';
import { podRulesConfigMap } from '../src/hollow/rule-source.js';
import { Backoff } from '../src/pod/containers/backoff.js';
import { lifeOf } from '../src/runtime/hollow/life.js';
import { TimingWheel } from '../src/runtime/hollow/timing-wheel.js';
import { PodApi } from './pod-api.js';

const minute = 60_000;

interface Fleet {
  readonly simulation: Simulation;
  readonly world: World;
  readonly api: PodApi;
  readonly nodes: HollowNodes;
  readonly pods: HollowPods;
  readonly warnings: readonly string[];
  setRules(data: Record<string, string>): void;
  pod(name: string): Pod | undefined;
  add(name: string, more?: { annotations?: Record<string, string>; node?: number; spec?: object }): void;
  remove(name: string): void;
  /** Advances virtual time. */
  pass(ms: number): Promise<void>;
  stop(): void;
}

function fleet(count: number, options: { readonly on?: Fleet; readonly startDelayMs?: number } = {}): Fleet {
  const simulation = options.on?.simulation ?? createSimulation({ seed: 1 });
  const world = options.on?.world ?? simulation.world('hollow');
  const api = options.on?.api ?? new PodApi();
  const { log } = silentTelemetry(world, 'kubelet', 'hollow');
  const client = new Client(api);
  const wheel = new TimingWheel(world);
  const shared = { world, log, client, wheel, nodes: hollowNodeSpecs(count) };
  const events = new EventRecorder({ world, log, client, component: 'kubelet' });
  const warnings: string[] = [];
  const pods = new HollowPods({
    ...shared,
    events,
    backoff: new Backoff(10_000),
    nodeIp: '127.0.0.1',
    onInvalidRules: (_configMap, message) => void warnings.push(message),
    startDelayMs: options.startDelayMs ?? 0,
  });
  const nodes = new HollowNodes({
    ...shared,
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
    add: (name, { annotations = {}, node = 0, spec = {} } = {}) => {
      const creationTimestamp = new Date(world.clock.nowMs()).toISOString();
      const metadata = { name, namespace: 'default', uid: `uid-${name}`, annotations, creationTimestamp };
      const containers = [{ name: 'main', image: 'web', livenessProbe: { tcpSocket: { port: 80 } } }];
      const value = { apiVersion: 'v1', kind: 'Pod', metadata };
      api.putPod({ ...value, spec: { nodeName: `hollow-${node}`, containers, ...spec } });
    },
    remove: (name) => api.deletePod(name, world.clock.nowMs()),
    pass: async (ms) => {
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

const main = (pod: Pod | undefined) => pod?.status?.containerStatuses?.[0];
const readyOf = (pod: Pod | undefined) =>
  pod?.status?.conditions?.find(({ type }) => type === 'Ready')?.status;

t.test('durations, and the behaviour of hollow pods from annotations', async (t) => {
  const durations = { '250ms': 250, '1m30s': 90_000, '1.5s': 1_500, '0': 0, '1h': 3_600_000 };
  for (const [text, ms] of Object.entries(durations)) t.equal(periodMs(text), ms, text);
  for (const text of ['', '5', 's', '5s x', '-1s']) t.equal(periodMs(text), undefined, text);
  const forever = { runMs: Number.POSITIVE_INFINITY, exitCode: 0, readyMs: 0, stopMs: 0 };
  t.match(lifeOf({}, 'main', 0), forever);
  const annotations = {
    'hollow.kubelab.dev/run-duration': '5s',
    'other.hollow.kubelab.dev/run-duration': '7s',
    'hollow.kubelab.dev/failures': '2',
  };
  t.match(lifeOf(annotations, 'main', 0), { runMs: 5_000, exitCode: 1 });
  t.match(lifeOf(annotations, 'other', 1), { runMs: 7_000, exitCode: 1 });
  t.match(lifeOf(annotations, 'main', 2), { runMs: 5_000, exitCode: 0 });
});

t.test('the timing wheel runs due tasks in order and once, and has no timer when it is empty', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const wheel = new TimingWheel(simulation.world('wheel'));
  const ran: string[] = [];
  const note = (name: string) => () => void ran.push(`${name}@${simulation.nowMs}`);
  wheel.schedule(1_000, note('b'));
  wheel.schedule(250, note('a'));
  wheel.schedule(500, note('cancelled')).cancel();
  await simulation.run({ untilMs: 5_000 });
  t.same(ran, ['a@300', 'b@1000']);
  const { events } = simulation;
  await simulation.run({ untilMs: 100_000 });
  t.equal(simulation.events, events, 'an empty wheel sets no timer');
  wheel.schedule(100, note('late'));
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  t.equal(ran.length, 3);
});

t.test('nodes are registered, and their leases are spread over the period', async (t) => {
  const all = fleet(200);
  await all.pass(minute);
  t.ok(all.nodes.registered);
  t.equal(all.api.list('nodes').length, 200);
  const [first] = all.api.list('leases');
  t.ok(first);
  const before = all.api.writes.length;
  const perSecond: number[] = [];
  for (let second = 0; second < 20; second += 1) {
    const from = all.api.writes.length;
    await all.pass(1_000);
    perSecond.push(all.api.writes.length - from);
  }
  const total = all.api.writes.length - before;
  t.ok(total >= 390 && total <= 410, `one lease each 10 s: ${total} in 20 s`);
  t.ok(Math.max(...perSecond) < 60, `no second has far more than the average of 20: ${perSecond.join(' ')}`);
  all.stop();
});

t.test('a hollow node can stop its heartbeats, and resume them', async (t) => {
  const all = fleet(2);
  await all.pass(minute);
  const leasesOf = (name: string) =>
    all.api.writes.filter(({ request }) => request.path.endsWith(`/leases/${name}`)).length;
  const node = () => all.api.get('nodes', 'hollow-1') as Node;
  const annotate = (annotations: Record<string, string>) =>
    all.api.put('nodes', { ...node(), metadata: { ...node().metadata, annotations } });
  annotate({ 'hollow.kubelab.dev/heartbeat': 'stop' });
  await all.pass(20_000);
  const [unresponsive, other] = [leasesOf('hollow-1'), leasesOf('hollow-0')];
  await all.pass(minute);
  t.equal(leasesOf('hollow-1'), unresponsive);
  t.equal(leasesOf('hollow-0'), other + 6);
  const unknown = [{ type: 'Ready', status: 'Unknown' }];
  all.api.put('nodes', { ...node(), status: { conditions: unknown } });
  annotate({});
  await all.pass(20_000);
  t.ok(leasesOf('hollow-1') > unresponsive);
  const conditions = node().status?.conditions ?? [];
  t.match(
    conditions.find(({ type }) => type === 'Ready'),
    { status: 'True' },
  );
  all.stop();
});

t.test('hollow pods run with any RuntimeClass', async (t) => {
  const all = fleet(1);
  all.add('confined', { spec: { runtimeClassName: 'gvisor' } });
  await all.pass(1_000);
  t.equal(all.pod('confined')?.status?.phase, 'Running');
  all.stop();
});

t.test('a hollow pod gets an address of its node and runs, in one write; then it is deleted', async (t) => {
  const all = fleet(3);
  all.add('web', { node: 2 });
  await all.pass(1_000);
  t.match(all.pod('web')?.status, { phase: 'Running', podIP: /^10\.128\.2\.\d+$/, hostIP: '127.0.0.1' });
  t.equal(readyOf(all.pod('web')), 'True', 'probes do not delay a hollow pod');
  t.equal(all.api.count('PATCH pods/status'), 1);
  all.remove('web');
  await all.pass(1_000);
  t.equal(all.pod('web'), undefined);
  all.stop();
});

t.test('hollow pods follow their start, readiness and stop delays', async (t) => {
  const all = fleet(1, { startDelayMs: 2_000 });
  const hollow = (key: string, value: string) => ({ [`hollow.kubelab.dev/${key}`]: value });
  all.add('default');
  all.add('slow', { annotations: { ...hollow('start-delay', '10s'), ...hollow('ready-delay', '5s') } });
  all.add('lingers', { annotations: { ...hollow('start-delay', '0'), ...hollow('stop-delay', '8s') } });
  await all.pass(1_500);
  t.equal(all.pod('lingers')?.status?.phase, 'Running');
  t.equal(all.pod('default')?.status, undefined);
  await all.pass(1_000);
  t.equal(all.pod('default')?.status?.phase, 'Running');
  await all.pass(9_000);
  t.equal(all.pod('slow')?.status?.phase, 'Running');
  t.equal(readyOf(all.pod('slow')), 'False');
  await all.pass(7_000);
  t.equal(readyOf(all.pod('slow')), 'True');
  all.remove('lingers');
  await all.pass(7_000);
  t.ok(all.pod('lingers'));
  await all.pass(2_000);
  t.notOk(all.pod('lingers'));
  all.stop();
});

t.test('hollow containers complete, fail, and restart with back-off', async (t) => {
  const all = fleet(1);
  all.add('job', { spec: { restartPolicy: 'Never' } });
  const failing = { 'hollow.kubelab.dev/exit-code': '3' };
  all.add('bad', { spec: { restartPolicy: 'Never' }, annotations: failing });
  all.add('twice', { annotations: { 'hollow.kubelab.dev/failures': '3' } });
  const init = [{ name: 'setup', image: 'busybox' }];
  all.add('initialized', { spec: { initContainers: init } });
  await all.pass(500);
  t.equal(all.pod('initialized')?.status?.phase, 'Pending');
  await all.pass(3_500);
  t.equal(all.pod('job')?.status?.phase, 'Succeeded');
  t.match(all.pod('bad')?.status, {
    phase: 'Failed',
    containerStatuses: [{ state: { terminated: { exitCode: 3, reason: 'Error' } } }],
  });
  t.equal(all.pod('initialized')?.status?.phase, 'Running');
  // Kubernetes restarts immediately the first time, then after 10 s and 20 s.
  const restarts = () => main(all.pod('twice'))?.restartCount;
  t.equal(restarts(), 1);
  t.match(main(all.pod('twice'))?.state, { waiting: { reason: 'CrashLoopBackOff' } });
  await all.pass(9_000);
  t.equal(restarts(), 2);
  await all.pass(15_000);
  t.equal(restarts(), 2);
  await all.pass(8_000);
  t.equal(restarts(), 3);
  await all.pass(10 * minute);
  t.match(main(all.pod('twice')), { restartCount: 3, ready: true });
  all.stop();
});

t.test('an image with an invalid registry is not pulled', async (t) => {
  const all = fleet(1);
  all.add('bad', { spec: { containers: [{ name: 'main', image: 'registry.invalid/web:1' }] } });
  await all.pass(3_000);
  t.match(main(all.pod('bad'))?.state?.waiting?.reason, /^(ErrImagePull|ImagePullBackOff)$/);
  all.stop();
});

t.test('rules decide how new pods behave', async (t) => {
  const all = fleet(1);
  all.setRules({
    rules: `
      - { match: { name: slow }, startDelay: 2s, readyDelay: 5s }
      - { match: { name: crashes }, exitCode: 3 }
      - { match: { name: greedy }, oomKilled: true, failures: 1 }
      - { match: { name: missing }, imagePullFails: true }
      - { match: { name: job }, runDuration: forever }`,
  });
  for (const name of ['slow', 'crashes', 'greedy', 'missing', 'other']) all.add(name);
  all.add('job', { spec: { restartPolicy: 'Never', initContainers: [{ name: 'setup', image: 'web' }] } });
  await all.pass(6_000);
  t.match(main(all.pod('slow')), { started: true, ready: false });
  t.match(main(all.pod('crashes')), {
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 3 } },
  });
  t.match(main(all.pod('greedy')), {
    ready: true,
    restartCount: 1,
    lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } },
  });
  t.equal(main(all.pod('missing'))?.state?.waiting?.reason, 'ImagePullBackOff');
  t.equal(readyOf(all.pod('other')), 'True', 'a pod with the same image but no rule is ready');
  t.equal(all.pod('job')?.status?.phase, 'Running');
  all.setRules({});
  await all.pass(minute);
  for (const name of ['slow', 'crashes', 'missing']) t.equal(readyOf(all.pod(name)), 'True', name);
  t.equal(all.pod('job')?.status?.phase, 'Succeeded');
  all.stop();
});

t.test('rules and annotations change pods that already run', async (t) => {
  const all = fleet(1);
  all.add('web');
  await all.pass(minute);
  all.setRules({ a: '[{ readyDelay: 5s }]' });
  await all.pass(2_000);
  t.equal(all.api.count('PATCH pods/status'), 1, 'a delay that is over changes nothing');
  all.setRules({ b: '[{ ready: false }]', a: '[{ ready: true }]', c: '[{ redy: true }]' });
  await all.pass(2_000);
  t.equal(readyOf(all.pod('web')), 'False');
  t.match(all.warnings, [/key 'c' .* unknown field 'redy'/]);
  const annotations = { 'hollow.kubelab.dev/ready': 'true', 'hollow.kubelab.dev/failures': '1' };
  all.api.changePod('web', (pod) => ({ ...pod, metadata: { ...pod.metadata, annotations } }));
  await all.pass(2_000);
  t.match(main(all.pod('web')), { ready: true, restartCount: 1 });
  all.stop();
});

t.test('a node forgets a pod whose successor of the same name is elsewhere or not scheduled', async (t) => {
  for (const nodeName of ['hollow-1', '']) {
    const all = fleet(2);
    all.add('db-0');
    await all.pass(1_000);
    all.api.changePod('db-0', ({ status: _status, ...pod }) => ({
      ...pod,
      metadata: { ...pod.metadata, uid: 'successor' },
      spec: { containers: [{ name: 'main', image: 'web' }], nodeName },
    }));
    all.setRules({});
    await all.pass(1_000);
    t.equal(all.pods.usage().pods.length, nodeName === '' ? 0 : 1);
    all.stop();
  }
});

t.test('a restarted hollow kubelet keeps the addresses, runs and restarts of its pods', async (t) => {
  const first = fleet(2);
  first.add('web');
  first.add('ends', { annotations: { 'hollow.kubelab.dev/run-duration': '60s' } });
  await first.pass(5_000);
  const before = first.pod('web')?.status;
  first.stop();
  await first.pass(10_000);
  const second = fleet(2, { on: first });
  second.add('new');
  await second.pass(5_000);
  t.same(second.pod('web')?.status, before);
  t.not(second.pod('new')?.status?.podIP, before?.podIP, 'a taken address is not given again');
  await second.pass(35_000);
  t.equal(main(second.pod('ends'))?.restartCount, 0);
  await second.pass(10_000);
  t.equal(main(second.pod('ends'))?.restartCount, 1, 'the 60 s count from the original start');
  second.stop();
});

t.test('500 nodes and 2,000 pods: every pod runs after one status write', async (t) => {
  const all = fleet(500);
  await all.pass(20_000);
  const before = all.api.writes.length;
  for (let index = 0; index < 2_000; index += 1) all.add(`pod-${index}`, { node: index % 500 });
  await all.pass(5_000);
  const pods = Array.from({ length: 2_000 }, (_, index) => all.pod(`pod-${index}`)?.status);
  t.equal(pods.filter((status) => status?.phase === 'Running').length, 2_000);
  const statuses = all.api.writes
    .slice(before)
    .filter(({ request }) => request.path.endsWith('/status')).length;
  t.equal(statuses, 2_000, 'one write each');
  t.equal(new Set(pods.map((status) => status?.podIP)).size, 2_000);
  all.stop();
});

t.test('a bounded transport limits concurrent calls, in order, also after failures', async (t) => {
  const open: (() => void)[] = [];
  const started: string[] = [];
  let failing = false;
  const transport = boundedTransport(
    {
      request: async ({ path }) => {
        started.push(path);
        await new Promise<void>((resolve) => open.push(resolve));
        if (failing) throw new Error('broke');
        return { code: 200, headers: {}, body: new Uint8Array() };
      },
      stream: () => Promise.reject(new Error('none')),
      close: async () => {},
    },
    2,
  );
  const calls = ['a', 'b', 'c', 'd'].map((path) =>
    transport.request({ method: 'GET', path }).catch(() => 'failed'),
  );
  const turn = () => new Promise((resolve) => setImmediate(resolve));
  await turn();
  t.same(started, ['a', 'b']);
  failing = true;
  open[0]?.();
  await turn();
  t.same(started, ['a', 'b', 'c']);
  failing = false;
  for (let index = 1; index < 4; index += 1) {
    open[index]?.();
    await turn();
  }
  t.equal(await calls[0], 'failed');
  await Promise.all(calls);
  t.same(started, ['a', 'b', 'c', 'd']);
});
