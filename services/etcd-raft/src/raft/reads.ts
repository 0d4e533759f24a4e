import type { MemberId } from '@kubelab/store';
import { raftLimits } from './types.js';

export interface PendingRead {
  /** The id of the ReadIndex request. */
  readonly context: number;
  /** The member that requested the read: this leader itself, or a follower. */
  readonly from: MemberId;
  round: number;
  index: number;
}

const unassignedRound = Number.POSITIVE_INFINITY;
/**
 * Number of rounds whose sending time is kept for the lease. If more are pending, the oldest are forgotten,
 * which only shortens the lease.
 */
const retainedRounds = 64;

/**
 * Linearizable reads that a leader holds until they are safe to serve (ReadIndex; Raft dissertation, 6.4).
 * Two conditions must hold. First, the leader has committed an entry of its own term; before that it does not
 * know the commit index. Second, a majority has acknowledged a heartbeat that was sent after the read
 * arrived; that proves that this member is still the leader. Heartbeats have round numbers, each read waits
 * for the next round, and replies return the number.
 *
 * With a lease (dissertation, 6.4.1) reads need not wait. A voter that acknowledged a heartbeat elects nobody
 * else for one election timeout after its arrival. So once a majority acknowledges a round, no other leader
 * can exist for one election timeout, counted from when the round was sent. This assumes that clock drift
 * between members stays within the margin between `leaseMs` and the election timeout. ReadIndex needs no such
 * assumption.
 */
export class ReadBarriers {
  #reads: PendingRead[] = [];
  #round = 0;
  #sentRounds: { readonly round: number; readonly atMs: number }[] = [];

  /** The latest round sent. */
  get round(): number {
    return this.#round;
  }

  get size(): number {
    return this.#reads.length;
  }

  toJSON(): unknown {
    return [this.#reads, this.#round, this.#sentRounds];
  }

  /** Starts a new round of heartbeats. */
  beginRound(nowMs: number): void {
    this.#round += 1;
    this.#sentRounds.push({ round: this.#round, atMs: nowMs });
    if (this.#sentRounds.length > retainedRounds) this.#sentRounds.shift();
  }

  /**
   * Returns when `round`, which a majority has acknowledged, was sent. Forgets the times of earlier rounds.
   */
  roundSentAtMs(round: number): number | undefined {
    while (this.#sentRounds.length > 1 && (this.#sentRounds[1]?.round ?? unassignedRound) <= round)
      this.#sentRounds.shift();
    const oldestRound = this.#sentRounds[0];
    return oldestRound !== undefined && oldestRound.round <= round ? oldestRound.atMs : undefined;
  }

  /** Returns false if too many reads are pending. */
  add(context: number, from: MemberId): boolean {
    if (this.#reads.length >= raftLimits.pendingReadsMax) return false;
    this.#reads.push({ context, from, round: unassignedRound, index: 0 });
    return true;
  }

  /**
   * Assigns the next round and the commit index to reads that have none yet. Returns true if there were any;
   * then the next round must be sent.
   */
  assignNextRound(commitIndex: number): boolean {
    let hasAssigned = false;
    for (const read of this.#reads) {
      if (read.round !== unassignedRound) continue;
      hasAssigned = true;
      read.round = this.#round + 1;
      read.index = commitIndex;
    }
    return hasAssigned;
  }

  /** Removes and returns the reads that a majority has confirmed. */
  takeConfirmed(round: number): PendingRead[] {
    const confirmedReads = this.#reads.filter((read) => read.round <= round);
    if (confirmedReads.length > 0) this.#reads = this.#reads.filter((read) => read.round > round);
    return confirmedReads;
  }
}
