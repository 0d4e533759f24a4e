import { type Event, formatAge } from '@kubelab/api';

export type EventFields = Partial<Event>;

function lastSeenMs({ series, lastTimestamp, eventTime }: EventFields): number {
  return Date.parse(series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? '');
}

/**
 * Sorts Events by when they were last seen. Most timestamps have only whole seconds, so ties are broken by
 * resourceVersion.
 */
export function sortOldestFirst<T extends EventFields>(events: readonly T[]): T[] {
  const lastSeenSecond = (event: T) => Math.floor(lastSeenMs(event) / 1000) || 0;
  const revisionOf = ({ metadata }: T) => Number(metadata?.resourceVersion) || 0;
  return events.toSorted((a, b) => lastSeenSecond(a) - lastSeenSecond(b) || revisionOf(a) - revisionOf(b));
}

/** Formats an Event's age as `5s`, or as `5s (x3 over 2m)` for an Event that recurs. */
export function eventAge(event: EventFields, nowMs: number): string {
  const count = event.series?.count ?? event.count ?? 1;
  const lastSeenAge = formatAge(nowMs - lastSeenMs(event));
  const firstSeenAge = formatAge(
    nowMs - Date.parse(event.eventTime ?? event.firstTimestamp ?? event.lastTimestamp ?? ''),
  );
  return count > 1 ? `${lastSeenAge} (x${count} over ${firstSeenAge})` : firstSeenAge;
}
