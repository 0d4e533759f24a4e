import { signal } from '@preact/signals';
import { clusterNowMs } from '../cluster-clock.js';
import type { ActivityEntry } from '../model/happening.js';
import { ActivityLog } from '../model/happenings.js';
import { onRewind } from '../tab/tab.js';
import { components, onRaft } from './live.js';

/**
 * The activity feed: changes to components, Raft and Services since the dashboard was opened, latest first.
 * Recording continues whichever view is open.
 */
export const activityEntries = signal<readonly ActivityEntry[]>([]);

let activity = new ActivityLog();

export function updateActivity(applyChange: (activity: ActivityLog) => void): void {
  applyChange(activity);
  activityEntries.value = activity.entries;
}

components.subscribe((states) => updateActivity((activity) => activity.look(states, clusterNowMs())));
onRaft(({ members, atMs }) => updateActivity((activity) => activity.raft(members, atMs)));

onRewind(() => {
  activity = new ActivityLog();
  activityEntries.value = [];
});
