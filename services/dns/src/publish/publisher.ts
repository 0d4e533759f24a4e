import { ApiError, type EndpointSlice, endpointSliceKind, type Service, serviceKind } from '@kubelab/api';
import {
  type Client,
  type Informer,
  isConflict,
  isNotFound,
  type ProcessWatch,
  type WatchProcess,
} from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import { type MaybeLive, ResourceMap } from '@kubelab/wire';
import type { Address, Timer, World } from '@kubelab/world';
import { buildDnsService, buildDnsSlice, dnsNamespace, sliceNameOf } from './objects.js';

const retryDelayMs = 1_000;
/** The timeout for the last write at shutdown, when the apiservers may be stopping too. */
const shutdownWriteTimeoutMs = 1_000;
const checkIntervalMs = 2_000;
/**
 * A peer counts as unresponsive after this many checks without a connection. Checks are counted instead of
 * elapsed time, so that a pause of this process does not make peers look unresponsive.
 */
const unresponsiveAfterChecks = 3;
/**
 * How many times to try creating the Service when its cluster IP is rejected. The rejection can be temporary,
 * while another DNS server is creating the same Service.
 */
const createAttemptsMax = 10;

export interface PublisherOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly services: Pick<Informer<Service>, 'get'>;
  readonly slices: Pick<Informer<EndpointSlice>, 'get' | 'addHandlers'>;
  readonly name: string;
  /** The address at which the Service's clients reach this server. */
  readonly address: Address;
  /** The address of the Service. */
  readonly clusterIp: string;
  /** The other DNS servers, with their RPC addresses. */
  readonly peers: MaybeLive<Readonly<Record<string, Address>>>;
  /** Opens a connection to another DNS server and reports when its process exits. */
  readonly watch: WatchProcess;
}

interface Peer {
  close(): void;
  /** Called when the server has been removed from the cluster. */
  end(): void;
}

/**
 * Maintains the Service `kube-dns`: creates it, adds this server to its endpoints, and removes other servers
 * that have exited or are unresponsive. It reconciles after each change, so a server that was removed by
 * mistake, or before its restart, adds itself again.
 */
export class Publisher {
  readonly #options: PublisherOptions;
  #peers: ResourceMap<Address, Peer> | undefined;
  #isReady = true;
  #queue: Promise<void> = Promise.resolve();

  constructor(options: PublisherOptions) {
    this.#options = options;
  }

  /** Call this only after the informers have synced. */
  start(): void {
    const { slices, name, peers } = this.#options;
    this.#enqueue(() => this.#createService());
    this.#enqueue(() => this.#publishOwnSlice());
    const sliceKey = `${dnsNamespace}/${sliceNameOf(name)}`;
    const onSliceEvent = ({ metadata }: EndpointSlice) => {
      if (`${metadata.namespace}/${metadata.name}` === sliceKey && this.#isReady)
        this.#enqueue(() => this.#publishOwnSlice());
    };
    slices.addHandlers({ changed: onSliceEvent, deleted: onSliceEvent });
    this.#peers = new ResourceMap(peers, (peer, address) => this.#watchPeer(peer, address));
  }

  #watchPeer(peer: string, address: Address): Peer {
    const peerWatch = this.#options.watch({
      to: peer,
      address,
      onExit: () => this.#enqueue(() => this.#markNotReady(peer, () => peerWatch.confirmExited())),
    });
    const checkTimer = this.#watchResponsiveness(peer, peerWatch);
    const close = () => {
      peerWatch.close();
      checkTimer.cancel();
    };
    const end = () => {
      close();
      this.#enqueue(() => this.#markNotReady(peer, async () => this.#peers?.get(peer) === undefined));
    };
    return { close, end };
  }

  /**
   * Detects a failed machine, which does not refuse connections but stops responding. The peer is removed
   * only once per outage, so if only the link between the servers is broken, the peer adds itself again and
   * stays.
   */
  #watchResponsiveness(peer: string, peerWatch: ProcessWatch): Timer {
    let failedChecks = 0;
    return this.#options.world.timers.setInterval(() => {
      failedChecks = peerWatch.isConnected ? 0 : failedChecks + 1;
      if (failedChecks === unresponsiveAfterChecks)
        this.#enqueue(() => this.#markNotReady(peer, async () => !peerWatch.isConnected));
    }, checkIntervalMs);
  }

  /** Takes this server out of the Service. */
  async stop(): Promise<void> {
    this.#isReady = false;
    this.#peers?.stop();
    for (const peer of this.#peers?.values() ?? []) peer.close();
    this.#queue = this.#queue
      .then(() => this.#publishOwnSlice())
      .catch((error: unknown) => this.#logFailure(error));
    await this.#queue;
  }

  /**
   * Runs one step after the other. A step that failed, or that was based on a stale object, is
   * repeated as long as this server runs.
   */
  #enqueue(step: () => Promise<void>): void {
    this.#queue = this.#queue.then(async () => {
      try {
        await step();
      } catch (error) {
        if (!isStaleCacheError(error)) this.#logFailure(error);
        this.#options.world.timers.setTimeout(() => {
          if (this.#isReady) this.#enqueue(step);
        }, retryDelayMs);
      }
    });
  }

  #logFailure(error: unknown): void {
    this.#options.log.warn({ error }, 'the Service kube-dns could not be updated');
  }

  async #createService(attempt = 1): Promise<void> {
    const { client, services, clusterIp, log } = this.#options;
    const desiredService = buildDnsService(clusterIp);
    const existingService = services.get(`${dnsNamespace}/${desiredService.metadata.name}`);
    if (existingService !== undefined) return;
    try {
      await client.for<Service>(serviceKind).create(desiredService);
    } catch (error) {
      if (reasonOf(error) === 'AlreadyExists') return; // Another DNS server created it.
      if (reasonOf(error) !== 'Invalid') throw error;
      if (attempt < createAttemptsMax) {
        this.#options.world.timers.setTimeout(() => {
          if (this.#isReady) this.#enqueue(() => this.#createService(attempt + 1));
        }, retryDelayMs);
        return;
      }
      // Trying again would not help: another Service has the address, or it is not in the cluster's range.
      log.error(
        { error, clusterIp },
        'the Service kube-dns cannot get its address; pods cannot resolve names',
      );
    }
  }

  async #publishOwnSlice(): Promise<void> {
    const { name, address } = this.#options;
    await this.#applySlice(buildDnsSlice(name, address, this.#isReady));
  }

  async #markNotReady(peer: string, isGone: () => Promise<boolean>): Promise<void> {
    const peerSlice = this.#options.slices.get(`${dnsNamespace}/${sliceNameOf(peer)}`);
    const host = peerSlice?.endpoints?.[0]?.addresses[0];
    const port = peerSlice?.ports?.[0]?.port;
    if (host === undefined || port === undefined || !(await isGone())) return;
    await this.#applySlice(buildDnsSlice(peer, { host, port }, false));
  }

  /** Writes the slice if it differs from the desired state. */
  async #applySlice(desiredSlice: EndpointSlice): Promise<void> {
    const { client, slices } = this.#options;
    const api = client.for<EndpointSlice>(endpointSliceKind);
    const context = this.#isReady ? {} : { deadlineMs: shutdownWriteTimeoutMs };
    const existingSlice = slices.get(`${dnsNamespace}/${desiredSlice.metadata.name}`);
    if (existingSlice !== undefined && hasSameEndpoint(existingSlice, desiredSlice)) return;
    const { resourceVersion } = existingSlice?.metadata ?? {};
    const metadata = {
      ...desiredSlice.metadata,
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
    };
    if (existingSlice === undefined) await api.create(desiredSlice, context);
    else await api.update({ ...desiredSlice, metadata }, context);
  }
}

/** Whether a write failed because the informer has not reported the object's last change yet. */
function isStaleCacheError(error: unknown): boolean {
  return isConflict(error) || isNotFound(error) || reasonOf(error) === 'AlreadyExists';
}

function reasonOf(error: unknown): string | undefined {
  return error instanceof ApiError ? error.reason : undefined;
}

function hasSameEndpoint(existingSlice: EndpointSlice, desiredSlice: EndpointSlice): boolean {
  const [a, b] = [existingSlice, desiredSlice].map(({ endpoints: [endpoint] = [], ports: [port] = [] }) =>
    [endpoint?.addresses, endpoint?.conditions?.ready, port?.port].join(),
  );
  return a === b;
}
