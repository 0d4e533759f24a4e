import type { LogLine } from '@kubelab/history/logs';
import type { Block } from '../storage/block.js';
import { type LinesHead, lineAt, timeAt } from './lines.js';
import type { BlockMatches } from './scanner.js';

/**
 * The sort key of a log line: its timestamp, the arrival order of its stored block, and its byte offset in
 * that block.
 */
export type LineKey = readonly [timeMs: number, order: number, start: number];

export interface PageLimits {
  readonly linesMax: number;
  readonly bytesMax: number;
}

interface Candidate {
  readonly key: LineKey;
  readonly line: LogLine;
  readonly bytes: number;
}

/**
 * Collects one page of the newest log lines from blocks that are added in any order. It buffers at most twice
 * the page limits.
 */
export class NewestLines {
  readonly #limits: PageLimits;
  readonly #beforeKey: LineKey | undefined;
  #candidates: Candidate[] = [];
  #bytes = 0;
  /** The newest line that did not fit. */
  #cutoff: LineKey | undefined;

  /** `beforeKey` is the pagination cursor: lines with this key or a later one are ignored. */
  constructor(limits: PageLimits, beforeKey: LineKey | undefined) {
    this.#limits = limits;
    this.#beforeKey = beforeKey;
  }

  /** Whether lines of this period may change the result. */
  mayInclude({ fromMs, toMs }: { readonly fromMs: number; readonly toMs: number }): boolean {
    return toMs >= (this.#cutoff?.[0] ?? 0) && fromMs <= (this.#beforeKey?.[0] ?? fromMs);
  }

  add({ head, body }: Block<LinesHead>, { origin, lineStarts }: BlockMatches): void {
    const { linesMax, bytesMax } = this.#limits;
    for (const start of lineStarts.toReversed()) {
      const key: LineKey = [timeAt(body, start), head.order, start];
      if (this.#cutoff !== undefined && compareKeys(key, this.#cutoff) < 0) continue;
      if (this.#beforeKey !== undefined && compareKeys(key, this.#beforeKey) >= 0) continue;
      const line = lineAt(origin, body, start);
      const bytes = jsonBytes(line);
      this.#candidates.push({ key, line, bytes });
      this.#bytes += bytes;
      if (this.#candidates.length > 2 * linesMax || this.#bytes > 2 * bytesMax) this.#trim();
    }
  }

  /** The lines are oldest first. `older` is the cursor for the next, older page, if there is one. */
  result(): { readonly lines: LogLine[]; readonly older: LineKey | undefined } {
    this.#trim();
    const cutoff = this.#cutoff;
    return {
      lines: this.#candidates.map(({ line }) => line).reverse(),
      older: cutoff && [cutoff[0], cutoff[1], cutoff[2] + 1],
    };
  }

  #trim(): void {
    const { linesMax, bytesMax } = this.#limits;
    const newestFirst = this.#candidates.sort((a, b) => compareKeys(b.key, a.key));
    this.#candidates = [];
    this.#bytes = 0;
    for (const candidate of newestFirst) {
      if (this.#candidates.length >= linesMax || this.#bytes + candidate.bytes > bytesMax) {
        this.#cutoff = candidate.key;
        return;
      }
      this.#candidates.push(candidate);
      this.#bytes += candidate.bytes;
    }
  }
}

/** The size of a line in a response, with its comma. */
export function jsonBytes(line: LogLine): number {
  return Buffer.byteLength(JSON.stringify(line)) + 1;
}

function compareKeys(a: LineKey, b: LineKey): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}
