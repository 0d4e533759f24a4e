import { appendToFollower } from './append.js';
import type { RaftCore } from './core.js';
import type { ReadyTracker } from './ready-tracker.js';
import type { RaftMessage } from './types.js';

/**
 * The follower's side of log replication (Raft paper, section 5.3). All messages are from the current leader.
 */
export class Follower {
  readonly #core: RaftCore;
  /** Tracks which log entries must still be written to disk, and whether a snapshot is being restored. */
  readonly #readyTracker: ReadyTracker;
  /**
   * The leader numbers its heartbeats in rounds, and needs one reply per round. This is the latest round that
   * was acknowledged in this term.
   */
  #acknowledgedRound = 0;

  constructor(core: RaftCore, readyTracker: ReadyTracker) {
    this.#core = core;
    this.#readyTracker = readyTracker;
  }

  handleAppend(message: RaftMessage & { type: 'appendEntries' }): void {
    if (this.#readyTracker.isRestoring) return; // Drop the message: a snapshot is replacing the log.
    const outcome = appendToFollower(this.#core.log, message);
    if (!outcome.ok) {
      this.#core.send(message.from, { type: 'appendReply', ...outcome });
      return;
    }
    this.#readyTracker.markUnwrittenFrom(outcome.firstNewIndex);
    this.#core.send(message.from, { type: 'appendReply', ok: true, matchIndex: outcome.matchIndex });
  }

  handleHeartbeat({ from, commit, round }: RaftMessage & { type: 'heartbeat' }): void {
    this.commit(commit);
    if (round === this.#acknowledgedRound) return;
    this.#acknowledgedRound = round;
    this.#core.send(from, { type: 'heartbeatReply', round });
  }

  commit(leaderCommit: number): void {
    const { log } = this.#core;
    // The leader only reports entries as committed that this member has acknowledged. Cap the index anyway,
    // in case this member's disk has lost entries since then.
    const index = Math.min(leaderCommit, log.lastIndex);
    if (index > log.commit && !this.#readyTracker.isRestoring) log.commit = index;
  }

  onTermChanged(): void {
    this.#acknowledgedRound = 0;
  }

  toJSON(): unknown {
    return this.#acknowledgedRound;
  }
}
