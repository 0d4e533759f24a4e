import type { RaftCore } from './core.js';

/**
 * After the leader's process exits, the voters start elections one after another, this many ticks apart. That
 * is long enough for a pre-vote and its replies.
 */
const staggerTicks = 4;

/** Decides when a member without a leader starts an election. All times are in ticks. */
export class ElectionTimer {
  readonly #core: RaftCore;
  /** Ticks since the member last heard from a leader, voted or changed its role. */
  elapsedTicks = 0;
  #timeoutTicks = 0;
  /**
   * True if there is probably no leader: this member has heard from none since its start, the leader's
   * process exited, or the election timeout passed. The member then requests pre-votes at short intervals.
   * That is harmless, because members that still hear from a leader reject pre-votes. Always false with
   * leader leases.
   */
  #isLeaderless: boolean;
  /**
   * True if a new term began while the member had no leader, or if its election timeout passed. Members may
   * then be writing votes to disk, which takes longer than pre-votes, so the timeouts are longer.
   */
  #isVoting = false;

  constructor(core: RaftCore) {
    this.#core = core;
    this.#isLeaderless = this.#mayElectEarly;
  }

  /**
   * Whether a member that knows of no leader may start an election before a full election timeout has passed.
   */
  get #mayElectEarly(): boolean {
    const { leaseMs, electsEarly = true } = this.#core.settings;
    return leaseMs === 0 && electsEarly;
  }

  /** Ticks until the member starts an election; 0 or less if it is due. */
  get remainingTicks(): number {
    return this.#timeoutTicks - this.elapsedTicks;
  }

  /** Restarts the timer after a change of role, and perhaps of term. */
  restart(isNewTerm: boolean): void {
    this.#isVoting = this.#isLeaderless && (this.#isVoting || isNewTerm);
    this.elapsedTicks = 0;
    this.randomizeTimeout();
  }

  onLeaderContact(): void {
    this.elapsedTicks = 0;
    if (!this.#isLeaderless) return;
    this.#isLeaderless = false;
    this.randomizeTimeout();
  }

  /**
   * Called when an election starts because the leader was unresponsive. If several members start together,
   * they retry in less than an election timeout.
   */
  onLeaderUnresponsive(): void {
    if (this.#isLeaderless || !this.#mayElectEarly) return;
    this.#isLeaderless = true;
    this.#isVoting = true;
  }

  onLeaderExit(): void {
    this.#isLeaderless = true;
    this.#isVoting = false;
  }

  /**
   * Staggers the elections of voters that know that their leader has exited; the voter at `rank` 0 starts at
   * the next tick.
   */
  staggerElection(rank: number): void {
    this.#timeoutTicks = this.elapsedTicks + 1 + rank * staggerTicks;
  }

  /**
   * Picks a new random timeout, so that two members whose elections collided are unlikely to collide again
   * (paper, 5.2).
   */
  randomizeTimeout(): void {
    const { electionTicks, settings } = this.#core;
    const [ticksMin, jitterTicks] = !this.#isLeaderless
      ? [electionTicks, electionTicks]
      : this.#isVoting
        ? [electionTicks / 3, electionTicks / 3]
        : [1, electionTicks / 4];
    this.#timeoutTicks = Math.floor(ticksMin + settings.random() * jitterTicks);
  }

  toJSON(): unknown {
    return [this.elapsedTicks, this.#timeoutTicks, this.#isLeaderless, this.#isVoting];
  }
}
