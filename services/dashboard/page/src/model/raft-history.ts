import type { Activity } from '@kubelab/history/incident-activity';
import type { RaftElectionTimer, RaftMemberStatus } from '@kubelab/telemetry/recording';
import { ElectionTimers } from './election-timers.js';

const samplesMax = 6_000;
const eventsMax = 500;

export interface RaftSample {
  readonly atMs: number;
  /** undefined: the member did not respond. */
  readonly status: RaftMemberStatus | undefined;
  /** The member has left the cluster. */
  readonly isRemoved?: true;
  /** Nobody observed the member from this time on. */
  readonly isUnobserved?: true;
}

/** A difference between two successive reports of a member. */
export interface RaftEvent {
  readonly atMs: number;
  readonly member: string;
  readonly text: string;
  readonly tone: 'leader' | 'candidate' | 'gone' | 'plain';
  /** Incidents report these changes too, except a `campaign`, which is a candidacy or a vote. */
  readonly change?: Activity['change'] | 'campaign';
}

/** A member's status at one point in time. `status` is undefined if the member was not responding. */
export interface RaftMemberSnapshot {
  readonly name: string;
  readonly status: RaftMemberStatus | undefined;
  /** The status is unknown, because nobody observed the member at that time. */
  readonly isUnobserved?: true;
}

/**
 * How a voter has voted in a term, from the point of view of one candidate. A vote for the candidate is only
 * `sent` until the candidate has won, because the reply may be on its way or lost.
 */
export interface Ballot {
  readonly voter: string;
  readonly vote: 'granted' | 'sent' | 'other' | 'none' | 'unknown';
}

/** A period in which a member's role did not change. */
export interface RoleSpan {
  readonly fromMs: number;
  readonly toMs: number;
  readonly role: string;
  readonly term: number;
}

/**
 * The states that the etcd members reported over time. The Raft view uses it to look up each member's state
 * at any past time. Limited to the latest `samplesMax` changes per member.
 */
export class RaftHistory {
  readonly #samplesByMember = new Map<string, RaftSample[]>();
  readonly #timers = new Map<string, ElectionTimers>();
  #events: RaftEvent[] = [];

  /** Records a status. `timeMs` is clamped, so that a member's samples stay in time order. */
  add(timeMs: number, name: string, status: RaftMemberStatus | undefined): void {
    const samples = this.#samplesByMember.get(name) ?? [];
    const previousSample = samples.at(-1);
    const atMs = Math.max(timeMs, previousSample?.atMs ?? timeMs);
    const timers = this.#timers.get(name) ?? new ElectionTimers();
    this.#timers.set(name, timers);
    timers.add(atMs, status?.electionTimer);
    const isAfterGap = previousSample?.isUnobserved === true;
    if (previousSample && !isAfterGap && comparisonKey(previousSample.status) === comparisonKey(status))
      return;
    samples.push({ atMs, status });
    if (samples.length > samplesMax) samples.shift();
    this.#samplesByMember.set(name, samples);
    // The time of a change within a gap is unknown.
    if (isAfterGap) return;
    const hasJoined = previousSample === undefined ? status?.role === 'learner' : previousSample.isRemoved;
    if (hasJoined) this.#addEvent({ atMs, member: name, text: `joins as ${status?.role}`, tone: 'plain' });
    else if (previousSample !== undefined)
      this.#addEvent(describeTransition(atMs, name, previousSample.status, status));
  }

  /** Begins a gap. It ends for each member with the member's next status. */
  markUnobserved(timeMs: number): void {
    for (const samples of this.#samplesByMember.values()) {
      const last = samples.at(-1);
      if (last === undefined || last.isRemoved || last.isUnobserved) continue;
      samples.push({ atMs: Math.max(timeMs, last.atMs), status: undefined, isUnobserved: true });
    }
  }

  /**
   * Records that the members which are not in `names` have left the cluster. Returns whether any member was
   * removed.
   */
  retainMembers(timeMs: number, names: readonly string[]): boolean {
    const removedMembers = [...this.#samplesByMember].filter(
      ([name, samples]) => !names.includes(name) && samples.at(-1)?.isRemoved !== true,
    );
    for (const [member, samples] of removedMembers) {
      const atMs = Math.max(timeMs, samples.at(-1)?.atMs ?? 0);
      samples.push({ atMs, status: undefined, isRemoved: true });
      this.#addEvent({ atMs, member, text: 'was removed from the cluster', tone: 'plain' });
    }
    return removedMembers.length > 0;
  }

  #addEvent(event: RaftEvent | undefined): void {
    if (event !== undefined) this.#events = [...this.#events, event].slice(-eventsMax);
  }

  /** The members' names, sorted. They include removed members. */
  get memberNames(): string[] {
    return [...this.#samplesByMember.keys()].sort();
  }

  get events(): readonly RaftEvent[] {
    return this.#events;
  }

  /** Returns the time from the first to the last sample, or undefined if there are none. */
  timeRange(): { readonly fromMs: number; readonly toMs: number } | undefined {
    const sampleLists = [...this.#samplesByMember.values()].filter((samples) => samples.length > 0);
    if (sampleLists.length === 0) return undefined;
    return {
      fromMs: Math.min(...sampleLists.map((samples) => samples[0]?.atMs ?? 0)),
      toMs: Math.max(...sampleLists.map((samples) => samples.at(-1)?.atMs ?? 0)),
    };
  }

  /** Returns the members that the cluster had at `atMs`, with their statuses. */
  membersAt(atMs: number): RaftMemberSnapshot[] {
    return this.memberNames.flatMap((name) => {
      const samples = this.#samplesByMember.get(name) ?? [];
      const sample = sampleAt(samples, atMs);
      // A member whose first sample is as a learner joined later, so it is absent before that sample.
      const isAbsent = sample === undefined ? samples[0]?.status?.role === 'learner' : sample.isRemoved;
      return isAbsent
        ? []
        : [{ name, status: sample?.status, ...(sample?.isUnobserved && { isUnobserved: true as const }) }];
    });
  }

  /**
   * Returns the votes in the term of a candidate or leader, and nothing for other roles. The votes come from
   * the voters' own reports.
   */
  ballotsFor(candidate: RaftMemberStatus, atMs: number): Ballot[] {
    if (candidate.role !== 'candidate' && candidate.role !== 'leader') return [];
    return (candidate.voters ?? this.memberNames).toSorted().map((voter): Ballot => {
      const samples = this.#samplesByMember.get(voter) ?? [];
      // A vote cannot change within its term, so it stays known after the voter has gone down.
      const vote = samples.findLast((sample) => sample.atMs <= atMs && sample.status?.term === candidate.term)
        ?.status?.vote;
      const isCounted = voter === candidate.name || candidate.role === 'leader';
      if (vote === candidate.name) return { voter, vote: isCounted ? 'granted' : 'sent' };
      if (vote) return { voter, vote: 'other' };
      const term = sampleAt(samples, atMs)?.status?.term;
      return { voter, vote: term === undefined || term > candidate.term ? 'unknown' : 'none' };
    });
  }

  timerAt(name: string, atMs: number): RaftElectionTimer | undefined {
    return this.#timers.get(name)?.timerAt(atMs);
  }

  /**
   * Returns when any member's status next changed after `atMs` (direction 1), or last changed before `atMs`
   * (direction -1).
   */
  adjacentChangeMs(atMs: number, direction: 1 | -1): number | undefined {
    const times = [...this.#samplesByMember.values()].flatMap((samples) => {
      const index = indexAt(samples, direction === 1 ? atMs : atMs - 1);
      const changeAtMs = samples[direction === 1 ? index + 1 : index]?.atMs;
      return changeAtMs === undefined ? [] : [changeAtMs];
    });
    if (times.length === 0) return undefined;
    return direction === 1 ? Math.min(...times) : Math.max(...times);
  }

  roleSpans(name: string, toMs: number): RoleSpan[] {
    const spans: RoleSpan[] = [];
    for (const { atMs, status, isRemoved, isUnobserved } of this.#samplesByMember.get(name) ?? []) {
      const role = status?.role ?? (isRemoved ? 'removed' : isUnobserved ? 'unobserved' : 'gone');
      const term = status?.term ?? 0;
      const lastSpan = spans.at(-1);
      if (lastSpan?.role === role && lastSpan.term === term) continue;
      if (lastSpan !== undefined) spans[spans.length - 1] = { ...lastSpan, toMs: atMs };
      spans.push({ fromMs: atMs, toMs, role, term });
    }
    return spans.filter(({ role }) => role !== 'removed');
  }
}

/** Returns a text that is equal for equal states. It omits the timer, which differs in each report. */
function comparisonKey(status: RaftMemberStatus | undefined): string {
  return JSON.stringify({ ...status, electionTimer: undefined });
}

/** Returns the term of an entry, if the member has the entry and has reported its term. */
export function termAt(status: RaftMemberStatus | undefined, index: number): number | undefined {
  if (status === undefined || index > status.lastIndex) return undefined;
  return status.terms?.findLast((start) => start.index <= index)?.term;
}

/** Explains the roles of a member that cannot trust its data, and therefore does not vote. */
export const badDataNotes: Readonly<Record<string, string>> = {
  lost: 'This member has lost data. It does not vote until it is repaired or replaced. A repair needs all other members, with intact data.',
  diverged: "This member's data differs from the leader's. It takes no part until it is replaced.",
};

/** Formats a role for display. */
export function roleText(role: string): string {
  if (role === 'lost') return 'lost data';
  if (role === 'unobserved') return 'not observed';
  return role === 'preCandidate' ? 'pre-candidate' : role;
}

function describeTransition(
  atMs: number,
  member: string,
  before: RaftMemberStatus | undefined,
  after: RaftMemberStatus | undefined,
): RaftEvent | undefined {
  if (after === undefined) return { atMs, member, text: 'is not responding', tone: 'gone', change: 'down' };
  if (before === undefined)
    return {
      atMs,
      member,
      text: `is back as ${roleText(after.role)} in term ${after.term}`,
      tone: 'plain',
      change: 'back',
    };
  if (before.role === 'learner' && after.role === 'follower')
    return { atMs, member, text: 'was promoted to voter', tone: 'plain' };
  if (before.role !== after.role) {
    const tone = after.role === 'leader' ? 'leader' : after.role === 'follower' ? 'plain' : 'candidate';
    const change = after.role === 'leader' ? 'elected' : after.role === 'candidate' ? 'campaign' : undefined;
    return { atMs, member, text: `${roleText(after.role)} in term ${after.term}`, tone, change };
  }
  if (before.vote !== after.vote && after.vote !== '' && after.vote !== member)
    return {
      atMs,
      member,
      text: `votes for ${after.vote} in term ${after.term}`,
      tone: 'plain',
      change: 'campaign',
    };
  return undefined;
}

/** Returns the index of the last sample that is not later than `atMs`, or -1. */
function indexAt(samples: readonly RaftSample[], atMs: number): number {
  let [low, high] = [0, samples.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((samples[middle]?.atMs ?? 0) <= atMs) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

function sampleAt(samples: readonly RaftSample[], atMs: number): RaftSample | undefined {
  return samples[indexAt(samples, atMs)];
}
