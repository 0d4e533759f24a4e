import type { Member } from '@kubelab/etcd-raft';
import { dialWire, noBytes, type WireContext, WireError } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import { addressText } from '../cluster/addresses.js';

const responseTimeoutMs = 2_000;
const changeTimeoutMs = 5_000;

export interface MemberAddress {
  readonly name: string;
  /** The RPC address at which the other members reach this member. */
  readonly listen: Address;
}

export interface EtcdMemberStatus extends Pick<Member, 'id' | 'isLearner'> {
  /** The member's instance name, or its peer URL if kubelab does not know the member. */
  readonly name: string;
  /** Whether the member responds and has a leader. */
  readonly isHealthy: boolean;
  readonly isLeader: boolean;
}

/**
 * Lists and changes the etcd members. Calls reject with WireError on failure, including when etcd has no
 * leader.
 */
export interface MembershipClient {
  list(): Promise<EtcdMemberStatus[]>;
  addLearner(member: MemberAddress): Promise<void>;
  /** Rejects while the learner has not caught up. */
  promote(id: string): Promise<void>;
  remove(id: string): Promise<void>;
  moveLeader(memberId: string): Promise<void>;
  close(): Promise<void>;
}

const peerUrlOf = ({ listen }: MemberAddress) => `https://${addressText(listen)}`;

export function connectMembers(
  context: WireContext,
  tls: TlsMaterial,
  addresses: readonly MemberAddress[],
): MembershipClient {
  const connections = addresses.map((member) => {
    const client = dialWire(context, { addresses: [member.listen], tls, to: member.name });
    // The `head` of an RPC message is its JSON part.
    const call = async (method: string, head: object, deadlineMs: number) =>
      (await client.request(method, { head, payload: noBytes }, { deadlineMs })).head;
    return { ...member, client, call };
  });
  const queryStatus = async (connection: (typeof connections)[number]) => {
    const status = await connection.call('store.status', {}, responseTimeoutMs).catch((error: unknown) => {
      if (!(error instanceof WireError)) throw error;
    });
    const { role, leader = '', raftTerm } = isRecord(status) ? status : {};
    return { connection, isHealthy: leader !== '', leaderTerm: role === 'leader' ? Number(raftTerm) : 0 };
  };
  let leaderConnection: (typeof connections)[number] | undefined;
  const pollMembers = async () => {
    const statuses = await Promise.all(connections.map(queryStatus));
    // A deposed leader may still report itself as leader, so the highest term wins. The term is 0 for
    // non-leaders.
    leaderConnection = statuses
      .filter(({ leaderTerm }) => leaderTerm > 0)
      .sort((a, b) => b.leaderTerm - a.leaderTerm)[0]?.connection;
    return statuses;
  };
  const callLeader = async (method: string, head: object) => {
    if (leaderConnection === undefined) await pollMembers();
    if (leaderConnection === undefined) throw new WireError('unavailable', 'etcd has no leader');
    return leaderConnection.call(method, head, changeTimeoutMs);
  };
  return {
    list: async () => {
      const statuses = await pollMembers();
      const head = await callLeader('store.memberList', {});
      const members: Member[] = isRecord(head) && Array.isArray(head.members) ? head.members : [];
      return members.map(({ id, isLearner, peerUrls }) => {
        const memberStatus = statuses.find(({ connection }) => peerUrls.includes(peerUrlOf(connection)));
        const name = memberStatus?.connection.name ?? peerUrls.join(',');
        const isLeader = memberStatus !== undefined && memberStatus.connection === leaderConnection;
        return { id, name, isLearner, isLeader, isHealthy: memberStatus?.isHealthy === true };
      });
    },
    addLearner: async (member) =>
      void (await callLeader('store.memberAddLearner', { url: peerUrlOf(member) })),
    promote: async (id) => void (await callLeader('store.memberPromote', { id })),
    remove: async (id) => void (await callLeader('store.memberRemove', { id })),
    moveLeader: async (id) => void (await callLeader('store.moveLeader', { id })),
    close: async () => void (await Promise.all(connections.map(({ client }) => client.close()))),
  };
}
