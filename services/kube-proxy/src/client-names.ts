import type { Pod } from '@kubelab/api';
import { type Informer, keyOf } from '@kubelab/client';
import { addressesOf, hasOwnNetwork, isFinished } from '@kubelab/network-policy';
import { type HopClient, type HopStart, systemServices } from '@kubelab/telemetry/connections';
import type { Timer, World } from '@kubelab/world';
import { type SocketAddress, SocketOwners } from './policy/socket-owners.adapter.js';

/** A new pod may connect before its address is in the API. Its name is looked up again after this time. */
const lookupRetryMs = 300;
/** The watch of all pods stops when no lookup has needed it for this long. */
const podWatchIdleMs = 60_000;
/**
 * If pods run as host processes, identifying a client requires a slow search for the process that owns its
 * socket. After an initial burst, these searches may use at most this fraction of the time.
 */
const searchShare = 0.1;
const searchBurstMs = 1_000;
/** The maximum number of concurrent searches. Further clients are not identified. */
const searchesMax = 4;

export interface ClientNamesOptions {
  readonly world: World;
  readonly loadBalancerIps: readonly string[];
  /** Returns the pod on this node that has the address, as `NAMESPACE/NAME`. */
  readonly localPodAt: (address: string) => string | undefined;
  /** Set if the pods of other nodes connect to this kube-proxy too. */
  readonly createPodInformer: (() => Informer<Pod>) | undefined;
  readonly podsAreProcesses: () => boolean;
}

export function indexByAddress(pods: Informer<Pod>): (address: string) => string | undefined {
  const index = pods.addIndex((pod) => (hasOwnNetwork(pod) && !isFinished(pod) ? addressesOf(pod) : []));
  return (address) => index.get(address).map(keyOf)[0];
}

/** Identifies the client pod of a proxied connection, so that the connection's record can name it. */
export class ClientNames {
  readonly #options: ClientNamesOptions;
  /**
   * Finds the pod that owns a socket. NetworkPolicy checks have a separate instance, so that these lookups do
   * not use up their search limit.
   */
  readonly #socketOwners: SocketOwners;
  #nextSearchAtMs = 0;
  #activeSearchCount = 0;
  #isStopped = false;
  #podWatch: { readonly pods: Informer<Pod>; readonly podAt: ClientNamesOptions['localPodAt'] } | undefined;
  #idleTimer: Timer | undefined;

  constructor(options: ClientNamesOptions) {
    this.#options = options;
    this.#socketOwners = new SocketOwners(options.world.clock);
  }

  /**
   * Finds the client of a hop (one proxied connection). The slow socket search runs only if `isWatched`, and
   * is passed to `onSearch`.
   */
  readonly identify = (
    hopStart: HopStart,
    isWatched: boolean,
    onSearch: (search: Promise<unknown>) => void,
  ): HopClient | Promise<HopClient> => {
    const { world, loadBalancerIps, podsAreProcesses } = this.#options;
    const socketPair = { client: parseSocket(hopStart.source), service: parseSocket(hopStart.destination) };
    const source = socketPair.client.address;
    if (loadBalancerIps.includes(source)) return { isRelayed: true };
    if (![socketPair.service.address, '127.0.0.1', '::1'].includes(source))
      return this.#identifyByAddress(source, hopStart);
    // Searches are rate-limited, so connections that enter the cluster from outside are skipped.
    const isExternalEntry =
      socketPair.service.address === '127.0.0.1' || hopStart.service.startsWith(`${systemServices.ingress}:`);
    const maySearch = isWatched && hopStart.protocol === 'TCP' && !isExternalEntry;
    if (!maySearch || this.#activeSearchCount >= searchesMax) return {};
    if (world.clock.monotonicMs() < this.#nextSearchAtMs || !podsAreProcesses()) return {};
    const search = this.#findPodAddressBySocket(socketPair);
    onSearch(search);
    return search.then((address) => this.#identifyByAddress(address, hopStart));
  };

  #identifyByAddress(address: string | undefined, hopStart: HopStart): HopClient | Promise<HopClient> {
    const { world, localPodAt } = this.#options;
    if (!address) return {};
    const clientPod = localPodAt(address) ?? this.#remotePodAt(address);
    // Do not retry for UDP: the delay would record a DNS query after the connection that followed it.
    if (clientPod !== undefined || hopStart.protocol === 'UDP') return { clientPod };
    return world.timers
      .sleep(lookupRetryMs)
      .then(() => ({ clientPod: localPodAt(address) ?? this.#podWatch?.podAt(address) }));
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopPodWatch();
  }

  #stopPodWatch(): void {
    this.#idleTimer?.cancel();
    this.#podWatch?.pods.stop();
    this.#podWatch = undefined;
  }

  async #findPodAddressBySocket(socketPair: {
    client: SocketAddress;
    service: SocketAddress;
  }): Promise<string | undefined> {
    const { world } = this.#options;
    const startMs = world.clock.monotonicMs();
    this.#activeSearchCount += 1;
    const address = await this.#socketOwners.findPodAddressAsync({ protocol: 'TCP', ...socketPair });
    this.#activeSearchCount -= 1;
    const cooldownMs = (world.clock.monotonicMs() - startMs) / searchShare;
    this.#nextSearchAtMs = Math.max(this.#nextSearchAtMs, startMs - searchBurstMs) + cooldownMs;
    return address;
  }

  #remotePodAt(address: string): string | undefined {
    const { world, createPodInformer } = this.#options;
    if (createPodInformer === undefined || this.#isStopped) return undefined;
    if (this.#podWatch === undefined) {
      const pods = createPodInformer();
      this.#podWatch = { pods, podAt: indexByAddress(pods) };
      pods.start();
    }
    this.#idleTimer?.cancel();
    this.#idleTimer = world.timers.setTimeout(() => this.#stopPodWatch(), podWatchIdleMs);
    return this.#podWatch.podAt(address);
  }
}

function parseSocket(text: string): SocketAddress {
  const [, address = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(text) ?? [];
  return { address, port: Number(port) };
}
