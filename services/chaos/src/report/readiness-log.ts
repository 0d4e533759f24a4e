/** Limit of recorded changes. */
const changesMax = 5_000;

interface ReadinessChange {
  readonly atMs: number;
  readonly owner: string;
  readonly readyCount: number;
}

/** How many ready pods an owner (a ReplicaSet, a StatefulSet, ...) lost, and when it had recovered. */
export interface ReadinessLoss {
  readonly owner: string;
  readonly readyBefore: number;
  /** The lowest number of ready pods during the period. */
  readonly readyMin: number;
  /** When the owner had all its ready pods again, or Infinity if it has not recovered yet. */
  readonly recoveredAtMs: number;
}

/**
 * Records the number of ready pods per owner over time, for fault reports. Times are monotonic. Only the
 * latest `changesMax` changes are retained.
 */
export class ReadinessLog {
  readonly #readyByOwner = new Map<string, number>();
  #changes: ReadinessChange[] = [];

  /** Sets the current counts of all owners. Owners that are missing from the map have no ready pods. */
  recordCounts(atMs: number, counts: ReadonlyMap<string, number>): void {
    for (const owner of new Set([...this.#readyByOwner.keys(), ...counts.keys()])) {
      const readyCount = counts.get(owner) ?? 0;
      if (this.#readyByOwner.get(owner) === readyCount) continue;
      this.#changes.push({ atMs, owner, readyCount });
      this.#readyByOwner.set(owner, readyCount);
    }
    for (const [owner, ready] of this.#readyByOwner)
      if (ready === 0 && !counts.has(owner)) this.#readyByOwner.delete(owner);
    this.#changes = this.#changes.slice(-changesMax);
  }

  /**
   * Returns the owners that had fewer ready pods between `fromMs` and `toMs` than at `fromMs`.
   * `desiredReplicas` is the number that each owner wants now: an owner that was scaled down needs only that
   * number, and a deleted owner lost nothing.
   */
  findLosses(
    fromMs: number,
    desiredReplicas: ReadonlyMap<string, number>,
    toMs = Number.POSITIVE_INFINITY,
  ): ReadinessLoss[] {
    const initialCounts = new Map<string, number>();
    for (const { owner, atMs, readyCount } of this.#changes)
      if (atMs <= fromMs) initialCounts.set(owner, readyCount);
    return [...initialCounts].flatMap(([owner, readyBefore]) => {
      const targetCount = Math.min(readyBefore, desiredReplicas.get(owner) ?? 0);
      const laterChanges = this.#changes.filter(
        (change) => change.owner === owner && change.atMs > fromMs && change.atMs <= toMs,
      );
      const readyMin = Math.min(readyBefore, ...laterChanges.map(({ readyCount }) => readyCount));
      if (targetCount === 0 || readyMin >= targetCount) return [];
      const lastDeficitIndex = laterChanges.findLastIndex(({ readyCount }) => readyCount < targetCount);
      const recoveredAtMs = laterChanges[lastDeficitIndex + 1]?.atMs ?? Number.POSITIVE_INFINITY;
      return [{ owner, readyBefore: targetCount, readyMin, recoveredAtMs }];
    });
  }
}
