import { connect, createServer, type Server, type Socket } from 'node:net';
import { createTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';
import type { Backend } from '../src/rules/endpoints.js';
import type { DesiredListener } from '../src/rules/rules.js';

const world = createRealWorld({ host: 'kube-proxy-test' });
const host = '127.96.7.2';

interface Test {
  teardown(after: () => void): void;
}

/** A server that sends its name, then echoes. */
async function startBackend(t: Test, name: string): Promise<Backend> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.write(`${name}\n`);
    socket.pipe(socket);
  });
  const port = await listen(server, '127.0.0.1', 0);
  t.teardown(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { host: '127.0.0.1', port, name };
}

function listen(server: Server, bindHost: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, bindHost, () => {
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : 0);
    });
  });
}

async function findFreePort(): Promise<number> {
  const server = createServer();
  const port = await listen(server, host, 0);
  await new Promise((resolve) => server.close(resolve));
  return port;
}

interface Client {
  readonly socket: Socket;
  /** Returns the next line, the error's code, or `end`. */
  readLine(): Promise<string>;
}

function dial(port: number): Client {
  const socket = connect({ host, port });
  const lines: string[] = [];
  let wake = () => {};
  const push = (line: string) => {
    lines.push(line);
    wake();
  };
  let partialLine = '';
  socket.on('data', (data) => {
    const parts = `${partialLine}${data.toString()}`.split('\n');
    partialLine = parts.pop() ?? '';
    for (const part of parts) push(part);
  });
  socket.on('error', (error: NodeJS.ErrnoException) => push(error.code ?? 'error'));
  socket.on('end', () => push('end'));
  const readLine = async (): Promise<string> => {
    for (;;) {
      const next = lines.shift();
      if (next !== undefined) return next;
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  };
  return { socket, readLine };
}

async function backendNameAt(port: number): Promise<string> {
  const client = dial(port);
  const line = await client.readLine();
  client.socket.destroy();
  return line;
}

function startProxy(t: Test, drainMs?: number): { proxy: TcpProxy; logLines: string[] } {
  const logLines: string[] = [];
  const telemetry = createTelemetry({
    component: 'kube-proxy',
    instance: 'test',
    world,
    destination: { write: (line) => logLines.push(line) },
  });
  const proxy = new TcpProxy({ world, telemetry, ...(drainMs === undefined ? {} : { drainMs }) });
  t.teardown(() => proxy.stop());
  return { proxy, logLines };
}

const createListener = (
  port: number,
  backends: readonly Backend[],
  affinityMs?: number,
): DesiredListener => ({
  key: `${host}:${port}`,
  host,
  port,
  service: 'default/test',
  backends,
  affinityMs,
});

t.test('connections are distributed round robin', async (t) => {
  const backends = await Promise.all(['a', 'b', 'c'].map((name) => startBackend(t, name)));
  const { proxy } = startProxy(t);
  const port = await findFreePort();
  proxy.apply([createListener(port, backends)]);
  await proxy.whenBindAttempted();
  const backendNames: string[] = [];
  for (let index = 0; index < 9; index += 1) backendNames.push(await backendNameAt(port));
  t.strictSame(backendNames, ['a', 'b', 'c', 'a', 'b', 'c', 'a', 'b', 'c']);
});

t.test('a client with session affinity stays with its backend', async (t) => {
  const backends = await Promise.all(['a', 'b'].map((name) => startBackend(t, name)));
  const { proxy } = startProxy(t);
  const port = await findFreePort();
  proxy.apply([createListener(port, backends, 60_000)]);
  await proxy.whenBindAttempted();
  const firstBackend = await backendNameAt(port);
  t.strictSame([await backendNameAt(port), await backendNameAt(port)], [firstBackend, firstBackend]);
  proxy.apply([
    createListener(
      port,
      backends.filter(({ name }) => name !== firstBackend),
      60_000,
    ),
  ]);
  t.not(await backendNameAt(port), firstBackend, 'the client moves when its backend is removed');
});

t.test('a backend that refuses connections keeps its share, and its clients are reset', async (t) => {
  const liveBackend = await startBackend(t, 'alive');
  const deadBackend = { host: '127.0.0.1', port: 1, name: 'dead' };
  const { proxy } = startProxy(t);
  const port = await findFreePort();
  const connectFourTimes = async () => {
    const results: string[] = [];
    for (let index = 0; index < 4; index += 1) results.push(await backendNameAt(port));
    return results;
  };
  proxy.apply([createListener(port, [deadBackend, liveBackend])]);
  await proxy.whenBindAttempted();
  t.strictSame(await connectFourTimes(), ['ECONNRESET', 'alive', 'ECONNRESET', 'alive']);
  proxy.apply([createListener(port, [deadBackend, liveBackend], 60_000)]);
  t.strictSame(await connectFourTimes(), Array(4).fill('ECONNRESET'), 'session affinity keeps the backend');
});

t.test('changed endpoints apply to new connections; existing ones continue', async (t) => {
  const [a, b] = await Promise.all([startBackend(t, 'a'), startBackend(t, 'b')]);
  const { proxy } = startProxy(t);
  const port = await findFreePort();
  proxy.apply([createListener(port, [a])]);
  await proxy.whenBindAttempted();
  const existingClient = dial(port);
  t.equal(await existingClient.readLine(), 'a');
  proxy.apply([createListener(port, [b])]);
  t.strictSame([await backendNameAt(port), await backendNameAt(port)], ['b', 'b']);
  existingClient.socket.write('still here\n');
  t.equal(await existingClient.readLine(), 'still here');
  existingClient.socket.destroy();
});

t.test(
  'a removed listener accepts no connections, and closes existing ones after the drain time',
  async (t) => {
    const a = await startBackend(t, 'a');
    const { proxy } = startProxy(t, 400);
    const port = await findFreePort();
    proxy.apply([createListener(port, [a])]);
    await proxy.whenBindAttempted();
    const existingClient = dial(port);
    t.equal(await existingClient.readLine(), 'a');
    proxy.apply([]);
    t.strictSame(proxy.boundAddresses(), []);
    t.equal(await backendNameAt(port), 'ECONNREFUSED');
    existingClient.socket.write('to the end\n');
    t.equal(await existingClient.readLine(), 'to the end');
    t.match(
      await existingClient.readLine(),
      /^(end|ECONNRESET)$/,
      'the connection is closed after the drain time',
    );
  },
);

t.test('a connection outlives its Service, and keeps its address in use', async (t) => {
  const { proxy } = startProxy(t);
  const port = await findFreePort();
  proxy.apply([createListener(port, [await startBackend(t, 'a')])]);
  await proxy.whenBindAttempted();
  const existingClient = dial(port);
  t.equal(await existingClient.readLine(), 'a');
  const timeouts = t.capture(world.timers, 'setTimeout');
  proxy.apply([]);
  t.strictSame(timeouts(), [], 'there is no deadline');
  timeouts.restore();
  existingClient.socket.write('still open\n');
  t.equal(await existingClient.readLine(), 'still open');
  t.strictSame(proxy.hostsInUse(), [host]);
  proxy.stop();
  t.equal(await existingClient.readLine(), 'end');
  t.strictSame(proxy.hostsInUse(), []);
});

t.test('a NodePort that another process uses is logged once, and served when it is free', async (t) => {
  const a = await startBackend(t, 'a');
  const { proxy, logLines } = startProxy(t);
  const otherServer = createServer((socket) => socket.end('other\n'));
  const port = await listen(otherServer, host, 0);
  const unusedPort = await findFreePort();
  proxy.apply([createListener(port, [a]), createListener(unusedPort, [a])]);
  await proxy.whenBindAttempted();
  t.strictSame(proxy.boundAddresses(), [`${host}:${unusedPort}`], 'the other ports are served');
  await world.timers.sleep(600);
  const warnings = logLines.filter((line) => line.includes('in use'));
  t.equal(warnings.length, 1);
  t.match(warnings[0], `"address":"${host}:${port}"`);
  t.equal(await backendNameAt(port), 'other');
  await new Promise((resolve) => otherServer.close(resolve));
  while (!proxy.boundAddresses().includes(`${host}:${port}`)) await world.timers.sleep(20);
  t.equal(await backendNameAt(port), 'a');
});

t.test('an address that this machine does not have is logged, and others are served', async (t) => {
  const a = await startBackend(t, 'a');
  const { proxy, logLines } = startProxy(t);
  const port = await findFreePort();
  const unbindableListener = { ...createListener(port, [a]), host: '192.0.2.1', key: `192.0.2.1:${port}` };
  proxy.apply([unbindableListener, createListener(port, [a])]);
  await proxy.whenBindAttempted();
  t.equal(await backendNameAt(port), 'a');
  t.match(logLines.join(''), /"level":"warn".*192\.0\.2\.1.*cannot listen on the address/);
});

t.test(
  'a hostPort is bound only after the pod listens, so that the pod can bind the port first',
  async (t) => {
    const { proxy } = startProxy(t);
    const port = await findFreePort();
    const podIp = '127.96.7.8';
    const spec = { ...createListener(port, [{ host: podIp, port, name: 'pod' }]), afterBackend: true };
    proxy.apply([spec]);
    await proxy.whenBindAttempted();
    t.strictSame(proxy.boundAddresses(), []);
    const podServer = createServer((socket) => socket.end('pod\n'));
    t.teardown(() => podServer.close());
    await listen(podServer, podIp, port);
    while (proxy.boundAddresses().length === 0) await world.timers.sleep(20);
    t.equal(await backendNameAt(port), 'pod');
  },
);

t.test('a hostPort does not wait for a pod in a separate network namespace', async (t) => {
  const { proxy } = startProxy(t);
  const port = await findFreePort();
  proxy.apply([{ ...createListener(port, [{ host: '192.0.2.7', port, name: 'pod' }]), afterBackend: true }]);
  await proxy.whenBindAttempted();
  t.strictSame(proxy.boundAddresses(), [`${host}:${port}`]);
});
