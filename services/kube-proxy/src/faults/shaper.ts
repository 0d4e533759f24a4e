import type { LinkSegment } from '@kubelab/chaos';
import type { World } from '@kubelab/world';

/** Packets that would wait longer for a slow link are dropped, as by a router with a full queue. */
const queueMsMax = 500;
const tcpSegmentBytes = 1_448;
/** Linux's TCP_RTO_MIN. It doubles with each further loss. */
const retransmitTimeoutMs = 200;
const retransmitsMax = 6;

type ClockAndRandom = Pick<World, 'clock' | 'random'>;

/** The addresses of the sending and the receiving pod. */
export interface Path {
  readonly source: string;
  readonly target: string;
}

export interface Transfer extends Path {
  readonly bytes: number;
}

const keyOf = ({ source, target }: Path): string => `${source} ${target}`;

/** Calculates the time that jitter, a bandwidth limit and loss add to a fault's fixed delay. */
export class Shaper {
  readonly #linkSettings: LinkSegment;
  /**
   * The time at which each path's send queue will be empty. The map is bounded, because the fault's set of
   * pods is fixed.
   */
  readonly #freeAtMs = new Map<string, number>();

  constructor(linkSettings: LinkSegment) {
    this.#linkSettings = linkSettings;
  }

  /** Returns a packet's extra delay, or undefined if the queue is full and the packet must be dropped. */
  packetDelayMs(world: ClockAndRandom, transfer: Transfer): number | undefined {
    const queuedMs = (this.#freeAtMs.get(keyOf(transfer)) ?? 0) - world.clock.monotonicMs();
    return queuedMs > queueMsMax ? undefined : this.#enqueue(world, transfer) + this.#randomJitterMs(world);
  }

  /**
   * Returns the delays for a chunk of a proxied TCP stream. Stream data cannot be dropped, so each simulated
   * loss adds a retransmission timeout.
   */
  chunkDelays(
    world: ClockAndRandom,
    transfer: Transfer,
  ): { readonly queueMs: number; readonly randomMs: number } {
    const { lossRate } = this.#linkSettings;
    let randomMs = this.#randomJitterMs(world);
    let lossProbability = 1 - (1 - lossRate) ** Math.ceil(transfer.bytes / tcpSegmentBytes);
    for (
      let losses = 0;
      losses < retransmitsMax && lossProbability > 0 && world.random.next() < lossProbability;
      losses += 1
    ) {
      randomMs += retransmitTimeoutMs * 2 ** losses;
      lossProbability = lossRate;
    }
    return { queueMs: this.#enqueue(world, transfer), randomMs };
  }

  #randomJitterMs({ random }: ClockAndRandom): number {
    const { jitterMs } = this.#linkSettings;
    return jitterMs === 0 ? 0 : random.next() * jitterMs;
  }

  #enqueue({ clock }: ClockAndRandom, transfer: Transfer): number {
    // Adds the transfer to its path's send queue, and returns the time until it has been sent.
    const { bandwidthBytesPerSecond } = this.#linkSettings;
    if (!Number.isFinite(bandwidthBytesPerSecond)) return 0;
    const nowMs = clock.monotonicMs();
    const startMs = Math.max(nowMs, this.#freeAtMs.get(keyOf(transfer)) ?? 0);
    const freeAtMs = startMs + (transfer.bytes * 1_000) / bandwidthBytesPerSecond;
    this.#freeAtMs.set(keyOf(transfer), freeAtMs);
    return freeAtMs - nowMs;
  }
}
