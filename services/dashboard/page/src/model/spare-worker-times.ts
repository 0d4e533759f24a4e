// Rewinding an in-browser cluster replays it from the start. To make rewinds fast, spare Web Workers replay
// the cluster in advance and pause at likely rewind targets.

import type { RecordedUserAction } from '../tab/contract.js';

/**
 * The cluster ages at which the first and the second spare worker start. A younger cluster is replayed
 * quickly enough.
 */
const startAgesMs = [15_000, 60_000];
/** While the user is idle, the second spare worker catches up with the current time in steps of this size. */
const catchUpStepMs = 30_000;

/**
 * Returns the times at which spare workers should wait, the most important first. The first worker pauses
 * just before the user's last action. The second worker pauses before the second-to-last action or, if the
 * user is idle, near the current time.
 */
export function spareWorkerTimes(inputs: readonly RecordedUserAction[], nowMs: number): number[] {
  const actionTimesMs = inputs.filter(({ isFollowUp }) => !isFollowUp).map(({ atMs }) => atMs);
  const [lastActionAtMs, previousActionAtMs] = new Set(actionTimesMs.toReversed());
  const roundedNowMs = nowMs - (nowMs % catchUpStepMs);
  return [
    lastActionAtMs,
    roundedNowMs - (lastActionAtMs ?? 0) >= catchUpStepMs ? roundedNowMs : previousActionAtMs,
  ]
    .filter((timeMs) => timeMs !== undefined)
    .slice(0, startAgesMs.filter((ageMs) => nowMs >= ageMs).length);
}
