import type { Timer, World } from '@kubelab/world';
import type { ActivePodFault } from './selected-pods.js';
import type { Transfer } from './shaper.js';

/** Beyond these limits, packets and datagrams are dropped, as by a router whose queue is full. */
const waitingPacketsMax = 20_000;
const waitingBytesMax = 32 * 2 ** 20;

interface DelayedPacket {
  readonly fault: ActivePodFault;
  readonly bytes: number;
  readonly send: () => void;
  readonly timer: Timer;
}

/**
 * Holds the IP packets and UDP datagrams that injected network faults delay on a node, and sends each when
 * its delay has elapsed.
 */
export class PacketDelayQueue {
  readonly #world: World;
  readonly #waitingPackets = new Set<DelayedPacket>();
  #waitingBytes = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Passes a packet through each of the faults in turn, and then delivers it. */
  add(faults: readonly ActivePodFault[], transfer: Transfer, deliver: () => void): void {
    const [fault, ...remainingFaults] = faults.filter(
      ({ delaysPackets, isHealed }) => delaysPackets && !isHealed,
    );
    if (fault === undefined) {
      deliver();
      return;
    }
    const send = () => this.add(remainingFaults, transfer, deliver);
    const { bytes } = transfer;
    if (this.#waitingPackets.size >= waitingPacketsMax || this.#waitingBytes + bytes > waitingBytesMax)
      return;
    const extraMs = fault.shaper.packetDelayMs(this.#world, transfer);
    // Drop the packet if the queue of the fault's bandwidth limit is full.
    if (extraMs === undefined) return;
    const timer = this.#world.timers.setTimeout(() => this.#send(packet), fault.effects.delayMs + extraMs);
    const packet: DelayedPacket = { fault, bytes, send, timer };
    this.#waitingPackets.add(packet);
    this.#waitingBytes += bytes;
  }

  /** Ends the delay of a healed fault early. Its packets continue through any remaining faults. */
  release(fault: ActivePodFault): void {
    for (const packet of this.#waitingPackets) if (packet.fault === fault) this.#send(packet);
  }

  #send(packet: DelayedPacket): void {
    packet.timer.cancel();
    this.#waitingPackets.delete(packet);
    this.#waitingBytes -= packet.bytes;
    packet.send();
  }
}
