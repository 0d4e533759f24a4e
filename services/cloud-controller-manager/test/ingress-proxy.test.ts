import type { KindInfo, KubeObject } from '@kubelab/api';
import { type ApiRequest, type ApiTransport, Client, EventRecorder, Informer } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { IngressProxy } from '../src/ingress/proxy.js';

const world = createRealWorld({ host: 'ingress-test' });
const telemetry = silentTelemetry(world, 'cloud-controller-manager', 'test');
const { log } = telemetry;

/**
 * Creates an `IngressProxy`, the Ingress controller's reverse proxy, with a fake apiserver that returns empty
 * lists or never responds. `watches` collects the watch requests.
 */
function createProxy(host: string, apiserverResponds: boolean) {
  const watches: ApiRequest[] = [];
  const pendingForever = new Promise<never>(() => {});
  const body = Buffer.from(JSON.stringify({ metadata: { resourceVersion: '1' }, items: [] }));
  const transport: ApiTransport = {
    request: () => (apiserverResponds ? Promise.resolve({ code: 200, headers: {}, body }) : pendingForever),
    stream: (request) => {
      watches.push(request);
      return pendingForever;
    },
    close: () => Promise.resolve(),
  };
  const client = new Client(transport);
  const stopController = new AbortController();
  const context = {
    world,
    log,
    client,
    stopSignal: stopController.signal,
    releaseInformer: () => {},
    events: new EventRecorder({ world, log, client, component: 'test' }),
    informer: <T extends KubeObject>(kind: KindInfo) => {
      const informer = new Informer<T>(client, kind, { world, log });
      informer.start();
      return informer;
    },
  };
  return {
    proxy: new IngressProxy(context, { host, certificate: undefined, telemetry }),
    stopping: stopController,
    watches,
  };
}

t.test('stopping the controllers aborts a start that waits for the apiserver', async (t) => {
  const { proxy, stopping: stopController } = createProxy('127.0.0.1', false);
  const startResult = proxy.start();
  stopController.abort();
  t.equal(await startResult, undefined);
});

t.test('if listening fails, the watch on Secrets is stopped', async (t) => {
  // A documentation address, which this machine does not have.
  const { proxy, watches } = createProxy('198.51.100.7', true);
  await t.rejects(proxy.start(), { code: 'EADDRNOTAVAIL' });
  const secretsWatch = watches.find(({ path }) => path.endsWith('/secrets'));
  t.equal(secretsWatch?.signal?.aborted, true);
});
