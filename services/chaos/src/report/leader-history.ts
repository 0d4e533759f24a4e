/** The state that an etcd member reports about itself. A member that did not respond has no view. */
export interface MemberView {
  readonly name: string;
  readonly role: string;
  readonly term: number;
  /** The leader that the member follows, or '' if there is none. */
  readonly leader: string;
  /** The voting members. If absent, all members vote. */
  readonly voters?: readonly string[];
}

interface LeaderSample {
  readonly atMs: number;
  /** The leader that a majority follows, or undefined if there is no such leader. */
  readonly leader: string | undefined;
  readonly term: number;
}

/** Enough for 15 minutes of polls at the faster rate that applies during faults. */
const samplesMax = 20_000;

/**
 * Returns the leader that a majority accepts: the member that claims to lead in the highest term, if a
 * majority of the voters (including itself) follows it in that term. A disconnected leader still claims to
 * lead for a while, but without followers.
 */
export function findMajorityLeader(members: readonly MemberView[], memberCount: number): string | undefined {
  const claimedLeaders = members.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term);
  const leader = claimedLeaders[0];
  if (leader === undefined) return undefined;
  const { voters } = leader;
  const followers = members.filter(
    (member) =>
      member.leader === leader.name && member.term === leader.term && voters?.includes(member.name) !== false,
  );
  return followers.length > (voters?.length ?? memberCount) / 2 ? leader.name : undefined;
}

/**
 * Records which member led etcd at each poll, for fault reports. Times are monotonic. Beyond `samplesMax`
 * samples, the oldest are dropped.
 */
export class LeaderHistory {
  #samples: LeaderSample[] = [];

  add(atMs: number, members: readonly MemberView[], memberCount: number): void {
    const leader = findMajorityLeader(members, memberCount);
    const term = Math.max(0, ...members.map((member) => member.term));
    this.#samples.push({ atMs, leader, term });
    if (this.#samples.length > samplesMax) this.#samples = this.#samples.slice(samplesMax / 10);
  }

  get leader(): string | undefined {
    return this.#samples.at(-1)?.leader;
  }

  /** Returns the leaders within the period, in order, without repetitions. */
  leadersBetween(fromMs: number, toMs: number): string[] {
    const leaderNames = this.#samples.flatMap(({ atMs, leader }) =>
      atMs < fromMs || atMs > toMs || leader === undefined ? [] : leader,
    );
    return leaderNames.filter((name, index) => name !== leaderNames[index - 1]);
  }

  leaderAt(atMs: number): string | undefined {
    return this.#samples.findLast((sample) => sample.atMs <= atMs && sample.leader !== undefined)?.leader;
  }

  /** Returns the total time without a leader within the period, or undefined if there were no polls. */
  leaderlessMs(fromMs: number, toMs: number): number | undefined {
    const samplesInPeriod = this.#samples.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
    if (samplesInPeriod.length === 0) return undefined;
    let totalMs = 0;
    samplesInPeriod.forEach(({ atMs, leader }, index) => {
      if (leader === undefined) totalMs += (samplesInPeriod[index + 1]?.atMs ?? toMs) - atMs;
    });
    return Math.round(totalMs);
  }
}
