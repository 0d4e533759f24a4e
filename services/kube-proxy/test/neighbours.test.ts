// Tests neighbours (kube-proxies that share one machine and its Service addresses), and the
// healthCheckNodePort server.

import { request } from 'node:http';
import { createServer } from 'node:net';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { HealthCheckServer } from '../src/proxy/health-check-server.adapter.js';
import { LocalNeighbours } from '../src/proxy/neighbours.adapter.js';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';

const world = createRealWorld({ host: 'kube-proxy-test' });
const host = '127.96.7.4';

function findFreePort(): Promise<number> {
  const server = createServer();
  return new Promise((resolve) => {
    server.listen(0, host, () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' && address !== null ? address.port : 0));
    });
  });
}

t.test('when a kube-proxy exits, another on the machine immediately takes over its addresses', async (t) => {
  const hubAddress = { host, port: await findFreePort() };
  const listeners = await Promise.all(
    Array.from({ length: 5 }, async () => {
      const port = await findFreePort();
      const backends = [{ host: '127.0.0.1', port: 1, name: 'any' }];
      return { key: `${host}:${port}`, host, port, service: 'default/a', backends, affinityMs: undefined };
    }),
  );
  const startProxy = async () => {
    const neighbours = new LocalNeighbours(world, hubAddress);
    const proxy = new TcpProxy({ world, neighbours, telemetry: silentTelemetry(world, 'kube-proxy', 'a') });
    proxy.apply(listeners);
    await proxy.whenBindAttempted();
    return {
      proxy,
      stop: () => {
        proxy.stop();
        neighbours.close();
      },
    };
  };
  let proxies = [await startProxy(), await startProxy(), await startProxy()];
  t.teardown(() => {
    for (const { stop } of proxies) stop();
  });
  const boundCount = () => proxies.reduce((sum, { proxy }) => sum + proxy.boundAddresses().length, 0);
  t.equal(boundCount(), listeners.length);
  while (proxies.length > 1) {
    const [firstProxy, ...otherProxies] = proxies;
    firstProxy?.stop();
    const startMs = world.clock.monotonicMs();
    proxies = otherProxies;
    while (boundCount() < listeners.length && world.clock.monotonicMs() - startMs < 5_000)
      await world.timers.sleep(5);
    t.equal(boundCount(), listeners.length);
    t.ok(world.clock.monotonicMs() - startMs < 2_000, 'the takeover comes before the regular retry');
  }
  const [lastProxy] = proxies;
  const standbyProxy = await startProxy();
  proxies.push(standbyProxy);
  lastProxy?.proxy.apply(listeners.map((listener) => ({ ...listener, backends: [] })));
  while (standbyProxy.proxy.boundAddresses().length < listeners.length) await world.timers.sleep(5);
  t.pass('another kube-proxy also takes over an address whose current holder has no endpoints left');
});

t.test('a healthCheckNodePort responds like in Kubernetes', async (t) => {
  const telemetry = silentTelemetry(world, 'kube-proxy', 'a');
  const server = new HealthCheckServer({ world, log: telemetry.log, host });
  t.teardown(() => server.stop());
  const port = await findFreePort();
  const sendRequest = async (localEndpoints: number) => {
    server.apply([{ namespace: 'default', name: 'web', port, localEndpoints }]);
    await server.whenBindAttempted();
    return new Promise((resolve, reject) => {
      const httpRequest = request({ host, port, path: '/healthz', agent: false }, (response) => {
        let text = '';
        response.on('data', (data) => {
          text += String(data);
        });
        response.on('end', () =>
          resolve([
            response.statusCode,
            response.headers['x-load-balancing-endpoint-weight'],
            JSON.parse(text),
          ]),
        );
      });
      httpRequest.on('error', reject);
      httpRequest.end();
    });
  };
  const expectedBody = (localEndpoints: number) => ({
    service: { namespace: 'default', name: 'web' },
    localEndpoints,
    serviceProxyHealthy: true,
  });
  t.strictSame(await sendRequest(2), [200, '2', expectedBody(2)]);
  t.strictSame(await sendRequest(0), [503, '0', expectedBody(0)]);
});

t.test('a healthCheckNodePort responds in both IP families', async (t) => {
  const { log } = silentTelemetry(world, 'kube-proxy', 'a');
  const port = await findFreePort();
  for (const host of ['0.0.0.0', '::']) {
    const server = new HealthCheckServer({ world, log, host });
    t.teardown(() => server.stop());
    server.apply([{ namespace: 'default', name: 'web', port, localEndpoints: 1 }]);
    await server.whenBindAttempted();
  }
  for (const address of ['127.0.0.1', '[::1]'])
    t.equal((await fetch(`http://${address}:${port}/healthz`)).status, 200, address);
});
