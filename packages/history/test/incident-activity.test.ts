import t from 'tap';
import type { OutageInterval } from '../src/availability.js';
import { activityOf, downServicesOf } from '../src/incident-activity.js';
import type { Incident } from '../src/incidents.js';
import { buildIncident, startMs } from './incidents.js';

const linesOf = (...incidents: Incident[]) =>
  activityOf(incidents)
    .reverse()
    .map(({ atMs, name, text }) => `${atMs - startMs} ${name} ${text}`);

const period = (fromMs: number, toMs?: number) => ({
  fromMs: startMs + fromMs,
  toMs: toMs === undefined ? undefined : startMs + toMs,
});

function withOutage(down: OutageInterval[], degraded: OutageInterval[] = []): Incident {
  const incident = buildIncident([]);
  const impact = { service: 'default/web', down, degraded, noPod: [], failing: [], failed: 0, succeeded: 0 };
  return { ...incident, effect: { ...incident.effect, services: [impact] } };
}

t.test('a failure and its election have the times of the report', async (t) => {
  const incident = buildIncident(
    [
      {
        atMs: 20,
        instance: 'etcd-raft-2',
        kind: 'component.ended',
        subject: 'component/etcd-raft-2',
        text: '',
      },
      { atMs: 260, instance: 'etcd-raft-1', kind: 'raft.elected', subject: 'term/3', text: '' },
    ],
    { downtimes: [{ component: 'etcd-raft-2', ...period(0, 1_300) }] },
  );
  t.strictSame(linesOf(incident), [
    '0 etcd-raft-2 is down',
    '260 etcd-raft-1 is the new leader in term 3',
    '1300 etcd-raft-2 is back after 1.3 s',
  ]);
});

t.test('a healed pause stays listed, unlike an overload that no client noticed', async (t) => {
  const downtimes = [{ component: 'dns-1', ...period(0, 9_000) }];
  t.strictSame(linesOf(buildIncident([], { downtimes, origin: 'failure' })), [
    '0 dns-1 is not responding',
    '9000 dns-1 is back after 9.0 s',
  ]);
  t.strictSame(linesOf(buildIncident([], { downtimes, origin: 'overload' })), []);
});

t.test('an incident without a failed component is listed by its title', async (t) => {
  t.strictSame(linesOf(buildIncident([], { title: 'fault f1', repairedMs: startMs + 5 })), [
    '0 Incident 7: fault f1',
    '5 Incident 7 is resolved',
  ]);
});

t.test('each outage of a Service has its own duration', async (t) => {
  const incidents = [
    withOutage([period(1_200, 15_900)], [period(0, 1_200)]),
    withOutage([period(20_000, 30_000)]),
    withOutage([period(30_000, 31_000)]),
  ];
  t.strictSame(
    linesOf(...incidents).filter((line) => line.includes('Service')),
    [
      '1200 Service web is down',
      '15900 Service web is back after 14.7 s down, 1.2 s degraded',
      '20000 Service web is down',
      '31000 Service web is back after 11.0 s',
    ],
  );
});

t.test('a Service is down while its outage is open', async (t) => {
  t.strictSame(downServicesOf([withOutage([period(0)])]), ['default/web']);
  t.strictSame(downServicesOf([withOutage([period(0, 5)], [period(5)])]), []);
  t.strictSame(downServicesOf([{ ...withOutage([period(0)]), isStale: true }]), []);
});

t.test('nothing is called over while the incident still doubts it', async (t) => {
  const ongoing = { ...withOutage([period(0, 180)]), state: 'ongoing', repairedMs: startMs + 180 } as const;
  t.strictSame(linesOf(ongoing), ['0 Incident 7: node-1 ended', '0 Service web is down']);
  const services = ongoing.effect.services.map((impact) => ({ ...impact, isRecoveryObserved: true }));
  t.equal(
    linesOf({ ...ongoing, effect: { ...ongoing.effect, services } }).at(-1),
    '180 Service web is back after 180 ms',
  );
});

t.test('an instant of degradation at the edge of an outage is left out', async (t) => {
  const lines = linesOf(withOutage([period(1, 5_001)], [period(0, 1)]));
  t.equal(lines.at(-1), '5001 Service web is back after 5.0 s');
});
