import { type LeaseId, type MemberId, StoreError, storeError } from '@kubelab/store';
import { type Timer, timingsOf, type World } from '@kubelab/world';
import type { MembershipChange, RaftNode, RaftStatus } from '../../contract.js';
import type { ApplyResult, StoreState } from '../../state/state-machine.js';
import type { LeaseTtl } from '../peers/methods.js';
import type { AppliedEntry, LeaderRpcs, PeerClients } from '../peers/peers.js';
import { fromRaftError, isNotLeaderError, toStoreError } from './raft-errors.js';

/**
 * The size limit of `#leaderWaiters` and of `#applyWaiters`. At the limit, a request that needs to wait for a
 * leader is rejected, and a committed request returns without waiting to be applied locally.
 */
const waitersMax = 20_000;
/** Delay before a retry if the leader refused although it still leads. */
const retryDelayMs = 10;
/**
 * Time after an election in which the former leader can still respond to forwarded requests. If it is
 * partitioned or paused, they would otherwise wait until its connection times out.
 */
const formerLeaderGraceMs = 300;

export interface ForwarderOptions {
  readonly world: World;
  readonly node: RaftNode;
  readonly state: StoreState;
  readonly peerClients: PeerClients;
  /** Lease requests that the leader handles itself. */
  readonly leases: Pick<LeaderRpcs, 'leaseKeepAlive' | 'leaseTimeToLive'>;
  /** As in etcd: 5 s plus twice the election timeout. */
  readonly requestTimeoutMs: number;
  /** How long a request waits for the end of an election. */
  readonly leaderWaitMs: number;
}

/**
 * Forwards proposed Raft log entries to the leader, which may be this member. A proposal that was certainly
 * not appended is retried until a leader accepts it or `leaderWaitMs` has passed; one that may have been
 * appended is not. When a proposal resolves, its effect is visible on this member too.
 */
export class Forwarder {
  readonly #options: ForwarderOptions;
  /** Handles requests while this member is the leader, by calling `node` and `leases`. */
  readonly #localHandlers: LeaderRpcs;
  #applyWaiters: { readonly index: number; readonly resolve: () => void }[] = [];
  /** The leader, if it is another member. */
  #remoteLeader: MemberId | undefined;
  #term = 0;
  #graceTimer: Timer | undefined;
  readonly #leaderWaiters = new Set<() => void>();
  readonly #unsubscribers: readonly (() => void)[];

  constructor(options: ForwarderOptions) {
    const { node, state, leases } = options;
    this.#options = options;
    this.#localHandlers = {
      enqueue: (entry) => this.#waitForResult(node.enqueue(entry)),
      changeMembership: (changes, context) => this.#waitForResult(node.changeMembership(changes, context)),
      leaseKeepAlive: (id) => leases.leaseKeepAlive(id),
      leaseTimeToLive: (id) => leases.leaseTimeToLive(id),
    };
    this.#unsubscribers = [
      state.onApplied((index) => this.#wakeApplyWaiters(index)),
      node.onStatusChange((status) => this.#updateLeader(status)),
    ];
    this.#updateLeader(node.status());
  }

  /** Serves requests from other members, which consider this one the leader. It does not forward them. */
  get leaderHandlers(): LeaderRpcs {
    const withStoreErrors = async <T>(sendRequest: () => Promise<T>): Promise<T> => {
      try {
        return await sendRequest();
      } catch (error) {
        throw toStoreError(error);
      }
    };
    return {
      enqueue: (entry) => withStoreErrors(() => this.#localHandlers.enqueue(entry)),
      changeMembership: (changes, context) =>
        withStoreErrors(() => this.#localHandlers.changeMembership(changes, context)),
      leaseKeepAlive: (id) => withStoreErrors(() => this.#localHandlers.leaseKeepAlive(id)),
      leaseTimeToLive: (id) => withStoreErrors(() => this.#localHandlers.leaseTimeToLive(id)),
    };
  }

  /** Resolves when the leader has applied the entry, and this member too, unless it is far behind. */
  forward(entry: Uint8Array): Promise<AppliedEntry> {
    return this.#runAndWaitForApply((leader) => leader.enqueue(entry));
  }

  changeMembership(changes: readonly MembershipChange[], context: Uint8Array): Promise<AppliedEntry> {
    return this.#runAndWaitForApply((leader) => leader.changeMembership(changes, context));
  }

  leaseKeepAlive(id: LeaseId): Promise<LeaseTtl> {
    return this.#runOnLeader((leader) => leader.leaseKeepAlive(id));
  }

  leaseTimeToLive(id: LeaseId): Promise<LeaseTtl> {
    return this.#runOnLeader((leader) => leader.leaseTimeToLive(id));
  }

  /**
   * Resolves when everything that was committed before the call has been applied here.
   * Waits for the end of an election.
   */
  async readBarrier(): Promise<void> {
    const { world, node, leaderWaitMs } = this.#options;
    let deadlineAtMs: number | undefined;
    for (;;) {
      try {
        return await node.readIndex();
      } catch (error) {
        if (!isNotLeaderError(error)) throw toStoreError(error);
        const nowMs = world.clock.monotonicMs();
        deadlineAtMs ??= nowMs + leaderWaitMs;
        if (nowMs >= deadlineAtMs) throw fromRaftError(error);
        await this.#waitForLeaderChange(deadlineAtMs - nowMs, node.status().leader !== undefined);
      }
    }
  }

  close(): void {
    for (const unsubscribe of this.#unsubscribers) unsubscribe();
    this.#graceTimer?.cancel();
    for (const { resolve } of this.#applyWaiters) resolve();
    this.#applyWaiters = [];
    this.#wakeLeaderWaiters();
  }

  /** Runs the request on the leader, then waits until this member has applied its entry too. */
  async #runAndWaitForApply(
    sendRequest: (leader: LeaderRpcs) => Promise<AppliedEntry>,
  ): Promise<AppliedEntry> {
    const appliedEntry = await this.#runOnLeader(sendRequest);
    if (appliedEntry.index > this.#options.state.appliedIndex)
      await this.#waitForLocalApply(appliedEntry.index);
    return appliedEntry;
  }

  /**
   * Runs the request on the leader. Retries while there is no leader, or if the leader certainly did not
   * append the entry.
   */
  async #runOnLeader<T>(sendRequest: (leader: LeaderRpcs) => Promise<T>): Promise<T> {
    const { world, node, leaderWaitMs } = this.#options;
    let deadlineAtMs: number | undefined;
    for (;;) {
      const remoteLeader = this.#remoteLeader;
      const outcome =
        remoteLeader === undefined
          ? await this.#runLocally(sendRequest)
          : await this.#runRemotely(remoteLeader, sendRequest);
      if (!(outcome instanceof Error)) return outcome.result;
      const nowMs = world.clock.monotonicMs();
      deadlineAtMs ??= nowMs + leaderWaitMs;
      if (nowMs >= deadlineAtMs) throw outcome;
      await this.#waitForLeaderChange(deadlineAtMs - nowMs, node.status().leader !== undefined);
    }
  }

  async #waitForResult(proposal: Promise<unknown>): Promise<AppliedEntry> {
    // A proposal fails if the term changes, so this is the term of its entry.
    const term = this.#term;
    const result = await this.#withTimeout(proposal);
    if (!isApplyResult(result)) throw storeError('corrupt', { detail: 'the state machine gave no result' });
    if (result.type === 'refused') throw result.error;
    const { index, revision } = result;
    const fsync = this.#options.node.fsyncOf(index);
    return { index, term, fsync, revision, txn: result.type === 'txn' ? result : undefined };
  }

  /**
   * Rejects a proposal after `requestTimeoutMs`, because a leader whose followers respond but have stalled
   * disks stays leader and commits nothing.
   */
  #withTimeout<T>(work: Promise<T>): Promise<T> {
    const { world, requestTimeoutMs } = this.#options;
    return new Promise((resolve, reject) => {
      const onTimeout = () => reject(storeError('timeout', { mayHaveExecuted: true }));
      const timer = world.timers.setTimeout(onTimeout, requestTimeoutMs);
      void work.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  /** Returns the error if a retry is allowed. */
  async #runLocally<T>(
    sendRequest: (leader: LeaderRpcs) => Promise<T>,
  ): Promise<{ readonly result: T } | StoreError> {
    try {
      return { result: await sendRequest(this.#localHandlers) };
    } catch (error) {
      if (isNotLeaderError(error)) return fromRaftError(error);
      throw toStoreError(error);
    }
  }

  /** Returns the error if a retry is allowed. */
  async #runRemotely<T>(
    leader: MemberId,
    sendRequest: (leader: LeaderRpcs) => Promise<T>,
  ): Promise<{ readonly result: T } | StoreError> {
    try {
      return {
        result: await sendRequest(
          this.#options.peerClients.clientFor(leader, this.#options.requestTimeoutMs),
        ),
      };
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.code === 'noLeader' || (error.code === 'unavailable' && error.retryable)) return error;
      throw error;
    }
  }

  /** Resolves when role, term or leader change, or after a delay. */
  #waitForLeaderChange(remainingMs: number, isLeaderKnown: boolean): Promise<void> {
    if (this.#leaderWaiters.size >= waitersMax) throw storeError('tooManyRequests');
    return new Promise((resolve) => {
      const delayMs = isLeaderKnown ? Math.min(retryDelayMs, remainingMs) : remainingMs;
      let timer: Timer | undefined;
      const wake = () => {
        timer?.cancel();
        this.#leaderWaiters.delete(wake);
        resolve();
      };
      timer = this.#options.world.timers.setTimeout(wake, delayMs);
      this.#leaderWaiters.add(wake);
    });
  }

  #updateLeader({ id, leader, term }: RaftStatus): void {
    const { world, peerClients } = this.#options;
    this.#graceTimer?.cancel();
    if (leader !== undefined && timingsOf(world).leavesFormerLeader)
      this.#graceTimer = world.timers.setTimeout(
        () => peerClients.abandonFormerLeaders(leader),
        formerLeaderGraceMs,
      );
    this.#term = term;
    this.#remoteLeader = leader === id ? undefined : leader;
    if (this.#remoteLeader !== undefined) peerClients.preconnect(this.#remoteLeader);
    this.#wakeLeaderWaiters();
  }

  #wakeLeaderWaiters(): void {
    for (const wake of [...this.#leaderWaiters]) wake();
  }

  /**
   * Waits until this member has applied an entry that the leader has already applied. The time is limited:
   * the request has succeeded, even if this member is far behind.
   */
  #waitForLocalApply(index: number): Promise<void> {
    if (this.#applyWaiters.length >= waitersMax) return Promise.resolve();
    return new Promise((resolve) => {
      let timer: Timer | undefined;
      const waiter = {
        index,
        resolve: () => {
          timer?.cancel();
          resolve();
        },
      };
      timer = this.#options.world.timers.setTimeout(() => {
        this.#applyWaiters = this.#applyWaiters.filter((other) => other !== waiter);
        resolve();
      }, this.#options.leaderWaitMs);
      this.#applyWaiters.push(waiter);
    });
  }

  #wakeApplyWaiters(index: number): void {
    if (this.#applyWaiters.length === 0) return;
    const readyWaiters = this.#applyWaiters.filter((waiter) => waiter.index <= index);
    if (readyWaiters.length === 0) return;
    this.#applyWaiters = this.#applyWaiters.filter((waiter) => waiter.index > index);
    for (const { resolve } of readyWaiters) resolve();
  }
}

function isApplyResult(result: unknown): result is ApplyResult {
  return typeof result === 'object' && result !== null && 'type' in result;
}
