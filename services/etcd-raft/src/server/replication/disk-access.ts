import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { Raft } from '../../raft/raft.js';

export interface DiskAccessDependencies {
  readonly world: Pick<World, 'clock'>;
  readonly raft: Pick<Raft, 'diskStalled'>;
  readonly log: Logger;
  /**
   * Time without a response from the disk after which another member should lead. Shorter delays are normal
   * if members share a disk.
   */
  readonly stalledAfterMs: () => number;
}

/**
 * Gives the disk to one writer at a time: the loop, which writes the log, or a snapshot. Tells the core
 * when the disk does not respond.
 */
export class DiskAccess {
  readonly #dependencies: DiskAccessDependencies;
  /** Start of the current use. */
  #sinceMs: number | undefined;
  #isStalled = false;
  #waiting: (() => void)[] = [];

  constructor(dependencies: DiskAccessDependencies) {
    this.#dependencies = dependencies;
  }

  get isFree(): boolean {
    return this.#sinceMs === undefined;
  }

  /** Takes the disk, which must be free. Returns the time. */
  take(): number {
    const nowMs = this.#dependencies.world.clock.monotonicMs();
    this.#sinceMs = nowMs;
    return nowMs;
  }

  release(): void {
    this.#sinceMs = undefined;
    if (this.#isStalled) {
      this.#isStalled = false;
      this.#dependencies.raft.diskStalled(false);
      this.#dependencies.log.info({}, 'the disk responds again');
    }
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }

  /** Waits until the disk is free, and keeps it while `work` runs. */
  async use<T>(work: () => Promise<T>): Promise<T> {
    while (!this.isFree) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.take();
    try {
      return await work();
    } finally {
      this.release();
    }
  }

  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** The time at which check() must be called, because the current use counts as stalled then. */
  get checkAtMs(): number {
    if (this.#isStalled || this.#sinceMs === undefined) return Number.POSITIVE_INFINITY;
    return this.#sinceMs + this.#dependencies.stalledAfterMs();
  }

  check(): void {
    const nowMs = this.#dependencies.world.clock.monotonicMs();
    if (this.#sinceMs === undefined || nowMs < this.checkAtMs) return;
    this.#isStalled = true;
    this.#dependencies.log.warn(
      { stalledMs: nowMs - this.#sinceMs },
      'the disk does not respond; this member does not lead until it does',
    );
    this.#dependencies.raft.diskStalled(true);
  }
}
