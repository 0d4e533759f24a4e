import type { MemberId } from '@kubelab/store';
import type { Timer, World } from '@kubelab/world';
import { RaftUnavailableError } from '../../contract.js';
import type { Raft } from '../../raft/raft.js';

/**
 * The leader abandons a transfer after one election timeout, but a slow transferee can still win its election
 * afterwards. The caller waits this much longer, so that such a transfer is not reported as failed.
 */
export const takeoverMsMax = 4_000;

interface Transfer {
  readonly to: MemberId;
  readonly resolve: () => void;
  readonly reject: (error: RaftUnavailableError) => void;
  readonly timeoutTimer: Timer;
}

/**
 * Tracks a Raft leadership transfer until it completes or times out. A new transfer fails the previous one.
 */
export class PendingTransfer {
  readonly #world: World;
  readonly #raft: Raft;
  #transfer: Transfer | undefined;

  constructor(world: World, raft: Raft) {
    this.#world = world;
    this.#raft = raft;
  }

  /** Resolves when `to` leads. */
  wait(to: MemberId, timeoutMs: number): Promise<void> {
    this.#failWithTimeout();
    return new Promise((resolve, reject) => {
      const timeoutTimer = this.#world.timers.setTimeout(() => this.#failWithTimeout(), timeoutMs);
      this.#transfer = { to, resolve, reject, timeoutTimer };
    });
  }

  /** Call this whenever the leader may have changed. */
  resolveIfComplete(): void {
    if (this.#transfer !== undefined && this.#transfer.to === this.#raft.leader)
      this.#takeTransfer()?.resolve();
  }

  fail(reason: RaftUnavailableError): void {
    this.#takeTransfer()?.reject(reason);
  }

  badTransfereeError(to: MemberId): RaftUnavailableError {
    return new RaftUnavailableError('badTransferee', `${to} is not a voting member`, {
      leader: this.#raft.leader,
    });
  }

  #failWithTimeout(): void {
    if (this.#transfer === undefined) return;
    const message = `${this.#transfer.to} did not take over in time`;
    this.fail(new RaftUnavailableError('transferTimeout', message, { leader: this.#raft.leader }));
  }

  #takeTransfer(): Transfer | undefined {
    const transfer = this.#transfer;
    this.#transfer = undefined;
    transfer?.timeoutTimer.cancel();
    return transfer;
  }
}
