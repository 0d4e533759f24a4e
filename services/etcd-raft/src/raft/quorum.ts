import type { MemberId } from '@kubelab/store';
import type { Configuration } from '../contract.js';

type VoteOutcome = 'won' | 'lost' | 'open';

/**
 * Decides Raft elections and commits by a majority of the voters, and during a joint configuration also by a
 * majority of the outgoing voters (Raft paper, section 6). Without voters nothing is ever decided.
 */
export class Quorum {
  readonly #voterSets: readonly (readonly MemberId[])[];

  constructor(configuration: Configuration) {
    const { voters, votersOutgoing } = configuration;
    this.#voterSets = votersOutgoing.length === 0 ? [voters] : [voters, votersOutgoing];
  }

  /** The largest value, such as a log index or heartbeat round, that a quorum of members has reached. */
  majorityValue(valueOfMember: (member: MemberId) => number): number {
    return Math.min(...this.#voterSets.map((voters) => majorityValueOf(voters, valueOfMember)));
  }

  /**
   * Returns the result of a vote so far; `open` means undecided. `voteOf` returns undefined for a member that
   * has not replied.
   */
  voteOutcome(voteOf: (member: MemberId) => boolean | undefined): VoteOutcome {
    const outcomes = this.#voterSets.map((voters) => tallyVotes(voters, voteOf));
    if (outcomes.includes('lost')) return 'lost';
    return outcomes.includes('open') ? 'open' : 'won';
  }
}

function majorityValueOf(voters: readonly MemberId[], valueOfMember: (member: MemberId) => number): number {
  const values = voters.map(valueOfMember).sort((a, b) => b - a);
  return values[Math.floor(voters.length / 2)] ?? 0;
}

function tallyVotes(
  voters: readonly MemberId[],
  voteOf: (member: MemberId) => boolean | undefined,
): VoteOutcome {
  const votesNeeded = Math.floor(voters.length / 2) + 1;
  const grantedCount = voters.filter((member) => voteOf(member) === true).length;
  const refusedCount = voters.filter((member) => voteOf(member) === false).length;
  if (grantedCount >= votesNeeded) return 'won';
  return refusedCount > voters.length - votesNeeded ? 'lost' : 'open';
}
