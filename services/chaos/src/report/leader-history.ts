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

interface LeaderChange {
  readonly atMs: number;
  /** The leader that a majority follows, or undefined if there is no such leader. */
  readonly leader: string | undefined;
}

const changesMax = 2_000;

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

/** Records the latest changes of etcd's leader that polls have found. Times are monotonic. */
export class LeaderHistory {
  #changes: LeaderChange[] = [];

  add(atMs: number, members: readonly MemberView[], memberCount: number): void {
    const leader = findMajorityLeader(members, memberCount);
    if (leader !== this.leader) this.#changes = [...this.#changes.slice(1 - changesMax), { atMs, leader }];
  }

  get leader(): string | undefined {
    return this.#changes.at(-1)?.leader;
  }

  /** Returns the members that became the leader within the period, in order. */
  leadersBetween(fromMs: number, toMs: number): string[] {
    return this.#changes.flatMap(({ atMs, leader }) => (atMs > fromMs && atMs <= toMs && leader) || []);
  }

  leaderAt(atMs: number): string | undefined {
    return this.#changes.findLast((change) => change.atMs <= atMs && change.leader !== undefined)?.leader;
  }
}
