import { connect, createServer, type Server } from 'node:net';
import { createTelemetry } from '@kubelab/telemetry';
import { ConnectionCounter } from '@kubelab/telemetry/connections';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';
import type { DesiredListener } from '../src/rules/rules.js';

const world = createRealWorld({ host: 'kube-proxy-test' });

/** Starts a TCP server that responds with its own IP address. */
function startBackend(host: string): Promise<Server> {
  const server = createServer((socket) => socket.end(host));
  return new Promise((resolve) => server.listen(0, host, () => resolve(server)));
}

function portOf(server: Server): number {
  const address = server.address();
  if (typeof address !== 'object' || address === null) throw new Error('not listening');
  return address.port;
}

/** Connects to the Service, and returns the backend's address or the error code. */
function sendRequest(port: number): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host: '127.96.7.1', port });
    socket.on('data', (data) => {
      text += data.toString();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'error'));
    socket.on('end', () => resolve(text));
  });
}

t.test('connections use round robin, fail at a dead backend, and are refused without backends', async (t) => {
  const servers = await Promise.all(['127.64.9.2', '127.64.9.3'].map(startBackend));
  // Listen briefly to find a free port for the Service.
  const portHolder = await startBackend('127.96.7.1');
  const port = portOf(portHolder);
  await new Promise((resolve) => portHolder.close(resolve));
  const backends = servers.map((server, index) => ({
    host: `127.64.9.${index + 2}`,
    port: portOf(server),
    name: 'b',
  }));
  const createListener = (targets: DesiredListener['backends']): DesiredListener => ({
    key: `127.96.7.1:${port}`,
    host: '127.96.7.1',
    port,
    service: 'default/test',
    backends: targets,
    affinityMs: undefined,
  });
  const telemetry = createTelemetry({
    component: 'kube-proxy',
    instance: 'test',
    world,
    destination: { write: () => undefined },
    keepsJournal: true,
  });
  const counter = new ConnectionCounter(world.timers, telemetry.journal);
  let isPermitted = true;
  const proxy = new TcpProxy({ world, telemetry, counter, permits: () => isPermitted });
  t.teardown(() => {
    proxy.stop();
    for (const server of servers) server.close();
  });
  proxy.apply([createListener(backends)]);
  await proxy.whenBindAttempted();
  t.strictSame(
    new Set([await sendRequest(port), await sendRequest(port)]),
    new Set(['127.64.9.2', '127.64.9.3']),
  );
  const deadBackend = { host: '127.64.9.9', port: 9, name: 'dead' };
  proxy.apply([createListener([deadBackend, ...backends.slice(0, 1)])]);
  t.strictSame([await sendRequest(port), await sendRequest(port)], ['ECONNRESET', '127.64.9.2']);
  proxy.apply([createListener([deadBackend])]);
  t.equal(await sendRequest(port), 'ECONNRESET');
  isPermitted = false;
  t.equal(await sendRequest(port), 'ECONNRESET');
  proxy.apply([createListener([])]);
  t.equal(await sendRequest(port), 'ECONNREFUSED');
  // With `listensAlways`, a connection without backends is accepted and reset, so that it can be counted.
  const balancer = new TcpProxy({ world, telemetry, counter, listensAlways: true });
  t.teardown(() => balancer.stop());
  balancer.apply([createListener([])]);
  await balancer.whenBindAttempted();
  t.equal(await sendRequest(port), 'ECONNRESET');
  counter.flush();
  const lines = telemetry.journal.read('connections', 0, 10_000)?.lines ?? [];
  const sumField = (field: string) =>
    lines.reduce((total, line) => total + (JSON.parse(line)[field] ?? 0), 0);
  // The denied connection is also one of the four failed connections.
  t.strictSame(['succeeded', 'failed', 'denied'].map(sumField), [3, 4, 1], 'each connection counts once');
});
