import type { HeapGrowth } from './heap-census.js';
import type { SnapshotPair } from './snapshot-cluster.js';
import type { Sample, Usage } from './usage.js';

/**
 * Memory usage by component: before the workload (`fresh`), at three points during it, and after its removal
 * (`idle`).
 */
type SamplesByPhase = Readonly<Record<'fresh' | 'middle' | 'threeQuarters' | 'end' | 'idle', Sample>>;

const memoryColumns = [
  ['proportional', 'proportionalBytes'],
  ['anonymous', 'anonymousBytes'],
  ['heap used', 'heapUsedBytes'],
  ['heap total', 'heapTotalBytes'],
  ['external', 'externalBytes'],
] as const;

const formatMiB = (bytes: number | undefined) => (bytes === undefined ? '' : (bytes / 2 ** 20).toFixed(1));
const formatRow = (name: string, cells: readonly string[]) =>
  (name.padEnd(28) + cells.map((cell) => cell.padStart(13)).join('')).trimEnd();

/**
 * Prints each result of the long-running memory benchmark as it arrives, as a table or as one line of JSON.
 */
export class SteadyReport {
  readonly #json: boolean;

  constructor(json: boolean) {
    this.#json = json;
  }

  printUsage(when: string, usage: Sample, diskBytes: ReadonlyMap<string, number>): void {
    const rows = [...usage].map(([name, values]) =>
      formatRow(name, [
        ...memoryColumns.map(([, key]) => formatMiB(values[key])),
        values.openFiles.toFixed(0),
        formatMiB(diskBytes.get(name)),
      ]),
    );
    const headerRow = formatRow('MiB', [...memoryColumns.map(([title]) => title), 'open files', 'disk']);
    this.#print({ when, usage, diskBytes }, [when, headerRow, ...rows, '']);
  }

  printSummary(
    phases: SamplesByPhase,
    machineInfo: { readonly machine: string; readonly commit: string },
  ): void {
    const { fresh, middle, threeQuarters, end, idle } = phases;
    const formatGrowthTable = (title: string, earlierSample: Sample) => [
      formatRow(title, ['proportional', 'anonymous']),
      ...[...end].map(([name, usage]) => formatRow(name, formatGrowth(earlierSample.get(name), usage))),
      '',
    ];
    const totalUsage = end.get('all');
    this.#print({ ...machineInfo, ...phases }, [
      ...formatGrowthTable('growth in the second half', middle),
      ...formatGrowthTable('growth in the last quarter', threeQuarters),
      formatRow('MiB at the end of the work', [
        formatMiB(totalUsage?.proportionalBytes),
        formatMiB(totalUsage?.anonymousBytes),
      ]),
      formatRow('idle, above the new cluster', formatGrowth(fresh.get('all'), idle.get('all'))),
      `${machineInfo.machine}, commit ${machineInfo.commit}`,
    ]);
  }

  printHeapGrowth(pair: SnapshotPair, growth: HeapGrowth): void {
    const sizesText = `${formatMiB(growth.beforeBytes)} MiB live in the middle, ${formatMiB(growth.afterBytes)} at the end`;
    const formatKiB = (bytes: number) => `+${Math.round(bytes / 1024)} KiB`.padStart(12);
    this.#print({ ...pair, ...growth }, [
      '',
      `${pair.component}: ${sizesText}${pair.hasRestarted ? ' (restarted in between)' : ''}`,
      ...growth.retainers.map(({ name, growthBytes }) => `${formatKiB(growthBytes)}  ${name}`),
    ]);
  }

  #print(metrics: object, lines: readonly string[]): void {
    const mapReplacer = (_: string, value: unknown) =>
      value instanceof Map ? Object.fromEntries(value) : value;
    const text = this.#json ? JSON.stringify({ name: 'steady', ...metrics }, mapReplacer) : lines.join('\n');
    process.stdout.write(`${text}\n`);
  }
}

function formatGrowth(before: Usage | undefined, after: Usage | undefined): string[] {
  if (before === undefined || after === undefined) return [];
  const keys = ['proportionalBytes', 'anonymousBytes'] as const;
  return keys.map((key) => `${(100 * (after[key] / before[key] - 1)).toFixed(1)} %`);
}
