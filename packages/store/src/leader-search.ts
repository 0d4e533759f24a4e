import { WireError } from '@kubelab/wire';
import type { Timer, World } from '@kubelab/world';
import type { StatusResponse } from './contract.js';
import type { Member, Members } from './members.js';
import { storeMethods } from './methods.js';

/** The interval of checks. It grows during a long outage, in which status requests would fill the trace. */
const checkIntervalMs = { min: 100, max: 400 };
/** A search begins when a request has outlasted this many checks. Unlike a time, a count ignores pauses. */
const overdueChecks = 3;
const statusDeadlineMs = 150;

interface PendingRequest {
  readonly member: Member;
  /** The client's term when it sent the request. */
  readonly term: number;
  readonly checksBefore: number;
}

/**
 * Finds out that the other members have elected a leader without the member that holds a request. That member
 * is partitioned or paused, so it cannot say so itself.
 *
 * Leaving a member fails its writes with an unknown outcome. The client therefore leaves it only after an
 * election, and only if the member is in an earlier term or silent. Slowness alone is no reason.
 */
export class LeaderSearch {
  readonly #world: Pick<World, 'timers'>;
  readonly #members: Members;
  /** Oldest first. */
  readonly #requests = new Set<PendingRequest>();
  #checkCount = 0;
  /** Set from the first pending request until a check finds none. */
  #timer: Timer | undefined;
  /** The Raft term of the latest response. Until then, no term counts as later. */
  #term = Number.POSITIVE_INFINITY;

  constructor(world: Pick<World, 'timers'>, members: Members) {
    this.#world = world;
    this.#members = members;
  }

  /** Records a request. Call the returned function when it ends. */
  track(member: Member): () => void {
    const request = { member, term: this.#term, checksBefore: this.#checkCount };
    this.#requests.add(request);
    if (this.#timer === undefined) this.#scheduleCheck(checkIntervalMs.min);
    return () => void this.#requests.delete(request);
  }

  /** Records the term of a response. After an election, watches may still be on a member that missed it. */
  recordTerm(term: number): void {
    if (term > this.#term) void this.#leaveThoseBehind(term);
    this.#term = term;
  }

  close(): void {
    this.#requests.clear();
    this.#timer?.cancel();
  }

  #scheduleCheck(delayMs: number): void {
    this.#timer = this.#world.timers.setTimeout(() => void this.#check(), delayMs);
  }

  async #check(): Promise<void> {
    this.#checkCount += 1;
    const [oldest] = this.#requests;
    const checks = this.#checkCount - (oldest?.checksBefore ?? this.#checkCount);
    if (oldest !== undefined && checks >= overdueChecks && Number.isFinite(oldest.term))
      await this.#search(oldest);
    if (this.#requests.size === 0) this.#timer = undefined;
    else this.#scheduleCheck(Math.min(checkIntervalMs.max, Math.max(checkIntervalMs.min, 4 * checks)));
  }

  async #search(request: PendingRequest): Promise<void> {
    const ask = async (other: Member) => {
      const status = await statusOf(other);
      if (status?.role === 'leader' && status.raftTerm > request.term && this.#requests.has(request))
        await this.#leaveThoseBehind(status.raftTerm);
    };
    await Promise.all(this.#members.all.filter((other) => other !== request.member).map(ask));
  }

  /** Leaves the members that have missed the election of `term`. */
  async #leaveThoseBehind(term: number): Promise<void> {
    const members = this.#members.all.filter((member) => member.connected);
    const terms = await Promise.all(members.map(async (member) => (await statusOf(member))?.raftTerm));
    const replacement = members.find((_, index) => (terms[index] ?? 0) >= term);
    if (replacement === undefined) return;
    for (const [index, member] of members.entries()) {
      const ownTerm = terms[index];
      if (ownTerm === undefined ? member.isSilent : ownTerm < term) this.#members.leave(member, replacement);
    }
  }
}

/** Connects if necessary. Undefined if the member does not respond in time. */
async function statusOf(member: Member): Promise<StatusResponse | undefined> {
  try {
    return await member.client.call(storeMethods.status, null, { deadlineMs: statusDeadlineMs });
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
