import { signal } from '@preact/signals';
import { clusterNowMs } from '../../cluster-clock.js';
import { RaftHistory } from '../../model/raft-history.js';
import { onRewind } from '../../tab/tab.js';
import { components, onRaft } from '../live.js';

/**
 * The Raft history since the page was opened, recorded in every view.
 * `raftChanges` increases with each addition.
 */
export let raftHistory = new RaftHistory();
export const raftChanges = signal(0);

/**
 * The time of the latest report. A busy page handles reports late, so the page's clock would be too far
 * ahead.
 */
let reportedMs = 0;

/** The present. The dashboard's clock is rounded and can lag, so it may be behind the latest report. */
export function raftNowMs(): number {
  return Math.max(reportedMs, clusterNowMs());
}

onRaft(({ atMs, members, gone }) => {
  reportedMs = atMs;
  for (const member of members) raftHistory.add(atMs, member.name, member);
  for (const name of gone) raftHistory.add(atMs, name, undefined);
  raftChanges.value += 1;
});

components.subscribe((states) => {
  const gone = states.filter(
    ({ component, state }) => component === 'etcd-raft' && state !== 'running' && state !== 'starting',
  );
  for (const { name, sinceMs } of gone) raftHistory.add(sinceMs, name, undefined);
  const names = states.map(({ name }) => name);
  const hasShrunk = names.length > 0 && raftHistory.keepOnly(reportedMs, names);
  if (gone.length > 0 || hasShrunk) raftChanges.value += 1;
});

onRewind(() => {
  raftHistory = new RaftHistory();
  reportedMs = 0;
});
