import type { Address, World } from '@kubelab/world';
import { storeError } from '../errors.js';
import { ResponseMonitor } from '../response-monitor.js';
import { type ChannelSecurity, type GrpcChannel, openChannel } from './channel.adapter.js';

/** A member that has unanswered requests and sends nothing for this long is replaced by the next. */
const responseTimeoutMs = 2_000;

export interface Endpoint {
  readonly channel: GrpcChannel;
  /** Tracks how long the member has left requests unanswered. */
  readonly responseMonitor: ResponseMonitor;
}

/**
 * Chooses the etcd member that the client sends requests to. It starts with a random member and moves to the
 * next member after a failure. Connections are opened on first use.
 */
export class Endpoints {
  readonly #world: Pick<World, 'clock' | 'random'>;
  readonly #endpoints: readonly Endpoint[];
  readonly #onHung: (endpoint: Endpoint) => void;
  #currentIndex: number;
  #closed = false;

  constructor(
    world: Pick<World, 'clock' | 'random'>,
    options: ChannelSecurity & {
      readonly endpoints: readonly Address[];
      /** Called when a member hangs, so that its watches move to another member. */
      readonly onHung: (endpoint: Endpoint) => void;
    },
  ) {
    if (options.endpoints.length === 0)
      throw storeError('invalidArgument', { detail: 'no etcd endpoints are configured' });
    this.#world = world;
    this.#onHung = options.onHung;
    this.#endpoints = options.endpoints.map((address) => ({
      channel: openChannel(world, address, options),
      responseMonitor: new ResponseMonitor(),
    }));
    this.#currentIndex = world.random.int(this.#endpoints.length);
  }

  /** Returns the member to use, after failing over if the selected member has stopped responding. */
  current(): Endpoint {
    const endpoint = this.#selectedEndpoint();
    if (!endpoint.responseMonitor.isUnresponsive(this.#world.clock.monotonicMs(), responseTimeoutMs))
      return endpoint;
    this.reportHung(endpoint);
    return this.#selectedEndpoint();
  }

  /** Moves calls and watches away from a member that accepts requests but does not respond. */
  reportHung(endpoint: Endpoint): void {
    this.failOverFrom(endpoint);
    this.#onHung(endpoint);
  }

  /**
   * Switches to the next member if `endpoint` is still the current member. When many calls report the same
   * failure, the client therefore switches only once.
   */
  failOverFrom(endpoint: Endpoint | undefined): void {
    if (this.#selectedEndpoint() === endpoint) this.#currentIndex += 1;
  }

  close(): void {
    this.#closed = true;
    for (const { channel } of this.#endpoints) channel.close();
  }

  #selectedEndpoint(): Endpoint {
    const endpoint = this.#endpoints[this.#currentIndex % this.#endpoints.length];
    if (endpoint === undefined || this.#closed)
      throw storeError('unavailable', { detail: 'the etcd client is closed' });
    return endpoint;
  }
}
