import type { MemberId, ResponseHeader } from '@kubelab/store';
import type { World } from '@kubelab/world';
import type { RaftNode, RaftStatus } from '../../contract.js';
import type { Backend } from '../../mvcc/backend.js';
import { MvccStore } from '../../mvcc/mvcc-store.js';
import { StoreState } from '../../state/state-machine.js';
import type { MemberRecord } from './data-directory.js';

export const serverDefaults = {
  maxRequestBytes: 1.5 * 1024 * 1024,
  watchProgressNotifyIntervalMs: 10_000,
} as const;

/**
 * Opens an etcd member's state machine on a storage backend. Response headers need the Raft term, so pass the
 * Raft node to `trackStatus` once it has started; that keeps the term and leader up to date.
 */
export function openState(world: World, record: MemberRecord, backend: Backend) {
  let raftTerm = 0;
  let leader: MemberId | undefined;
  const { clusterId, id: memberId } = record;
  const header = (revision: number = state.store.revision): ResponseHeader => ({
    clusterId,
    memberId,
    revision,
    raftTerm,
  });
  const state: StoreState = new StoreState({
    openStore: (leases) => new MvccStore({ backend, leases, timers: world.timers, header }),
    nowMs: () => world.clock.monotonicMs(),
  });
  const trackStatus = (node: RaftNode) => {
    const updateStatus = (status: RaftStatus) => {
      raftTerm = status.term;
      leader = status.leader;
    };
    updateStatus(node.status());
    node.onStatusChange(updateStatus);
  };
  return { state, header, trackStatus, leader: () => leader };
}
