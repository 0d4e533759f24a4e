import { signal } from '@preact/signals';
import { clusterNowMs } from '../cluster-clock.js';
import type { Happening } from '../model/happening.js';
import { Happenings } from '../model/happenings.js';
import { onRewind } from '../tab/tab.js';
import { components, onRaft } from './live.js';

/** Events since the dashboard was opened, recorded in every view. Latest first. */
export const happenings = signal<readonly Happening[]>([]);

let seen = new Happenings();

export function updateHappenings(change: (seen: Happenings) => void): void {
  change(seen);
  happenings.value = seen.list;
}

components.subscribe((states) => updateHappenings((seen) => seen.look(states, clusterNowMs())));
onRaft(({ members, atMs }) => updateHappenings((seen) => seen.raft(members, atMs)));

onRewind(() => {
  seen = new Happenings();
  happenings.value = [];
});
