import { clusterNowMs } from '../cluster-clock.js';
import { clockText } from '../model/format.js';

/** Returns the local time to the second, with the date unless that is today. */
export function formatLogTime(timeMs: number): string {
  const date = new Date(timeMs);
  const timeOfDay = clockText(timeMs).slice(0, 8);
  if (date.toDateString() === new Date(clusterNowMs()).toDateString()) return timeOfDay;
  return `${date.toLocaleDateString('en', { month: 'short', day: 'numeric' })}, ${timeOfDay}`;
}
