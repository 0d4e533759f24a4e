import {
  buildSample,
  type Measurement,
  type MetricName,
  metricNames,
  sampleStepMs,
  type UsageScope,
  type UsageValues,
  usageMetrics,
} from '@kubelab/history/usage';
import { type Entry, entriesOf, type Span, type Table } from './tables.js';

/** Merges the usage samples of one time step, by mean, maximum or sum depending on the metric. */
export class MergedSamples {
  firstMs = Number.POSITIVE_INFINITY;
  lastMs = 0;
  sampleCount = 0;
  /** Each metric's accumulated value, and the number of samples that contained the metric. */
  readonly #metrics = new Map<MetricName, { value: number; sampleCount: number }>();

  add({ row, columns, firstMs, lastMs, sampleCount }: Entry): void {
    this.firstMs = Math.min(this.firstMs, firstMs);
    this.lastMs = Math.max(this.lastMs, lastMs);
    this.sampleCount += sampleCount;
    for (const { metric: metricName, valueIndex } of columns) {
      const value = row[valueIndex];
      if (typeof value !== 'number') continue;
      const { merge } = usageMetrics[metricName];
      const amount = merge === 'mean' ? value * sampleCount : value;
      const accumulator = this.#metrics.get(metricName);
      if (accumulator === undefined) this.#metrics.set(metricName, { value: amount, sampleCount });
      else {
        accumulator.value =
          merge === 'max' ? Math.max(accumulator.value, amount) : accumulator.value + amount;
        accumulator.sampleCount += sampleCount;
      }
    }
  }

  /**
   * A group's mean is its sum divided by the number of sample times, not the sum of its pods' means. So a pod
   * that replaces another in the middle of the step does not double the group's value.
   */
  value(metric: MetricName, aggregation: 'single' | 'group'): number | undefined {
    const accumulator = this.#metrics.get(metric);
    if (accumulator === undefined || usageMetrics[metric].merge !== 'mean') return accumulator?.value;
    const sampleTimeCount = (this.lastMs - this.firstMs) / sampleStepMs + 1;
    return (
      accumulator.value /
      (aggregation === 'group' ? Math.min(sampleTimeCount, accumulator.sampleCount) : accumulator.sampleCount)
    );
  }
}

interface TimeStep {
  readonly scope: UsageScope;
  readonly timeMs: number;
  readonly node: string;
  readonly rows: Map<string, { readonly names: Omit<Measurement, 'values'>; readonly merged: MergedSamples }>;
}

/**
 * Downsamples usage tables to one row per pod, node or component and time step. The result can be downsampled
 * again.
 */
export class Summary {
  readonly #stepMs: number;
  readonly #steps = new Map<string, TimeStep>();

  constructor(stepMs: number) {
    this.#stepMs = stepMs;
  }

  add(table: Table): void {
    const { scope, node } = table;
    const timeMs = table.timeMs - (table.timeMs % this.#stepMs);
    const stepKey = `${scope} ${timeMs} ${node}`;
    const step: TimeStep = this.#steps.get(stepKey) ?? { scope, timeMs, node, rows: new Map() };
    for (const entry of entriesOf(table)) {
      const [name, namespace, workload] = entry.row;
      const key = `${namespace} ${name} ${workload}`;
      const row = step.rows.get(key) ?? { names: { name, namespace, workload }, merged: new MergedSamples() };
      row.merged.add(entry);
      step.rows.set(key, row);
      this.#steps.set(stepKey, step);
    }
  }

  tables(): Table[] {
    return [...this.#steps.values()].map((step) => {
      const rows = [...step.rows.values()];
      const stepsTo = (timeMs: number) => (timeMs - step.timeMs) / sampleStepMs;
      const measurements = rows.map(({ names, merged }) => ({ values: valuesOf(merged), ...names }));
      const spans = rows.map(
        ({ merged }): Span => [stepsTo(merged.firstMs), stepsTo(merged.lastMs), merged.sampleCount],
      );
      return { ...buildSample(step, measurements), spans };
    });
  }
}

function valuesOf(merged: MergedSamples): UsageValues {
  const values: UsageValues = {};
  for (const metric of metricNames) {
    const value = merged.value(metric, 'single');
    if (value !== undefined) values[metric] = value;
  }
  return values;
}
