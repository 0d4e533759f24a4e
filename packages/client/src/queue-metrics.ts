import type { Counter, Histogram, Metrics } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

/** client-go's buckets, from ten nanoseconds to about seventeen minutes. */
const buckets = Array.from({ length: 12 }, (_, index) => Number(`1e${index - 8}`));

/** Receives the events of a work queue. Each key is first added, then started, then done. */
export interface QueueObserver {
  added(key: string): void;
  started(key: string): void;
  done(key: string): void;
  retried(): void;
}

/** client-go's metrics of work queues (`workqueue_*`), by the name of the queue. */
export class QueueMetrics {
  readonly #world: Pick<World, 'clock'>;
  readonly #depth: Counter;
  readonly #adds: Counter;
  readonly #retries: Counter;
  readonly #queueDuration: Histogram;
  readonly #workDuration: Histogram;
  readonly #unfinishedWork: Counter;
  readonly #longestRunning: Counter;
  /**
   * When each key was queued, and when its processing started, by queue name and key. Times are monotonic.
   */
  readonly #queuedAtMs = new Map<string, Map<string, number>>();
  readonly #startedAtMs = new Map<string, Map<string, number>>();

  constructor(world: Pick<World, 'clock'>, metrics: Metrics) {
    this.#world = world;
    const labelNames = ['name'];
    this.#depth = metrics.gauge('workqueue_depth', 'Current length of the queue.', labelNames);
    this.#adds = metrics.counter(
      'workqueue_adds_total',
      'Number of keys that were added to the queue.',
      labelNames,
    );
    this.#queueDuration = metrics.histogram(
      'workqueue_queue_duration_seconds',
      'Time that a key waits in the queue.',
      labelNames,
      buckets,
    );
    this.#workDuration = metrics.histogram(
      'workqueue_work_duration_seconds',
      'Time that processing a key takes.',
      labelNames,
      buckets,
    );
    this.#unfinishedWork = metrics.gauge(
      'workqueue_unfinished_work_seconds',
      'Total time for which the unfinished keys have been processed.',
      labelNames,
    );
    this.#longestRunning = metrics.gauge(
      'workqueue_longest_running_processor_seconds',
      'Time for which the longest-running key has been processed.',
      labelNames,
    );
    this.#retries = metrics.counter('workqueue_retries_total', 'Number of retries.', labelNames);
    metrics.onCollect(() => this.#updateGauges());
  }

  observerFor(name: string): QueueObserver {
    const queuedAtMs = new Map<string, number>();
    const startedAtMs = new Map<string, number>();
    this.#queuedAtMs.set(name, queuedAtMs);
    this.#startedAtMs.set(name, startedAtMs);
    const labels = { name };
    const secondsSince = (sinceMs: number) => (this.#world.clock.monotonicMs() - sinceMs) / 1000;
    this.#retries.add(labels, 0);
    return {
      added: (key) => {
        this.#adds.add(labels);
        queuedAtMs.set(key, this.#world.clock.monotonicMs());
      },
      started: (key) => {
        const sinceMs = queuedAtMs.get(key);
        queuedAtMs.delete(key);
        if (sinceMs !== undefined) this.#queueDuration.observe(labels, secondsSince(sinceMs));
        startedAtMs.set(key, this.#world.clock.monotonicMs());
      },
      done: (key) => {
        const sinceMs = startedAtMs.get(key);
        startedAtMs.delete(key);
        if (sinceMs !== undefined) this.#workDuration.observe(labels, secondsSince(sinceMs));
      },
      retried: () => this.#retries.add(labels),
    };
  }

  #updateGauges(): void {
    const nowMs = this.#world.clock.monotonicMs();
    for (const [name, queuedAtMs] of this.#queuedAtMs) {
      const runningSeconds = [...(this.#startedAtMs.get(name)?.values() ?? [])].map(
        (sinceMs) => (nowMs - sinceMs) / 1000,
      );
      this.#depth.set({ name }, queuedAtMs.size);
      this.#unfinishedWork.set(
        { name },
        runningSeconds.reduce((sum, time) => sum + time, 0),
      );
      this.#longestRunning.set({ name }, Math.max(0, ...runningSeconds));
    }
  }
}
