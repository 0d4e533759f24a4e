import type { Event } from '../model/events.js';
import type { Link } from './graph.js';

/**
 * Sorts events by time, but places each event after its causes, even if clock skew gave a cause a later
 * timestamp. Skew can also make two events appear to cause each other; the link that would close such a cycle
 * is left out. Chains can be as long as the history, so this uses no recursion.
 */
export function sortCausally(
  events: readonly Event[],
  linksOf: (event: Event) => readonly Link[],
): Map<Event, readonly Link[]> {
  const visitedEvents = new Map<Event, readonly Link[]>();
  const orderedEvents = new Map<Event, { readonly links: readonly Link[]; readonly atMs: number }>();
  for (const startEvent of events) {
    const stack = orderedEvents.has(startEvent) ? [] : [startEvent];
    for (let event = stack.at(-1); event !== undefined; event = stack.at(-1)) {
      const links = visitedEvents.get(event) ?? linksOf(event);
      visitedEvents.set(event, links);
      const unvisitedLink = links.find(({ cause }) => !visitedEvents.has(cause));
      if (unvisitedLink !== undefined) {
        stack.push(unvisitedLink.cause);
        continue;
      }
      const atMs = Math.max(
        event.timeMs,
        ...links.flatMap(({ cause }) => orderedEvents.get(cause)?.atMs ?? []),
      );
      orderedEvents.set(event, { links: links.filter(({ cause }) => orderedEvents.has(cause)), atMs });
      stack.pop();
    }
  }
  return new Map(
    [...orderedEvents].sort(([, a], [, b]) => a.atMs - b.atMs).map(([event, { links }]) => [event, links]),
  );
}
