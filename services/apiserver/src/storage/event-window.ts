import type { StoredObject } from './stored-object.js';

/** The maximum number of cached events. Watches that begin before the oldest one get 410. */
const windowEventsMax = 4_096;
/** Maximum size of the JSON of cached events. An object needs two to four times that size in memory. */
const windowBytesMax = 16 * 2 ** 20;
/**
 * A compaction shrinks the window only to this size. So watches of kinds that seldom change can still begin
 * at a compacted revision, as in Kubernetes.
 */
const compactedWindowBytesMax = 2 ** 20;
/** Maximum for the windows of all kinds together, because users can define any number of kinds. */
const allWindowsBytesMax = 32 * 2 ** 20;

/** A change of one object. `previous` is undefined for a creation, `current` for a deletion. */
export interface CacheEvent {
  readonly revision: number;
  readonly current: StoredObject | undefined;
  readonly previous: StoredObject | undefined;
  readonly trace: string | undefined;
}

/**
 * The watch cache's recent events for one kind, oldest first. They serve watches and lists of earlier
 * revisions.
 */
export class EventWindow {
  #events: CacheEvent[] = [];
  #bytes = 0;
  #startRevision = 0;

  /** Drops the oldest events of the largest windows until all windows fit into their common budget. */
  static fitIntoBudget(windows: readonly EventWindow[]): void {
    while (windows.reduce((bytes, window) => bytes + window.#bytes, 0) > allWindowsBytesMax)
      windows.reduce((largest, window) => (window.#bytes > largest.#bytes ? window : largest)).#dropQuarter();
  }

  /** The window contains all events after this revision. */
  get startRevision(): number {
    return this.#startRevision;
  }

  get events(): readonly CacheEvent[] {
    return this.#events;
  }

  eventsAfter(revision: number): readonly CacheEvent[] {
    // Search from the end, because most lists request a recent revision.
    let firstIndex = this.#events.length;
    while ((this.#events[firstIndex - 1]?.revision ?? 0) > revision) firstIndex -= 1;
    return this.#events.slice(firstIndex);
  }

  /** Drops all events. The window begins again after `revision`. */
  reset(revision: number): void {
    this.#events = [];
    this.#bytes = 0;
    this.#startRevision = revision;
  }

  /** A full window drops a quarter of its events at once, so that most calls drop nothing. */
  add(event: CacheEvent): void {
    this.#events.push(event);
    this.#bytes += bytesHeldBy(event);
    if (this.#events.length > windowEventsMax || this.#bytes > windowBytesMax) this.#dropQuarter();
  }

  /** Drops events up to `revision` until the rest fits into `compactedWindowBytesMax`. */
  forgetHistory(revision: number): void {
    let remainingBytes = this.#bytes;
    let count = 0;
    for (const event of this.#events) {
      if (event.revision > revision || remainingBytes <= compactedWindowBytesMax) break;
      remainingBytes -= bytesHeldBy(event);
      count += 1;
    }
    if (count > 0) this.#dropOldest(count);
  }

  #dropQuarter(): void {
    this.#dropOldest(Math.ceil(this.#events.length / 4));
  }

  #dropOldest(count: number): void {
    const lastDroppedRevision = this.#events[count - 1]?.revision ?? 0;
    let end = count;
    // Events of one revision are dropped together, because a watch begins after a whole revision.
    while (this.#events[end]?.revision === lastDroppedRevision) end += 1;
    for (const event of this.#events.splice(0, end)) {
      this.#bytes -= bytesHeldBy(event);
      event.previous?.forgetEncoded();
    }
    this.#startRevision = lastDroppedRevision;
  }
}

/** Returns the size of the object that an event retains. For a deletion, that is the deleted object. */
function bytesHeldBy({ current, previous }: CacheEvent): number {
  return (current ?? previous)?.sizeBytes ?? 0;
}
