import { invalidArgument, type MemberId, storeError } from '@kubelab/store';
import type { MembershipChange } from '../../contract.js';
import type { Caller, EtcdServer, Member, MembersResponse } from '../../etcd-server.js';
import { addedMemberId, encodeMemberInfo } from '../../state/members.js';
import {
  authenticateCaller,
  type ServerDependencies,
  submitCommand,
  throwIfError,
  waitForReadIndex,
} from './dependencies.js';

/** Same limit as in etcd. Each learner costs the leader a snapshot and a copy of the log. */
const learnersMax = 1;
/** The length of the random string that gives a re-added member a new id. */
const nonceLength = 21;

type ClusterApi = Pick<
  EtcdServer,
  'memberList' | 'memberAdd' | 'memberRemove' | 'memberUpdate' | 'memberPromote'
>;

/**
 * Implements etcd's Cluster API, which lists and changes members. Rejects invalid changes and changes that
 * could lose the quorum (etcd: strict reconfig check).
 */
export function createClusterServer(dependencies: ServerDependencies): ClusterApi {
  const { members } = dependencies.state;
  const authorize = async (caller: Caller) => {
    await waitForReadIndex(dependencies);
    throwIfError(dependencies.state.auth.checkAdmin(authenticateCaller(dependencies, caller)));
  };
  const applyChanges = async (
    changes: readonly MembershipChange[],
    context: Uint8Array = new Uint8Array(0),
  ): Promise<MembersResponse> => {
    const { revision } = await dependencies.forwarder.changeMembership(changes, context);
    return { header: dependencies.header(revision), members: members.list };
  };
  return {
    memberList: async ({ linearizable }, caller) => {
      if (linearizable) await waitForReadIndex(dependencies);
      authenticateCaller(dependencies, caller);
      return { header: dependencies.header(), members: members.list };
    },
    memberAdd: async ({ peerUrls, isLearner }, caller) => {
      checkUrls(peerUrls);
      await authorize(caller);
      const { list } = members;
      if (list.some((member) => member.peerUrls.some((url) => peerUrls.includes(url))))
        throw storeError('peerUrlExists');
      if (isLearner && list.filter((member) => member.isLearner).length >= learnersMax)
        throw storeError('tooManyLearners');
      if (!isLearner) checkEnoughVotersStarted(list, { voterDelta: 1, startedDelta: 0 });
      const id = addedMemberId(dependencies.clusterId, peerUrls, dependencies.world.random.id(nonceLength));
      const memberInfo = { id, name: '', peerUrls };
      const addition = { type: isLearner ? 'addLearner' : 'addVoter', id } as const;
      const response = await applyChanges([addition], encodeMemberInfo([memberInfo]));
      const member = members.get(id) ?? { ...memberInfo, clientUrls: [], isLearner };
      return { ...response, member };
    },
    memberRemove: async (id, caller) => {
      await authorize(caller);
      const member = requireMember(dependencies, id);
      // The change in the number of started members. A member has no name until it first starts.
      const startedDelta = member.name === '' ? 0 : -1;
      if (!member.isLearner && startedDelta < 0)
        checkEnoughVotersStarted(members.list, { voterDelta: -1, startedDelta });
      return applyChanges([{ type: 'remove', id }]);
    },
    memberUpdate: async ({ id, peerUrls }, caller) => {
      checkUrls(peerUrls);
      await authorize(caller);
      requireMember(dependencies, id);
      const otherMembers = members.list.filter((member) => member.id !== id);
      if (otherMembers.some((member) => member.peerUrls.some((url) => peerUrls.includes(url))))
        throw storeError('peerUrlExists');
      const header = await submitCommand(dependencies, { type: 'memberUpdate', id, peerUrls }, caller);
      return { header, members: members.list };
    },
    memberPromote: async (id, caller) => {
      await authorize(caller);
      const { isLearner, name } = requireMember(dependencies, id);
      if (!isLearner) throw storeError('notLearner');
      // Promoting a learner that never started would add a voter that cannot vote, however few entries it
      // lacks.
      if (name === '') throw storeError('learnerNotReady');
      return applyChanges([{ type: 'promote', id }]);
    },
  };
}

function requireMember({ state }: ServerDependencies, id: MemberId): Member {
  const member = state.members.get(id);
  if (member === undefined) throw storeError('memberNotFound');
  return member;
}

function checkUrls(urls: readonly string[]): void {
  if (urls.length === 0 || !urls.every((url) => /^https?:\/\/[^/]+:\d{1,5}$/.test(url)))
    throw invalidArgument('given member URLs are invalid');
}

/**
 * Throws unless, after the change, a majority of the voters have started at least once. `change` holds the
 * amounts by which the two counts change.
 */
function checkEnoughVotersStarted(
  members: readonly Member[],
  change: { readonly voterDelta: number; readonly startedDelta: number },
): void {
  const currentVoters = members.filter((member) => !member.isLearner);
  const startedCount = currentVoters.filter((member) => member.name !== '').length + change.startedDelta;
  const voterCount = currentVoters.length + change.voterDelta;
  // A cluster of one member may always add a second, which cannot have started yet.
  if (currentVoters.length === 1 && change.voterDelta > 0 && startedCount === 1) return;
  if (startedCount >= Math.floor(voterCount / 2) + 1) return;
  throw storeError('notEnoughStarted');
}
