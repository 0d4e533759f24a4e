import {
  type ApiError,
  type EndpointSlice,
  fieldErrors,
  type Service,
  serviceKind,
  statusErrors,
} from '@kubelab/api';
import { Client, type InformerHandlers, type WatchProcess } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { LiveValue, type MaybeLive } from '@kubelab/wire';
import { type Address, createSimulation } from '@kubelab/world';
import t from 'tap';
import { Publisher } from '../src/publish/publisher.js';

const encoder = new TextEncoder();
const slicesPath = '/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices';

/**
 * A fake API server that holds the kube-dns Service and the EndpointSlices that DNS servers publish, and
 * informers that report each write at once.
 */
class FakeApi {
  readonly slicesByName = new Map<string, EndpointSlice>();
  service: Service | undefined;
  /** Returns the error with which a write fails, if any. */
  errorFor: ((path: string) => ApiError | undefined) | undefined;
  readonly #handlers: ((slice: EndpointSlice) => void)[] = [];
  #version = 0;

  readonly client = new Client({
    request: async ({ path, body }) => {
      const error = this.errorFor?.(path);
      if (error !== undefined) return jsonResponse(error.code, error.status);
      const object = JSON.parse(new TextDecoder().decode(body));
      this.#version += 1;
      object.metadata.resourceVersion = String(this.#version);
      if (path.startsWith(slicesPath)) this.writeSlice(object);
      else this.service = object;
      return jsonResponse(200, object);
    },
    stream: () => Promise.reject(statusErrors.internal('there are no watches')),
    close: async () => {},
  });

  readonly services = { get: () => this.service };
  readonly slices = {
    get: (key: string) => this.slicesByName.get(key.split('/')[1] ?? ''),
    addHandlers: ({ changed }: InformerHandlers<EndpointSlice>) =>
      void this.#handlers.push((slice) => changed?.(slice, undefined, undefined)),
  };

  writeSlice(slice: EndpointSlice): void {
    this.slicesByName.set(slice.metadata.name, slice);
    for (const changed of this.#handlers) changed(slice);
  }

  /** Returns the servers that are ready endpoints. */
  readyServers(): string[] {
    return [...this.slicesByName.values()]
      .flatMap(({ endpoints = [] }) => endpoints)
      .flatMap(({ hostname = '', conditions }) => (conditions?.ready === true ? hostname : []))
      .sort();
  }
}

function jsonResponse(code: number, value: object) {
  return { code, headers: {}, body: encoder.encode(JSON.stringify(value)) };
}

const simulation = createSimulation({ seed: 1 });
const advanceTime = (ms: number) => simulation.run({ untilMs: simulation.nowMs + ms });

/**
 * Starts the `Publisher` of two DNS servers, which lists its server as an endpoint of the kube-dns Service.
 * `exitCallbacks` maps the name of a server to a function that reports its exit to its peer.
 */
async function startTwoServers(api = new FakeApi()) {
  const exitCallbacks = new Map<string, () => void>();
  const unresponsiveServers = new Set<string>();
  const watch: WatchProcess = ({ to, onExit = () => {} }) => {
    exitCallbacks.set(to, onExit);
    return {
      exitedAtMs: 0,
      hasResponded: true,
      get isConnected() {
        return !unresponsiveServers.has(to);
      },
      confirmExited: async () => true,
      close: () => {},
    };
  };
  const peersOfDns0 = new LiveValue<Record<string, Address>>({ 'dns-1': { host: 'dns-1', port: 1 } });
  const startPublisher = (name: string, peers: MaybeLive<Record<string, Address>>) => {
    const world = simulation.world(name);
    const { client, services, slices } = api;
    const publisher = new Publisher({
      world,
      client,
      services,
      slices,
      name,
      watch,
      clusterIp: '10.96.0.10',
      log: silentTelemetry(world, 'dns', name).log,
      address: { host: '10.0.0.1', port: 10_053 },
      peers,
    });
    publisher.start();
    return publisher;
  };
  const servers = [
    startPublisher('dns-0', peersOfDns0),
    startPublisher('dns-1', { 'dns-0': { host: 'dns-0', port: 1 } }),
  ] as const;
  await advanceTime(10);
  return { api, servers, exitCallbacks, unresponsiveServers, peersOfDns0 };
}

t.test('DNS servers create their Service and add themselves to it', async (t) => {
  const { api, servers } = await startTwoServers();
  t.match(api.service, { metadata: { name: 'kube-dns' }, spec: { clusterIP: '10.96.0.10' } });
  t.strictSame(api.readyServers(), ['dns-0', 'dns-1']);
  await servers[0].stop();
  t.strictSame(api.readyServers(), ['dns-1'], 'a server removes itself when it stops');
});

t.test(
  'a server is removed when its process has exited, and a running server adds itself again',
  async (t) => {
    const { api, servers, exitCallbacks } = await startTwoServers();
    const writes: string[] = [];
    api.slices.addHandlers({
      changed: ({ endpoints = [] }) =>
        writes.push(`${endpoints[0]?.hostname} ${endpoints[0]?.conditions?.ready}`),
    });
    // This report is false: dns-0 still runs, and its informer shows the removal.
    exitCallbacks.get('dns-0')?.();
    await advanceTime(10);
    t.strictSame(writes, ['dns-0 false', 'dns-0 true']);
    // dns-0 crashes: the server is gone, and its slice stays ready.
    const slice = api.slicesByName.get('kube-dns-dns-0');
    await servers[0].stop();
    if (slice !== undefined) api.writeSlice(slice);
    t.strictSame(api.readyServers(), ['dns-0', 'dns-1']);
    exitCallbacks.get('dns-0')?.();
    await advanceTime(10);
    t.strictSame(api.readyServers(), ['dns-1']);
  },
);

t.test('an unresponsive server is removed, but is not removed again after it adds itself back', async (t) => {
  const { api, servers, unresponsiveServers } = await startTwoServers();
  const readinessWrites: unknown[] = [];
  api.slices.addHandlers({
    changed: ({ endpoints }) => readinessWrites.push(endpoints?.[0]?.conditions?.ready),
  });
  unresponsiveServers.add('dns-1');
  await advanceTime(60_000);
  t.strictSame(api.readyServers(), ['dns-0', 'dns-1']);
  t.strictSame(readinessWrites, [false, true], 'dns-1 was removed, and added itself again');

  unresponsiveServers.clear();
  await advanceTime(2_000);
  // The machine of dns-1 fails: the server is gone, and its slice stays ready.
  const slice = api.slicesByName.get('kube-dns-dns-1');
  await servers[1].stop();
  if (slice !== undefined) api.writeSlice(slice);
  unresponsiveServers.add('dns-1');
  await advanceTime(3_000);
  t.strictSame(api.readyServers(), ['dns-0', 'dns-1'], 'a short outage is tolerated');
  await advanceTime(4_000);
  t.strictSame(api.readyServers(), ['dns-0']);
});

t.test('a removed peer is taken out of the endpoints, and a new peer is watched', async (t) => {
  const { api, servers, exitCallbacks, peersOfDns0 } = await startTwoServers();
  const slice = api.slicesByName.get('kube-dns-dns-1');
  await servers[1].stop();
  if (slice !== undefined) api.writeSlice(slice);
  await advanceTime(10);
  peersOfDns0.set({ 'dns-2': { host: 'dns-2', port: 1 } });
  await advanceTime(10);
  t.strictSame(api.readyServers(), ['dns-0']);
  t.ok(exitCallbacks.has('dns-2'));
});

t.test('failed writes are retried, but only ten times if another Service has the address', async (t) => {
  const api = new FakeApi();
  api.errorFor = () => statusErrors.serviceUnavailable('no leader');
  await startTwoServers(api);
  await advanceTime(15_000);
  t.strictSame([api.service, api.readyServers()], [undefined, []]);
  api.errorFor = undefined;
  await advanceTime(1_100);
  t.strictSame([api.service?.metadata.name, api.readyServers()], ['kube-dns', ['dns-0', 'dns-1']]);

  const conflictingApi = new FakeApi();
  let attempts = 0;
  conflictingApi.errorFor = (path) => {
    if (path.startsWith(slicesPath)) return undefined;
    attempts += 1;
    return statusErrors.invalid(serviceKind, 'kube-dns', [
      fieldErrors.invalid('spec.clusterIPs', '', 'taken'),
    ]);
  };
  await startTwoServers(conflictingApi);
  await advanceTime(60_000);
  t.equal(attempts, 2 * 10, 'each server gives up');
  t.strictSame(conflictingApi.readyServers(), ['dns-0', 'dns-1'], 'the servers keep running');
});
