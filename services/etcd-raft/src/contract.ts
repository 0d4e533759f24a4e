import type { Fsync, MemberId } from '@kubelab/store';

/**
 * The interface between the replicated log (src/raft, src/wal, src/server/replication) and the state that it
 * replicates (src/state, src/mvcc). The log treats entries as bytes. The state machine knows
 * nothing of terms, peers or disks.
 */
export interface StateMachine {
  /**
   * Applies one committed entry. Every member calls it once per index, in order. It must be deterministic:
   * the result may depend only on the entry and the state. A refused request (compacted revision, failed
   * precondition) is a result, not an exception. On the member that proposed the entry, the proposer receives
   * the result. A new leader's no-op, which has no data, is not passed on. `data` is a view of the log's
   * memory: copy any bytes that are retained, otherwise a whole batch stays in memory.
   */
  apply(index: number, data: Uint8Array): unknown;
  /**
   * Applies a configuration entry, which changes the voters and learners. `context` comes from
   * changeMembership() and holds the state machine's data about members, such as names and addresses; it is
   * empty for the entry that leaves a joint configuration. The index counts as applied, as with apply(). A
   * new cluster starts with such a call at index 1, the same on each of its first members, with the context
   * given to startRaftNode().
   */
  applyConfiguration(index: number, configuration: Configuration, context: Uint8Array): unknown;
  /** Called once after each batch of applied entries. Watchers should be notified here. */
  finishBatch(index: number): void;
  /**
   * A consistent image of the state at the last applied index, in chunks of about 256 KiB. Later apply()
   * calls must not change it while it is being read. Chunks are produced on demand, so that no single
   * turn of the event loop takes long. With `reusesMemory`, each chunk may overwrite the one before it.
   */
  snapshot(options?: { readonly reusesMemory?: boolean }): Iterable<Uint8Array>;
  /**
   * Replaces the whole state. Rejects if the chunks are not a complete image. The old state is gone then, and
   * the caller may try another image.
   */
  restore(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void>;
  /**
   * For a state machine with its own storage on disk (LMDB): the last index whose effect survives a crash,
   * and the configuration at that index. After a restart, entries up to it are not applied again. Undefined
   * if the state is only in memory, or nothing is durable yet; the state machine then starts with restore()
   * or the first applyConfiguration().
   */
  readonly durable: { readonly index: number; readonly configuration: Configuration } | undefined;
  /** Approximate size of the state. Undefined: unknown. */
  readonly sizeBytes?: number;
}

/**
 * The voters and the learners. `votersOutgoing` is non-empty only during a joint configuration (Raft paper,
 * section 6), when each decision needs a majority of both sets. Ids are sorted.
 */
export interface Configuration {
  readonly voters: readonly MemberId[];
  readonly votersOutgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
}

/**
 * A change to the set of members. Several changes that are requested together share one joint configuration.
 */
export type MembershipChange =
  | { readonly type: 'addVoter'; readonly id: MemberId }
  | { readonly type: 'addLearner'; readonly id: MemberId }
  | { readonly type: 'promote'; readonly id: MemberId }
  | { readonly type: 'remove'; readonly id: MemberId };

/**
 * An impossible membership change, for example of an unknown member, or one that leaves no voter. Nothing was
 * proposed.
 */
export class InvalidMembershipChangeError extends Error {
  override readonly name = 'InvalidMembershipChangeError';
}

/**
 * A proposal or read failed; `reason` says why. `mayHaveCommitted` is set if the entry was appended before
 * this member lost leadership.
 */
export class RaftUnavailableError extends Error {
  override readonly name = 'RaftUnavailableError';
  readonly reason:
    | 'notLeader'
    | 'noLeader'
    | 'tooManyProposals'
    | 'leadershipLost'
    | 'stopped'
    | 'diskFailed'
    /** Leadership is being transferred; proposals are refused until that is done. */
    | 'transferring'
    /** An earlier membership change is not applied yet. */
    | 'changing'
    /** Too few voters respond for this membership change. */
    | 'unhealthy'
    | 'learnerNotReady'
    | 'badTransferee'
    | 'transferTimeout';
  readonly leader: MemberId | undefined;
  readonly mayHaveCommitted: boolean;
  constructor(
    reason: RaftUnavailableError['reason'],
    message: string,
    options: { leader?: MemberId | undefined; mayHaveCommitted?: boolean } = {},
  ) {
    super(message);
    this.reason = reason;
    this.leader = options.leader;
    this.mayHaveCommitted = options.mayHaveCommitted ?? false;
  }
}

/**
 * A Raft member: the pure Raft algorithm, connected to a disk and a network. startRaftNode
 * (src/server/replication/raft-node.ts) creates it.
 */
export interface RaftNode {
  /**
   * Leader only. Proposes an entry. Resolves with the result of apply() once the entry is committed and
   * applied here. Rejects with RaftUnavailableError.
   */
  enqueue(data: Uint8Array): Promise<unknown>;
  /** The write that stored an entry which this member has just applied, if it is still known. */
  fsyncOf(index: number): Fsync | undefined;
  /**
   * A linearizable read barrier (ReadIndex, section 6.4 of the Raft dissertation). Resolves once this member
   * has applied everything that was committed at the time of the call. Followers request the read index from
   * their leader.
   */
  readIndex(): Promise<void>;
  /**
   * Leader only. Proposes a new configuration; a joint configuration is followed automatically by the final
   * configuration. Resolves with the result of applyConfiguration() for the first entry once the final
   * configuration is applied here.
   *
   * Rejects with RaftUnavailableError `learnerNotReady` if a learner to be promoted lacks more than
   * `learnerReadyEntries` entries, and `unhealthy` if too few members respond to keep a majority. Rejects
   * with InvalidMembershipChangeError for impossible changes.
   */
  changeMembership(changes: readonly MembershipChange[], context: Uint8Array): Promise<unknown>;
  /**
   * Leader only. Resolves when `to` leads. If `to` has not taken over after one election timeout, this member
   * accepts proposals again. Rejects `takeoverMsMax` later.
   */
  transferLeadership(to: MemberId): Promise<void>;
  /**
   * Call it before a graceful stop. If this member leads, it transfers leadership to the most suitable voter.
   * Resolves when another member leads, or when there is no point in waiting. Never rejects.
   */
  handOver(): Promise<void>;
  /** Whether this member and the voters to which it is connected form a quorum. */
  reachesQuorum(): boolean;
  /**
   * Changes the timeouts of this member. Throws RangeError for unusable values, and if leader leases depend
   * on the current timeouts.
   */
  setTimeouts(timeouts: { readonly electionTimeoutMs: number; readonly heartbeatIntervalMs: number }): void;
  status(): RaftStatus;
  /**
   * Whether this member serves: it knows a leader, its integrity is `verified`, and no entry or read has
   * waited here for three election timeouts. An entry waits from the moment that this member has it, or
   * learns that it is committed, until it is applied.
   */
  isReady(): boolean;
  /**
   * `listener` is called on each change of role, term, leader or integrity. Returns a function that removes
   * it.
   */
  onStatusChange(listener: (status: RaftStatus) => void): () => void;
  stop(): Promise<void>;
}

/**
 * How far a member can trust its disk (docs/design/raft.md, "A member that has lost data"):
 * - `unverified`: it has not compared its log with a leader's since it started.
 * - `verified`: it has done so, and knows of no loss.
 * - `lost`: it has lost data. It does not vote or count towards a quorum until a leader has repaired it.
 * - `diverged`: its data does not belong to the leader's history. It takes no part until it is replaced.
 */
export type LogIntegrity = 'unverified' | 'verified' | 'lost' | 'diverged';

export interface RaftStatus {
  readonly id: MemberId;
  readonly role: 'leader' | 'follower' | 'candidate' | 'preCandidate' | 'learner';
  readonly term: number;
  /** The leader, if known. */
  readonly leader: MemberId | undefined;
  readonly integrity: LogIntegrity;
  readonly configuration: Configuration;
  /** On a leader: for each other member, the last index up to which its log is known to match. */
  readonly matchIndexes: ReadonlyMap<MemberId, number>;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
}
