import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { silentTelemetry } from '../src/assemble.js';
import {
  ConnectionJoiner,
  explainConnection,
  type Hop,
  HopRecorder,
  routeNamesOf,
  systemServices,
} from '../src/connections/index.js';

const addresses = { protocol: 'TCP', source: '10.0.0.1:1', destination: '10.96.0.1:80' } as const;
const baseMessage = {
  timeMs: 0,
  direction: 'send',
  method: 'connection',
  role: 'report',
  from: '',
  to: '',
  kind: '',
  key: '',
  bytes: 0,
  trace: undefined,
} as const;

/**
 * Builds the record of a hop: one proxy's part of a connection. Hops are joined by socket address. In these
 * tests, `l:N` is an outgoing socket of the load balancer, and `p:N` is an outgoing socket of kube-proxy.
 */
function hopRecord(id: string, role: Hop['role'], overrides: Partial<Hop> = {}) {
  const metrics = { startMs: 0, durationMs: 1, sentBytes: 0, receivedBytes: 0, skipped: 0 };
  const hop: Hop = {
    ...addresses,
    ...metrics,
    id,
    role,
    by: role,
    service: 'default/web',
    attempts: [],
    outcome: 'ok',
    reason: '',
    ...overrides,
  };
  return { ...baseMessage, hop };
}

const takeConnections = (joiner: ConnectionJoiner, nowMs: number) =>
  joiner.take(nowMs).map(({ connection }) => connection);

t.test('without a watcher, connections above the rate limit are counted but not recorded', async (t) => {
  const world = createSimulation({ seed: 1 }).world('proxy');
  const telemetry = silentTelemetry(world, 'kube-proxy', 'kube-proxy-1');
  const recorder = new HopRecorder({ timers: world.timers, telemetry, role: 'kube-proxy' });
  const open500Connections = (nowMs: number) => {
    for (let count = 0; count < 500; count += 1)
      recorder.start({ service: 'default/web', protocol: 'TCP' }, nowMs, () => addresses).end('ok');
    return telemetry.messages.recent().map(({ hop }) => hop);
  };
  t.equal(open500Connections(0).length, 20);
  t.equal(
    open500Connections(1_000).length,
    21,
    'under load, only one more connection is recorded per second',
  );
  // A watcher is a client that streams the messages. With a watcher, all 500 connections are recorded.
  telemetry.messages.watchers.add({});
  const recordedHops = open500Connections(2_000);
  t.equal(new Set(recordedHops.map((hop) => hop?.id)).size, 521);
  t.equal(recordedHops[20]?.skipped, 480);
  telemetry.messages.watchers.clear();
  open500Connections(3_000);
  for (const outcome of ['refused', 'denied'] as const) {
    for (let count = 0; count < 50; count += 1)
      recorder.start({ service: 'default/web', protocol: 'TCP' }, 3_000, () => addresses).end(outcome);
    const recordedFailures = telemetry.messages.recent().filter(({ hop }) => hop?.outcome === outcome);
    t.equal(recordedFailures.length, 20, `${outcome} has its own quota`);
  }
});

t.test('Ingress requests are reported once the load balancer and kube-proxy hops have arrived', async (t) => {
  const joiner = new ConnectionJoiner();
  for (const id of ['a', 'b'])
    joiner.add(hopRecord(id, 'ingress', { source: 'p:1', isRelayed: true, ingress: 'default/shop' }), 0);
  t.strictSame(takeConnections(joiner, 900), []);
  const outerHopFields = { service: systemServices.ingress, outcome: 'open' } as const;
  joiner.add(
    hopRecord('c', 'kube-proxy', { ...outerHopFields, source: 'l:1', upstream: 'p:1', isRelayed: true }),
    1_000,
  );
  joiner.add(hopRecord('d', 'load-balancer', { ...outerHopFields, upstream: 'l:1' }), 1_000);
  t.strictSame(
    takeConnections(joiner, 1_000).map(routeNamesOf),
    Array(2).fill(['client', 'load-balancer', 'kube-proxy', 'ingress/shop']),
  );
  t.strictSame(takeConnections(joiner, 9_000), [], 'the outer hops are not reported as separate connections');
});

t.test('the load balancer reports the end of a connection whose kube-proxy has died', async (t) => {
  const joiner = new ConnectionJoiner();
  joiner.add(hopRecord('a', 'load-balancer', { outcome: 'open', upstream: 'l:1' }), 0);
  joiner.add(hopRecord('b', 'kube-proxy', { outcome: 'open', source: 'l:1' }), 0);
  t.match(takeConnections(joiner, 3_000), [{ id: 'b', outcome: 'open', isUpdate: false }]);
  joiner.add(hopRecord('a', 'load-balancer', { outcome: 'reset', upstream: 'l:1' }), 3_000);
  t.match(takeConnections(joiner, 6_000), [{ id: 'b', outcome: 'reset', isUpdate: true }]);
});

t.test(
  'hops are not joined through a reused port, and a lone load balancer hop has an unknown pod',
  async (t) => {
    const joiner = new ConnectionJoiner();
    joiner.add(hopRecord('a', 'load-balancer', { upstream: 'l:1' }), 0);
    joiner.add(hopRecord('b', 'kube-proxy', { source: 'l:1', startMs: 60_000 }), 0);
    t.match(takeConnections(joiner, 3_000).map(explainConnection), [/^$/, /the pod is unknown.*nftables/]);
  },
);

t.test('a DNS query belongs to the next connection of the same client to that Service', async (t) => {
  const joiner = new ConnectionJoiner();
  joiner.add(
    {
      ...baseMessage,
      to: 'dns-0',
      method: 'dns',
      dns: { type: 'A', name: 'web.default.svc.cluster.local', result: 'NOERROR' },
      source: 'p:1',
    },
    0,
  );
  joiner.add(hopRecord('flow', 'kube-proxy', { service: systemServices.dns, upstream: 'p:1' }), 0);
  // These come from another client, go to another Service, and then match twice. The results begin with the
  // DNS flow itself, and `questions` holds each connection's DNS queries.
  const laterConnections = [{ source: '10.0.0.2:1' }, { service: 'shop/web' }, {}, {}];
  for (const [index, overrides] of laterConnections.entries())
    joiner.add(hopRecord(String(index), 'kube-proxy', overrides), 0);
  t.strictSame(
    takeConnections(joiner, 500).map(({ questions }) => questions.length),
    [0, 0, 0, 1, 0],
  );
});
