import { type EndpointSlice, type Endpoints, endpointSliceKind, endpointsKind, isObject } from '@kubelab/api';
import { prefixEnd } from '@kubelab/store';
import type { Address, World } from '@kubelab/world';
import { bytesOf, internalPrefix, textOf } from '../storage/keys.js';
import type { ApiObjects } from './api-objects.js';
import type { SystemObjects } from './system-objects.js';

/**
 * Apiservers without a heartbeat for this time are removed from the endpoints of the Service
 * `kubernetes`, like in Kubernetes.
 */
const instanceTimeoutMs = 15_000;
const instancePrefix = `${internalPrefix}/apiservers/`;

interface Dependencies {
  readonly world: World;
  readonly apiObjects: ApiObjects;
  readonly name: string;
  /** The address at which clients reach this apiserver. */
  readonly advertise: Address;
}

/**
 * Keeps the endpoints of the `kubernetes` Service in sync with the running apiservers. Each apiserver writes
 * a heartbeat to etcd.
 */
export class ApiserverEndpoints {
  readonly #dependencies: Dependencies;
  readonly #systemObjects: SystemObjects;

  constructor(dependencies: Dependencies, objects: SystemObjects) {
    this.#dependencies = dependencies;
    this.#systemObjects = objects;
  }

  get #store() {
    return this.#dependencies.apiObjects.storage.store;
  }

  get #heartbeatKey(): Uint8Array {
    return bytesOf(`${instancePrefix}${this.#dependencies.name}`);
  }

  async deregister(): Promise<void> {
    await this.#store.txn(
      { compare: [], success: [{ type: 'deleteRange', key: this.#heartbeatKey }], failure: [] },
      { deadlineMs: 1_000 },
    );
  }

  /** Deletes the heartbeat of another instance, which returns to the Service with its next heartbeat. */
  async remove({ host, port }: Address): Promise<void> {
    const prefix = bytesOf(instancePrefix);
    const { kvs } = await this.#store.range({ key: prefix, rangeEnd: prefixEnd(prefix) });
    const heartbeats = kvs.filter(({ value }) =>
      parseHeartbeat(textOf(value)).some(({ address }) => address.host === host && address.port === port),
    );
    if (heartbeats.length === 0) return;
    const success = heartbeats.map(({ key }) => ({ type: 'deleteRange', key }) as const);
    await this.#store.txn({ compare: [], success, failure: [] });
    await this.heartbeat();
  }

  /**
   * Writes this instance's heartbeat, and updates the endpoints of the Service `kubernetes`
   * to the instances that are alive.
   */
  async heartbeat(): Promise<void> {
    const { world, advertise } = this.#dependencies;
    const nowMs = world.clock.nowMs();
    // `aliveMs` is the time of the heartbeat, not a duration.
    const heartbeatJson = JSON.stringify({ address: advertise, aliveMs: nowMs });
    const prefix = bytesOf(instancePrefix);
    const { responses } = await this.#store.txn({
      compare: [],
      success: [
        { type: 'put', key: this.#heartbeatKey, value: bytesOf(heartbeatJson) },
        { type: 'range', key: prefix, rangeEnd: prefixEnd(prefix) },
      ],
      failure: [],
    });
    const liveApiservers = responses
      .flatMap((response) => (response.type === 'range' ? response.kvs : []))
      .flatMap((kv) => parseHeartbeat(textOf(kv.value)))
      .filter((instance) => nowMs - instance.aliveMs < instanceTimeoutMs);
    const labels = { 'endpointslice.kubernetes.io/skip-mirror': 'true' };
    const metadata = { name: 'kubernetes', namespace: 'default', labels };
    const hostsByPort = new Map<number, string[]>();
    for (const { address } of liveApiservers)
      hostsByPort.set(address.port, [...(hostsByPort.get(address.port) ?? []), address.host]);
    const subsets = [...hostsByPort]
      .sort(([a], [b]) => a - b)
      .map(([port, hosts]) => ({
        addresses: hosts.sort().map((ip) => ({ ip })),
        ports: [{ name: 'https', port, protocol: 'TCP' }],
      }));
    const endpoints: Endpoints = { apiVersion: 'v1', kind: 'Endpoints', metadata, subsets };
    await this.#systemObjects.ensureUsingCache(endpointsKind, endpoints);
    // Instances on one machine have different ports, but all endpoints of a slice share its ports.
    // So each port has its own slice.
    for (const { addresses, ports } of subsets) {
      const [{ port } = { port: 0 }] = ports;
      const slice: EndpointSlice = {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: {
          name: `kubernetes-${port}`,
          namespace: 'default',
          labels: { 'kubernetes.io/service-name': 'kubernetes' },
        },
        addressType: 'IPv4',
        endpoints: addresses.map(({ ip }) => ({ addresses: [ip], conditions: { ready: true } })),
        ports: [{ name: 'https', port, protocol: 'TCP' }],
      };
      await this.#systemObjects.ensureUsingCache(endpointSliceKind, slice);
    }
    await this.#dropDeadSlices(new Set([...hostsByPort.keys()].map((port) => `kubernetes-${port}`)));
  }

  async #dropDeadSlices(liveNames: ReadonlySet<string>): Promise<void> {
    const { apiObjects } = this.#dependencies;
    const slices = apiObjects.storage
      .cache(endpointSliceKind)
      .all()
      .map((stored) => stored.object.metadata);
    const staleSlices = slices.filter(
      ({ namespace, name }) =>
        namespace === 'default' && /^kubernetes-\d+$/.test(name) && !liveNames.has(name),
    );
    for (const { name } of staleSlices)
      await this.#systemObjects.delete({ kind: endpointSliceKind, namespace: 'default', name });
  }
}

/**
 * Returns nothing for damaged values. The instance to which the key belongs replaces the
 * value with its next heartbeat.
 */
function parseHeartbeat(text: string): { address: Address; aliveMs: number }[] {
  try {
    const value: unknown = JSON.parse(text);
    if (!isObject(value) || !isObject(value.address)) return [];
    const { host, port } = value.address;
    const { aliveMs } = value;
    return typeof host === 'string' && typeof port === 'number' && typeof aliveMs === 'number'
      ? [{ address: { host, port }, aliveMs }]
      : [];
  } catch {
    return [];
  }
}
