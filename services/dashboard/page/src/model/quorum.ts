import type { ComponentReport } from './cards.js';
import { pluralize } from './format.js';
import type { RaftHistory, RaftMoment } from './raft-history.js';

/** Members that can reach each other elect a leader within this time, even after a split vote. */
const electionMsMax = 5_000;

type MemberState = Pick<ComponentReport, 'name' | 'state'>;

export interface Quorum {
  /** `unknown`: too few members have reported, but the others may only be slow. */
  readonly state: 'held' | 'electing' | 'lost' | 'unknown';
  readonly voters: number;
  readonly needed: number;
  readonly learners: number;
  /** The voters without a current report. */
  readonly missingVoters: readonly string[];
}

/** Adds the members that have never reported: those that are configured, or that others list as voters. */
export function addUnreportedMembers(moments: readonly RaftMoment[], configuredMembers: readonly MemberState[]): RaftMoment[] {
  const names = new Set([...moments, ...configuredMembers].map(({ name }) => name).concat(votersOf(moments)));
  return [...names]
    .sort()
    .map((name) => moments.find((moment) => moment.name === name) ?? { name, status: undefined });
}

/**
 * Returns the voters according to the member with the highest applied index, whose configuration is the most
 * recent.
 */
function votersOf(moments: readonly RaftMoment[]): readonly string[] {
  const [newest] = moments
    .flatMap(({ status }) => status ?? [])
    .sort((a, b) => b.appliedIndex - a.appliedIndex);
  if (newest?.voters?.length) return newest.voters;
  return moments.filter(({ status }) => status?.role !== 'learner').map(({ name }) => name);
}

/**
 * Decides whether etcd has a quorum. Missing reports alone do not mean that quorum is lost. That requires a
 * majority known to be down, or responding members that report no leader. `configuredMembers` is empty when `atMs`
 * is in the past.
 */
export function quorumAt(history: RaftHistory, atMs: number, configuredMembers: readonly MemberState[]): Quorum {
  const members = addUnreportedMembers(history.membersAt(atMs), configuredMembers);
  const statuses = members.flatMap(({ status }) => status ?? []);
  const voters = votersOf(members);
  const needed = Math.floor(voters.length / 2) + 1;
  const missingVoters = voters.filter((voter) => !statuses.some(({ name }) => name === voter));
  const downVoters = configuredMembers.filter(({ name, state }) => state === 'down' && voters.includes(name));
  const learners = statuses.filter(({ role }) => role === 'learner').length;
  const counts = { voters: voters.length, needed, learners, missingVoters };
  if (downVoters.length > 0 && voters.length - downVoters.length < needed) return { state: 'lost', ...counts };
  const hasMajority = voters.length - missingVoters.length >= needed;
  const isAwaited = configuredMembers.some(({ name, state }) => state === 'running' && missingVoters.includes(name));
  if (statuses.length === 0 || (isAwaited && !hasMajority)) return { state: 'unknown', ...counts };
  if (statuses.some(({ leader }) => leader !== ''))
    return { state: hasMajority ? 'held' : 'unknown', ...counts };
  return {
    state: hasMajority && history.leaderlessMs(atMs) < electionMsMax ? 'electing' : 'lost',
    ...counts,
  };
}

/** `quorum lost: 1 of 3 voters responding, 2 needed` */
export function quorumText({ state, voters, needed, learners, missingVoters }: Quorum): string {
  const verdict = state === 'lost' || state === 'unknown' ? `quorum ${state}: ` : '';
  const responding = `${voters - missingVoters.length} of ${pluralize(voters, 'voter')} responding`;
  return `${verdict}${responding}, ${needed} needed${learners === 0 ? '' : `, ${pluralize(learners, 'learner')}`}`;
}
