import type { ServiceResponse } from '@kubelab/component/service-request';
import type { Timer, Timers } from '@kubelab/world';
import { hasFailed, type Measurement } from './second.js';

const secondMs = 1_000;
const tickMaxMs = 100;
/** If the process has not run for this long, its open requests may have timed out for that reason alone. */
const interruptionMs = 1_000;

const startOfSecond = (timeMs: number) => timeMs - (timeMs % secondMs);

/** The requests of one clock second, or of its measured part. An undefined result is unknown. */
export interface Batch {
  readonly fromMs: number;
  readonly toMs: number;
  readonly results: readonly Promise<Measurement | undefined>[];
}

export interface PacerOptions {
  readonly timers: Timers;
  readonly nowMs: () => number;
  readonly rate: number;
  /** Resolves with undefined if the result is unknown. Returns undefined if it sends nothing. */
  readonly send: () => Promise<ServiceResponse | undefined> | undefined;
  readonly onSuccess: (measurement: Measurement) => void;
  readonly onBatch: (batch: Batch) => void;
}

/** Starts requests at a fixed rate, whether or not earlier ones have finished, and notices its own pauses. */
export class Pacer {
  readonly #options: PacerOptions;
  readonly #timer: Timer;
  #fromMs = 0;
  #lastRunMs: number;
  #slotsUsed = 0;
  #results: Promise<Measurement | undefined>[] = [];
  #interruptions = 0;

  constructor(options: PacerOptions) {
    this.#options = options;
    this.#lastRunMs = options.nowMs();
    this.#beginBatch(this.#lastRunMs);
    this.#timer = options.timers.setInterval(
      () => this.#tick(),
      Math.min(tickMaxMs, secondMs / options.rate),
    );
    this.#tick();
  }

  stop(): void {
    this.#timer.cancel();
  }

  #tick(): void {
    const nowMs = this.#checkClock();
    this.#sendDue(nowMs);
    const toMs = startOfSecond(this.#fromMs) + secondMs;
    if (nowMs < toMs) return;
    this.#endBatch(toMs);
    this.#beginBatch(toMs);
    this.#sendDue(nowMs);
  }

  /** Returns the time. After an interruption, it first ends the batch when the process last ran. */
  #checkClock(): number {
    const nowMs = this.#options.nowMs();
    if (Math.abs(nowMs - this.#lastRunMs) > interruptionMs) {
      this.#interruptions += 1;
      this.#endBatch(this.#lastRunMs);
      this.#beginBatch(nowMs);
    }
    this.#lastRunMs = nowMs;
    return nowMs;
  }

  #beginBatch(fromMs: number): void {
    this.#fromMs = fromMs;
    this.#results = [];
    this.#slotsUsed = this.#slotAt(fromMs);
  }

  #endBatch(toMs: number): void {
    this.#options.onBatch({ fromMs: this.#fromMs, toMs, results: this.#results });
  }

  #slotAt(timeMs: number): number {
    return Math.floor(((timeMs - startOfSecond(this.#fromMs)) * this.#options.rate) / secondMs);
  }

  #sendDue(sentMs: number): void {
    const { rate, send, onSuccess } = this.#options;
    const slotsDue = Math.min(rate, this.#slotAt(sentMs) + 1);
    const interruptions = this.#interruptions;
    for (; this.#slotsUsed < slotsDue; this.#slotsUsed += 1) {
      const result = send()?.then((response) => {
        const doneMs = this.#checkClock();
        if (response === undefined || interruptions !== this.#interruptions) return undefined;
        const measurement = { sentMs, doneMs, ...response };
        if (!hasFailed(measurement)) onSuccess(measurement);
        return measurement;
      });
      if (result !== undefined) this.#results.push(result);
    }
  }
}
