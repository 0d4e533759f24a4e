/** A completed operation and the store revision in its response. */
export interface RevisionEntry {
  readonly client: string;
  /** A description of the operation, for error messages. */
  readonly description: string;
  readonly calledAtMs: number;
  readonly returnedAtMs: number;
  readonly revision: number;
  /** Whether the operation changed the store. If so, no other write has the same revision. */
  readonly changedStore: boolean;
}

/**
 * Checks that revisions give all writes to all keys one order that respects real time (strict
 * serializability). If operation B is called after operation A has completed, B's revision must be at least
 * A's, and higher if B is a write. Returns a description of the first violation, or undefined.
 */
export function checkRevisions(entries: readonly RevisionEntry[]): string | undefined {
  const writesByRevision = new Map<number, RevisionEntry>();
  for (const entry of entries) {
    if (!entry.changedStore) continue;
    const otherWrite = writesByRevision.get(entry.revision);
    if (otherWrite !== undefined)
      return `revision ${entry.revision} was given twice: ${describeEntry(otherWrite)}; ${describeEntry(entry)}`;
    writesByRevision.set(entry.revision, entry);
  }
  const entriesByCallTime = [...entries].sort((a, b) => a.calledAtMs - b.calledAtMs);
  const entriesByReturnTime = [...entries].sort((a, b) => a.returnedAtMs - b.returnedAtMs);
  let returnedCount = 0;
  let highestCompleted: RevisionEntry | undefined;
  for (const entry of entriesByCallTime) {
    for (
      let nextCompleted = entriesByReturnTime[returnedCount];
      nextCompleted !== undefined && nextCompleted.returnedAtMs < entry.calledAtMs;
      nextCompleted = entriesByReturnTime[returnedCount]
    ) {
      if (highestCompleted === undefined || nextCompleted.revision > highestCompleted.revision)
        highestCompleted = nextCompleted;
      returnedCount += 1;
    }
    if (highestCompleted === undefined) continue;
    if (
      entry.revision < highestCompleted.revision ||
      (entry.changedStore && entry.revision === highestCompleted.revision)
    )
      return `${describeEntry(entry)} was called after ${describeEntry(highestCompleted)} was answered`;
  }
  return undefined;
}

function describeEntry({ client, description, revision, calledAtMs, returnedAtMs }: RevisionEntry): string {
  return `${client} ${description} (revision ${revision}, ${calledAtMs.toFixed(1)} to ${returnedAtMs.toFixed(1)} ms)`;
}

/**
 * Serializable reads from one etcd member may be stale, but their revisions must never decrease (monotonic
 * reads).
 */
export class MonotonicReads {
  readonly #lastRevisionByReader = new Map<string, number>();

  /**
   * `reader` identifies a client together with the member process that serves it, so a restarted member
   * counts as a new reader. Returns a description of the violation, or undefined.
   */
  check(reader: string, revision: number): string | undefined {
    const lastRevision = this.#lastRevisionByReader.get(reader) ?? 0;
    if (revision < lastRevision) return `${reader} read revision ${revision} after ${lastRevision}`;
    this.#lastRevisionByReader.set(reader, revision);
    return undefined;
  }
}
