// Helpers for showing gaps in log output. A gap reports log lines that were dropped before the history
// service could store them.

import type { LogLine } from './logs.js';
import type { Gap } from './status.js';

export type LogEntry = { readonly line: LogLine } | { readonly gap: Gap };

/** A response has at most 200 gaps, so remembering this many is enough to detect repeats. */
const seenGapsMax = 1_000;

export function gapText({ count, source }: Gap): string {
  return `${count.toLocaleString('en')} ${count === 1 ? 'line' : 'lines'} of ${source} ${count === 1 ? 'was' : 'were'} lost`;
}

/** Merges log lines and gaps in time order. Both inputs must be sorted oldest first. */
export function mergeLinesAndGaps(lines: readonly LogLine[], gaps: readonly Gap[]): LogEntry[] {
  const entries: LogEntry[] = [];
  let nextGapIndex = 0;
  const addGapsUntil = (timeMs: number) => {
    for (let gap = gaps[nextGapIndex]; gap !== undefined && gap.timeMs <= timeMs; gap = gaps[nextGapIndex]) {
      entries.push({ gap });
      nextGapIndex += 1;
    }
  };
  for (const line of lines) {
    addGapsUntil(line.timeMs);
    entries.push({ line });
  }
  addGapsUntil(Number.POSITIVE_INFINITY);
  return entries;
}

/** Deduplicates gaps, because several responses to one query can report the same gap. */
export class SeenGaps {
  readonly #keys = new Set<string>();

  /** Returns the gaps that no earlier call has returned, oldest first. */
  takeUnseen(gaps: readonly Gap[]): Gap[] {
    const keyOf = ({ source, timeMs, count }: Gap) => `${timeMs} ${count} ${source}`;
    const newGaps = gaps.filter((gap) => !this.#keys.has(keyOf(gap)));
    for (const gap of newGaps) this.#keys.add(keyOf(gap));
    for (const key of this.#keys) if (this.#keys.size > seenGapsMax) this.#keys.delete(key);
    return newGaps.sort((a, b) => a.timeMs - b.timeMs);
  }
}
