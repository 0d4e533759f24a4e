// Encodes resource usage samples for storage. A table has one row per pod, node or component, and one column
// per metric.

import { deflateSync, inflateSync } from 'node:zlib';
import {
  isMetric,
  type MetricName,
  type SampleRow,
  sampleStepMs,
  type UsageSample,
  type UsageScope,
  usageScopes,
} from '@kubelab/history/usage';
import type { Block, BlockHead } from '../storage/block.js';

/** Compressing less than this saves too little for the time that it takes. */
const compressBytesMin = 512;
/** The first byte of uncompressed JSON, which distinguishes it from deflated data. */
const openingBracket = 0x5b;

/**
 * The times of a row's first and last sample, in sample steps after the table's time, and the number of
 * samples.
 */
export type Span = readonly [first: number, last: number, samples: number];

/** A sample, or a summary of samples. */
export interface Table extends UsageSample {
  /** The samples that each row summarizes. Absent if the table is a single sample. */
  readonly spans?: readonly Span[];
}

export interface UsageHead extends BlockHead {
  /**
   * The lengths of the body's parts, one for each scope (pods, nodes and components). A query unpacks only
   * the part that it needs.
   */
  readonly parts: readonly number[];
}

/** One table row, with the context needed to interpret it. */
export interface Entry {
  readonly row: SampleRow;
  readonly node: string;
  /** The metrics of the table, each with its index in the row. */
  readonly columns: readonly { readonly metric: MetricName; readonly valueIndex: number }[];
  readonly firstMs: number;
  readonly lastMs: number;
  readonly sampleCount: number;
}

const singleSampleSpan: Span = [0, 0, 1];
/** The index of a row's first value. Name, namespace and workload come before it. */
const firstValueIndex = 3;

export function* entriesOf({ timeMs, node, figures, rows, spans }: Table): Generator<Entry> {
  // `figures` holds the metric names of the table's value columns.
  const columns = figures.flatMap((metric, index) =>
    isMetric(metric) ? [{ metric, valueIndex: firstValueIndex + index }] : [],
  );
  for (const [index, row] of rows.entries()) {
    const [first, last, sampleCount] = spans?.[index] ?? singleSampleSpan;
    const firstMs = timeMs + first * sampleStepMs;
    yield { row, node, columns, firstMs, lastMs: timeMs + last * sampleStepMs, sampleCount };
  }
}

/** Encodes tables as one storage block. A block without tables gets the time `fallbackTimeMs`. */
export function encodeTables(
  tables: readonly Table[],
  fallbackTimeMs: number,
): { head: UsageHead; body: Buffer } {
  const parts = usageScopes.map((scope) => {
    const scopeTables = tables.filter((table) => table.scope === scope);
    const json = Buffer.from(scopeTables.length === 0 ? '' : JSON.stringify(scopeTables));
    return json.length < compressBytesMin ? json : deflateSync(json);
  });
  let fromMs = tables.length === 0 ? fallbackTimeMs : Number.POSITIVE_INFINITY;
  let toMs = tables.length === 0 ? fallbackTimeMs : 0;
  for (const { timeMs, spans = [singleSampleSpan] } of tables)
    for (const [first, last] of spans) {
      fromMs = Math.min(fromMs, timeMs + first * sampleStepMs);
      toMs = Math.max(toMs, timeMs + last * sampleStepMs);
    }
  return { head: { fromMs, toMs, parts: parts.map(({ length }) => length) }, body: Buffer.concat(parts) };
}

export function decodeTables({ head, body }: Block<UsageHead>, scope: UsageScope): Table[] {
  const index = usageScopes.indexOf(scope);
  const start = head.parts.slice(0, index).reduce((sum, length) => sum + length, 0);
  const part = body.subarray(start, start + (head.parts[index] ?? 0));
  if (part.length === 0) return [];
  return JSON.parse((part[0] === openingBracket ? part : inflateSync(part)).toString());
}
