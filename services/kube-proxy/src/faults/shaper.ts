import type { PodLinkFault } from '@kubelab/chaos';
import type { World } from '@kubelab/world';

/** Packets that would wait longer for a slow link are dropped, as by a router with a full queue. */
const queueMsMax = 500;
const segmentBytes = 1_448;
/** Linux's TCP_RTO_MIN. It doubles with each further loss. */
const retransmitMs = 200;
const retransmitsMax = 6;

type Quality = Pick<PodLinkFault, 'jitterMs' | 'lossRate' | 'bandwidthBytesPerSecond'>;
type Chance = Pick<World, 'clock' | 'random'>;

/** Data that one pod sends to another. `path` identifies the pair and the direction. */
export interface Transfer {
  readonly path: string;
  readonly bytes: number;
}

/** Calculates the time that jitter, a bandwidth limit and loss add to a fault's fixed delay. */
export class Shaper {
  readonly #quality: Quality;
  /** When each path has transmitted everything so far. The fault's pods are fixed, which bounds the size. */
  readonly #freeAtMs = new Map<string, number>();

  constructor(quality: Quality) {
    this.#quality = quality;
  }

  /** Returns undefined if the queue is full. */
  packetMs(world: Chance, transfer: Transfer): number | undefined {
    const queuedMs = (this.#freeAtMs.get(transfer.path) ?? 0) - world.clock.monotonicMs();
    return queuedMs > queueMsMax ? undefined : this.#transitMs(world, transfer);
  }

  /** A proxied TCP stream loses no data. A loss costs it a retransmission timeout instead. */
  streamMs(world: Chance, transfer: Transfer): number {
    const { lossRate = 0 } = this.#quality;
    let lateMs = this.#transitMs(world, transfer);
    let risk = 1 - (1 - lossRate) ** Math.ceil(transfer.bytes / segmentBytes);
    for (let losses = 0; losses < retransmitsMax && risk > 0 && world.random.next() < risk; losses += 1) {
      lateMs += retransmitMs * 2 ** losses;
      risk = lossRate;
    }
    return lateMs;
  }

  #transitMs({ clock, random }: Chance, { path, bytes }: Transfer): number {
    const { jitterMs, bandwidthBytesPerSecond } = this.#quality;
    const randomMs = jitterMs === undefined ? 0 : random.next() * jitterMs;
    if (bandwidthBytesPerSecond === undefined) return randomMs;
    const nowMs = clock.monotonicMs();
    const freeAtMs =
      Math.max(nowMs, this.#freeAtMs.get(path) ?? 0) + (bytes * 1_000) / bandwidthBytesPerSecond;
    this.#freeAtMs.set(path, freeAtMs);
    return randomMs + freeAtMs - nowMs;
  }
}
