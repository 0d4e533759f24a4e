import { computed, signal } from '@preact/signals';
import { clusterNowMs } from '../../cluster-clock.js';
import { RaftHistory } from '../../model/raft-history.js';
import { onClusterRewind } from '../../tab/browser-cluster.js';
import { components, onRaft, socketState, statesReceivedAtMs } from '../live.js';

/**
 * The Raft history since the dashboard was opened, recorded whichever view is open. `raftChangeCount`
 * increases with each addition.
 */
export let raftHistory = new RaftHistory();
export const raftChangeCount = signal(0);

/** Every configured etcd member, including those that have never responded. */
export const memberStates = computed(() =>
  components.value.filter(({ component }) => component === 'etcd-raft'),
);

/**
 * The server's timestamp of the latest Raft report. The time of receipt is not used, because a busy browser
 * processes reports late.
 */
let lastReportAtMs = 0;

/**
 * Returns the current time, but never a time before the latest Raft report. The dashboard's clock is rounded
 * and can lag.
 */
export function raftNowMs(): number {
  return Math.max(lastReportAtMs, clusterNowMs());
}

function hasSamples(name: string): boolean {
  return raftHistory.memberNames.includes(name);
}

function beginGap(sinceMs: number): void {
  raftHistory.markUnobserved(sinceMs);
  raftChangeCount.value += 1;
}

socketState.subscribe((state) => {
  if (state === 'closed') beginGap(Math.max(lastReportAtMs, statesReceivedAtMs ?? 0));
});

onRaft(({ atMs, members, gone: disconnectedNames, unobservedSinceMs }) => {
  if (unobservedSinceMs !== undefined) beginGap(unobservedSinceMs);
  lastReportAtMs = atMs;
  for (const member of members) raftHistory.add(atMs, member.name, member);
  // A member that is being added has no connection yet, which is not an outage.
  for (const name of disconnectedNames.filter(hasSamples)) raftHistory.add(atMs, name, undefined);
  raftChangeCount.value += 1;
});

components.subscribe((states) => {
  const unavailableMembers = states.filter(
    ({ component, state }) => component === 'etcd-raft' && state !== 'running' && state !== 'starting',
  );
  // The timeline begins when the dashboard is opened, even if a member went down long before.
  for (const { name, sinceMs } of unavailableMembers)
    raftHistory.add(hasSamples(name) ? sinceMs : raftNowMs(), name, undefined);
  const componentNames = states.map(({ name }) => name);
  const wereMembersRemoved =
    componentNames.length > 0 && raftHistory.retainMembers(lastReportAtMs, componentNames);
  if (unavailableMembers.length > 0 || wereMembersRemoved) raftChangeCount.value += 1;
});

onClusterRewind(() => {
  raftHistory = new RaftHistory();
  lastReportAtMs = 0;
});
