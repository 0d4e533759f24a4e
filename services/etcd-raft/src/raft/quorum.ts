import type { MemberId } from '@kubelab/store';
import type { Configuration } from '../contract.js';

type Outcome = 'won' | 'lost' | 'open';

/**
 * Decides votes and commits: by a majority of the voters, and during a joint configuration also by a majority
 * of the outgoing voters (paper, section 6). Without voters nothing is ever decided.
 */
export class Quorum {
  readonly #voterSets: readonly (readonly MemberId[])[];

  constructor(configuration: Configuration) {
    const { voters, votersOutgoing } = configuration;
    this.#voterSets = votersOutgoing.length === 0 ? [voters] : [voters, votersOutgoing];
  }

  /** The largest value, such as a log index or heartbeat round, that a quorum of members has reached. */
  reached(levelOf: (member: MemberId) => number): number {
    return Math.min(...this.#voterSets.map((voters) => reachedByMajority(voters, levelOf)));
  }

  /** The result of a vote so far. */
  outcome(voteOf: (member: MemberId) => boolean | undefined): Outcome {
    const outcomes = this.#voterSets.map((voters) => majority(voters, voteOf));
    if (outcomes.includes('lost')) return 'lost';
    return outcomes.includes('open') ? 'open' : 'won';
  }
}

function reachedByMajority(voters: readonly MemberId[], levelOf: (member: MemberId) => number): number {
  const levels = voters.map(levelOf).sort((a, b) => b - a);
  return levels[Math.floor(voters.length / 2)] ?? 0;
}

function majority(voters: readonly MemberId[], voteOf: (member: MemberId) => boolean | undefined): Outcome {
  const needed = Math.floor(voters.length / 2) + 1;
  const grantedCount = voters.filter((member) => voteOf(member) === true).length;
  const refusedCount = voters.filter((member) => voteOf(member) === false).length;
  if (grantedCount >= needed) return 'won';
  return refusedCount > voters.length - needed ? 'lost' : 'open';
}
