import { createSocket, Socket } from 'node:dgram';
import { createTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { UdpProxy } from '../src/proxy/udp-proxy.adapter.js';
import type { Backend } from '../src/rules/endpoints.js';
import type { DesiredListener } from '../src/rules/rules.js';

const world = createRealWorld({ host: 'kube-proxy-test' });
const host = '127.96.7.3';

interface Test {
  teardown(after: () => void): void;
}

function bindSocket(t: Test, address: string, port = 0): Promise<Socket> {
  const socket = createSocket('udp4');
  let isOpen = true;
  socket.on('close', () => {
    isOpen = false;
  });
  t.teardown(() => isOpen && socket.close());
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.bind(port, address, () => resolve(socket));
  });
}

/** A server that responds with `NAME:DATAGRAM`, and records what it received. */
async function startBackend(
  t: Test,
  name: string,
): Promise<Backend & { received: string[]; sourcePorts: number[]; stop(): void }> {
  const socket = await bindSocket(t, '127.0.0.1');
  const received: string[] = [];
  const sourcePorts: number[] = [];
  socket.on('message', (data, { port, address }) => {
    received.push(data.toString());
    sourcePorts.push(port);
    socket.send(`${name}:${data}`, port, address);
  });
  return {
    host: '127.0.0.1',
    port: socket.address().port,
    name,
    received,
    sourcePorts,
    stop: () => socket.close(),
  };
}

async function findFreePort(t: Test): Promise<number> {
  const socket = await bindSocket(t, host);
  const { port } = socket.address();
  await new Promise<void>((resolve) => socket.close(resolve));
  return port;
}

/**
 * The returned function sends a datagram and returns its response, the error's code, or `silence` if nothing
 * arrives within 2 s.
 */
async function connectClient(t: Test, port: number): Promise<(text: string) => Promise<string>> {
  const socket = createSocket('udp4');
  t.teardown(() => socket.close());
  await new Promise<void>((resolve) => socket.connect(port, host, resolve));
  return (text) =>
    new Promise((resolve) => {
      const finish = (response: string) => {
        timer.cancel();
        socket.removeAllListeners();
        resolve(response);
      };
      const timer = world.timers.setTimeout(() => finish('silence'), 2_000);
      socket.once('message', (data) => finish(data.toString()));
      socket.once('error', (error: NodeJS.ErrnoException) => finish(error.code ?? 'error'));
      socket.send(text);
    });
}

async function startProxy(t: Test, flowsMax?: number) {
  const telemetry = createTelemetry({
    component: 'kube-proxy',
    instance: 'test',
    world,
    destination: { write: () => undefined },
  });
  const proxy = new UdpProxy({ world, telemetry, ...(flowsMax === undefined ? {} : { flowsMax }) });
  t.teardown(() => proxy.stop());
  const port = await findFreePort(t);
  const setBackends = async (backends: readonly Backend[], overrides: Partial<DesiredListener> = {}) => {
    const key = `${host}:${port}/UDP`;
    proxy.apply([
      {
        key,
        protocol: 'UDP',
        host,
        port,
        service: 'default/test',
        backends,
        affinityMs: undefined,
        ...overrides,
      },
    ]);
    await proxy.whenBindAttempted();
  };
  return { proxy, port, setBackends };
}

t.test('each UDP client keeps its backend, and gets its own responses', async (t) => {
  const backends = await Promise.all(['a', 'b'].map((name) => startBackend(t, name)));
  const { port, setBackends, proxy } = await startProxy(t);
  await setBackends(backends);
  const [sendFromFirst, sendFromSecond] = [await connectClient(t, port), await connectClient(t, port)];
  t.strictSame(await Promise.all([sendFromFirst('1'), sendFromSecond('2')]), ['a:1', 'b:2']);
  t.strictSame(await Promise.all([sendFromFirst('3'), sendFromSecond('4')]), ['a:3', 'b:4']);
  t.equal(proxy.flowCount(), 2);
  const largeDatagram = 'x'.repeat(60_000);
  t.equal(
    await sendFromFirst(largeDatagram),
    `a:${largeDatagram}`,
    'a datagram may be as long as UDP allows',
  );
});

t.test('a flow keeps an endpoint that refuses its datagrams, until the endpoint is removed', async (t) => {
  const [a, b] = await Promise.all([startBackend(t, 'a'), startBackend(t, 'b')]);
  const { port, setBackends } = await startProxy(t);
  a.stop();
  await setBackends([a, b]);
  const [request, otherRequest] = [await connectClient(t, port), await connectClient(t, port)];
  t.equal(await request('1'), 'silence');
  t.equal(await otherRequest('2'), 'b:2');
  const restarted = await bindSocket(t, a.host, a.port);
  restarted.on('message', (data, from) => restarted.send(`a:${data}`, from.port, from.address));
  t.equal(await request('3'), 'a:3');
  await setBackends([b]);
  t.equal(await request('4'), 'b:4');
  t.strictSame(b.received, ['2', '4'], 'no datagram is sent again');
});

t.test('a removed endpoint gets no further datagrams', async (t) => {
  const [a, b] = await Promise.all([startBackend(t, 'a'), startBackend(t, 'b')]);
  const { port, setBackends } = await startProxy(t);
  await setBackends([a]);
  const request = await connectClient(t, port);
  t.equal(await request('1'), 'a:1');
  await setBackends([b]);
  t.equal(await request('2'), 'b:2');
  t.strictSame(a.received, ['1']);
  await setBackends([]);
  t.equal(await request('3'), 'ECONNREFUSED', 'a Service without endpoints refuses datagrams');
  await setBackends([b]);
  t.equal(await request('4'), 'b:4');
});

t.test('the number of UDP flows is limited: the flow that was idle longest is closed', async (t) => {
  const a = await startBackend(t, 'a');
  const { port, setBackends, proxy } = await startProxy(t, 2);
  await setBackends([a]);
  const clients = [await connectClient(t, port), await connectClient(t, port), await connectClient(t, port)];
  for (const index of [0, 1, 0, 2, 0]) t.equal(await clients[index]?.(`${index}`), `a:${index}`);
  t.equal(proxy.flowCount(), 2);
  t.equal(a.sourcePorts[4], a.sourcePorts[0], 'the oldest flow stays, because it was used again');
  t.equal(await clients[1]?.('again'), 'a:again', 'a closed flow is reopened on demand');
});

t.test('with session affinity, all UDP flows of a client use the same backend', async (t) => {
  const backends = await Promise.all(['a', 'b'].map((name) => startBackend(t, name)));
  const { port, setBackends } = await startProxy(t);
  await setBackends(backends, { affinityMs: 60_000 });
  const responses = [];
  for (let index = 0; index < 4; index += 1) responses.push(await (await connectClient(t, port))('x'));
  t.equal(new Set(responses).size, 1);
});

t.test('a datagram from port 0 reaches a backend, and its response is dropped', async (t) => {
  const a = await startBackend(t, 'a');
  const { port, setBackends } = await startProxy(t);
  const bindCalls = t.capture(Socket.prototype, 'bind', Socket.prototype.bind);
  await setBackends([a]);
  const [listener] = bindCalls().flatMap(({ receiver }) => (receiver instanceof Socket ? [receiver] : []));
  // Only root can send from port 0, so the test emits the event itself.
  listener?.emit('message', Buffer.from('1'), { address: host, port: 0, family: 'IPv4', size: 1 });
  while (a.received.length === 0) await world.timers.sleep(10);
  t.equal(await (await connectClient(t, port))('2'), 'a:2');
});
