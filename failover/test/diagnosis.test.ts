// Tests how a failed failover test case is diagnosed. Times are in seconds, and the fault starts at 10. A pod
// history such as `0 ready, 16, 71 ready` lists state changes: ready at 0, not ready at 16, ready again at
// 71.

import t from 'tap';
import {
  alwaysBusy,
  diagnoseFixture,
  type FailureFixture,
  failsBetween,
  makePod,
  makeWorkload,
  webEvents,
} from './evidence.js';
import { shopScope } from './shop-report.js';

const rolloutFailure = {
  fault: 'rolling-restart',
  rule: 'no-errors',
  targetPods: ['web-a', 'web-b'],
} as const;
const freezeFailure = { fault: 'freeze', rule: 'recovers' } as const;
const terminationHistory = (seconds: number, code = 0) =>
  `0 ready, 10 ready terminating, ${seconds} terminating exit=${code}`;
const rolloutPods = (seconds: number, code = 0) => [
  makePod('web-a', terminationHistory(seconds, code)),
  makePod('web-b'),
  makePod('web-c', '10.01 ready'),
];
const socketSample = (timeMs: number, ...ports: number[]) => ({
  timeMs,
  listening: ports,
  connected: [],
  stalled: [],
});
const bothWebPods = (history: string) => [makePod('web-a', history), makePod('web-b', history)];
const livenessProbe = { httpGet: { path: '/live', port: 8080 } };
const unreadyDuringFault = '0 ready, 16, 71 ready';
const frozenBackend = {
  ...freezeFailure,
  targetPods: ['api-c'],
  workloads: [makeWorkload('web'), makeWorkload('api', {}, { replicas: 1 })],
  pods: [...bothWebPods(unreadyDuringFault), makePod('api-c', unreadyDuringFault)],
  events: webEvents(12, 'Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 503'),
};
const livenessKills = [
  ...webEvents(12, 'Unhealthy', 'Liveness probe failed: HTTP probe failed with statuscode: 503'),
  ...webEvents(30, 'Killing', 'Container web failed liveness probe, will be restarted'),
];
const crashLog = {
  container: 'web',
  run: 'previous',
  lines: ['1970-01-01T00:00:12Z FATAL: stale lock file'],
} as const;
const restartedOnce: FailureFixture = {
  fault: 'crash',
  rule: 'recovers',
  pods: [makePod('web-a', '0 ready, 10.5 exit=137, 14 ready restarts=1'), makePod('web-b')],
};
/** Some operations succeed, some time out, and a server that gave up closes the connections of the others. */
const slowAndClosed = (seconds: number) =>
  seconds > 10
    ? [undefined, 'fail timeout', 'fail connection closed'][Math.round(seconds * 10) % 3]
    : undefined;
const crashLoop: FailureFixture = {
  fault: 'crash',
  rule: 'stays-up',
  pods: [
    makePod('web-a', '0 ready, 10.5 exit=137, 12 restarts=1 exit=1', { logs: [crashLog] }),
    makePod('web-b'),
  ],
};
/**
 * The client writes the current time as each value. Its final read lacks the values from `from` until the
 * fault.
 */
const losesWritesFrom = (from: number): FailureFixture => {
  const survivingValues = Array.from({ length: 999 }, (_, tick) => tick / 10).filter(
    (value) => value < from || value > 10,
  );
  return {
    fault: 'crash',
    rule: 'keeps-data',
    client: (seconds) => (seconds === 99.9 ? `read ${survivingValues.join(' ')}` : `ok write=${seconds}`),
  };
};

/**
 * Each case has the expected cause ids and the evidence, in which `rule` names the pass criterion that was
 * violated. A trailing `?` marks a cause that is reported as likely or unknown, rather than as observed.
 */
const cases: readonly (readonly [causes: string, scene: FailureFixture])[] = [
  [
    'no-shutdown-delay',
    {
      ...rolloutFailure,
      workloads: [makeWorkload('web', { lifecycle: {} })],
      pods: rolloutPods(10.3),
      client: failsBetween(10, 11),
    },
  ],
  [
    'requests-dropped',
    { ...rolloutFailure, pods: rolloutPods(15.3), client: failsBetween(14.9, 15.1, 'ms=6000 ECONNRESET') },
  ],
  [
    'grace-period-too-short',
    {
      ...rolloutFailure,
      workloads: [makeWorkload('web', {}, { spec: { containers: [], terminationGracePeriodSeconds: 3 } })],
      pods: rolloutPods(15.3, 137),
      client: failsBetween(14.9, 15.1, 'ms=6000 ECONNRESET'),
    },
  ],
  [
    'sidecar-exits-first?',
    {
      ...rolloutFailure,
      workloads: [makeWorkload('web', {}, { spec: { containers: [{ name: 'proxy' }] } })],
      pods: [makePod('web-a', terminationHistory(15.3)), makePod('web-b')],
      client: failsBetween(10.1, 11, 'status 503'),
    },
  ],
  [
    'connections-not-drained?',
    { ...rolloutFailure, pods: rolloutPods(15.3), client: failsBetween(14.9, 15.1, 'ECONNRESET') },
  ],
  [
    'ready-too-early?',
    { ...rolloutFailure, pods: rolloutPods(15.3), client: failsBetween(10.5, 18, 'status 503', 2) },
  ],
  [
    // Each error is close to a deletion or an exit, but the first ones came before any pod got SIGTERM.
    'ready-too-early?',
    {
      ...rolloutFailure,
      pods: [
        ...rolloutPods(15.2),
        makePod('web-d', '0 ready, 13 ready terminating, 18.2 terminating exit=0'),
        makePod('web-e', '13 ready'),
      ],
      client: failsBetween(10.1, 17, 'status 503'),
    },
  ],
  [
    'no-readiness-probe',
    {
      ...rolloutFailure,
      workloads: [makeWorkload('web', { readinessProbe: undefined })],
      pods: [
        makePod('web-a'),
        makePod('web-c', '11 ready', { sockets: [socketSample(11_500), socketSample(15_500, 8080)] }),
      ],
      client: failsBetween(11, 14),
    },
  ],
  [
    'no-readiness-probe',
    {
      ...freezeFailure,
      workloads: [makeWorkload('web', { readinessProbe: undefined })],
      client: failsBetween(10, 70, 'timeout', 2),
    },
  ],
  [
    'probe-misses-hang',
    {
      ...freezeFailure,
      workloads: [makeWorkload('web', { readinessProbe: { tcpSocket: { port: 8080 } } })],
      client: failsBetween(10, 70, 'timeout', 2),
    },
  ],
  [
    'probe-too-slow',
    {
      ...freezeFailure,
      workloads: [makeWorkload('web', { readinessProbe: { ...livenessProbe, periodSeconds: 60 } })],
      client: failsBetween(10, 70, 'timeout', 2),
    },
  ],
  [
    'rollout-stops-all',
    {
      ...rolloutFailure,
      workloads: [makeWorkload('web', {}, { strategy: { type: 'Recreate' } })],
      pods: [...bothWebPods(terminationHistory(15.3)), makePod('web-c', '16, 20 ready')],
      client: failsBetween(15, 21),
    },
  ],
  [
    'no-room-to-surge',
    {
      ...rolloutFailure,
      rule: 'completes',
      pods: [...bothWebPods('0 ready'), makePod('web-c', '11 pending')],
    },
  ],
  [
    'budget-blocks-drain',
    {
      fault: 'drain',
      rule: 'completes',
      budgets: [
        {
          kind: 'PodDisruptionBudget',
          namespace: 'default',
          name: 'web',
          spec: { minAvailable: '90%', selector: {} },
          disruptionsAllowed: 0,
        },
      ],
    },
  ],
  [
    'replicas-on-one-node?',
    {
      fault: 'power-off',
      rule: 'recovers',
      pods: [makePod('web-a'), makePod('web-b', '0 ready', { node: 'node-a' })],
      client: failsBetween(10, 70),
    },
  ],
  // The same probe failures mean different things, depending on whether requests needed the backend.
  ['single-replica', { ...frozenBackend, client: failsBetween(10, 72) }],
  ['readiness-checks-dependency', { ...frozenBackend, client: failsBetween(16.5, 72) }],
  [
    'liveness-checks-dependency',
    {
      fault: 'api-outage',
      rule: 'no-errors',
      targetPods: [],
      workloads: [makeWorkload('web', { livenessProbe })],
      pods: bothWebPods('0 ready, 72 ready restarts=1'),
      events: livenessKills.map((event) => ({ ...event, timeMs: 75_000 })),
      client: failsBetween(40, 44),
    },
  ],
  [
    'liveness-checks-dependency',
    {
      ...frozenBackend,
      workloads: [makeWorkload('web', { livenessProbe }), makeWorkload('api', {}, { replicas: 1 })],
      pods: [
        ...bothWebPods('0 ready, 35 restarts=1, 71 ready restarts=2'),
        makePod('api-c', unreadyDuringFault),
      ],
      events: livenessKills,
      client: failsBetween(35, 72),
    },
  ],
  // If the Events were lost, the same causes are still found, but with less certainty.
  ['readiness-checks-dependency?', { ...frozenBackend, events: [], client: failsBetween(16.5, 72) }],
  [
    'liveness-checks-dependency?',
    {
      fault: 'api-outage',
      rule: 'no-errors',
      targetPods: [],
      workloads: [makeWorkload('web', { livenessProbe })],
      pods: bothWebPods('0 ready, 72 ready restarts=1 exit=0'),
      client: failsBetween(40, 44),
    },
  ],
  ['crash-loop', crashLoop],
  [
    'stuck-after-restart',
    {
      ...crashLoop,
      pods: [
        makePod('web-a', '0 ready, 11 ready restarts=1', {
          sockets: [socketSample(0, 8080), socketSample(12_000)],
        }),
      ],
    },
  ],
  ['no-timeout?', { ...freezeFailure, client: (seconds) => (seconds > 10 && seconds < 70 ? '' : undefined) }],
  ['no-reconnect?', { ...restartedOnce, client: failsBetween(10, 100, 'closed') }],
  ['no-reconnect?', { ...restartedOnce, client: slowAndClosed }],
  // The only replica is back after 10 s, which a crash allows.
  [
    'no-reconnect?',
    {
      ...restartedOnce,
      workloads: [makeWorkload('web', {}, { replicas: 1 })],
      pods: [makePod('web-a', '0 ready, 10.5 exit=137, 20 ready restarts=1')],
      client: failsBetween(10, 100, 'closed'),
    },
  ],
  // Overload explains closed connections only together with timeouts.
  ['no-reconnect?', { ...restartedOnce, busyPeriods: alwaysBusy, client: failsBetween(10, 100, 'closed') }],
  ['overload?', { ...restartedOnce, busyPeriods: alwaysBusy, client: slowAndClosed }],
  [
    'needs-api?',
    { fault: 'api-outage', rule: 'no-errors', targetPods: [], client: failsBetween(10, 70, 'status 500') },
  ],
  ['acknowledged-too-early?', losesWritesFrom(8)],
  ['data-not-replicated?', losesWritesFrom(0)],
  ['data-not-persistent', { ...losesWritesFrom(0), workloads: [makeWorkload('web', {}, { replicas: 1 })] }],
  [
    'overload?',
    {
      ...rolloutFailure,
      pods: rolloutPods(15.3),
      busyPeriods: alwaysBusy,
      client: failsBetween(11, 40, 'timeout', 2),
    },
  ],
  [
    'single-replica overload?',
    { ...frozenBackend, busyPeriods: alwaysBusy, client: failsBetween(10, 100, 'timeout') },
  ],
  // Risky settings are not blamed if the timing of the errors does not match them.
  [
    'unknown?',
    {
      ...rolloutFailure,
      workloads: [makeWorkload('web', { lifecycle: {}, readinessProbe: undefined })],
      pods: rolloutPods(10.3),
      client: failsBetween(50, 51),
    },
  ],
  ['undecided?', { ...freezeFailure, rule: 'undecided' }],
];

t.test('each set of evidence is diagnosed with the expected cause', async (t) => {
  for (const [expectedCauses, failure] of cases) {
    const causes = diagnoseFixture(failure).causes?.map(({ id, certainty }) =>
      certainty === 'observed' ? id : `${id}?`,
    );
    t.equal(causes?.join(' '), expectedCauses, `${failure.fault}: ${expectedCauses}`);
  }
});

t.test("the evidence quotes the pod's log, and says when the lost writes were made", async (t) => {
  t.match(diagnoseFixture(crashLoop).causes?.[0]?.evidence, 'web-a logged "FATAL: stale lock file"');
  t.match(diagnoseFixture(losesWritesFrom(8)).causes?.[0]?.evidence, 'between 2.0 s before and 0 ms before');
});

t.test('a workload that may hold state gets no suggestion to add replicas', async (t) => {
  const statefulWorkloads = [
    makeWorkload('web', { image: 'redis:7' }),
    makeWorkload('web', {}, { kind: 'StatefulSet' }),
    ...['persistentVolumeClaim', 'hostPath', 'emptyDir'].map((type) =>
      makeWorkload('web', {}, { mounts: [{ type, path: '/srv' }] }),
    ),
  ];
  for (const statefulWorkload of statefulWorkloads) {
    const pods = [makePod('web-a', unreadyDuringFault, { owner: statefulWorkload })];
    const { causes } = diagnoseFixture({
      ...freezeFailure,
      workloads: [{ ...statefulWorkload, replicas: 1 }],
      pods,
      client: failsBetween(10, 70),
    });
    t.strictSame(
      causes?.map(({ id, changes }) => [id, changes]),
      [['single-replica', []]],
    );
  }
});

t.test('a pause of the built-in probe is not a missing timeout', async (t) => {
  const client = (seconds: number) =>
    seconds > 25 && seconds < 70 ? '' : failsBetween(10, 20, 'timeout')?.(seconds);
  const idsFor = (probed: string) =>
    diagnoseFixture({ ...freezeFailure, client, view: { scope: { ...shopScope, probed: [probed] } } })
      .causes?.map(({ id }) => id)
      .join();
  t.match(idsFor('your own client'), /no-timeout/);
  t.notMatch(idsFor('GET http://web/'), /no-timeout/);
});

t.test("lost writes are attributed to a node's store, with the store's own settings", async (t) => {
  const { causes } = diagnoseFixture({
    ...losesWritesFrom(0),
    targetPods: ['web-a', 'redis-a'],
    workloads: [
      makeWorkload('web'),
      makeWorkload('redis', {}, { replicas: 1, mounts: [{ path: '/data', type: 'persistentVolumeClaim' }] }),
    ],
    pods: [makePod('web-a'), makePod('web-b'), makePod('redis-a')],
  });
  t.match(causes, [{ id: 'data-not-persistent', workload: { name: 'redis' }, advice: /appendonly yes/ }]);
});

t.test('errors on a busy machine get no patch from a cause that is only likely', async (t) => {
  const fixture = {
    ...rolloutFailure,
    pods: rolloutPods(15.3),
    workloads: [makeWorkload('web', { readinessProbe: undefined })],
    client: failsBetween(10.5, 18, 'status 503', 2),
  };
  const summarize = (busyPeriods: typeof alwaysBusy) =>
    diagnoseFixture({ ...fixture, busyPeriods }).causes?.map(({ id, changes, mayBeFromLoad }) => [
      id,
      changes.length,
      mayBeFromLoad,
    ]);
  t.strictSame(summarize([]), [['no-readiness-probe', 1, undefined]]);
  t.strictSame(summarize(alwaysBusy), [['no-readiness-probe', 0, true]]);
});

t.test('a late socket sample does not contradict a probe that has connected to the port', async (t) => {
  const sockets = [socketSample(10_000), socketSample(17_000, 8080)];
  const pods = rolloutPods(15.3).map((pod) => ({ ...pod, sockets }));
  const { causes = [] } = diagnoseFixture({
    ...rolloutFailure,
    pods,
    client: failsBetween(10.5, 18, 'status 503', 2),
  });
  t.strictSame(
    causes.map(({ id, certainty }) => [id, certainty]),
    [['ready-too-early', 'likely']],
  );
});
