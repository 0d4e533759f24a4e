/**
 * Counters, gauges and histograms in Prometheus' text format
 * (https://prometheus.io/docs/instrumenting/exposition_formats/). Names and labels are those
 * of Kubernetes where it has them.
 */
export type Labels = Readonly<Record<string, string>>;

/**
 * Limit of label combinations per metric, because some label values come from URLs.
 * Further ones are counted as `other`.
 */
const seriesMax = 2_000;
const valueLengthMax = 100;

interface Metric {
  text(): string;
}

/** The observations of a histogram. `counts` is per bucket, not cumulative. */
export interface Distribution {
  readonly bounds: readonly number[];
  readonly counts: readonly number[];
  readonly sum: number;
  readonly count: number;
}

/** Reads metrics by name. Each method returns undefined if the component has no such metric. */
export interface MetricValues {
  /** Adds up the series of a counter or gauge. `labels` selects them by their text, such as `code="200"`. */
  sum(name: string, labels?: RegExp): number | undefined;
  /** Adds up all series of a histogram. */
  distribution(name: string): Distribution | undefined;
}

/** A counter or a gauge. They differ only in the type that is reported to Prometheus. */
export class Counter implements Metric {
  readonly #series: SeriesMap<{ value: number }>;
  readonly #header: string;

  constructor(name: string, help: string, labelNames: readonly string[], type: 'counter' | 'gauge') {
    this.#header = formatHeader(name, help, type);
    this.#series = new SeriesMap(name, labelNames, () => ({ value: 0 }));
  }

  add(labels: Labels, amount = 1): void {
    this.#series.getOrCreate(labels).value += amount;
  }

  /**
   * Returns a series, so that a hot path can update it without repeating the label lookup. The series is
   * valid until clear().
   */
  series(labels: Labels): { value: number } {
    return this.#series.getOrCreate(labels);
  }

  set(labels: Labels, value: number): void {
    this.#series.getOrCreate(labels).value = value;
  }

  /** Removes all values, so that those of deleted objects disappear. */
  clear(): void {
    this.#series.clear();
  }

  sum(labelPattern?: RegExp): number {
    let sum = 0;
    for (const [labels, { value }] of this.#series.all())
      if (labelPattern?.test(labels) ?? true) sum += value;
    return sum;
  }

  text(): string {
    return (
      this.#header +
      this.#series.formatLines((name, labels, { value }) => `${name}${wrapInBraces(labels)} ${value}\n`)
    );
  }
}

interface Observations {
  readonly counts: number[];
  sum: number;
  count: number;
}

export class Histogram implements Metric {
  readonly #buckets: readonly number[];
  readonly #series: SeriesMap<Observations>;
  readonly #header: string;

  /** `buckets`: upper limits in ascending order, without infinity. */
  constructor(name: string, help: string, labelNames: readonly string[], buckets: readonly number[]) {
    this.#header = formatHeader(name, help, 'histogram');
    this.#buckets = buckets;
    const createSeries = () => ({ counts: buckets.map(() => 0), sum: 0, count: 0 });
    this.#series = new SeriesMap(name, labelNames, createSeries);
  }

  observe(labels: Labels, value: number): void {
    this.#add(this.#series.getOrCreate(labels), value);
  }

  /** Like observe(), for a caller that observes very often: the series is looked up only once. */
  observer(labels: Labels): (value: number) => void {
    let series: Observations | undefined;
    return (value) => {
      series ??= this.#series.getOrCreate(labels);
      this.#add(series, value);
    };
  }

  #add(series: Observations, value: number): void {
    series.sum += value;
    series.count += 1;
    const buckets = this.#buckets;
    let bucketIndex = 0;
    while (bucketIndex < buckets.length && !(value <= (buckets[bucketIndex] ?? 0))) bucketIndex += 1;
    if (bucketIndex < buckets.length) series.counts[bucketIndex] = (series.counts[bucketIndex] ?? 0) + 1;
  }

  distribution(): Distribution {
    const total = { bounds: this.#buckets, counts: this.#buckets.map(() => 0), sum: 0, count: 0 };
    for (const { counts, sum, count } of this.#series.all().values()) {
      total.sum += sum;
      total.count += count;
      for (let bucketIndex = 0; bucketIndex < counts.length; bucketIndex += 1)
        total.counts[bucketIndex] = (total.counts[bucketIndex] ?? 0) + (counts[bucketIndex] ?? 0);
    }
    return total;
  }

  text(): string {
    return (
      this.#header +
      this.#series.formatLines((name, labels, { counts, sum, count }) => {
        let cumulative = 0;
        const rows = this.#buckets.map((bound, bucketIndex) => {
          cumulative += counts[bucketIndex] ?? 0;
          return `${name}_bucket${wrapInBraces(joinLabels(labels, `le="${bound}"`))} ${cumulative}\n`;
        });
        rows.push(`${name}_bucket${wrapInBraces(joinLabels(labels, 'le="+Inf"'))} ${count}\n`);
        rows.push(
          `${name}_sum${wrapInBraces(labels)} ${sum}\n`,
          `${name}_count${wrapInBraces(labels)} ${count}\n`,
        );
        return rows.join('');
      })
    );
  }
}

/** All metrics of a component, in the order of their creation. */
export class Metrics {
  readonly #metrics: Metric[] = [];
  readonly #metricsByName = new Map<string, Metric>();
  readonly #updaters: ((isScrape: boolean) => void)[] = [];

  counter(name: string, help: string, labelNames: readonly string[] = []): Counter {
    return this.#register(name, new Counter(name, help, labelNames, 'counter'));
  }

  gauge(name: string, help: string, labelNames: readonly string[] = []): Counter {
    return this.#register(name, new Counter(name, help, labelNames, 'gauge'));
  }

  histogram(
    name: string,
    help: string,
    labelNames: readonly string[],
    buckets: readonly number[],
  ): Histogram {
    return this.#register(name, new Histogram(name, help, labelNames, buckets));
  }

  /**
   * Registers a callback that refreshes sampled values, such as memory use. The callback runs before each
   * text(), which is a scrape, and before each read().
   */
  onCollect(update: (isScrape: boolean) => void): void {
    this.#updaters.push(update);
  }

  /** Returns a function that removes all metrics and callbacks that are registered from now on. */
  checkpoint(): () => void {
    const [metricCount, updaterCount] = [this.#metrics.length, this.#updaters.length];
    return () => {
      const removed = this.#metrics.splice(metricCount);
      this.#updaters.length = updaterCount;
      for (const [name, metric] of this.#metricsByName)
        if (removed.includes(metric)) this.#metricsByName.delete(name);
    };
  }

  text(): string {
    for (const update of this.#updaters) update(true);
    return this.#metrics.map((metric) => metric.text()).join('');
  }

  /** Gives access to the current values without formatting them. */
  read(): MetricValues {
    for (const update of this.#updaters) update(false);
    return {
      sum: (name, labels) => {
        const metric = this.#metricsByName.get(name);
        return metric instanceof Counter ? metric.sum(labels) : undefined;
      },
      distribution: (name) => {
        const metric = this.#metricsByName.get(name);
        return metric instanceof Histogram ? metric.distribution() : undefined;
      },
    };
  }

  #register<T extends Metric>(name: string, metric: T): T {
    this.#metrics.push(metric);
    this.#metricsByName.set(name, metric);
    return metric;
  }
}

/** Series by the values of their labels, one level for each label. */
class LabelTrie<T> {
  readonly children = new Map<string, LabelTrie<T>>();
  series: T | undefined;
}

class SeriesMap<T> {
  readonly #name: string;
  readonly #labelNames: readonly string[];
  readonly #createSeries: () => T;
  readonly #seriesByLabels = new Map<string, T>();
  /** Finds a known series without formatting its labels, which takes longer than most measured operations. */
  #trie = new LabelTrie<T>();

  constructor(name: string, labelNames: readonly string[], createSeries: () => T) {
    this.#name = name;
    this.#labelNames = labelNames;
    this.#createSeries = createSeries;
  }

  getOrCreate(labels: Labels): T {
    let level: LabelTrie<T> | undefined = this.#trie;
    for (const name of this.#labelNames) {
      level = level.children.get(labels[name] ?? '');
      if (level === undefined) return this.#add(labels);
    }
    return level.series ?? this.#add(labels);
  }

  #add(labels: Labels): T {
    const series = this.#findOrCreate(labels);
    if (this.#seriesByLabels.size >= seriesMax) return series;
    let level = this.#trie;
    for (const name of this.#labelNames) {
      const value = labels[name] ?? '';
      const childLevel = level.children.get(value) ?? new LabelTrie<T>();
      level.children.set(value, childLevel);
      level = childLevel;
    }
    level.series = series;
    return series;
  }

  #findOrCreate(labels: Labels): T {
    const key = this.#labelNames.map((name) => `${name}="${escapeLabelValue(labels[name] ?? '')}"`).join(',');
    const existingSeries = this.#seriesByLabels.get(key);
    if (existingSeries !== undefined) return existingSeries;
    const isFull = this.#seriesByLabels.size >= seriesMax;
    const storedKey = isFull ? this.#labelNames.map((name) => `${name}="other"`).join(',') : key;
    const series = this.#seriesByLabels.get(storedKey) ?? this.#createSeries();
    this.#seriesByLabels.set(storedKey, series);
    return series;
  }

  clear(): void {
    this.#seriesByLabels.clear();
    this.#trie = new LabelTrie();
  }

  /** Returns all series, keyed by their formatted labels. */
  all(): ReadonlyMap<string, T> {
    return this.#seriesByLabels;
  }

  formatLines(formatLine: (name: string, labels: string, series: T) => string): string {
    return [...this.#seriesByLabels]
      .map(([labels, series]) => formatLine(this.#name, labels, series))
      .join('');
  }
}

function formatHeader(name: string, help: string, type: string): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
}

function wrapInBraces(labels: string): string {
  return labels === '' ? '' : `{${labels}}`;
}

function joinLabels(labels: string, extraLabel: string): string {
  return labels === '' ? extraLabel : `${labels},${extraLabel}`;
}

function escapeLabelValue(value: string): string {
  const truncatedValue = value.length > valueLengthMax ? value.slice(0, valueLengthMax) : value;
  return truncatedValue.replace(/[\\"\n]/g, (character) => (character === '\n' ? '\\n' : `\\${character}`));
}
