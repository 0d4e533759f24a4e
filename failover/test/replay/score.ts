/** Compares the replayed causes with the labels (README.md). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { CaseResult } from '../../src/contract.js';
import type { Cause } from '../../src/diagnosis/contract.js';
import { loadRecording, replay, replayFolder } from './recording.js';

export const parts = ['tuning', 'held-out'] as const;
export type Part = (typeof parts)[number];
export const outcomes = ['right', 'wrong', 'extra', 'missing', 'unknown'] as const;
export type Score = Record<(typeof outcomes)[number], number>;

/** The expected causes, by application, recording and row. */
type Labels = Record<string, Record<string, Record<string, string[]>>>;

export interface ScoredRow {
  readonly recording: string;
  readonly row: CaseResult;
  readonly expected: readonly string[];
  readonly reported: readonly string[];
  readonly score: Score;
}

export function readLabels(part: Part): Labels {
  return parse(readFileSync(join(replayFolder, `${part}.yaml`), 'utf8')) ?? {};
}

export function labelOf({ id, workload }: Pick<Cause, 'id' | 'workload'>): string {
  return workload === undefined || id === 'unknown' ? id : `${id}@${workload.name}`;
}

/** A false cause is wrong if it takes the place of an expected one, and extra otherwise. */
export function scoreCauses(expected: readonly string[], reported: readonly string[]): Score {
  const others = reported.filter((label) => !expected.includes(label));
  const unknown = others.filter((label) => label === 'unknown').length;
  const absent = expected.filter((label) => !reported.includes(label)).length;
  const wrong = Math.min(absent, others.length - unknown);
  return {
    right: expected.length - absent,
    wrong,
    extra: others.length - unknown - wrong,
    missing: absent - wrong,
    unknown,
  };
}

export function scorePart(part: Part): ScoredRow[] {
  return Object.values(readLabels(part))
    .flatMap((recordings) => Object.entries(recordings))
    .flatMap(([recording, labels]) => {
      const rows = replay(loadRecording(recording));
      const [recordedIds, labelledIds] = [rows.map(({ id }) => id), Object.keys(labels)];
      if (String(recordedIds.toSorted()) !== String(labelledIds.toSorted()))
        throw new Error(`${recording} failed the rows ${recordedIds}, but has labels for ${labelledIds}`);
      return rows.map((row) => {
        const expected = labels[row.id] ?? [];
        const reported = [...new Set(row.causes?.map(labelOf))];
        return { recording, row, expected, reported, score: scoreCauses(expected, reported) };
      });
    });
}

export function totalOf(rows: readonly Pick<ScoredRow, 'score'>[]): Score {
  const total = { right: 0, wrong: 0, extra: 0, missing: 0, unknown: 0 };
  for (const { score } of rows) for (const outcome of outcomes) total[outcome] += score[outcome];
  return total;
}

export function isExact({ score }: ScoredRow): boolean {
  return outcomes.every((outcome) => outcome === 'right' || score[outcome] === 0);
}
