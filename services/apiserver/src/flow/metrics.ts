import type { Metrics } from '@kubelab/telemetry';
import type { FlowControl } from './flow-control.js';
import type { LevelObserver } from './priority-level.js';

const waitBuckets = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30];
const flowLabels = ['priority_level', 'flow_schema'];

/**
 * Metrics of API priority and fairness, with kube-apiserver's names
 * (https://kubernetes.io/docs/reference/instrumentation/metrics/).
 */
export class FlowMetrics {
  readonly #metrics: Metrics;
  readonly #rejectedRequests;
  readonly #waitDurations;

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
    this.#rejectedRequests = metrics.counter(
      'apiserver_flowcontrol_rejected_requests_total',
      'Requests that got 429, by the reason.',
      [...flowLabels, 'reason'],
    );
    this.#waitDurations = metrics.histogram(
      'apiserver_flowcontrol_request_wait_duration_seconds',
      'Time that requests waited for seats.',
      [...flowLabels, 'execute'],
      waitBuckets,
    );
  }

  /** Counts the requests of a priority level. */
  readonly createObserver = (level: string): LevelObserver => ({
    onRejected: (schema, reason) =>
      this.#rejectedRequests.add({ priority_level: level, flow_schema: schema, reason }),
    onWaited: (schema, ms, executed) =>
      this.#waitDurations.observe(
        { priority_level: level, flow_schema: schema, execute: String(executed) },
        ms / 1000,
      ),
  });

  /**
   * Registers the metrics that are computed when /metrics is scraped, so that they add no work to requests.
   */
  registerCollector(flowControl: FlowControl): void {
    const createGauge = (name: string, help: string, labels: readonly string[]) =>
      this.#metrics.gauge(`apiserver_flowcontrol_${name}`, help, labels);
    const dispatchedRequests = this.#metrics.counter(
      'apiserver_flowcontrol_dispatched_requests_total',
      'Requests that got seats.',
      flowLabels,
    );
    const executingRequests = createGauge(
      'current_executing_requests',
      'Requests that have seats.',
      flowLabels,
    );
    const queuedRequests = createGauge(
      'current_inqueue_requests',
      'Requests that wait in a queue.',
      flowLabels,
    );
    const executingSeats = createGauge('current_executing_seats', 'Seats in use.', flowLabels);
    const limitGauges = {
      nominal: createGauge('nominal_limit_seats', "The level's share of all seats.", ['priority_level']),
      lower: createGauge('lower_limit_seats', 'Seats that others cannot borrow.', ['priority_level']),
      upper: createGauge('upper_limit_seats', 'Seats with all that can be borrowed.', ['priority_level']),
      current: createGauge('current_limit_seats', 'Seats with those borrowed or lent now.', [
        'priority_level',
      ]),
    };
    this.#metrics.onCollect(() => {
      for (const metric of [
        dispatchedRequests,
        executingRequests,
        queuedRequests,
        executingSeats,
        ...Object.values(limitGauges),
      ])
        metric.clear();
      for (const { schema, level, counts } of flowControl.flows) {
        const name = schema.metadata.name;
        const labels = { priority_level: level.config.metadata.name, flow_schema: name };
        dispatchedRequests.set(labels, counts.dispatched);
        executingRequests.set(labels, counts.executing);
        executingSeats.set(labels, counts.seats);
        queuedRequests.set(labels, level.waitingBySchema().get(name) ?? 0);
      }
      for (const [name, level] of flowControl.levels) {
        const labels = { priority_level: name };
        if (level.isExempt) continue;
        limitGauges.current.set(labels, level.seatLimit);
        const { nominal, lower, upper } = flowControl.limitsOf(name);
        limitGauges.nominal.set(labels, nominal);
        limitGauges.lower.set(labels, lower);
        limitGauges.upper.set(labels, upper);
      }
    });
  }
}
