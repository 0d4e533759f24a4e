import { signal } from '@preact/signals';
import { clusterNowMs } from '../cluster-clock.js';
import type { ActivityEntry } from '../model/activity-entry.js';
import { ActivityLog } from '../model/activity-log.js';
import { onClusterRewind } from '../tab/browser-cluster.js';
import { components, onRaft } from './live.js';

/**
 * The activity feed: changes to components, Raft and Services since the dashboard was opened, latest first.
 * Recording continues whichever view is open.
 */
export const activityEntries = signal<readonly ActivityEntry[]>([]);

let activityLog = new ActivityLog();

export function updateActivity(applyChange: (activityLog: ActivityLog) => void): void {
  applyChange(activityLog);
  activityEntries.value = activityLog.entries;
}

components.subscribe((states) =>
  updateActivity((activityLog) => activityLog.recordComponents(states, clusterNowMs())),
);
onRaft(({ members, atMs }) => updateActivity((activityLog) => activityLog.recordRaft(members, atMs)));

onClusterRewind(() => {
  activityLog = new ActivityLog();
  activityEntries.value = [];
});
