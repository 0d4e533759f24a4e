// Tests the numbers of failed and abandoned API requests in reports. Times are in seconds.

import { outcomeText } from '@kubelab/history/incident-text';
import type { Incident, IncidentResponse } from '@kubelab/history/incidents';
import { violatedInvariants } from '@kubelab/history/invariants';
import type { StepRecord } from '@kubelab/telemetry';
import type { CountKey, CountPeriod } from '@kubelab/telemetry/counts';
import { createMessageRecord, labelMessage } from '@kubelab/telemetry/messages';
import t from 'tap';
import { withApiErrors } from '../src/incidents/report/incident.js';
import { apiStall, atSecond, components, createStep, incidentReports } from './evidence.js';
import { createRunner, createSimulatedHistory } from './simulated-history.js';

type CountedError = readonly [second: number, key: Partial<CountKey>];

const response = (outcome: string, to = 'client') => ({ from: 'apiserver-0', to, outcome });
const abandoned = { from: 'client', to: 'apiserver-0', outcome: 'unanswered' };
const outage = (name: string, from: number, to: number) => [
  createStep(from, name, 'component.ended'),
  createStep(to, name, 'component.ready'),
];

async function reportsOf(records: readonly StepRecord[], errors: readonly CountedError[], now = 200) {
  const nowMs = atSecond(now);
  const incidents = incidentReports(
    records.filter(({ timeMs }) => timeMs <= nowMs),
    [],
    { nowMs },
  );
  const row = { scope: 'cluster', from: '', to: '', kind: '', outcome: '', messages: 1, bytes: 0 } as const;
  const readCounts = async ({ sinceMs, untilMs }: CountPeriod) =>
    errors
      .filter(([second]) => sinceMs <= atSecond(second) && atSecond(second) < untilMs)
      .map(([second, key]) => {
        const step = { timeMs: atSecond(second), messages: 1, bytes: 0, errors: 1 };
        return { ...row, errors: 1, steps: [step], ...key };
      });
  return Promise.all(incidents.map((incident) => withApiErrors(incident, { incidents, readCounts, nowMs })));
}

async function effectsOf(records: readonly StepRecord[], errors: readonly CountedError[]) {
  return (await reportsOf(records, errors)).map(({ effect }) => effect);
}

/** An injected fault that lasts from second 0 to 18. */
const fault = (targets: string[]) => [
  createStep(0, 'chaos-0', 'fault.injected', { subject: 'fault/f1', targets }),
  createStep(18, 'chaos-0', 'fault.healed', { subject: 'fault/f1' }),
];
const pause = [
  createStep(0, 'apiserver-0', 'component.silent'),
  ...apiStall(0, 18, ['apiserver-0']),
  createStep(18, 'apiserver-0', 'component.answering'),
];

t.test("only the errors that clients met in the incident's period count", async (t) => {
  const [effect] = await effectsOf(
    [...outage('etcd-raft-0', 0, 50), ...apiStall(0.1, 2)],
    [
      [1, response('504')],
      [1, response('429')],
      [1, { scope: 'service', from: 'endpoint-0', outcome: 'refused' }],
      [4, abandoned],
      [1, response('409')],
      [1, response('broken')],
      [1, response('504', 'scheduler-0')],
      [1, { scope: 'service', from: 'kube-proxy-1', outcome: 'refused' }],
      [-1, abandoned],
      [30, abandoned],
    ],
  );
  t.strictSame(effect?.apiErrors, { failed: 3, abandoned: 1 });
  t.equal(effect?.impact[1], 'At least 3 API requests failed, and clients gave up on 1 more.');
});

t.test('the errors of a lost quorum stay with it, whatever else fails meanwhile', async (t) => {
  const effects = await effectsOf(
    [
      ...outage('etcd-raft-0', 0, 40),
      ...outage('etcd-raft-1', 4, 30),
      ...outage('apiserver-1', 15, 20),
      ...outage('scheduler-1', 32, 35),
      ...apiStall(0.1, 0.3),
      ...apiStall(4.1, 30),
    ],
    [0, 5, 10, 16, 25, 33].map((second) => [second, abandoned]),
  );
  t.strictSame(
    effects.map(({ apiErrors }) => apiErrors?.abandoned),
    [1, 5, undefined, undefined],
  );
});

t.test('the errors of a paused apiserver stay with it, except in a stall of the whole API', async (t) => {
  const effects = await effectsOf(
    [...pause, ...outage('etcd-raft-2', 2, 30), ...apiStall(2.1, 2.5, ['apiserver-1'])],
    [2, 5, 6, 18].map((second) => [second, abandoned]),
  );
  t.strictSame(
    effects.map(({ apiErrors }) => apiErrors?.abandoned),
    [3, 1],
  );
});

t.test('an incident has not recovered while clients get errors from a stalled apiserver', async (t) => {
  const records = [...fault(['apiserver-0']), ...apiStall(0.5, 1.5), ...apiStall(1.6, 19, ['apiserver-0'])];
  const errors = [4, 12, 16, 25].map((second) => [second, response('504')] as const);
  t.equal((await reportsOf(records, []))[0]?.recoveredMs, atSecond(1.5));
  const [during] = await reportsOf(records, errors, 11);
  t.strictSame([during?.state, during?.recoveredMs], ['ongoing', undefined]);
  const [after] = await reportsOf(records, errors);
  t.equal(after?.recoveredMs, atSecond(17), 'an error after the stall does not postpone the recovery');
  t.equal(after?.effect.impact[1], 'At least 4 API requests failed. The last error occurred after 17.0 s.');
});

t.test('counted errors replace an unknown impact', async (t) => {
  const [report] = await reportsOf(
    fault([]),
    [0, 9, 17].map((second) => [second, response('500')]),
  );
  t.strictSame(report?.effect.impact, [
    'At least 3 API requests failed. The last error occurred after 18.0 s.',
  ]);
  t.equal(report?.recoveredMs, atSecond(18));
});

t.test('the errors that an apiserver counts when it resumes do not date the recovery', async (t) => {
  const timeout = { scope: 'service', from: 'endpoint-0', outcome: 'timeout' } as const;
  const [report] = await reportsOf(pause, [
    [4, timeout],
    [18, abandoned],
  ]);
  t.strictSame(report?.effect.apiErrors, { failed: 1, abandoned: 1 });
  t.equal(report?.recoveredMs, atSecond(5));
});

t.test("a paused apiserver does not explain another apiserver's brief stall", async (t) => {
  const [report] = await reportsOf([...pause, ...apiStall(9.6, 10, ['apiserver-1'])], []);
  t.strictSame(report?.effect.noWrites, []);
  t.match(report?.effect.impact[0], /^API writes stalled through apiserver-0 for 18\.0 s/);
});

t.test('history-0 adds the counts that an apiserver reports after the incident', async (t) => {
  const history = createSimulatedHistory(['apiserver-0', 'etcd-raft-0']);
  const { simulation } = history;
  const run = createRunner(simulation);
  const { messages } = await run(history.startSource('apiserver-0'));
  await run(history.startSource('etcd-raft-0'));
  await run(history.startHistory());
  await simulation.run({ untilMs: 60_000 });
  simulation.crash('etcd-raft-0');
  await simulation.run({ untilMs: 63_000 });
  const read = async () =>
    (await run(history.queryHistory<IncidentResponse>('incident', { id: 'last' }))).effect;
  t.equal((await read()).apiErrors, undefined);
  const envelope = { direction: 'receive', role: 'abandoned', bytes: 0, trace: undefined } as const;
  const subject = labelMessage({ method: 'test.write' });
  messages.record(createMessageRecord(subject, { ...envelope, ...abandoned, timeMs: messages.nowMs() }));
  await simulation.run({ untilMs: 66_000 });
  t.strictSame((await read()).apiErrors, { failed: 0, abandoned: 1 });
});

t.test('requests whose responses a fault drops have failed', async (t) => {
  const errors = [0, 4, 8].map((second) => [second, { ...abandoned, outcome: 'dropped' }] as const);
  const [report] = await reportsOf(fault([]), errors, 10);
  t.strictSame([report?.state, report?.effect.impact], ['ongoing', ['At least 3 API requests failed.']]);
});

t.test("an outage begins with one apiserver's stall if clients met errors", async (t) => {
  const records = [
    ...fault(['apiserver-0', 'etcd-raft-0']),
    ...apiStall(0.1, 19, ['apiserver-0']),
    ...apiStall(3.7, 4, ['apiserver-1']),
    createStep(5, 'apiserver-0', 'api.hung', { subject: 'api/apiserver-0/writes', untilMs: atSecond(15) }),
  ];
  const [report] = await reportsOf(records, [[2, response('504')]]);
  t.match(report && outcomeText({ id: 1, ...report }), /^recovered after (at least )?4\.0 s$/);
  t.notMatch(
    report?.effect.caveats.join(),
    /stayed slow/,
    'the slow requests belong to the stalled apiserver',
  );
});

const apiTimelineOf = (report: Pick<Incident, 'effect'> | undefined) =>
  report?.effect.timelines[0]?.intervals.map(
    ({ state, isPartial, fromMs }) => `${(fromMs - atSecond(0)) / 1_000} ${isPartial ? 'partial' : state}`,
  );

t.test('requests that time out on a slow link are in the timeline, and delay the recovery', async (t) => {
  const records = [...fault(['apiserver-0', 'apiserver-1', 'etcd-raft-0']), ...apiStall(0, 0.7)];
  const errors = Array.from({ length: 15 }, (_, index) => [3 + index, abandoned] as const);
  const [report] = await reportsOf(records, errors);
  t.strictSame(apiTimelineOf(report), ['0 down', '0.7 up', '3 partial', '18 up']);
  t.strictSame(report && violatedInvariants(report), []);
  t.strictSame([report?.effect.apiErrors?.abandoned, report?.recoveredMs], [15, atSecond(18)]);
  const [election] = await reportsOf(records, [[1, abandoned]]);
  t.strictSame(apiTimelineOf(election), ['0 down', '0.7 up'], 'the errors of a stall do not prolong it');
});

t.test('on a slow link, the outage lasts until requests are fast again', async (t) => {
  const slowWrites = [0, 2, 4, 6, 8, 10, 12, 14, 16].map((second) =>
    createStep(second, 'apiserver-0', 'api.hung', {
      subject: 'api/apiserver-0/writes',
      untilMs: atSecond(second + 2),
    }),
  );
  const records = [...fault(['apiserver-0', 'apiserver-1', 'etcd-raft-0']), ...apiStall(0, 2), ...slowWrites];
  const [report] = await reportsOf(records, []);
  t.equal(report?.effect.impact[0], 'API requests were stalled or slow for 18.0 s.');
  t.equal(report?.recoveredMs, atSecond(18));
  t.equal((await reportsOf(records, [], 13))[0]?.state, 'ongoing');
  const [justEnded] = await reportsOf(records, [], 20);
  t.strictSame(
    justEnded?.effect.slow?.map(({ toMs, lastSeenMs }) => [toMs, lastSeenMs]),
    [[undefined, atSecond(18)]],
  );
});

t.test(
  'a report says that nobody has counted what failed at the endpoint or the load balancer',
  async (t) => {
    const impactOf = (name: string) =>
      incidentReports(outage(name, 0, 10), [], { components: [...components, 'load-balancer-0'] })[0]?.effect
        .impact[1];
    t.equal(impactOf('endpoint-0'), 'An unknown number of API requests could not be served.');
    t.equal(
      impactOf('load-balancer-0'),
      'An unknown number of connections to published Services could not be served.',
    );
  },
);

t.test('conflicts count as failures only during a fault on requests', async (t) => {
  const conflicts = [[5, response('409')] as const];
  t.strictSame((await effectsOf(fault([]), conflicts))[0]?.apiErrors, { failed: 1, abandoned: 0 });
  t.equal(
    (await effectsOf([...fault(['etcd-raft-0']), ...apiStall(0, 1)], conflicts))[0]?.apiErrors,
    undefined,
  );
});

t.test('a report does not imply success for traffic that it cannot measure', async (t) => {
  t.equal(incidentReports(fault(['dns-0']))[0]?.effect.impact[0], 'The impact on DNS queries is unknown.');
  const connections = Array.from({ length: 60 }, (_, second) => ({
    fromMs: atSecond(second),
    toMs: atSecond(second + 0.9),
    succeeded: 2,
    failed: 0,
  }));
  const waits = [10, 14, 18].map((second) =>
    createStep(second, 'kube-proxy-1', 'machine.overloaded', {
      untilMs: atSecond(second + 2),
      cpuLimit: 0.01,
    }),
  );
  const endpoints = [{ timeMs: atSecond(0), ready: 2 }];
  const [report] = incidentReports(waits, [{ service: 'default/web', endpoints, connections }]);
  t.match(report?.effect.impact.join(' '), /Service web: .*the impact on clients is unknown/);
});
