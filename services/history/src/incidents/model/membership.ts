import { componentsRemovedBy, type Event, is } from './events.js';
import { componentKindOf } from './names.js';
import { clipSpans, type Span } from './spans.js';
import { longestTimeoutMs } from './tolerances.js';

/** A period in which a kind of component had the same instances. */
export interface Membership extends Span {
  readonly names: readonly string[];
}

/**
 * Returns the instances of a kind over time, oldest first, by starting from `currentComponents` and undoing
 * the additions and removals in `events`, which must be sorted by time.
 */
export function membershipsOf(
  kind: string,
  events: readonly Event[],
  currentComponents: readonly string[],
): Membership[] {
  const changes = events
    .filter(
      (event) =>
        is(event, 'component.added', 'component.removed') && componentKindOf(event.instance) === kind,
    )
    .map((event) => ({ event, timeMs: effectiveTimeOf(event, events) }))
    .sort((a, b) => a.timeMs - b.timeMs);
  const names = new Set(currentComponents.filter((name) => componentKindOf(name) === kind));
  const periods: Membership[] = [];
  let toMs = Number.POSITIVE_INFINITY;
  for (const { event, timeMs } of changes.reverse()) {
    periods.unshift({ fromMs: timeMs, toMs, names: [...names].sort() });
    if (event.kind === 'component.added') names.delete(event.instance);
    else names.add(event.instance);
    toMs = timeMs;
  }
  return [{ fromMs: 0, toMs, names: [...names].sort() }, ...periods];
}

/**
 * Returns when a membership change takes effect: an addition when the instance is ready, and a removal when
 * the remove command is given.
 */
function effectiveTimeOf(change: Event, events: readonly Event[]): number {
  const { kind, subject, timeMs, inferred } = change;
  if (inferred === true) return timeMs;
  const nearbyEvents = events.filter((event) => event.timeMs > timeMs - longestTimeoutMs);
  const isRemoval = (event: Event) => componentsRemovedBy(event).includes(change.name);
  if (kind === 'component.removed')
    return (
      nearbyEvents.findLast(
        (event) => event.kind === 'command.given' && event.timeMs <= timeMs && isRemoval(event),
      )?.timeMs ?? timeMs
    );
  const readyOrRemoval = nearbyEvents.find((event) =>
    event.kind === 'component.ready' ? event.subject === subject : event.timeMs > timeMs && isRemoval(event),
  );
  return Math.max(timeMs, readyOrRemoval?.timeMs ?? Number.POSITIVE_INFINITY);
}

/** Returns the spans that `findSpans` returns for the instances of each period, clipped to that period. */
export function collectPerMembership<FoundSpan extends Span>(
  periods: readonly Membership[],
  findSpans: (names: readonly string[]) => readonly FoundSpan[],
): FoundSpan[] {
  return periods.flatMap((period) => clipSpans(findSpans(period.names), period));
}
