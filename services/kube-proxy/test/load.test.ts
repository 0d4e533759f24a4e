// Load tests of the TCP proxy. They are in a separate file, and thus a separate process, because one test
// measures memory use.
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { SocketStream } from '../src/proxy/socket-stream.adapter.js';
import { TcpConnection } from '../src/proxy/tcp-connection.js';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';
import { acceptStreams } from '../src/proxy/tcp-streams.adapter.js';
import type { Backend } from '../src/rules/endpoints.js';

const world = createRealWorld({ host: 'kube-proxy-test' });
const host = '127.96.7.5';

interface Test {
  teardown(after: () => void): void;
}

interface TestBackend extends Backend {
  /** Refuses new connections. */
  close(): void;
  /** Breaks existing connections too, like a killed process. */
  kill(): void;
  readonly sockets: ReadonlySet<Socket>;
}

async function startBackend(t: Test, serve: (socket: Socket) => void): Promise<TestBackend> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => sockets.delete(socket));
    serve(socket);
  });
  const kill = () => {
    server.close();
    for (const socket of sockets) socket.resetAndDestroy();
  };
  t.teardown(kill);
  const port = await listen(server, '127.0.0.1');
  return { host: '127.0.0.1', port, name: `${port}`, sockets, kill, close: () => server.close() };
}

function listen(server: Server, bindHost: string): Promise<number> {
  return new Promise((resolve) => {
    server.listen(0, bindHost, () => {
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : 0);
    });
  });
}

const echo = (socket: Socket) => void socket.pipe(socket);

async function startProxy(t: Test) {
  const portHolder = createServer();
  const port = await listen(portHolder, host);
  await new Promise((resolve) => portHolder.close(resolve));
  const proxy = new TcpProxy({ world, telemetry: silentTelemetry(world, 'kube-proxy', 'test') });
  t.teardown(() => proxy.stop());
  const setBackends = async (backends: readonly Backend[]) => {
    const key = `${host}:${port}`;
    proxy.apply([{ key, host, port, service: 'default/test', backends, affinityMs: undefined }]);
    await proxy.whenBindAttempted();
  };
  return { port, setBackends };
}

/**
 * Sends a text on a new connection, half-closes it, and returns everything that comes back, or the error's
 * code.
 */
function sendRequest(port: number, text: string | Uint8Array): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, allowHalfOpen: true });
    const parts: Buffer[] = [];
    socket.on('data', (data) => parts.push(data));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'error'));
    socket.on('end', () => resolve(Buffer.concat(parts).toString('latin1')));
    socket.end(text);
  });
}

t.test('requests of 200 clients succeed while endpoints change', async (t) => {
  const { port, setBackends } = await startProxy(t);
  let backends = await Promise.all([1, 2, 3].map(() => startBackend(t, echo)));
  await setBackends(backends);
  let isStopped = false;
  let responseCount = 0;
  const failedResponses: string[] = [];
  let waitingClients = new Set<number>();
  const untilAllAnswered = async () => {
    waitingClients = new Set(clients.keys());
    while (waitingClients.size > 0) await world.timers.sleep(5);
  };
  const clients = Array.from({ length: 200 }, async (_, client) => {
    for (let count = 0; !isStopped; count += 1) {
      const text = `${client}/${count}`;
      const response = await sendRequest(port, text);
      if (response === text) responseCount += 1;
      else failedResponses.push(response);
      waitingClients.delete(client);
    }
  });
  for (let round = 0; round < 10; round += 1) {
    const [oldBackend, ...otherBackends] = backends;
    backends = [...otherBackends, await startBackend(t, echo)];
    await setBackends(backends);
    // Close the removed backend once it has served the connections in flight.
    await untilAllAnswered();
    oldBackend?.close();
  }
  await untilAllAnswered();
  isStopped = true;
  await Promise.all(clients);
  t.strictSame(failedResponses, []);
  t.ok(responseCount > 200, `${responseCount} answers`);
});

t.test('killing an endpoint breaks only the connections to it', async (t) => {
  const { port, setBackends } = await startProxy(t);
  const backends = await Promise.all([1, 2].map(() => startBackend(t, echo)));
  await setBackends(backends);
  const clients = Array.from({ length: 20 }, () => connect({ host, port }));
  const errors = new Map<Socket, string>();
  for (const client of clients) client.on('error', ({ message }) => errors.set(client, message));
  const pingClients = () =>
    Promise.all(
      clients
        .filter((client) => !client.destroyed)
        .map((client) => {
          const response = new Promise((resolve) => client.once('data', resolve));
          client.write('x');
          return response;
        }),
    );
  t.equal((await pingClients()).length, 20);
  backends[0]?.kill();
  while (errors.size < 10) await world.timers.sleep(5);
  t.equal((await pingClients()).length, 10);
  const responses = [await sendRequest(port, 'new'), await sendRequest(port, 'new')];
  t.match(responses, [/^E[A-Z]+$/, 'new'], 'the killed endpoint still gets every second connection');
  for (const client of clients) client.destroy();
});

t.test('large, random, half-open and slow connections do not affect others', async (t) => {
  const { port, setBackends } = await startProxy(t);
  const largeResponse = Buffer.alloc(50_000_000, 'large');
  const server = await startBackend(t, (socket) => {
    socket.once('data', (data) => {
      if (data.toString() === 'large') socket.end(largeResponse);
      else {
        socket.write(data);
        echo(socket);
      }
    });
  });
  await setBackends([server]);
  const bytes = Buffer.from(Array.from({ length: 300_000 }, () => world.random.int(256)));
  t.equal(await sendRequest(port, bytes), bytes.toString('latin1'), 'every byte arrives, in order');
  const idleClients = Array.from({ length: 100 }, () => connect({ host, port }));
  const slowClients = Array.from({ length: 20 }, () => {
    const socket = connect({ host, port });
    socket.write('large');
    return socket.pause();
  });
  for (const socket of [...idleClients, ...slowClients]) socket.on('error', () => undefined);
  await world.timers.sleep(200);
  const { arrayBuffers } = process.memoryUsage();
  // The proxy must apply backpressure instead of buffering the 20 unread responses.
  t.ok(arrayBuffers < largeResponse.length + 30_000_000, `${arrayBuffers} bytes in memory`);
  t.equal(await sendRequest(port, 'quick'), 'quick');
  t.equal((await sendRequest(port, 'large')).length, largeResponse.length);
  for (const socket of [...idleClients, ...slowClients]) socket.destroy();
  while (server.sockets.size > 0) await world.timers.sleep(5);
  t.pass('the backend connections close when the clients disconnect');
});

t.test('a client gets the response even if the server closes the connection during the upload', async (t) => {
  const { port, setBackends } = await startProxy(t);
  const server = await startBackend(t, (socket) => {
    socket.once('data', () => socket.pause().write('too large', () => socket.destroy()));
  });
  await setBackends([server]);
  const upload = Buffer.alloc(2_000_000);
  for (let count = 0; count < 50; count += 1) {
    const client = connect({ host, port }).on('error', () => undefined);
    const parts: Buffer[] = [];
    client.on('data', (data) => parts.push(data));
    client.write(upload);
    await new Promise((resolve) => client.once('close', resolve));
    if (parts.length === 0) t.fail(`no answer to upload ${count}`);
  }
  t.pass('every upload got a response');
});

t.test('without Node.js internals, the proxy falls back to ordinary sockets', async (t) => {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true });
  const target = await startBackend(t, echo);
  const closeEvents: string[] = [];
  // Calling this before listen() forces the fallback, because the server has no internal handle yet.
  acceptStreams(server, (client) => {
    const options = {
      timers: world.timers,
      connect: SocketStream.connect,
      chooseBackend: () => target,
      onConnected: () => undefined,
      onOutcome: () => undefined,
      onClosed: () => closeEvents.push('closed'),
    };
    new TcpConnection(client, options, 0).dial();
  });
  const port = await listen(server, host);
  t.teardown(() => server.close());
  const text = 'many bytes'.repeat(100_000);
  t.equal(await sendRequest(port, text), text);
  const resetClient = connect({ host, port });
  resetClient.write('x');
  await once(resetClient, 'data');
  target.kill();
  const [error] = await once(resetClient, 'error');
  t.equal(error.code, 'ECONNRESET');
  t.equal(closeEvents.length, 2);
});

t.test('a connection that is reset right after its FIN is closed', async (t) => {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true });
  const port = await listen(server, host);
  t.teardown(() => server.close());
  acceptStreams(server, (client) => {
    client.end();
    client.reset();
  });
  const socket = connect({ host, port, allowHalfOpen: true }).resume();
  await once(socket, 'end');
  const socketError = once(socket, 'error');
  while (!socket.destroyed) {
    socket.write('x');
    await world.timers.sleep(5);
  }
  t.match((await socketError)[0].code, /EPIPE|ECONNRESET/);
});
