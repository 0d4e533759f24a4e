import type { Timer, World } from '@kubelab/world';
import { queueBytesMax, queuedEventsMax } from '../endpoints/event-queue.js';
import type { WatchChange, WatchGate, WatchSink } from '../endpoints/watch-gate.js';
import type { ApiCall } from '../request/contract.js';
import type { ActiveFault } from './active-fault.js';
import type { ClientObserver, ObservedEvent, ObservedRequest } from './contract.js';
import { selectsObject, selectsRequest } from './selection.js';

export interface FaultyWatchOptions {
  readonly world: World;
  readonly call: ApiCall;
  readonly getRequest: () => ObservedRequest;
  readonly getObservers: () => readonly ClientObserver[] | undefined;
  readonly sink: WatchSink;
  readonly onClose: () => void;
}

interface QueuedEvent {
  readonly arrivedAtMs: number;
  readonly bytes: number;
  readonly send: () => void;
}

/**
 * Applies the injected faults `holdWatch` (withhold events) and `lagWatch` (delay events) to one watch.
 * Changes, bookmarks and the end of the watch share one queue, so they stay in order. A held watch discards
 * its events, because it is terminated instead of resumed.
 */
export class FaultyWatch implements WatchGate {
  readonly #options: FaultyWatchOptions;
  /**
   * Faults that select only some of the watch's objects. They take effect when such an object first changes.
   */
  #armedFaults: ActiveFault[] = [];
  #holdFaults: ActiveFault[] = [];
  #lagMs = 0;
  /**
   * The number of faults that are still reading their match counter in etcd, which decides whether they
   * affect this watch.
   */
  #pendingDecisions = 0;
  #queue: QueuedEvent[] = [];
  #queuedBytes = 0;
  #timer: Timer | undefined;
  readonly #cleanups = new Set<() => void>();
  #isClosed = false;

  constructor(options: FaultyWatchOptions) {
    this.#options = options;
  }

  /** Called once for each fault that is active during the watch. */
  considerFault(activeFault: ActiveFault): void {
    const { fault } = activeFault;
    if (fault.effect !== 'holdWatch' && fault.effect !== 'lagWatch') return;
    const request = this.#options.getRequest();
    if (!selectsRequest(fault, this.#options.call, request)) return;
    if (selectsObject(fault, request)) {
      this.#applyIfHit(activeFault);
      return;
    }
    this.#armedFaults.push(activeFault);
    this.#onHeal(activeFault, () => this.#disarm(activeFault));
  }

  sendChange(change: WatchChange): void {
    const { sink, getRequest } = this.#options;
    const observers = this.#options.getObservers();
    if (this.#isClosed) return;
    if (observers === undefined && this.#armedFaults.length === 0 && this.#isUnaffected) {
      sink.send(change);
      return;
    }
    const { type, stored, revision } = change;
    const event: ObservedEvent = { type, object: stored.object, revision };
    for (const observer of observers ?? []) observer.onEvent?.(getRequest(), event);
    for (const activeFault of this.#armedFaults) {
      if (!selectsObject(activeFault.fault, event.object.metadata)) continue;
      this.#disarm(activeFault);
      this.#applyIfHit(activeFault);
    }
    this.#enqueue(stored.sizeBytes, () => {
      sink.send(change);
      for (const observer of this.#options.getObservers() ?? []) observer.onDelivered?.(getRequest(), event);
    });
  }

  sendBookmark(send: () => void): void {
    this.#enqueue(0, send);
  }

  end(finalEvent: Uint8Array | undefined): void {
    const { sink } = this.#options;
    if (this.#holdFaults.length === 0) this.#enqueue(0, () => sink.finish(finalEvent));
    // A hold with a `count` or `delayMs` ends with 410. Any other ends the watch normally, and then holds the
    // client's next watch too.
    else if (this.#holdFaults.every(({ fault }) => (fault.count ?? fault.delayMs) !== undefined))
      this.#expire();
    else sink.finish(undefined);
  }

  close(): void {
    this.#isClosed = true;
    this.#clearQueue();
    for (const cleanup of this.#cleanups) cleanup();
    this.#options.onClose();
  }

  get #isUnaffected(): boolean {
    return this.#holdFaults.length + this.#lagMs + this.#pendingDecisions + this.#queue.length === 0;
  }

  #disarm(activeFault: ActiveFault): void {
    this.#armedFaults = this.#armedFaults.filter((armed) => armed !== activeFault);
  }

  #onHeal(activeFault: ActiveFault, listener: () => void): void {
    this.#cleanups.add(activeFault.onHeal(listener));
  }

  #applyIfHit(activeFault: ActiveFault): void {
    const decision = activeFault.countMatch(this.#options.call, this.#options.getRequest());
    if (decision === true) this.#applyFault(activeFault);
    if (typeof decision === 'boolean') return;
    this.#pendingDecisions += 1;
    void decision.then((isHit) => {
      this.#pendingDecisions -= 1;
      if (isHit && !this.#isClosed) this.#applyFault(activeFault);
      this.#flush();
    });
  }

  #applyFault(activeFault: ActiveFault): void {
    const { effect, delayMs } = activeFault.fault;
    if (effect === 'lagWatch') {
      this.#lagMs += delayMs ?? 0;
      this.#onHeal(activeFault, () => {
        this.#lagMs -= delayMs ?? 0;
        this.#flush();
      });
      return;
    }
    this.#holdFaults.push(activeFault);
    this.#clearQueue();
    if (delayMs !== undefined) {
      const timer = this.#options.world.timers.setTimeout(() => this.#releaseHold(activeFault), delayMs);
      this.#cleanups.add(() => timer.cancel());
    }
    this.#onHeal(activeFault, () => this.#releaseHold(activeFault));
  }

  /**
   * Expires the watch only when the last hold is released. An earlier 410 would make the client relist, and
   * see changes that another fault still withholds.
   */
  #releaseHold(activeFault: ActiveFault): void {
    this.#holdFaults = this.#holdFaults.filter((hold) => hold !== activeFault);
    if (this.#holdFaults.length === 0) this.#expire();
  }

  #enqueue(bytes: number, send: () => void): void {
    if (this.#isClosed || this.#holdFaults.length > 0) return;
    this.#queue.push({ arrivedAtMs: this.#options.world.clock.monotonicMs(), bytes, send });
    this.#queuedBytes += bytes;
    if (this.#queue.length > queuedEventsMax || this.#queuedBytes > queueBytesMax) this.#expire();
    else if (this.#queue.length === 1) this.#flush();
  }

  /** Sends everything that is due, and sets the timer for the rest. */
  #flush(): void {
    const { clock, timers } = this.#options.world;
    for (let [next] = this.#queue; next !== undefined && this.#pendingDecisions === 0; [next] = this.#queue) {
      this.#timer?.cancel();
      const remainingMs = next.arrivedAtMs + this.#lagMs - clock.monotonicMs();
      if (remainingMs > 0) {
        this.#timer = timers.setTimeout(() => this.#flush(), Math.ceil(remainingMs));
        return;
      }
      this.#queue.shift();
      this.#queuedBytes -= next.bytes;
      next.send();
    }
  }

  #clearQueue(): void {
    this.#timer?.cancel();
    this.#queue = [];
    this.#queuedBytes = 0;
  }

  #expire(): void {
    this.#options.sink.expire();
    this.close();
  }
}
