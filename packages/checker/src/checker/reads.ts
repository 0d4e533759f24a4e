import type { AcknowledgedWrite, WatchedEvent, WatchRecord } from './watches.js';

/**
 * The result of a linearizable or serializable read from the key-value store, and the revision at which it
 * was served.
 */
export interface RevisionRead {
  readonly client: string;
  readonly matchesKey: (key: string) => boolean;
  readonly revision: number;
  readonly found: readonly { readonly key: string; readonly value: string; readonly modRevision: number }[];
}

/**
 * Checks that each read, however old its revision, returned exactly the state at that revision. The state is
 * rebuilt from the events of watches and the acknowledged writes. Reads after the revision `completeTo` are
 * skipped, because events may be missing there. Returns a description of the first violation, or undefined.
 */
export function checkReads(
  reads: readonly RevisionRead[],
  history: { readonly events: readonly WatchedEvent[]; readonly completeTo: number },
): string | undefined {
  const state = new Map<string, WatchedEvent>();
  const { events, completeTo } = history;
  let nextEventIndex = 0;
  for (const read of [...reads].sort((a, b) => a.revision - b.revision)) {
    if (read.revision > completeTo) return undefined;
    for (
      let event = events[nextEventIndex];
      event !== undefined && event.revision <= read.revision;
      event = events[nextEventIndex]
    ) {
      if (event.type === 'put') state.set(event.key, event);
      else state.delete(event.key);
      nextEventIndex += 1;
    }
    const mismatch = findMismatch(read, state);
    if (mismatch !== undefined) return `${read.client} read at revision ${read.revision} ${mismatch}`;
  }
  return undefined;
}

function findMismatch(read: RevisionRead, state: ReadonlyMap<string, WatchedEvent>): string | undefined {
  const resultsByKey = new Map(read.found.map((kv) => [kv.key, kv]));
  for (const { key, value, modRevision } of read.found) {
    const event = state.get(key);
    if (event === undefined) return `${key} = ${value}, which was not there`;
    if (event.value !== value || event.revision !== modRevision)
      return `${key} = ${value} of revision ${modRevision}; it was ${event.value} of revision ${event.revision}`;
  }
  for (const [key, event] of state)
    if (read.matchesKey(key) && !resultsByKey.has(key))
      return `no ${key}; it was ${event.value} of revision ${event.revision}`;
  return undefined;
}

/**
 * All known events in order of their revisions. `completeTo` is the revision up to which a watch of all
 * keys has delivered everything.
 */
export function mergeEventHistory(
  watches: readonly WatchRecord[],
  writes: readonly AcknowledgedWrite[],
): { readonly events: readonly WatchedEvent[]; readonly completeTo: number } {
  const events = new Map<string, WatchedEvent>();
  for (const watch of watches)
    for (const event of watch.events) events.set(`${event.revision} ${event.key}`, event);
  for (const { key, value, revision } of writes)
    events.set(`${revision} ${key}`, {
      type: value === undefined ? 'delete' : 'put',
      key,
      value: value ?? '',
      revision,
    });
  const watchesOfAllKeys = watches.filter((watch) => watch.options.coversAllKeys);
  return {
    events: [...events.values()].sort((a, b) => a.revision - b.revision),
    completeTo: Math.max(0, ...watchesOfAllKeys.map((watch) => watch.completeRevision)),
  };
}
