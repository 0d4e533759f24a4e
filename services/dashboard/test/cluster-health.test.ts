// Tests the verdict that the dashboard shares with `kubelab status`, and the outages that it displays.

import type { IncidentImpact } from '@kubelab/history/availability';
import type { IncidentSummary } from '@kubelab/history/incidents';
import { gatewayOutageOf, serviceOutagesOf } from '@kubelab/history/open-outages';
import t from 'tap';
import { buildCard } from '../page/src/model/cards.js';
import { clusterHealthOf, type PolledComponent } from '../page/src/model/cluster-health.js';
import { unreportedFailures } from '../page/src/model/open-outages.js';

const nowMs = 100_000;
const ago = (fromSeconds: number, toSeconds?: number) => ({
  fromMs: nowMs - fromSeconds * 1_000,
  toMs: toSeconds === undefined ? undefined : nowMs - toSeconds * 1_000,
});

function statesWith(changes: Record<string, Partial<PolledComponent>> = {}): PolledComponent[] {
  const roles = {
    'etcd-raft-0': 'leader',
    'apiserver-0': 'serving',
    'apiserver-1': 'serving',
    'dns-0': 'serving',
    'history-0': 'serving',
  };
  return Object.entries(roles).map(([name, role]) => ({
    name,
    role,
    component: name.slice(0, -2),
    state: 'running',
    ready: true,
    ...changes[name],
  }));
}

function incidentWith(
  effect: Partial<IncidentImpact>,
  fields: Partial<IncidentSummary> = {},
): IncidentSummary {
  const lists = { noWrites: [], noReads: [], unmeasured: [], servers: [], services: [], timelines: [] };
  return {
    ...{ id: 6, title: 'fault f3', state: 'recovered', startMs: 0, lastMs: 0, stepCount: 1 },
    ...{ open: [], subjects: [], remedies: [], notes: [], down: [], downtimes: [] },
    effect: { failure: '', impact: [], caveats: [], ...lists, ...effect },
    ...fields,
  };
}

const healthWith = (incident: IncidentSummary, ageMs = 0) =>
  clusterHealthOf(statesWith(), true, {
    incidents: [incident],
    freshness: { asOfMs: nowMs, ageMs, incomplete: [] },
  });

t.test('a leader that cannot commit stalls the writes, even beside a busy component', async (t) => {
  const states = statesWith({
    'etcd-raft-0': { state: 'starting', ready: false },
    'dns-0': { state: 'silent', ready: false, role: '', isShortOfCpu: true },
  });
  const verdict = clusterHealthOf(states, true, undefined);
  t.match(verdict.text, /^is not serving: writes are stalled at the etcd leader, etcd-raft-0; .* busy$/);
  t.strictSame(clusterHealthOf(states, false, undefined), verdict, 'also after reads have begun to stall');
  const members = [{ name: 'etcd-raft-0', status: { role: 'leader', term: 3, leader: 'etcd-raft-0' } }];
  t.strictSame(
    states
      .slice(0, 2)
      .map((state) => buildCard(state.name, { ...state, restarts: 0 }, members, verdict).statusText),
    ['leader · not ready', 'writes stall'],
  );
});

t.test('recent stalls degrade a cluster whose components are all ready', async (t) => {
  const slowDisk = { noWrites: [ago(12, 8), ago(7.9, 4), ago(3.9, 0.5)] };
  t.has(healthWith(incidentWith(slowDisk)), {
    health: 'degraded',
    text: 'is degraded: writes stalled for 9.3 s of the last 10 s (incident 6)',
  });
  t.has(healthWith(incidentWith({ servers: [{ server: 'apiserver-0', ...ago(4) }] })), {
    text: 'is degraded: writes through apiserver-0 stalled for 4.0 s of the last 10 s (incident 6)',
    stalledServers: ['apiserver-0'],
  });
  t.equal(healthWith(incidentWith({ noWrites: [ago(11)] })).health, 'notServing');
  t.equal(
    healthWith(incidentWith({ noWrites: [ago(8, 7.3), ago(3, 2.5)] })).health,
    'degraded',
    'a lossy link',
  );
  const apiErrors = { failed: 90, abandoned: 0 };
  const failing = incidentWith({ noWrites: [ago(9, 8.5)], apiErrors }, { state: 'ongoing' });
  t.match(healthWith(failing).text, 'is degraded: at least 90 API requests failed');
  const harmless = {
    'an election': healthWith(incidentWith({ noWrites: [ago(3, 1)], apiErrors })),
    'an old stall': healthWith(incidentWith({ noWrites: [ago(60, 20)] })),
    'a resolved incident': healthWith(incidentWith(slowDisk, { state: 'resolved' })),
    'a busy machine': healthWith(incidentWith(slowDisk, { origin: 'overload' })),
  };
  for (const [name, { text }] of Object.entries(harmless)) t.equal(text, 'is ready', name);
});

t.test('a Service that fails because of a fault degrades the cluster', async (t) => {
  const impact = { down: [], degraded: [], noPod: [], failing: [], failed: 0, succeeded: 0 };
  const services = [
    { ...impact, service: 'default/web', degraded: [ago(5)] },
    { ...impact, service: 'shop/db', down: [ago(5)] },
  ];
  const healthOf = (fields: Partial<IncidentSummary>) =>
    healthWith(incidentWith({ services }, { state: 'ongoing', ...fields }));
  t.has(healthOf({ faultPeriods: [ago(6)] }), {
    health: 'degraded',
    text: 'is degraded: Service shop/db is down, some connections to Service default/web fail (incident 6)',
    incident: 6,
  });
  const outage = incidentWith({ services }, { faultPeriods: [ago(6)] });
  t.match(healthWith(outage, 4_000).text, /shop\/db was down, .* failed/, 'it may have ended since');
  const restart = { downtimes: [{ component: 'node-1', ...ago(20, 5) }] };
  t.equal(healthOf(restart).health, 'degraded', 'pods start again after their node');
  t.equal(healthOf({}).text, 'is ready', "an application's own failure");
  t.equal(healthOf({ faultPeriods: [ago(90, 31)] }).text, 'is ready', 'an application that does not recover');
  const timelines = [
    { target: 'load-balancer', intervals: [{ ...ago(5), state: 'down', evidence: [] }] },
  ] as const;
  t.match(
    healthWith(incidentWith({ timelines }, { downtimes: [{ component: 'load-balancer-0', ...ago(5) }] }))
      .text,
    'published Services are unreachable',
  );
});

t.test('a cluster is not ready while evidence is missing', async (t) => {
  const faultSince = (seconds: number) => incidentWith({}, { faultPeriods: [ago(seconds)] });
  t.strictSame(healthWith(faultSince(3)), {
    health: 'degraded',
    text: 'may be degraded: the effect of incident 6 on clients is not measured yet',
  });
  t.equal(healthWith(faultSince(11)).text, 'is ready', 'a fault that has proved harmless');
  t.match(healthWith(faultSince(11), 11_000).text, /^may be degraded: .* for the last 11/);
  t.match(clusterHealthOf(statesWith(), true, undefined).text, /^may be degraded: .* did not respond/);
  t.match(clusterHealthOf(statesWith(), false, undefined).text, /^is degraded: no apiserver completed/);
});

t.test('slow requests and a CPU limit degrade the cluster', async (t) => {
  const throttled = statesWith({ 'apiserver-0': { isThrottled: true } });
  t.match(clusterHealthOf(throttled, true, undefined).text, 'is degraded: a CPU limit throttles apiserver-0');
  const downtimes = [{ component: 'apiserver-0', isThrottled: true, ...ago(15) }] as const;
  t.equal(healthWith(incidentWith({}, { downtimes })).text, 'is ready', 'the limit has been removed');
  t.has(healthWith(incidentWith({ noWrites: [ago(12, 9), ago(5, 4.5)], slow: [ago(9, 5), ago(4.5)] })), {
    health: 'degraded',
    text: 'is degraded: API requests were stalled or slow for 10.0 s of the last 10 s (incident 6)',
  });
});

t.test('the continuing outages of Services and of the load balancer are found', async (t) => {
  const impact = { down: [], degraded: [], noPod: [], failing: [], failed: 0, succeeded: 0 };
  const incident = incidentWith({
    services: [
      { ...impact, service: 'a', down: [ago(9, 5)], degraded: [ago(5)] },
      { ...impact, service: 'b', down: [ago(5)] },
      { ...impact, service: 'c', degraded: [ago(9, 5)] },
    ],
    timelines: [
      { target: 'load-balancer', intervals: [{ ...ago(5), state: 'down', evidence: [] }] },
      { target: 'dns', intervals: [{ ...ago(5, 1), state: 'down', evidence: [] }] },
    ],
  });
  t.strictSame(Object.fromEntries(serviceOutagesOf([incident])), { a: 'degraded', b: 'down' });
  t.equal(gatewayOutageOf([incident], 'load-balancer'), incident);
  t.equal(gatewayOutageOf([incident], 'dns'), undefined);
});

t.test('a failure is named until an incident is open', async (t) => {
  const states = statesWith({ 'dns-0': { state: 'silent' } });
  t.strictSame(unreportedFailures(states, [incidentWith({}, { state: 'resolved' })]), ['dns-0']);
  t.strictSame(unreportedFailures(states, [incidentWith({})]), []);
});

t.test('a stall that a later incident continues is named after that incident', async (t) => {
  const stallOf = (id: number, interval: ReturnType<typeof ago>) =>
    incidentWith({ servers: [{ server: 'apiserver-1', ...interval }] }, { id });
  const incidents = [stallOf(3, ago(5, 1.6)), stallOf(4, ago(1.6)), incidentWith({}, { id: 5 })];
  const freshness = { asOfMs: nowMs, ageMs: 0, incomplete: [] };
  t.match(
    clusterHealthOf(statesWith(), true, { incidents, freshness }).text,
    'stalled for 5.0 s of the last 10 s (incident 4)',
  );
});

const failed = (name: string, fields: Partial<PolledComponent> = {}): PolledComponent => ({
  name,
  component: name.slice(0, -2),
  state: 'down',
  role: '',
  ready: false,
  ...fields,
});

t.test('a silent endpoint does not serve, even on a busy machine', async (t) => {
  const states = [...statesWith(), failed('endpoint-0', { state: 'silent', isShortOfCpu: true })];
  t.match(clusterHealthOf(states, true, undefined), {
    health: 'notServing',
    text: /^is not serving: the API endpoint, endpoint-0, is unresponsive; .* may only be busy$/,
  });
});

t.test('without history-0, a failed load balancer is reported and other effects are unknown', async (t) => {
  const states = [...statesWith({ 'history-0': failed('history-0') }), failed('load-balancer-0')];
  t.match(
    clusterHealthOf(states, true, undefined).text,
    '; published Services are unreachable; the effect on clients is unknown',
  );
});

t.test('open slowness counts up to its last evidence', async (t) => {
  const slow = [{ ...ago(12), lastSeenMs: nowMs - 3_000 }];
  t.match(healthWith(incidentWith({ slow })).text, 'slow for 7.0 s of the last 10 s');
});

t.test('an apiserver is not marked as stalled after its stall has ended', async (t) => {
  const stalledWith = (effect: Partial<IncidentImpact>) => healthWith(incidentWith(effect)).stalledServers;
  t.strictSame(stalledWith({ noWrites: [ago(7, 3)] }), []);
  t.strictSame(stalledWith({ servers: [{ server: 'apiserver-0', ...ago(7, 3) }] }), []);
  t.strictSame(stalledWith({ noWrites: [ago(7, 0.5)] }), ['apiserver-0', 'apiserver-1']);
  const servers = [{ server: 'apiserver-1', ...ago(3) }];
  t.strictSame(stalledWith({ noWrites: [ago(7, 3)], servers }), ['apiserver-1']);
});
