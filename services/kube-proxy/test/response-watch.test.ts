import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, createSimulation } from '@kubelab/world';
import { listeningPort } from '@kubelab/world/helpers';
import t from 'tap';
import { ResponseWatch } from '../src/proxy/response-watch.js';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';

type Call = 'request' | 'response' | 'clientLeft' | 'backendClosed' | 'backendReset' | 'closed';

async function resultsAfter(request: string, timesMs: Partial<Record<Call, number>>): Promise<string[]> {
  const simulation = createSimulation({ seed: 1 });
  const { timers } = simulation.world('proxy');
  const results: string[] = [];
  const watch = new ResponseWatch(timers, (result) => results.push(result));
  const calls: Record<string, () => void> = {
    request: () => watch.onRequest(Buffer.from(request)),
    response: () => watch.onResponse(),
    clientLeft: () => watch.onClientLeft(),
    backendClosed: () => watch.onBackendLeft({ isReset: false }),
    backendReset: () => watch.onBackendLeft({ isReset: true }),
    closed: () => watch.onClosed(),
  };
  for (const [call, timeMs] of Object.entries(timesMs)) timers.setTimeout(() => calls[call]?.(), timeMs);
  await simulation.run({ untilMs: 60_000 });
  return results;
}

t.test('a connection is abandoned only if its client waits, leaves, and nothing responds', async (t) => {
  const cases = [
    ['a frozen backend', { request: 1, clientLeft: 1_000, response: 9_000 }, 'abandoned'],
    ['a client that resets', { request: 1, clientLeft: 1_000, closed: 1_001 }, 'abandoned'],
    ['a slow backend', { request: 1, response: 9_000, clientLeft: 9_001 }, 'served'],
    ['a half-close after the request', { request: 1, clientLeft: 2, response: 9_000 }, 'served'],
    ['an upload without a response', { request: 1, clientLeft: 5_000, backendClosed: 5_010 }, 'served'],
    ['an endless upload', { request: 1 }, 'served'],
    ['an idle client', { clientLeft: 5_000, closed: 9_000 }, 'served'],
    ['a killed backend', { request: 1, backendReset: 2 }, 'dropped'],
  ] as const;
  for (const [name, timesMs, result] of cases)
    t.strictSame(await resultsAfter('PING\r\n', timesMs), [result], name);
});

t.test('an HTTP or TLS client is served only by a response that arrives before it leaves', async (t) => {
  const cases = [
    ['a response', { request: 1, response: 2, clientLeft: 3 }, 'served'],
    ['a late response', { request: 1, clientLeft: 1_000, response: 1_200 }, 'abandoned'],
    [
      'a backend that follows the client',
      { request: 1, clientLeft: 1_000, backendClosed: 1_001 },
      'abandoned',
    ],
    ['a queued connection', { request: 1, clientLeft: 2, response: 3 }, 'stale'],
    ['a backend that exits', { request: 1, backendClosed: 2 }, 'dropped'],
  ] as const;
  for (const request of ['GET / HTTP/1.1\r\nHost: web\r\n\r\n', '\x16\x03\x01'])
    for (const [name, timesMs, result] of cases)
      t.strictSame(await resultsAfter(request, timesMs), [result], name);
});

t.test(
  'a proxy counts a reset as a failure, and does not count a client that has already left',
  async (t) => {
    const world = createRealWorld({ host: 'test' });
    const [podHost, host] = ['127.64.48.3', '127.96.48.3'];
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.once('data', (bytes) => String(bytes).includes('/reset') && socket.resetAndDestroy());
      socket.once('end', () => socket.end('HTTP/1.1 200 OK\r\n\r\n'));
    });
    await once(server.listen(0, podHost), 'listening');
    const port = listeningPort(server);
    const outcomes: string[] = [];
    const proxy = new TcpProxy({
      world,
      telemetry: silentTelemetry(world, 'kube-proxy', 'kube-proxy-1'),
      isSilenceFailure: () => true,
      counter: { add: (_service, outcome) => void outcomes.push(outcome) },
    });
    t.teardown(() => void server.close());
    t.teardown(() => proxy.stop());
    const backends = [{ name: 'web-1', host: podHost, port }];
    proxy.apply([{ key: host, host, port, service: 'default/web', backends, affinityMs: undefined }]);
    await proxy.whenBindAttempted();
    await once(connect({ host, port }).end('GET / HTTP/1.1\r\n\r\n').resume(), 'close');
    const client = connect({ host, port }).resume();
    client.write('GET /reset HTTP/1.1\r\n\r\n');
    await once(client, 'error');
    t.strictSame(outcomes, ['failed']);
  },
);

t.test('a proxy counts an abandoned connection once, as failed', async (t) => {
  const world = createRealWorld({ host: 'test' });
  const [podHost, host] = ['127.64.48.1', '127.96.48.1'];
  const server = createServer({ pauseOnConnect: true }, (socket) => t.teardown(() => socket.destroy()));
  await once(server.listen(0, podHost), 'listening');
  const port = listeningPort(server);
  const outcomes: string[] = [];
  const proxy = new TcpProxy({
    world,
    telemetry: silentTelemetry(world, 'kube-proxy', 'kube-proxy-1'),
    isSilenceFailure: () => true,
    counter: { add: (_service, outcome) => void outcomes.push(outcome) },
  });
  t.teardown(() => void server.close());
  const backends = [{ name: 'web-1', host: podHost, port }];
  proxy.apply([{ key: host, host, port, service: 'default/web', backends, affinityMs: undefined }]);
  await proxy.whenBindAttempted();
  const client = connect({ host, port });
  client.write('GET');
  await world.timers.sleep(1_500);
  client.destroy();
  while (outcomes.length === 0) await world.timers.sleep(20);
  proxy.stop();
  t.strictSame(outcomes, ['failed']);
});

t.test('a load balancer leaves the count of a connection to the node that resets it', async (t) => {
  const world = createRealWorld({ host: 'test' });
  const [nodeHost, host] = ['127.64.48.2', '127.96.48.2'];
  const program = `const server = net.createServer((socket) => socket.resetAndDestroy());
    server.listen(0, '${nodeHost}', () => console.log(String(server.address().port)));`;
  const node = spawn(process.execPath, ['-e', program], { env: {} });
  t.teardown(() => void node.kill());
  const port = Number(String(await once(node.stdout, 'data')));
  const outcomes: string[] = [];
  const proxy = new TcpProxy({
    world,
    telemetry: silentTelemetry(world, 'load-balancer', 'load-balancer-0'),
    hasCountingBackends: true,
    counter: { add: (_service, outcome) => void outcomes.push(outcome) },
    health: {
      withHealthyBackends: (listener) => listener,
      // On a busy machine, the reset arrives before the proxy learns that it has connected.
      whenKnown: (dial) => {
        dial();
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
      },
    },
  });
  t.teardown(() => proxy.stop());
  const backends = [{ name: 'node-1', host: nodeHost, port }];
  proxy.apply([{ key: host, host, port, service: 'default/web', backends, affinityMs: undefined }]);
  await proxy.whenBindAttempted();
  await once(connect({ host, port }).resume(), 'error');
  node.kill();
  await once(node, 'exit');
  await once(connect({ host, port }).resume(), 'error');
  t.strictSame(outcomes, ['succeeded', 'failed'], 'only the connection that no node accepted has failed');
});
