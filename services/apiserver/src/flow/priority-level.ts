import { type PriorityLevelConfiguration, statusErrors } from '@kubelab/api';
import type { Timer, World } from '@kubelab/world';
import { shuffleShard } from './shuffle-sharding.js';

/**
 * A request waits at most this long for a seat: a quarter of the time that a request
 * may take, like in kube-apiserver.
 */
const waitMsMax = 15_000;
/**
 * The duration that is charged to a queue when a request starts. The charge is corrected when the request
 * finishes.
 */
const estimatedRequestMs = 3;
/** The minimum duration charged per request, so that queues take turns even with very short requests. */
const chargedMsMin = 1;

export type Release = () => void;
/** Why a request was rejected, as kube-apiserver's metrics call it. */
export type Rejection = 'concurrency-limit' | 'queue-full' | 'time-out' | 'cancelled';

export interface SeatRequest {
  readonly schema: string;
  /** Called only if the request has to wait. */
  readonly distinguisher: () => string;
  readonly seats: number;
  readonly signal: AbortSignal;
}

interface QueuedRequest {
  readonly seats: number;
  readonly schema: string;
  readonly start: () => void;
}

/** One of the level's queues. Shuffle sharding assigns each flow to several queues. */
interface Queue {
  waitingRequests: QueuedRequest[];
  executingCount: number;
  /** Seat milliseconds that the queue has used. The queue that has used least is next. */
  usedSeatMs: number;
}

export interface LevelObserver {
  onRejected(schema: string, reason: Rejection): void;
  /** Called for all requests that are not exempt. */
  onWaited(schema: string, ms: number, executed: boolean): void;
}

/**
 * The seats (units of concurrency in API Priority and Fairness) of one priority level, and the queues of
 * requests that wait for them. Requests that find a free seat get it immediately. Otherwise queues take
 * turns, so that a flow with many requests does not delay others (start-time fair queuing).
 */
export class PriorityLevel {
  config: PriorityLevelConfiguration;
  /** Seats that the level may use now, including borrowed seats and excluding lent seats. */
  seatLimit = 1;
  /** The most seats that were wanted at a time since the last reset. */
  peakDemand = 0;
  /** The peak demand, decaying slowly after a busy period. */
  smoothedDemand = 0;
  readonly #world: World;
  readonly #observer: LevelObserver;
  readonly #queues = new Map<number, Queue>();
  /** `usedSeatMs` of the queue that was served last. A queue that was idle starts there. */
  #virtualTime = 0;
  #executingSeats = 0;
  #waitingSeats = 0;

  constructor(world: World, config: PriorityLevelConfiguration, observer: LevelObserver) {
    this.#world = world;
    this.config = config;
    this.#observer = observer;
  }

  get isExempt(): boolean {
    return this.config.spec?.type === 'Exempt';
  }

  get executingSeats(): number {
    return this.#executingSeats;
  }

  get demandedSeats(): number {
    return this.#executingSeats + this.#waitingSeats;
  }

  /** The number of waiting requests by their FlowSchema. */
  waitingBySchema(): Map<string, number> {
    const counts = new Map<string, number>();
    for (const { waitingRequests } of this.#queues.values())
      for (const { schema } of waitingRequests) counts.set(schema, (counts.get(schema) ?? 0) + 1);
    return counts;
  }

  /**
   * Takes seats until the returned function is called. Returns a promise only if the request has to wait.
   * Throws or rejects with TooManyRequests (429).
   */
  acquire(request: SeatRequest): Release | Promise<Release> {
    const { seats } = request;
    this.peakDemand = Math.max(this.peakDemand, this.demandedSeats + seats);
    if (this.isExempt) return this.#occupySeats(seats, undefined);
    if (this.#waitingSeats > 0 || !this.#fits(seats)) return this.#enqueue(request);
    this.#observer.onWaited(request.schema, 0, true);
    return this.#occupySeats(seats, undefined);
  }

  /** A request that needs more seats than there are runs alone. */
  #fits(seats: number): boolean {
    return this.isExempt || this.#executingSeats + seats <= this.seatLimit || this.#executingSeats === 0;
  }

  #occupySeats(seats: number, queue: Queue | undefined): Release {
    this.#executingSeats += seats;
    const startedAtMs = queue === undefined ? 0 : this.#world.clock.monotonicMs();
    if (queue !== undefined) {
      queue.executingCount += 1;
      queue.usedSeatMs += seats * estimatedRequestMs;
    }
    let occupiesSeats = true;
    return () => {
      if (!occupiesSeats) return;
      occupiesSeats = false;
      this.#executingSeats -= seats;
      if (queue !== undefined) {
        queue.executingCount -= 1;
        const tookMs = Math.max(chargedMsMin, this.#world.clock.monotonicMs() - startedAtMs);
        queue.usedSeatMs += seats * (tookMs - estimatedRequestMs);
      }
      if (this.#waitingSeats > 0) this.dispatch();
    };
  }

  #enqueue({ schema, distinguisher, seats, signal }: SeatRequest): Promise<Release> {
    // Rejects now: a signal that is already aborted fires no event, so the request would keep its place until
    // it gets seats.
    if (signal.aborted) throw this.#rejectionError(schema, 'cancelled');
    const { type, queuing } = this.config.spec?.limited?.limitResponse ?? {};
    if (type !== 'Queue') throw this.#rejectionError(schema, 'concurrency-limit');
    const { queues = 64, handSize = 8, queueLengthLimit = 50 } = queuing ?? {};
    const queue = this.#shortestQueue(shuffleShard(schema, distinguisher(), queues, handSize));
    if (queue.waitingRequests.length >= queueLengthLimit) throw this.#rejectionError(schema, 'queue-full');
    const queuedAtMs = this.#world.clock.monotonicMs();
    return new Promise((resolve, reject) => {
      const finishWaiting = (executed: boolean) => {
        timer.cancel();
        signal.removeEventListener('abort', onAbort);
        this.#waitingSeats -= seats;
        this.#observer.onWaited(schema, this.#world.clock.monotonicMs() - queuedAtMs, executed);
      };
      const start = () => {
        finishWaiting(true);
        resolve(this.#occupySeats(seats, queue));
      };
      const entry: QueuedRequest = { seats, schema, start };
      const leaveQueue = (reason: Rejection) => {
        queue.waitingRequests = queue.waitingRequests.filter((other) => other !== entry);
        finishWaiting(false);
        reject(this.#rejectionError(schema, reason));
        this.dispatch();
      };
      const onAbort = () => leaveQueue('cancelled');
      const timer: Timer = this.#world.timers.setTimeout(() => leaveQueue('time-out'), waitMsMax);
      signal.addEventListener('abort', onAbort, { once: true });
      queue.waitingRequests.push(entry);
      this.#waitingSeats += seats;
      this.dispatch();
    });
  }

  #shortestQueue(queueIndexes: readonly number[]): Queue {
    let shortestQueue: Queue | undefined;
    for (const index of queueIndexes) {
      const queue = this.#queues.get(index) ?? {
        waitingRequests: [],
        executingCount: 0,
        usedSeatMs: this.#virtualTime,
      };
      this.#queues.set(index, queue);
      const loadOf = (candidate: Queue) => candidate.waitingRequests.length + candidate.executingCount;
      if (shortestQueue === undefined || loadOf(queue) < loadOf(shortestQueue)) shortestQueue = queue;
    }
    if (shortestQueue === undefined) throw new Error('a hand has at least one queue');
    return shortestQueue;
  }

  #rejectionError(schema: string, reason: Rejection): Error {
    this.#observer.onRejected(schema, reason);
    return statusErrors.tooManyRequests('Too many requests, please try again later.', 1);
  }

  /**
   * Starts waiting requests while there are seats. If the next request does not fit, smaller requests wait
   * too, so that they cannot starve it.
   */
  dispatch(): void {
    for (;;) {
      let nextQueue: Queue | undefined;
      for (const [index, queue] of this.#queues) {
        if (queue.waitingRequests.length + queue.executingCount === 0) this.#queues.delete(index);
        else if (
          queue.waitingRequests.length > 0 &&
          (nextQueue === undefined || queue.usedSeatMs < nextQueue.usedSeatMs)
        )
          nextQueue = queue;
      }
      const [nextRequest] = nextQueue?.waitingRequests ?? [];
      if (nextQueue === undefined || nextRequest === undefined || !this.#fits(nextRequest.seats)) return;
      nextQueue.waitingRequests.shift();
      nextQueue.usedSeatMs = Math.max(nextQueue.usedSeatMs, this.#virtualTime);
      this.#virtualTime = nextQueue.usedSeatMs;
      nextRequest.start();
    }
  }
}
