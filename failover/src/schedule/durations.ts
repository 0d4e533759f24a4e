/**
 * Estimates the durations of rows, and balances them. Shards on different machines have to compute the same
 * split, so they pass no measurement.
 */
import { valueAt } from '@kubelab/world/helpers';
import type { FailoverTest, TestCase } from '../contract.js';
import { isExtendedCase } from '../contract.js';
import { rowTypeOf } from '../row-table.js';

type Application = Pick<FailoverTest, 'objects'>;

const installationMs = 10_000;

/** `startupMs` is the measured duration of an installation. */
export function expectedDurationMs({ objects }: Application, row: TestCase, startupMs = 0): number {
  // The row table assumes a quick start. One tier is assumed to start in half the time of all.
  const restartMs = Math.max(0, startupMs - installationMs) / 2;
  const fixedMs = installationMs + restartMs + row.observationMs;
  if (row.name === 'steps') return fixedMs;
  const type = rowTypeOf(row.name);
  const isHeld = !['planned', 'crash'].includes(type.kind);
  const roundMs = Math.max(type.roundSeconds * 1_000, isHeld ? row.durationMs : 0) + restartMs;
  if (isExtendedCase(row) || type.hits === 'everything') return fixedMs + roundMs;
  // A held fault usually hits only one of several equal replicas. Those of a StatefulSet may differ.
  const rounds = row.workloads.map(({ kind, name }) => {
    // One node rarely has a replica of every tier.
    if (isHeld && kind.kind !== 'StatefulSet') return Math.min(2, row.workloads.length);
    const manifest = objects.find((object) => object.kind === kind.kind && object.metadata.name === name);
    return Math.min(Number(valueAt(manifest, 'spec', 'replicas')) || 1, row.replicasMax);
  });
  return fixedMs + Math.max(...rounds) * roundMs;
}

/** Gives each row, longest first, to the part with the least work. Each part lists its short rows first. */
export function balance<Row>(rows: readonly Row[], count: number, durationOf: (row: Row) => number): Row[][] {
  const parts = Array.from({ length: count }, (): { rows: Row[]; total: number } => ({ rows: [], total: 0 }));
  for (const row of rows.toSorted((a, b) => durationOf(a) - durationOf(b)).reverse()) {
    const part = parts.reduce((least, other) => (other.total < least.total ? other : least));
    part.rows.unshift(row);
    part.total += durationOf(row);
  }
  return parts.map((part) => part.rows);
}

/**
 * One job runs short rows first, for early results. Several jobs start the longest rows first. These mostly
 * wait for Kubernetes' timers, so the short rows run next to them, and all jobs end at about the same time.
 */
export function orderRows<Row>(rows: readonly Row[], jobs: number, durationOf: (row: Row) => number): Row[] {
  return rows.toSorted((a, b) => (jobs > 1 ? -1 : 1) * (durationOf(a) - durationOf(b)));
}
