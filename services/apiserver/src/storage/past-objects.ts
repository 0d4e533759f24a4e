import type { StoredObject } from './stored-object.js';

/** A changed object, before and after. */
interface Change {
  readonly current: StoredObject | undefined;
  readonly previous: StoredObject | undefined;
}

/**
 * Returns the objects of a key range as they were before `events`, sorted by key like `objects`. This lets
 * the watch cache serve a list at an earlier revision.
 */
export function undoEvents(
  objects: StoredObject[],
  events: readonly Change[],
  { prefix, after }: { readonly prefix: string; readonly after: string },
): StoredObject[] {
  const originalByKey = new Map<string, StoredObject | undefined>();
  for (const { current, previous } of events) {
    const key = (current ?? previous)?.key ?? '';
    // An object's state before all events is the previous state in its first event.
    if (key.startsWith(prefix) && key > after && !originalByKey.has(key)) originalByKey.set(key, previous);
  }
  if (originalByKey.size === 0) return objects;
  const pastObjects = objects.filter(({ key }) => !originalByKey.has(key));
  for (const previous of originalByKey.values()) if (previous !== undefined) pastObjects.push(previous);
  return pastObjects.sort((a, b) => (a.key < b.key ? -1 : 1));
}
