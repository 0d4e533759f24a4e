import type { Metrics } from '@kubelab/telemetry';
import type { Clock } from '@kubelab/world';
import type { RaftNode, RaftStatus } from '../../contract.js';

const fsyncBuckets = [0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048];

/**
 * Registers a member's metrics under etcd's names (https://etcd.io/docs/v3.5/metrics/). Those that
 * etcd lacks start with kubelab_.
 */
export function registerRaftMetrics(
  metrics: Metrics,
  node: Pick<RaftNode, 'status' | 'onStatusChange'>,
): void {
  const addGauge = (name: string, help: string) => metrics.gauge(name, help);
  const addCounter = (name: string, help: string) => metrics.counter(name, help);
  const hasLeader = addGauge('etcd_server_has_leader', '1 if this member knows a leader.');
  const isLeader = addGauge('etcd_server_is_leader', '1 if this member is the leader.');
  const leaderChanges = addCounter(
    'etcd_server_leader_changes_seen_total',
    'Number of leader changes that this member has seen.',
  );
  const commitIndex = addGauge(
    'etcd_server_proposals_committed_total',
    'The Raft commit index of this member.',
  );
  const appliedIndex = addGauge('etcd_server_proposals_applied_total', 'Applied index.');
  const term = addGauge('kubelab_raft_term', 'Term.');
  const lastIndex = addGauge('kubelab_raft_last_index', 'Last index of its log.');
  const followerLag = metrics.gauge(
    'kubelab_raft_follower_lag_entries',
    'On the leader: number of entries that a follower does not have yet.',
    ['follower'],
  );
  let lastLeader: RaftStatus['leader'];
  // Adding 0 exports the counter before the first change.
  leaderChanges.add({}, 0);
  node.onStatusChange((status) => {
    if (status.leader !== undefined && status.leader !== lastLeader) leaderChanges.add({});
    lastLeader = status.leader ?? lastLeader;
  });
  metrics.onCollect(() => {
    const status = node.status();
    hasLeader.set({}, status.leader === undefined ? 0 : 1);
    isLeader.set({}, status.role === 'leader' ? 1 : 0);
    commitIndex.set({}, status.commitIndex);
    appliedIndex.set({}, status.appliedIndex);
    term.set({}, status.term);
    lastIndex.set({}, status.lastIndex);
    followerLag.clear();
    for (const [follower, matchIndex] of status.matchIndexes)
      if (follower !== status.id) followerLag.set({ follower }, status.lastIndex - matchIndex);
  });
}

/** Measures proposals from their append to the leader's log until they are applied. */
export interface CommitTimer {
  nowMs(): number;
  recordApplied(appendedAtMs: number): void;
}

export function createCommitTimer(clock: Pick<Clock, 'monotonicMs'>, metrics: Metrics): CommitTimer {
  const histogram = metrics.histogram(
    'kubelab_raft_commit_duration_seconds',
    'On the leader: time from the append of a proposal until it is committed and applied.',
    [],
    [...fsyncBuckets, 4.096, 8.192],
  );
  return {
    nowMs: () => clock.monotonicMs(),
    recordApplied: (appendedAtMs) => histogram.observe({}, (clock.monotonicMs() - appendedAtMs) / 1_000),
  };
}

/** Records the duration of each append to the log with its fsync, in milliseconds. */
export function createFsyncRecorder(metrics: Metrics): (durationMs: number) => void {
  const histogram = metrics.histogram(
    'etcd_disk_wal_fsync_duration_seconds',
    'Time to write and sync entries to the log.',
    [],
    fsyncBuckets,
  );
  return (durationMs) => histogram.observe({}, durationMs / 1_000);
}
