import type { FlowSchema, PriorityLevelConfiguration } from '@kubelab/api';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { holdSeatsUntilRead } from '../src/endpoints/stream-release.js';
import { Classifier } from '../src/flow/classify.js';
import { computeLimits, rebalanceSeats } from '../src/flow/concurrency.js';
import { PriorityLevel, type Release } from '../src/flow/priority-level.js';
import { estimateSeats } from '../src/flow/seats.js';
import { shuffleShard } from '../src/flow/shuffle-sharding.js';
import { flowControlObjects } from '../src/objects/bootstrap-objects.js';
import { parseRequestInfo } from '../src/request/request-info.js';
import { admin, eventually, startReadyServer } from './harness.js';

/**
 * Tests API Priority and Fairness (KEP-1040). A seat is a unit of concurrency, and a flow is the requests of
 * one client within a FlowSchema.
 */

const defaultSchemas = flowControlObjects.flatMap(([, object]) =>
  object.kind === 'FlowSchema' ? [{ schema: object as FlowSchema }] : [],
);
const defaultLevels = flowControlObjects.flatMap(([, object]) =>
  object.kind === 'PriorityLevelConfiguration' ? [object as PriorityLevelConfiguration] : [],
);
const authenticatedGroup = 'system:authenticated';

t.test('the matching FlowSchema with the lowest precedence applies', async (t) => {
  const classifier = new Classifier(defaultSchemas);
  const leasePath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/x';
  const cases: readonly (readonly [string, readonly string[], 'GET' | 'PUT', string, string])[] = [
    ['kubernetes-admin', ['system:masters', authenticatedGroup], 'GET', '/api/v1/pods', 'exempt'],
    ['system:anonymous', ['system:unauthenticated'], 'GET', '/livez', 'probes'],
    ['system:anonymous', ['system:unauthenticated'], 'GET', '/version', 'global-default'],
    ['system:kube-scheduler', [authenticatedGroup], 'PUT', leasePath, 'system-leader-election'],
    ['system:kube-scheduler', [authenticatedGroup], 'GET', '/api/v1/pods', 'kube-scheduler'],
    [
      'system:node:a',
      ['system:nodes', authenticatedGroup],
      'PUT',
      '/api/v1/nodes/a/status',
      'system-node-high',
    ],
    ['system:node:a', ['system:nodes', authenticatedGroup], 'GET', '/api/v1/pods', 'system-nodes'],
    [
      'kubelab:hollow-kubelet-0',
      ['kubelab:hollow-nodes', authenticatedGroup],
      'GET',
      '/api/v1/pods',
      'kubelab-hollow-nodes',
    ],
    [
      'system:serviceaccount:kube-system:x',
      ['system:serviceaccounts', authenticatedGroup],
      'GET',
      '/api/v1/pods',
      'kube-system-service-accounts',
    ],
    [
      'system:serviceaccount:a:x',
      ['system:serviceaccounts', authenticatedGroup],
      'GET',
      '/api/v1/pods',
      'service-accounts',
    ],
    ['jane', [authenticatedGroup], 'GET', '/api/v1/namespaces/a/pods', 'global-default'],
  ];
  for (const [name, groups, method, path, expectedSchema] of cases) {
    const info = parseRequestInfo(method, path, {});
    t.equal(classifier.find({ name, groups }, info)?.schema.metadata.name, expectedSchema, `${name} ${path}`);
  }
});

t.test('a flow always gets the same set of distinct queues', async (t) => {
  // Shuffle sharding picks 6 of 128 queues for the user "jane" in the FlowSchema "s".
  const assignedQueues = shuffleShard('s', 'jane', 128, 6);
  t.equal(new Set(assignedQueues).size, 6);
  t.ok(assignedQueues.every((queue) => queue >= 0 && queue < 128));
  t.strictSame(shuffleShard('s', 'jane', 128, 6), assignedQueues);
  t.notSame(shuffleShard('s', 'joe', 128, 6), assignedQueues);
  t.strictSame(shuffleShard('s', 'jane', 3, 3).sort(), [0, 1, 2]);
});

t.test('priority levels share seats: they lend unused ones, and get them back', async (t) => {
  // The server has 600 seats in total.
  const limits = computeLimits(defaultLevels, 600);
  t.strictSame(limits.get('global-default'), { nominal: 49, lower: 24, upper: 600 });
  t.strictSame(limits.get('exempt'), { nominal: 0, lower: 0, upper: 600 });
  const makeDemands = (seatsByLevel: Readonly<Record<string, number>>) =>
    new Map(
      [...limits]
        .filter(([name]) => name !== 'exempt')
        .map(([name, limit]) => [
          name,
          { ...limit, peak: seatsByLevel[name] ?? 0, smoothed: seatsByLevel[name] ?? 0 },
        ]),
    );
  const limitsWithOneBusy = rebalanceSeats(makeDemands({ 'global-default': 1_000 }), 600);
  t.ok((limitsWithOneBusy.get('global-default') ?? 0) > 300, `${limitsWithOneBusy.get('global-default')}`);
  t.equal(
    limitsWithOneBusy.get('workload-low'),
    24,
    'the idle workload-low level lends 90 percent of its seats',
  );
  const demandOnAllLevels = Object.fromEntries([...limits.keys()].map((name) => [name, 1_000]));
  const limitsWithAllBusy = rebalanceSeats(makeDemands(demandOnAllLevels), 600);
  for (const [name, { nominal }] of limits)
    if (name !== 'exempt') t.ok(Math.abs((limitsWithAllBusy.get(name) ?? 0) - nominal) <= 60, name);
});

t.test('a list needs more seats the more objects it returns', async (t) => {
  const seats = (path: string, query: Readonly<Record<string, string[]>>, objectCount: number) =>
    estimateSeats(parseRequestInfo('GET', path, query), query, {
      levelSeats: 100,
      countObjects: () => objectCount,
    });
  t.equal(seats('/api/v1/pods', {}, 50), 1);
  t.equal(seats('/api/v1/pods', {}, 450), 5);
  t.equal(seats('/api/v1/pods', {}, 100_000), 15);
  t.equal(seats('/api/v1/pods', { limit: ['100'] }, 100_000), 2);
  t.equal(seats('/api/v1/pods', { fieldSelector: ['metadata.name=a'] }, 100_000), 1);
  t.equal(seats('/api/v1/namespaces/a/pods/b', {}, 100_000), 1);
});

const queuing = { queues: 64, handSize: 1, queueLengthLimit: 5 };
const makeLevelConfig = (type: 'Queue' | 'Reject'): PriorityLevelConfiguration => ({
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
  kind: 'PriorityLevelConfiguration',
  metadata: { name: 'l' },
  spec: { type: 'Limited', limited: { limitResponse: { type, ...(type === 'Queue' ? { queuing } : {}) } } },
});

function createLevel(type: 'Queue' | 'Reject', limit: number) {
  const simulation = createSimulation({ seed: 1 });
  const rejectionReasons: string[] = [];
  const observer = {
    onRejected: (_schema: string, reason: string) => rejectionReasons.push(reason),
    onWaited: () => {},
  };
  const level = new PriorityLevel(simulation.world('a'), makeLevelConfig(type), observer);
  level.seatLimit = limit;
  const acquire = (flow: string, seats = 1, signal = new AbortController().signal) =>
    level.acquire({ schema: 's', distinguisher: () => flow, seats, signal });
  return { simulation, level, rejectionReasons, acquire };
}

t.test('a priority level without queues rejects requests above its seat limit', async (t) => {
  const { rejectionReasons, acquire } = createLevel('Reject', 2);
  // `acquire` returns a release function if a seat is free, and a promise if the request is queued.
  const releaseFirst = acquire('jane');
  acquire('jane');
  t.throws(() => acquire('jane'), { code: 429, status: { details: { retryAfterSeconds: 1 } } });
  t.strictSame(rejectionReasons, ['concurrency-limit']);
  if (!(releaseFirst instanceof Promise)) {
    releaseFirst();
    releaseFirst();
  }
  acquire('jane');
  t.throws(() => acquire('jane'), { code: 429 }, 'releasing twice frees a seat only once');
});

t.test('a flow with many requests does not delay others', async (t) => {
  const { level, rejectionReasons, acquire } = createLevel('Queue', 1);
  const releaseRunning = acquire('elephant');
  const dispatchOrder: string[] = [];
  const enqueue = (flow: string) =>
    Promise.resolve(acquire(flow)).then((release: Release) => {
      dispatchOrder.push(flow);
      release();
    });
  const queuedRequests = [...Array(5).fill('elephant'), 'mouse'].map(enqueue);
  t.equal(level.demandedSeats, 7);
  await t.rejects(
    Promise.resolve().then(() => acquire('elephant')),
    { code: 429 },
  );
  t.strictSame(rejectionReasons, ['queue-full']);
  if (!(releaseRunning instanceof Promise)) releaseRunning();
  await Promise.all(queuedRequests);
  t.ok(dispatchOrder.indexOf('mouse') <= 1, dispatchOrder.join());
  t.equal(level.demandedSeats, 0);
});

t.test('a request leaves the queue when it waited too long or its client has disconnected', async (t) => {
  const { simulation, level, rejectionReasons, acquire } = createLevel('Queue', 4);
  const releaseRunning = acquire('a', 4);
  const disconnect = new AbortController();
  const cancelledRequest = Promise.resolve(acquire('b', 1, disconnect.signal));
  const timedOutRequest = Promise.resolve(acquire('c', 9));
  const rejections = [t.rejects(cancelledRequest, { code: 429 }), t.rejects(timedOutRequest, { code: 429 })];
  disconnect.abort();
  t.throws(() => acquire('b', 1, disconnect.signal), { code: 429 }, 'a client that has already disconnected');
  await simulation.run({ untilMs: 16_000 });
  await Promise.all(rejections);
  t.strictSame(rejectionReasons, ['cancelled', 'cancelled', 'time-out']);
  t.equal(level.demandedSeats, 4);
  if (!(releaseRunning instanceof Promise)) releaseRunning();
  t.notOk(acquire('c', 9) instanceof Promise, 'an idle level admits an oversized request');
});

t.test('waiting requests start when their priority level becomes exempt', async (t) => {
  const { level, acquire } = createLevel('Queue', 1);
  acquire('a');
  const queuedRequests = [acquire('b'), acquire('c')];
  level.config = { ...level.config, spec: { type: 'Exempt' } };
  level.dispatch();
  await Promise.all(queuedRequests);
  t.equal(level.executingSeats, 3);
});

t.test('a streamed response holds its seats until it is read or the request times out', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('apiserver-0');
  async function* body() {
    yield { bytes: new Uint8Array(1), trace: undefined };
    await world.timers.sleep(100_000);
  }
  let releaseCount = 0;
  const release = () => {
    releaseCount += 1;
  };
  const { signal } = new AbortController();
  const wrappedBody = holdSeatsUntilRead(world, body(), { release, signal, timeoutMs: 60_000 });
  const readFinished = (async () => {
    for await (const _ of wrappedBody);
  })();
  await simulation.run({ untilMs: 59_000 });
  t.equal(releaseCount, 0);
  await simulation.run({ untilMs: 61_000 });
  t.equal(releaseCount, 1);
  await simulation.run({ untilMs: 101_000 });
  await readFinished;
});

t.test('flow control in a running server', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const flowControlPath = '/apis/flowcontrol.apiserver.k8s.io/v1';
  const jane = { name: 'jane', groups: ['system:masters-not', authenticatedGroup] };
  const fetchUid = async (path: string) =>
    String((await call('GET', `${flowControlPath}/${path}`)).at('metadata.uid'));
  await eventually('the objects exist', async () => /-/.test(await fetchUid('flowschemas/catch-all')));

  const fetchHeadersAs = async (user: typeof admin) => (await call('GET', '/version', { user })).headers;
  const schema = await fetchUid('flowschemas/global-default');
  await eventually(
    'the default FlowSchemas are in effect',
    async () => (await fetchHeadersAs(jane))['x-kubernetes-pf-flowschema-uid'] === schema,
  );
  t.match(await fetchHeadersAs(jane), {
    'x-kubernetes-pf-prioritylevel-uid': await fetchUid('prioritylevelconfigurations/global-default'),
  });
  t.match(await fetchHeadersAs(admin), {
    'x-kubernetes-pf-flowschema-uid': await fetchUid('flowschemas/exempt'),
  });

  const limitedSpec = { nominalConcurrencyShares: 0, limitResponse: { type: 'Reject' } };
  const spec = { type: 'Limited', limited: { ...limitedSpec, borrowingLimitPercent: 0 } };
  await call('POST', `${flowControlPath}/prioritylevelconfigurations`, {
    body: { metadata: { name: 'none' }, spec },
  });
  const rules = [
    {
      subjects: [{ kind: 'User', user: { name: 'jane' } }],
      nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['/version'] }],
    },
  ];
  const createResponse = await call('POST', `${flowControlPath}/flowschemas`, {
    body: {
      metadata: { name: 'jane' },
      spec: { priorityLevelConfiguration: { name: 'none' }, matchingPrecedence: 50, rules },
    },
  });
  t.equal(createResponse.code, 201, createResponse.text);
  const createdUid = String(createResponse.at('metadata.uid'));
  await eventually('a new schema applies', async () => {
    return (await fetchHeadersAs(jane))['x-kubernetes-pf-flowschema-uid'] === createdUid;
  });
  const { text } = await call('GET', '/metrics');
  t.match(
    text,
    /apiserver_flowcontrol_dispatched_requests_total\{priority_level="none",flow_schema="jane"\} \d/,
  );
  t.match(text, /apiserver_flowcontrol_nominal_limit_seats\{priority_level="global-default"\} 49\n/);
  t.match(
    text,
    /apiserver_flowcontrol_current_executing_seats\{priority_level="exempt",flow_schema="exempt"\} 1\n/,
  );
  const executingMetric = 'apiserver_flowcontrol_current_executing_requests';
  t.match(
    text,
    new RegExp(`${executingMetric}\\{priority_level="exempt",flow_schema="exempt"\\} 1\\n`),
    'only the metrics request is executing, although schemas changed during other requests',
  );
});

t.test('the status of a FlowSchema shows whether its priority level is missing', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const flowControlPath = '/apis/flowcontrol.apiserver.k8s.io/v1';
  const missingLevelCell = async (name: string) => {
    const headers = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
    return (await call('GET', `${flowControlPath}/flowschemas/${name}`, { headers })).at('rows.0.cells.5');
  };
  await eventually('a level that exists', async () => (await missingLevelCell('catch-all')) === 'False');
  const rules = [
    {
      subjects: [{ kind: 'User', user: { name: 'jane' } }],
      nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['/version'] }],
    },
  ];
  const spec = { priorityLevelConfiguration: { name: 'own' }, matchingPrecedence: 50, rules };
  await call('POST', `${flowControlPath}/flowschemas`, { body: { metadata: { name: 'jane' }, spec } });
  await eventually('a level that is missing', async () => (await missingLevelCell('jane')) === 'True');
  t.match((await call('GET', `${flowControlPath}/flowschemas/jane`)).at('status.conditions'), [
    {
      reason: 'NotFound',
      message:
        'This FlowSchema references the PriorityLevelConfiguration object named "own" but there is no such object',
    },
  ]);
  const level = { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } };
  const path = `${flowControlPath}/prioritylevelconfigurations`;
  t.equal((await call('POST', path, { body: { metadata: { name: 'own' }, spec: level } })).code, 201);
  await eventually('the level is created', async () => (await missingLevelCell('jane')) === 'False');
  await call('DELETE', `${path}/own`);
  await eventually('the level is deleted', async () => (await missingLevelCell('jane')) === 'True');
});
