import type { World } from '@kubelab/world';
import { isLocalClient, type ProxiedConnection } from '../policy/policy-check.js';
import type { SocketOwners } from '../policy/socket-owners.adapter.js';
import type { Link, TrafficDirection } from '../proxy/link.js';
import type { PacketDelayQueue } from './packet-delay-queue.js';
import type { ActivePodFault } from './selected-pods.js';
import type { Path, Transfer } from './shaper.js';

/**
 * A pod may connect before the API has its address. While a pod that a fault selects is starting, connections
 * from unknown clients to the fault's other side are therefore held for up to this long.
 */
const unknownClientWaitMsMax = 2_000;

/** The state that all `FaultyLink` instances of a kube-proxy share. */
export interface LinkDependencies {
  readonly world: World;
  readonly faults: () => readonly ActivePodFault[];
  readonly isPod: (address: string) => boolean;
  readonly socketOwners: Pick<SocketOwners, 'findPodAddress'>;
  readonly delayQueue: PacketDelayQueue;
  /** Called when the faults or their pods have changed. */
  readonly waiters: Set<() => void>;
  /** Called once for each fault that hits the connection. */
  readonly onHit: (fault: ActivePodFault, connection: ProxiedConnection) => void;
}

/** Applies injected pod network faults (partitions, delays, loss and resets) to one proxied connection. */
export class FaultyLink implements Link {
  readonly #dependencies: LinkDependencies;
  readonly #connection: ProxiedConnection;
  readonly #openedAtMs: number;
  readonly #countedFaults = new WeakSet<ActivePodFault>();
  #clientAddress: string | undefined;
  /** The latest result of #unknownClientWaitMs(). */
  #lastClientWaitMs = 0;

  constructor(dependencies: LinkDependencies, connection: ProxiedConnection) {
    this.#dependencies = dependencies;
    this.#connection = connection;
    this.#openedAtMs = this.monotonicMs();
  }

  monotonicMs(): number {
    return this.#dependencies.world.clock.monotonicMs();
  }

  delayMs(direction: TrafficDirection): number {
    this.#lastClientWaitMs = this.#unknownClientWaitMs();
    const faults = this.#matchFaults(direction);
    if (this.#lastClientWaitMs > 0 || faults.some(({ isBlocking }) => isBlocking))
      return Number.POSITIVE_INFINITY;
    return faults.reduce((sum, { effects }) => sum + effects.delayMs, 0);
  }

  isUnaffected(direction: TrafficDirection): boolean {
    return this.delayMs(direction) === 0 && this.#matchFaults(direction).length === 0;
  }

  scheduleChunk(direction: TrafficDirection, bytes: number): () => number {
    const chunkDelays = this.#matchFaults(direction)
      .filter(({ isBlocking }) => !isBlocking)
      .map((fault) => ({
        fault,
        ...fault.shaper.chunkDelays(this.#dependencies.world, this.#transferOf(direction, bytes)),
      }));
    return () => {
      const activeDelays = chunkDelays.filter(({ fault }) => !fault.isHealed);
      // The faults' bandwidth queues drain in parallel, so only the longest queue time counts.
      const slowestMs = Math.max(0, ...activeDelays.map(({ queueMs }) => queueMs));
      return activeDelays.reduce((sum, { randomMs }) => sum + randomMs, slowestMs);
    };
  }

  shouldReset(direction: TrafficDirection): boolean {
    const faults = this.#matchFaults(direction);
    return faults.some(({ effects }) => effects.reset) && !faults.some(({ isBlocking }) => isBlocking);
  }

  forwardDatagram(direction: TrafficDirection, bytes: number, send: () => void): boolean {
    const { world, delayQueue } = this.#dependencies;
    const faults = this.#matchFaults(direction);
    if (faults.some(({ isBlocking }) => isBlocking)) return false;
    if (faults.some(({ effects: { lossRate } }) => lossRate > 0 && world.random.next() < lossRate))
      return true;
    if (faults.length === 0) send();
    else delayQueue.add(faults, this.#transferOf(direction, bytes), send);
    return true;
  }

  wait(waitMs: number, callback: () => void): { cancel(): void } {
    const { world, waiters } = this.#dependencies;
    const cancel = () => {
      timer?.cancel();
      waiters.delete(wake);
    };
    const wake = () => {
      if (!waiters.has(wake)) return;
      cancel();
      callback();
    };
    // Waiters are woken only when faults change, so the wait for an unknown client needs a timer.
    const limitMs = this.#lastClientWaitMs > 0 ? Math.min(waitMs, this.#lastClientWaitMs) : waitMs;
    const timer = Number.isFinite(limitMs) ? world.timers.setTimeout(wake, Math.ceil(limitMs)) : undefined;
    waiters.add(wake);
    return { cancel };
  }

  /** Returns the faults in this direction, and counts their hits. */
  #matchFaults(direction: TrafficDirection): ActivePodFault[] {
    const matchingFaults = this.#dependencies.faults().filter((fault) => this.#isAffected(fault, direction));
    for (const fault of matchingFaults.filter((candidate) => !this.#countedFaults.has(candidate))) {
      this.#countedFaults.add(fault);
      this.#dependencies.onHit(fault, this.#connection);
    }
    return matchingFaults;
  }

  #isAffected(fault: ActivePodFault, direction: TrafficDirection): boolean {
    const { backend, protocol } = this.#connection;
    if (!fault.from.has(backend.host) && !fault.to.has(backend.host)) return false;
    if (protocol !== 'TCP' || !fault.isBlocking) return fault.affects(this.#pathOf(direction));
    // A blocked TCP connection stops in both directions.
    if (fault.affects(this.#pathOf('toBackend'))) return true;
    return fault.effects.blocks === 'packets' && fault.affects(this.#pathOf('toClient'));
  }

  #pathOf(direction: TrafficDirection): Path {
    const { host } = this.#connection.backend;
    return direction === 'toBackend'
      ? { source: this.#clientPodAddress, target: host }
      : { source: host, target: this.#clientPodAddress };
  }

  #transferOf(direction: TrafficDirection, bytes: number): Transfer {
    return { bytes, ...this.#pathOf(direction) };
  }

  /** The address of the client's pod. The search for a local client's process is slow, and is done once. */
  get #clientPodAddress(): string {
    const { isPod, socketOwners } = this.#dependencies;
    const { address } = this.#connection.client;
    const needsSearch = () => !isPod(address) && isLocalClient(this.#connection);
    this.#clientAddress ??=
      (needsSearch() ? socketOwners.findPodAddress(this.#connection) : undefined) ?? address;
    return this.#clientAddress;
  }

  /** Returns the time for which the connection still waits for its client to become known. */
  #unknownClientWaitMs(): number {
    const remainingMs = this.#openedAtMs + unknownClientWaitMsMax - this.monotonicMs();
    const { host } = this.#connection.backend;
    const mayBeSelected = ({ from, to }: ActivePodFault) =>
      (from.hasStartingPod && to.addresses.has(host)) || (to.hasStartingPod && from.addresses.has(host));
    return remainingMs > 0 &&
      this.#dependencies.faults().some(mayBeSelected) &&
      !this.#dependencies.isPod(this.#clientPodAddress)
      ? remainingMs
      : 0;
  }
}
