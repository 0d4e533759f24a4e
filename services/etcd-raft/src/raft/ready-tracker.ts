import type { RaftLog } from './log.js';
import type { HardState, Ready } from './types.js';

/**
 * Raft does no I/O itself: it hands work to its caller in batches called Ready, as in etcd. This class tracks
 * which entries were already handed out to be persisted and applied, and selects those for the next Ready.
 */
export class ReadyTracker {
  readonly #log: RaftLog;
  #hardState: HardState;
  /** Index of the last entry handed out to be written. */
  #writingIndex: number;
  /** Index of the last entry handed out to be applied. */
  #applyingIndex: number;
  #isRestoring = false;
  /**
   * A configuration was applied, but the commit index on disk does not cover it yet. After a restart this
   * member would use the previous configuration, and might wait for members that were permanently removed. So
   * the commit index must be written.
   */
  #mustPersistCommit = false;

  constructor(log: RaftLog, savedState: HardState) {
    this.#log = log;
    this.#hardState = savedState;
    this.#writingIndex = log.lastIndex;
    this.#applyingIndex = log.applied;
  }

  toJSON(): unknown {
    return [
      this.#hardState,
      this.#writingIndex,
      this.#applyingIndex,
      this.#isRestoring,
      this.#mustPersistCommit,
    ];
  }

  /** A leader's snapshot is replacing the state. Until that is done, nothing is appended or applied. */
  get isRestoring(): boolean {
    return this.#isRestoring;
  }

  beginRestore(): void {
    this.#isRestoring = true;
  }

  /**
   * Called when the restored state machine contains the entries up to `index`, and the log begins after it.
   */
  finishRestore(index: number): void {
    this.#isRestoring = false;
    this.#writingIndex = index;
    this.#applyingIndex = index;
  }

  onConfigurationApplied(): void {
    this.#mustPersistCommit = true;
  }

  /** The log's entries from `index` on are new, and must be written (again). */
  markUnwrittenFrom(index: number): void {
    this.#writingIndex = Math.min(this.#writingIndex, index - 1);
  }

  /** Whether the next Ready would have nothing to persist or apply. */
  isEmpty(hardState: HardState, isDiskIdle: boolean): boolean {
    const mustPersist = this.#writingIndex < this.#log.lastIndex || this.#mustPersistHardState(hardState);
    return !(isDiskIdle && mustPersist) && this.#maxAppliableIndex() <= this.#applyingIndex;
  }

  takeToPersist(hardState: HardState): Pick<Ready, 'hardState' | 'entries'> {
    const entries = this.#isRestoring
      ? []
      : this.#log.entriesBetween(this.#writingIndex + 1, this.#log.lastIndex);
    // A new commit index alone is not worth a sync; it is written with the next entries.
    const mustPersistHardState = entries.length > 0 || this.#mustPersistHardState(hardState);
    this.#hardState = hardState;
    this.#mustPersistCommit = false;
    this.#writingIndex = this.#log.lastIndex;
    return { hardState: mustPersistHardState ? hardState : undefined, entries };
  }

  takeCommitted(): Ready['committed'] {
    const appliableIndex = this.#maxAppliableIndex();
    const committed = this.#log.entriesBetween(this.#applyingIndex + 1, appliableIndex);
    this.#applyingIndex = Math.max(this.#applyingIndex, appliableIndex);
    return committed;
  }

  #mustPersistHardState({ term, votedFor, hasLostData, hasDiverged }: HardState): boolean {
    const saved = this.#hardState;
    if (this.#mustPersistCommit || hasLostData !== saved.hasLostData) return true;
    return term !== saved.term || votedFor !== saved.votedFor || hasDiverged !== saved.hasDiverged;
  }

  /** A member applies only entries that are on its own disk, so that they are still there after a restart. */
  #maxAppliableIndex(): number {
    return this.#isRestoring ? this.#applyingIndex : Math.min(this.#log.commit, this.#log.stable);
  }
}
