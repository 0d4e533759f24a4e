/** Limit of recorded gaps. */
const gapsMax = 2_000;

export interface Gap {
  /** The name of the interrupted watch. */
  readonly watchName: string;
  readonly fromMs: number;
  /** Infinity while the watch is still interrupted. */
  readonly toMs: number;
}

/**
 * Records periods in which a watch was interrupted, for fault reports. Times are monotonic. Only the latest
 * `gapsMax` gaps are retained.
 */
export class GapLog {
  #gaps: Gap[] = [];

  beginGap(watchName: string, fromMs: number): void {
    if (this.#gaps.some((gap) => gap.watchName === watchName && gap.toMs === Number.POSITIVE_INFINITY))
      return;
    this.#gaps.push({ watchName, fromMs, toMs: Number.POSITIVE_INFINITY });
    if (this.#gaps.length > gapsMax) this.#gaps.shift();
  }

  endGap(watchName: string, toMs: number): void {
    this.#gaps = this.#gaps.map((gap) =>
      gap.watchName === watchName && gap.toMs === Number.POSITIVE_INFINITY ? { ...gap, toMs } : gap,
    );
  }

  /** Returns the longest gap that overlaps the given period, or undefined if there is none. */
  longestGap(fromMs: number, toMs: number): Gap | undefined {
    return this.#gaps
      .filter((gap) => gap.toMs > fromMs && gap.fromMs < toMs)
      .reduce<Gap | undefined>(
        (longest, gap) =>
          longest === undefined || gap.toMs - gap.fromMs > longest.toMs - longest.fromMs ? gap : longest,
        undefined,
      );
  }

  hasOpenGap(): boolean {
    return this.#gaps.some(({ toMs }) => toMs === Number.POSITIVE_INFINITY);
  }
}
