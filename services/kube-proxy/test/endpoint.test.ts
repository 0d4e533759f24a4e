// Tests the API endpoint, the TCP load balancer in front of the apiservers.

import { EventEmitter, once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, LiveValue } from '@kubelab/wire';
import { type Address, createSimulation } from '@kubelab/world';
import { listeningPort } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import { ApiserverHealth } from '../src/apiserver-health.js';
import { type Forward, startEndpoint } from '../src/endpoint.js';
import { HandshakeMeter } from '../src/handshake-meter.js';
import { connectStream } from '../src/proxy/tcp-streams.adapter.js';

const host = '127.0.0.1';
/** A TLS handshake record with one byte of content. */
const clientHello = Uint8Array.of(22, 3, 1, 0, 1, 1);

async function startBackend(name: string): Promise<{ readonly address: Address; close(): void }> {
  const server = createServer((socket) => socket.end(name)).listen(0, host);
  await once(server, 'listening');
  return { address: { host, port: listeningPort(server) }, close: () => void server.close() };
}

async function startTestEndpoint(t: Test, backend: Address) {
  // Open and close a server to find a free port for the endpoint.
  const frontend = await startBackend('');
  frontend.close();
  // The proxy uses real sockets. Only the debug service is in the simulated network.
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('endpoint-0');
  const forwards = new LiveValue<readonly Forward[]>([{ from: frontend.address, to: [backend] }]);
  const telemetry = silentTelemetry(world, 'endpoint', 'endpoint-0');
  const starting = startEndpoint(world, {
    name: 'endpoint-0',
    listen: { host: 'endpoint-0', port: 1 },
    tls: { caPem: '', certPem: '', keyPem: '', identity: { commonName: 'endpoint-0', organizations: [] } },
    telemetry,
    names: { 'apiserver-0': backend },
    links: createLinks(),
    debug: {},
    forwards,
  });
  await simulation.run({ untilMs: 100 });
  const endpoint = await starting;
  t.teardown(() => void endpoint.stop());
  return { frontend, forwards, simulation, tracer: telemetry.tracer, messages: telemetry.messages };
}

t.test('new connections follow a change of the apiserver list', async (t) => {
  const [first, second] = [await startBackend('first'), await startBackend('second')];
  t.teardown(first.close);
  t.teardown(second.close);
  const { frontend, forwards } = await startTestEndpoint(t, first.address);
  t.equal(await text(connect(frontend.address)), 'first');
  forwards.set([{ from: frontend.address, to: [second.address] }]);
  t.equal(await text(connect(frontend.address)), 'second');
});

t.test(
  'a recorded handshake stall ends at the first response to a client that is still connected',
  async (t) => {
    const server = createServer({ allowHalfOpen: true }).listen(0, host);
    await once(server, 'listening');
    t.teardown(() => void server.close());
    const { frontend, simulation, tracer } = await startTestEndpoint(t, {
      host,
      port: listeningPort(server),
    });
    const recordedStalls: [string, number][] = [];
    tracer.recordStep = (step) => {
      if (step.kind === 'api.hung')
        recordedStalls.push([step.subject, Math.round((step.untilMs ?? 0) - (step.timeMs ?? 0))]);
    };
    const openConnection = async (): Promise<{ client: Socket; backend: Socket }> => {
      const client = connect(frontend.address);
      client.write(clientHello);
      const [backend] = await once(server, 'connection');
      await once(backend, 'data');
      return { client, backend };
    };
    const [abandonedConnection, waitingConnection, laterConnection] = [
      await openConnection(),
      await openConnection(),
      await openConnection(),
    ];
    abandonedConnection.client.end();
    await once(abandonedConnection.backend, 'end');
    for (const [{ client, backend }, afterMs] of [
      [abandonedConnection, 2_000],
      [waitingConnection, 1_000],
      [laterConnection, 100],
    ] as const) {
      simulation.schedule(afterMs, () => void backend.end('hello'));
      await simulation.run({ untilMs: simulation.nowMs + afterMs });
      await text(client);
    }
    // The response at 2 s goes to a client that has left, so the stall lasts until the next response at 3 s.
    t.strictSame(recordedStalls, [['api/apiserver-0/handshakes', 3_000]]);
  },
);

t.test('a client that gives up on a handshake is recorded as a timeout', async (t) => {
  const server = createServer({ allowHalfOpen: true }).listen(0, host);
  await once(server, 'listening');
  t.teardown(() => void server.close());
  const { frontend, simulation, messages } = await startTestEndpoint(t, {
    host,
    port: listeningPort(server),
  });
  const outcomes: unknown[] = [];
  messages.record = ({ hop }) => void outcomes.push(hop?.outcome);
  const client = connect(frontend.address);
  client.write(clientHello);
  const [backend] = await once(server, 'connection');
  t.teardown(() => backend.destroy());
  await once(backend, 'data');
  await simulation.run({ untilMs: simulation.nowMs + 1_200 });
  client.destroy();
  await once(backend, 'end');
  await simulation.run({ untilMs: simulation.nowMs + 1_500 });
  t.equal(outcomes.at(-1), 'timeout');
});

t.test('an apiserver that leaves a handshake unanswered gets no clients until it responds', async (t) => {
  const server = createServer({ allowHalfOpen: true }).listen(0, host);
  await once(server, 'listening');
  const paused = { host, port: listeningPort(server) };
  const other = await startBackend('other');
  t.teardown(() => void server.close());
  const { frontend, forwards, simulation } = await startTestEndpoint(t, paused);
  forwards.set([{ from: frontend.address, to: [paused, other.address] }]);
  const acceptWithoutResponse = async (): Promise<Socket> => {
    const [socket] = await once(server, 'connection');
    t.teardown(() => void socket.destroy());
    await once(socket.resume(), 'end');
    return socket;
  };
  const acceptCheckAfter = async (ms: number) =>
    (await Promise.all([acceptWithoutResponse(), simulation.run({ untilMs: simulation.nowMs + ms })]))[0];
  const requestTwice = async () => {
    const respond = (socket: Socket) => void socket.end('paused');
    server.on('connection', respond);
    const names = [await text(connect(frontend.address)), await text(connect(frontend.address))];
    server.off('connection', respond);
    return names.sort();
  };
  const stall = async () => {
    connect(frontend.address).end(clientHello);
    await acceptWithoutResponse();
    await acceptCheckAfter(2_000);
  };
  await stall();
  t.strictSame(await requestTwice(), ['other', 'other']);
  const secondCheck = await acceptCheckAfter(10_000);
  t.strictSame(await requestTwice(), ['other', 'other'], 'also after the first check has timed out');
  await once(secondCheck.end(), 'close');
  t.strictSame(await requestTwice(), ['other', 'paused']);

  other.close();
  forwards.set([{ from: frontend.address, to: [paused] }]);
  await stall();
  t.strictSame(await requestTwice(), ['paused', 'paused'], 'it is the last resort');
});

t.test('an apiserver whose health connection has closed gets no clients, unless all have', async (t) => {
  const world = createSimulation({ seed: 1 }).world('endpoint-0');
  const { log, tracer } = silentTelemetry(world, 'endpoint', 'endpoint-0');
  const backends = [1, 2].map((port) => ({ host, port, name: `apiserver-${port}` }));
  const chosenPorts = (...connectedPorts: number[]) => {
    const health = new ApiserverHealth({
      timers: world.timers,
      log,
      connect: connectStream,
      meter: new HandshakeMeter(world.timers, tracer),
      monitor: {
        serving: (addresses) => addresses,
        connected: (addresses) => addresses.filter(({ port }) => connectedPorts.includes(port)),
        whenConnected: (callback) => callback(),
      },
    });
    const listener = { key: 'api', host, port: 3, service: 'apiserver', backends, affinityMs: undefined };
    return health.withHealthyBackends(listener).backends.map(({ port }) => port);
  };
  t.strictSame([chosenPorts(1, 2), chosenPorts(2), chosenPorts()], [[1, 2], [2], [1, 2]]);
});

t.test('an apiserver that cannot be dialed gets no clients, although the monitor is connected', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('endpoint-0');
  const { log, tracer } = silentTelemetry(world, 'endpoint', 'endpoint-0');
  const closed = await startBackend('');
  closed.close();
  const lost = { ...closed.address, name: 'apiserver-1' };
  const other = { host, port: 2, name: 'apiserver-2' };
  const listener = { key: 'api', host, port: 3, service: 'apiserver', affinityMs: undefined };
  const dials = new EventEmitter();
  let isConnected = true;
  const health = new ApiserverHealth({
    timers: world.timers,
    log,
    connect: (to, onResult) =>
      connectStream(to, (result) => {
        onResult(result);
        dials.emit('done');
      }),
    meter: new HandshakeMeter(world.timers, tracer),
    monitor: {
      serving: (all) => all,
      connected: (all) => (isConnected ? all : []),
      whenConnected: (callback) => callback(),
    },
  });
  const chosen = () => health.withHealthyBackends({ ...listener, backends: [lost, other] }).backends;
  health.beginResponseWait(lost)?.(true);
  t.strictSame(chosen(), [other]);
  await once(dials, 'done');
  await Promise.all([once(dials, 'done'), simulation.run({ untilMs: 300 })]);
  t.strictSame(chosen(), [other], 'also after a check has failed');
  isConnected = false;
  await simulation.run({ untilMs: 1_000 });
  t.strictSame(chosen(), [lost, other], 'then the monitor decides');
});

/** A connection waits from one second to another, and then gets a response, or its client leaves. */
type Wait = readonly [from: number, to: number, end: 'response' | 'leaves', firstBytes?: Uint8Array];

/** Returns the recorded periods, as `FROM-TO` in seconds. */
async function measureStalls(...waits: readonly Wait[]): Promise<string[]> {
  const simulation = createSimulation({ seed: 1 });
  const periods: string[] = [];
  const meter = new HandshakeMeter(simulation.world('endpoint-0').timers, {
    nowMs: () => simulation.nowMs,
    recordStep: ({ timeMs = 0, untilMs = 0 }) => void periods.push(`${timeMs / 1_000}-${untilMs / 1_000}`),
  });
  for (const [from, to, end, firstBytes = clientHello] of waits)
    simulation.schedule(from * 1_000, () => {
      const finish = meter.begin('apiserver-0', firstBytes);
      simulation.schedule((to - from) * 1_000, () => finish?.(end === 'response'));
    });
  await simulation.run({ untilMs: 100_000 });
  return periods;
}

t.test("a stall includes the connections whose clients left while in the endpoint's queue", async (t) => {
  const abandoned = [1, 1.5, 3, 6.5].map((second): Wait => [second, second, 'leaves']);
  t.strictSame(await measureStalls(...abandoned, [7, 9, 'response']), ['1-3', '3-9']);
  t.strictSame(await measureStalls(...abandoned), ['1-3', '3-6.5'], 'no response is needed for a record');
});

t.test('a stall covers no time in which the apiserver may have been responsive', async (t) => {
  t.strictSame(await measureStalls([1, 3, 'leaves'], [5, 5.25, 'response']), ['1-3']);
  t.strictSame(await measureStalls([1, 3, 'leaves'], [20, 22, 'leaves']), ['1-3', '20-22']);
  t.strictSame(await measureStalls([1, 1, 'leaves'], [2, 2, 'response'], [3, 3, 'leaves']), []);
});

t.test('a connection that hangs because of its client is no stall', async (t) => {
  t.strictSame(await measureStalls([1, 30, 'leaves'], [5, 5, 'response'], [9, 9, 'response']), []);
  t.strictSame(await measureStalls([1, 30, 'leaves', clientHello.slice(0, -1)]), []);
});
