// Tests the API endpoint, the TCP load balancer in front of the apiservers.

import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, LiveValue } from '@kubelab/wire';
import { type Address, createSimulation } from '@kubelab/world';
import { listeningPort } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import { type Forward, startEndpoint } from '../src/endpoint.js';

const host = '127.0.0.1';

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
  return { frontend, forwards, simulation, tracer: telemetry.tracer };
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
      client.write('hello');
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
