// Tests how incident reports describe the availability of the API and Services. A step is an event that a
// component recorded. Times are in seconds.

import type { ConnectionCount, ServiceAvailability } from '@kubelab/history/availability';
import { impactText, outcomeText } from '@kubelab/history/incident-text';
import type { StepRecord } from '@kubelab/telemetry';
import t from 'tap';
import { apiStall, atSecond, components, createStep, incidentReports } from './evidence.js';
import { createTraffic } from './traffic.js';

const primaryBackend = { timeMs: atSecond(-100), pods: ['default/db-0'], nodes: ['node-1'] };
const dbService = (overrides: Partial<ServiceAvailability> = {}): ServiceAvailability[] => [
  {
    service: 'default/db',
    endpoints: [{ timeMs: atSecond(-100), ready: 1 }],
    backends: [primaryBackend],
    connections: [],
    ...overrides,
  },
];
/** The step with which a component reports that it was paused from second 0 to 8. */
const pauseSteps = (name: string) => [createStep(0, name, 'component.stalled', { untilMs: atSecond(8) })];
/** An injected fault that lasts from second 0 to 30. */
const faultSteps = (overrides: Partial<StepRecord>) => [
  createStep(0, 'chaos-0', 'fault.injected', { subject: 'fault/f1', ...overrides }),
  createStep(30, 'chaos-0', 'fault.healed', { subject: 'fault/f1' }),
];
const apiOutage = [...pauseSteps('etcd-raft-0'), ...apiStall(0, 8)];

/**
 * Returns the first incident, with `statesOf`, which lists a target's state changes. 'down 2' means down from
 * second 2.
 */
function firstReport(...input: Parameters<typeof incidentReports>) {
  const [incident] = incidentReports(...input);
  if (incident === undefined) throw new Error('there is no incident');
  const { timelines } = incident.effect;
  const impact = impactText(incident.effect);
  const statesOf = (target: string, port?: string) =>
    timelines
      .find((timeline) => timeline.target === target && timeline.port === port)
      ?.intervals.map(({ state, fromMs }) => `${state} ${Math.round((fromMs - atSecond(0)) / 1_000)}`);
  return { ...incident, impact, statesOf, outcome: outcomeText({ id: 1, ...incident }) };
}

t.test('a Service is up only while successes are observed', async (t) => {
  const idleReport = firstReport(apiOutage, dbService());
  t.notMatch(idleReport.impact, 'Service');
  t.strictSame(idleReport.statesOf('service/default/db'), ['not-observed 0']);
  const stoppedTrafficReport = firstReport(apiOutage, dbService({ connections: createTraffic(-5, 2) }));
  t.match(
    stoppedTrafficReport.impact,
    'Service db: its only endpoint stayed ready; the impact on clients is unknown.',
  );
  t.strictSame(stoppedTrafficReport.statesOf('service/default/db'), ['up 0', 'not-observed 2']);
  t.match(
    firstReport(apiOutage, dbService({ connections: createTraffic(-5, 20) })).impact,
    /Service db: .*; connections succeeded\.$/,
  );
});

t.test('a Service is down if client operations fail, even if connections succeed', async (t) => {
  const observations = createTraffic(2, 9, { method: 'client', failed: 5 });
  const { impact, statesOf } = firstReport(
    apiOutage,
    dbService({ connections: createTraffic(-5, 20), observations }),
  );
  t.match(impact, 'Service db was down for 7.0 s (not attributed to this incident).');
  t.strictSame(statesOf('service/default/db'), ['up 0', 'down 2', 'up 9']);
});

t.test('a client that is served throughout shows that a failed proxy had no impact', async (t) => {
  const noticedWithClientFrom = (second: number) => {
    const observations = createTraffic(second, 20, { method: 'client' });
    return firstReport(pauseSteps('kube-proxy-2'), dbService({ observations })).impact;
  };
  t.match(
    noticedWithClientFrom(-5),
    'Service db: its only endpoint stayed ready; no client operation failed.',
  );
  t.match(noticedWithClientFrom(2), 'the impact on clients is unknown');
});

t.test('each port has its own states', async (t) => {
  const connections = [
    ...createTraffic(-5, 40, { port: 'metrics' }),
    ...createTraffic(0, 30, { port: 'sql', failed: 1 }),
  ];
  const { impact, statesOf, outcome } = firstReport(faultSteps({}), dbService({ connections }));
  t.match(impact, /^Service db \(port sql\) was down for at least 30\.0 s/);
  t.strictSame(statesOf('service/default/db', 'metrics'), ['up 0']);
  t.match(outcome, /^presumed recovered/, 'another port does not confirm the recovery');
});

t.test('a recovery is only presumed until a successful connection is observed', async (t) => {
  const stalls = createTraffic(0, 30, { method: 'sockets', failed: 1 });
  const partition = faultSteps({ pods: primaryBackend.pods });
  t.match(firstReport(partition, dbService({ observations: stalls })), {
    impact: /^Service db was down for at least 30\.0 s: TCP connections stalled\./,
    outcome: /^presumed recovered after at least 30\.0 s: no successful connection/,
  });
  t.equal(
    firstReport(partition, dbService({ observations: stalls, connections: createTraffic(31, 32) })).outcome,
    'recovered after at least 30.0 s',
  );
});

t.test('a paused load balancer makes published Services unreachable', async (t) => {
  const { impact, statesOf } = firstReport(
    pauseSteps('load-balancer-0'),
    dbService({ connections: createTraffic(-5, 20) }),
    {
      components: [...components, 'load-balancer-0'],
    },
  );
  t.match(impact, /^Published Services were unreachable for at least 8\.0 s\./);
  t.notMatch(impact, 'succeeded');
  t.strictSame(statesOf('load-balancer'), ['down 0', 'not-observed 8']);
});

t.test('a disconnected load balancer is assumed to fail midway through the possible period', async (t) => {
  const silentStep = createStep(1.5, 'load-balancer-0', 'component.silent', {
    earliestMs: atSecond(0),
    inferred: true,
  });
  const { startMs } = firstReport(
    [silentStep, createStep(10, 'load-balancer-0', 'component.answering')],
    dbService(),
    {
      components: [...components, 'load-balancer-0'],
    },
  );
  t.equal(startMs, atSecond(0.75));
});

t.test('a frozen pod is down, although the kernel accepts its connections', async (t) => {
  const service = dbService({ connections: createTraffic(-5, 40) });
  t.match(
    firstReport(pauseSteps('node-1'), service).impact,
    /^Service db was down for 8\.0 s.* through node-1 hung/,
  );
  t.match(
    firstReport(faultSteps({ pods: primaryBackend.pods, sendsSignals: true }), service).impact,
    /^Service db was down for 30/,
  );
  const command = createStep(0, 'supervisor', 'command.given', {
    subject: 'command/pause',
    targets: ['node-1'],
  });
  t.notMatch(
    firstReport([command, ...pauseSteps('node-1')], service).impact,
    /down|hung/,
    'only the kubelet is paused',
  );
  const servingService = dbService({ observations: createTraffic(-5, 40, { method: 'sockets' }) });
  t.notMatch(
    firstReport(pauseSteps('node-1'), servingService).impact,
    'was down',
    'received data proves that the pod was not frozen',
  );
});

t.test('the outage of a primary lasts from the loss of its node until the switchover', async (t) => {
  const kill = { subject: 'command/kill', targets: ['node-1'], includesPods: true };
  const backends = [primaryBackend, { timeMs: atSecond(27), pods: ['default/db-1'], nodes: ['node-2'] }];
  const { impact, notes, steps } = firstReport(
    [createStep(0, 'supervisor', 'command.given', kill)],
    dbService({ backends }),
  );
  t.match(impact, /^Service db was down for 27\.0 s/);
  t.strictSame(notes, ['Service db switched to db-1 after 27.0 s.']);
  t.match(steps.at(-1), { kind: 'service.switched', isMain: true, causes: [{ rule: 'switchover' }] });
  const podCreatedStep = createStep(25, 'controller-manager-0', 'pod.created', {
    subject: 'pod/default/db-1',
  });
  const replacementReport = firstReport(
    [createStep(0, 'supervisor', 'command.given', kill), podCreatedStep],
    dbService({ backends }),
  );
  t.match(replacementReport.impact, /^Service db was down for 27\.0 s/);
  t.notOk(replacementReport.notes?.length, 'a pod that a rollout has created is not a switchover');
});

t.test('the API is down until its endpoint reaches a ready apiserver', async (t) => {
  const records = ['apiserver-0', 'apiserver-1'].flatMap((name) => [
    createStep(0, name, 'component.ended'),
    createStep(12, name, 'api.served', { subject: `api/${name}/writes` }),
    createStep(20, name, 'component.ready'),
  ]);
  t.match(firstReport(records), {
    recoveredMs: atSecond(20),
    effect: { failure: /so no apiserver was left\.$/ },
  });
  const { statesOf } = firstReport(records, [], { apiConnections: createTraffic(0, 33, { failed: 5 }) });
  t.strictSame(statesOf('api'), ['down 0', 'up 33']);
});

t.test('after a pause, the API is down until an apiserver responds to new connections', async (t) => {
  const hungHandshakes = [10, 11].map((until, index) =>
    createStep(0.1, 'endpoint-0', 'api.hung', {
      subject: `api/apiserver-${index}/handshakes`,
      untilMs: atSecond(until),
    }),
  );
  const pauses = [...pauseSteps('apiserver-0'), ...pauseSteps('apiserver-1')];
  t.strictSame(firstReport(pauses).statesOf('api'), ['down 0', 'up 8']);
  const { statesOf, impact } = firstReport([...pauses, ...hungHandshakes]);
  t.strictSame(statesOf('api'), ['down 0', 'up 10']);
  t.notMatch(impact, 'slowest');
});

/** The pieces in which the API endpoint records that an apiserver responds to no new connection. */
const handshakeStall = (server: string, ...boundaries: number[]) =>
  boundaries.slice(1).map((until, index) =>
    createStep(boundaries[index] ?? 0, 'endpoint-0', 'api.hung', {
      subject: `api/${server}/handshakes`,
      untilMs: atSecond(until),
    }),
  );

t.test('the API is down while no apiserver responds to new connections, whatever the cause', async (t) => {
  const stalls = [...handshakeStall('apiserver-0', 10, 15, 21), ...handshakeStall('apiserver-1', 11, 20)];
  t.match(incidentReports(stalls), [
    { effect: { noWrites: [{ fromMs: atSecond(11), toMs: atSecond(20) }] } },
  ]);
  t.strictSame(incidentReports(handshakeStall('apiserver-0', 10, 21)), [], 'the other apiserver serves');
});

t.test("a paused apiserver's stall includes its queue of connections", async (t) => {
  const report = firstReport([...pauseSteps('apiserver-0'), ...handshakeStall('apiserver-0', 1, 6, 12)]);
  t.match(report.impact, /^API writes stalled through apiserver-0 for 12\.0 s, while another/);
  t.strictSame(report.statesOf('api'), ['up 0']);
});

t.test('a report says for how long requests stayed slow after a stall', async (t) => {
  const slowWrite = (from: number, to: number) =>
    createStep(from, 'apiserver-0', 'api.hung', { subject: 'api/apiserver-0/writes', untilMs: atSecond(to) });
  const records = [
    ...apiOutage,
    slowWrite(8.5, 11),
    ...handshakeStall('apiserver-1', 12, 14),
    slowWrite(30, 32),
  ];
  t.match(firstReport(records).impact, /were stalled or slow for 14\.0 s/);
  t.match(firstReport([...apiOutage, slowWrite(8.5, 11)]).impact, 'stayed slow for 3.0 s after the stall');
  t.notMatch(firstReport([...apiOutage, slowWrite(1, 11)]).impact, 'slow for');
});

t.test('a killed apiserver delays new connections, and can overload the other one', async (t) => {
  const records = [
    createStep(0, 'apiserver-0', 'component.ended'),
    ...handshakeStall('apiserver-0', 0.5, 5, 39),
    createStep(40, 'apiserver-0', 'component.ready'),
  ];
  t.match(firstReport(records).effect, {
    impact: ['The API stayed up, but clients of apiserver-0 had to reconnect.'],
    caveats: ['Some new API connections stalled, because the API endpoint still tried apiserver-0.'],
  });
  const reports = incidentReports([...records, ...handshakeStall('apiserver-1', 9, 14, 29)]);
  t.equal(reports.length, 1);
  t.match(reports[0]?.effect, {
    impact: ['API reads and writes stalled for 20.0 s.'],
    caveats: [/^For 20\.0 s of the API's stall, new connections got no response/],
  });
});

t.test('the API is not observed while a resumed endpoint works through its queue', async (t) => {
  const { statesOf, impact, outcome } = firstReport(pauseSteps('endpoint-0'));
  t.strictSame(statesOf('api'), ['down 0', 'not-observed 8']);
  t.match(impact, 'API reads and writes stalled for at least 8.0 s');
  t.equal(outcome, 'recovered after at least 8.0 s');
});

t.test('the outage of a disconnected endpoint begins in the middle of the possible range', async (t) => {
  const records = [
    createStep(2, 'endpoint-0', 'component.silent', { earliestMs: atSecond(0) }),
    createStep(13, 'endpoint-0', 'component.answering'),
  ];
  t.strictSame(firstReport(records).statesOf('api'), ['down 1', 'up 13']);
});

t.test('the impact is unknown if history-0 was down, paused, out of disk or lost records', async (t) => {
  const crash = [createStep(0, 'etcd-raft-0', 'component.ended')];
  for (const { impact, statesOf, remedies } of [
    firstReport([createStep(0, 'history-0', 'component.ended')]),
    firstReport(pauseSteps('history-0')),
    firstReport(crash, [], { recordingSinceMs: atSecond(50) }),
    firstReport(crash, [], { notStoringSinceMs: atSecond(-1) }),
    firstReport(crash, [], {
      gaps: [{ source: 'apiserver-0', lane: 'steps', count: 9, timeMs: atSecond(50) }],
    }),
  ]) {
    t.match(impact, /^The impact on API clients is unknown\. Not fully observed: /);
    t.equal(statesOf('api')?.[0], 'not-observed 0');
    t.notMatch(remedies?.join(), 'start history-0');
  }
});

t.test('the report of a broken workload names its Service that never had a pod', async (t) => {
  const stuckStep = createStep(0, 'history-0', 'app.failing', {
    subject: 'deployment/default/db',
    title: 'db is stuck',
  });
  const emptyService = dbService({ endpoints: [{ timeMs: atSecond(-4), ready: 0 }], backends: [] });
  t.match(firstReport([stuckStep], emptyService).impact, 'Service db had no ready pod');
  t.notMatch(firstReport(apiOutage, emptyService).impact, 'Service db');
});

t.test('a second API stall is reported separately from the first recovery', async (t) => {
  t.match(
    firstReport([...faultSteps({ targets: ['etcd-raft-0'] }), ...apiStall(0, 1), ...apiStall(10, 14)]),
    {
      impact: 'API writes stalled for 1.0 s, and later for another 4.0 s.',
      outcome: 'recovered after 1.0 s, with a later relapse',
    },
  );
});

t.test('a timeline that is too long drops successful periods but keeps every outage', async (t) => {
  const connections = Array.from({ length: 45 }, (_, index) =>
    createTraffic(4 * index, 4 * index + 1, index % 2 === 0 ? { failed: 1 } : {}),
  ).flat();
  const intervals =
    firstReport(faultSteps({}).slice(0, 1), dbService({ connections })).effect.timelines[1]?.intervals ?? [];
  const stateAt = ({ fromMs }: ConnectionCount) =>
    intervals.findLast((interval) => interval.fromMs <= fromMs)?.state;
  t.ok(intervals.length <= 20);
  t.strictSame([...new Set(connections.filter(({ failed }) => failed > 0).map(stateAt))], ['down']);
});

t.test('with a full disk, the recovery is unknown, and the report suggests no restart', async (t) => {
  const { state, outcome, remedies } = firstReport([createStep(0, 'etcd-raft-0', 'component.ended')], [], {
    notStoringSinceMs: atSecond(-1),
  });
  t.strictSame([state, outcome], ['ongoing', 'unknown, because history-0 cannot store new steps']);
  t.strictSame(remedies, ['history-0 needs disk space. To see the current state, run: ./kubelab status']);
});

t.test('a Service with stalled sockets is degraded if a pod is unaffected, otherwise down', async (t) => {
  const samples = {
    connections: createTraffic(-5, 40),
    observations: createTraffic(0, 30, { method: 'sockets', failed: 1 }),
  };
  const impactWithPods = (...pods: string[]) =>
    firstReport(
      faultSteps({ pods: primaryBackend.pods }),
      dbService({ ...samples, backends: [{ ...primaryBackend, pods }] }),
    ).impact;
  t.match(impactWithPods('default/db-0'), /^Service db was down/);
  t.match(impactWithPods('default/db-0', 'default/db-1'), /^Service db was degraded/);
});

t.test('an outage that only a readiness probe has noticed gets a lower bound', async (t) => {
  const subject = 'service/default/db';
  const records = [
    createStep(0, 'node-1', 'pod.notReady', {
      subject: 'pod/default/db-0',
      probePassedMs: atSecond(-6),
      endsHere: true,
    }),
    createStep(0.1, 'history-0', 'app.failing', { subject }),
    createStep(19.1, 'history-0', 'app.recovered', { subject }),
  ];
  // The Service has one ready endpoint, except from second 0.1 to 19.1.
  const service = dbService({
    endpoints: [-100, 0.1, 19.1].map((second, index) => ({
      timeMs: atSecond(second),
      ready: (index + 1) % 2,
    })),
    backends: [
      primaryBackend,
      { timeMs: atSecond(0.1), pods: [], nodes: [] },
      { ...primaryBackend, timeMs: atSecond(19.1) },
    ],
    connections: createTraffic(-20, 0),
  });
  const { impact, effect } = firstReport(records, service);
  t.match(impact, /^Service db was down for at least 19\.0 s.* last passed a readiness probe 6\.1 s before/);
  t.strictSame(effect.services[0]?.possiblyDown, [{ fromMs: atSecond(-6), toMs: atSecond(0.1) }]);
  const earlierIncident = firstReport(
    [createStep(-15, 'etcd-raft-0', 'component.ended'), ...records],
    service,
  );
  t.strictSame(earlierIncident.statesOf(subject)?.slice(0, 3), ['up -15', 'not-observed -6', 'down 0']);
  t.match(
    earlierIncident.impact,
    'Service db had no ready pod for at least 19.0 s (not attributed to this incident).',
  );
});

t.test('a Service that waits for a missing scheduler belongs to the incident of the scheduler', async (t) => {
  const subject = 'service/default/db';
  const records = [
    ...['scheduler-0', 'scheduler-1'].flatMap((name) => [
      createStep(0, name, 'component.ended'),
      createStep(20, name, 'component.ready'),
    ]),
    createStep(6, 'history-0', 'app.failing', { subject, waitsFor: 'scheduler' }),
    createStep(21, 'history-0', 'app.recovered', { subject }),
  ];
  // The Service has one ready endpoint, except from second 6 to 21.
  const endpoints = [-100, 6, 21].map((second, index) => ({
    timeMs: atSecond(second),
    ready: (index + 1) % 2,
  }));
  t.equal(incidentReports(records, dbService({ endpoints })).length, 1);
  t.match(firstReport(records, dbService({ endpoints })).impact, 'Service db was down for 15.0 s');
});

t.test('an endpoint that was replaced does not explain a later outage', async (t) => {
  const causes = [{ kind: 'fault.injected', subject: 'fault/f1' }] as const;
  const endpoint = { subject: 'endpoint/default/db/db-0', causes };
  const loss = [
    ...faultSteps({ targets: ['scheduler-0'] }),
    createStep(1, 'controller-manager-0', 'endpoint.removed', endpoint),
    createStep(20, 'history-0', 'app.failing', { subject: 'service/default/db' }),
  ];
  t.equal(incidentReports(loss).length, 1);
  t.equal(
    incidentReports([...loss, createStep(5, 'controller-manager-0', 'endpoint.added', endpoint)]).length,
    2,
  );
});

t.test('an incident has not recovered in a gap between recurring stalls', async (t) => {
  const injection = faultSteps({ targets: ['etcd-raft-0'] }).slice(0, 1);
  const reportAt = (second: number, ...stalls: StepRecord[][]) => {
    const { state, recoveredMs } = firstReport([...injection, ...stalls.flat()], [], {
      nowMs: atSecond(second),
    });
    return [state, recoveredMs];
  };
  const stalls = [apiStall(0, 1.5), apiStall(2.5, 3), apiStall(4, 5)];
  t.strictSame(reportAt(3, apiStall(0, 1.5)), ['ongoing', undefined]);
  t.strictSame(reportAt(9, ...stalls), ['ongoing', undefined]);
  t.strictSame(reportAt(16, ...stalls), ['recovered', atSecond(5)]);
});

t.test('brief failures among successes are no total outage if a pod remained', async (t) => {
  const count = (from: number, to: number) => ({
    fromMs: atSecond(from),
    toMs: atSecond(to),
    succeeded: 6,
    failed: 0,
  });
  const mixed = { ...count(-0.2, 0.8), failed: 4, failedFromMs: atSecond(0.1), failedToMs: atSecond(0.5) };
  const impactWith = (pods: string[]) =>
    firstReport(
      faultSteps({ targets: ['node-1'] }),
      dbService({
        backends: [
          { ...primaryBackend, pods: ['default/db-0', 'default/db-1'] },
          { ...primaryBackend, timeMs: atSecond(0.4), pods },
        ],
        connections: [count(-1.2, -0.3), mixed, count(0.9, 1.8)],
      }),
    ).impact;
  t.match(impactWith(['default/db-1']), /Service db was degraded for 400 ms/);
  t.match(impactWith(['default/db-2']), /Service db was down for 400 ms/);
});
