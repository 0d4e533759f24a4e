import type { Counter, Histogram, Metrics } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { QueuedPod } from './framework/contract.js';
import type { QueueSizes } from './queue/scheduling-queue.js';

const exponentialBuckets = (first: number, count: number) =>
  Array.from({ length: count }, (_, index) => first * 2 ** index);

type AttemptResult = 'scheduled' | 'unschedulable' | 'error';

/** The scheduler's metrics, named like those of kube-scheduler in the Kubernetes Metrics Reference. */
export class SchedulerMetrics {
  readonly #world: Pick<World, 'clock'>;
  readonly #attempts: Counter;
  readonly #attemptSeconds: Histogram;
  readonly #algorithmSeconds: Histogram;
  readonly #podSchedulingSeconds: Histogram;
  readonly #podAttempts: Histogram;
  readonly #preemptions: Counter;
  readonly #victims: Histogram;

  constructor(
    world: Pick<World, 'clock'>,
    metrics: Metrics,
    readSizes: () => {
      readonly queue: QueueSizes | undefined;
      readonly cache: Readonly<Record<string, number>>;
    },
  ) {
    this.#world = world;
    const labelNames = ['result', 'profile'];
    this.#attempts = metrics.counter(
      'scheduler_schedule_attempts_total',
      "Scheduling attempts by result: 'unschedulable' means that no node fits, 'error' an internal error.",
      labelNames,
    );
    this.#attemptSeconds = metrics.histogram(
      'scheduler_scheduling_attempt_duration_seconds',
      'Duration of a scheduling attempt, including the binding.',
      labelNames,
      exponentialBuckets(0.001, 15),
    );
    this.#algorithmSeconds = metrics.histogram(
      'scheduler_scheduling_algorithm_duration_seconds',
      'Duration of filtering and scoring in a scheduling attempt.',
      [],
      exponentialBuckets(0.001, 15),
    );
    this.#podSchedulingSeconds = metrics.histogram(
      'scheduler_pod_scheduling_sli_duration_seconds',
      'Time from when the scheduler first sees a pod until it is bound, over all attempts.',
      ['attempts'],
      exponentialBuckets(0.01, 20),
    );
    this.#podAttempts = metrics.histogram(
      'scheduler_pod_scheduling_attempts',
      'Number of attempts until a pod was bound.',
      [],
      exponentialBuckets(1, 5),
    );
    this.#preemptions = metrics.counter(
      'scheduler_preemption_attempts_total',
      'Number of preemption attempts.',
    );
    this.#victims = metrics.histogram(
      'scheduler_preemption_victims',
      'Number of victims of a preemption.',
      [],
      exponentialBuckets(1, 7),
    );
    const pendingPodsGauge = metrics.gauge('scheduler_pending_pods', 'Pending pods by queue.', ['queue']);
    const cacheSizeGauge = metrics.gauge(
      'scheduler_scheduler_cache_size',
      'Number of pods, assumed pods and nodes in the cache.',
      ['type'],
    );
    // Adding 0 exports the counter before the first preemption.
    this.#preemptions.add({}, 0);
    metrics.onCollect(() => {
      const { queue, cache } = readSizes();
      for (const name of ['active', 'backoff', 'unschedulable', 'gated'] as const)
        pendingPodsGauge.set({ queue: name }, queue?.[name] ?? 0);
      for (const [type, count] of Object.entries(cache)) cacheSizeGauge.set({ type }, count);
    });
  }

  recordAlgorithmDuration(startedAtMs: number): void {
    this.#algorithmSeconds.observe({}, this.#secondsSince(startedAtMs));
  }

  recordAttempt(result: AttemptResult, profile: string, startedAtMs: number): void {
    const labels = { result, profile };
    this.#attempts.add(labels);
    this.#attemptSeconds.observe(labels, this.#secondsSince(startedAtMs));
  }

  recordPodBound({ attempts, addedAtMs }: QueuedPod): void {
    // As in kube-scheduler, all numbers of attempts above 15 share one label.
    this.#podSchedulingSeconds.observe(
      { attempts: attempts > 15 ? '15+' : String(attempts) },
      this.#secondsSince(addedAtMs),
    );
    this.#podAttempts.observe({}, attempts);
  }

  recordPreemption(victims: number): void {
    this.#preemptions.add({});
    this.#victims.observe({}, victims);
  }

  #secondsSince(startedAtMs: number): number {
    return (this.#world.clock.monotonicMs() - startedAtMs) / 1000;
  }
}
