import { type IntervalHistogram, monitorEventLoopDelay } from 'node:perf_hooks';

/** Interval of the measurements. Each one wakes the process. */
const resolutionMs = 20;
/** The measurements stop if nobody has read them for this long. Prometheus reads every 15 s to 60 s. */
const idleTimeoutMs = 150_000;

export interface LagSeconds {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

/**
 * Measures how late the event loop runs its timers, for a Prometheus metric. Measuring starts with the first
 * read() and stops when the reads stop.
 */
export class EventLoopLag {
  #histogram: IntervalHistogram | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  get isMeasuring(): boolean {
    return this.#histogram !== undefined;
  }

  /** Returns the delays since the last read. Returns undefined if this call starts the measurement. */
  read(): LagSeconds | undefined {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => this.stop(), idleTimeoutMs).unref();
    const histogram = this.#histogram;
    if (histogram === undefined) {
      this.#histogram = monitorEventLoopDelay({ resolution: resolutionMs });
      this.#histogram.enable();
      return undefined;
    }
    // Subtracts the sampling interval, which the histogram's values include.
    const toLagSeconds = (nanoseconds: number) => Math.max(0, nanoseconds / 1e9 - resolutionMs / 1e3);
    const lag = {
      p50: toLagSeconds(histogram.percentile(50)),
      p99: toLagSeconds(histogram.percentile(99)),
      max: toLagSeconds(histogram.max),
    };
    histogram.reset();
    return lag;
  }

  stop(): void {
    clearTimeout(this.#idleTimer);
    this.#histogram?.disable();
    this.#histogram = undefined;
  }
}
