/** One event of a Kubernetes watch, as received by a client. */
export interface SeenEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly name: string;
  /** The resourceVersion of the object, which is the store's revision of the write. */
  readonly resourceVersion: number;
  /** The content that the writer stored. A DELETED event has the last content. */
  readonly content: string;
}

/** An acknowledged write, which every watch must report. */
export type AcknowledgedWrite = SeenEvent;

export interface LedgerCounts {
  readonly events: number;
  /** The number of events that a watch skipped or delivered with different content. */
  readonly gaps: number;
  readonly duplicates: number;
  /** The number of events and bookmarks that arrived out of order. */
  readonly backwards: number;
  /** A description of the first problem. */
  readonly example: string | undefined;
  /** The number of watches that fell too far behind to be checked completely. */
  readonly laggingWatches: number;
}

interface StoredEvent {
  readonly event: SeenEvent;
  /** The watch or writer that reported the event first. */
  readonly source: string;
  readonly seenBy: Set<string>;
}

interface WatchPosition {
  /** The watch must report all events after this version. */
  startVersion: number;
  /** The version of the last event. */
  lastVersion: number;
  /** The watch has reported everything up to this version, according to an event or a bookmark. */
  completeTo: number;
}

/** The ledger stores at most this many events, which covers at least half an hour of test writes. */
const storedEventsMax = 20_000;
/**
 * Events are checked for gaps once they are this many versions old. A busy store advances that far within
 * seconds.
 */
const checkLagVersions = 1_000;
/** The check for gaps runs only after the watches have advanced by this many versions. */
const checkIntervalVersions = 50;

/**
 * Compares several watches of the same objects with each other and with the writer. Each watch must report
 * every event once, in order, and with the same content. All versions have a single order (etcd's revision),
 * so a watch that has reported version n must have reported everything before it. Pure and incremental:
 * events that every watch has moved past are checked and discarded.
 */
export class WatchLedger {
  readonly #eventsByVersion = new Map<number, StoredEvent>();
  readonly #positions = new Map<string, WatchPosition>();
  /** All versions up to this one have been checked and discarded. */
  #checkedToVersion = 0;
  #eventCount = 0;
  #gapCount = 0;
  #duplicateCount = 0;
  #outOfOrderCount = 0;
  #laggingWatchCount = 0;
  #firstProblem: string | undefined;

  /**
   * Starts a watch, or restarts it after its history was compacted. It must report
   * all events after this version.
   */
  addWatch(watchName: string, resourceVersion: number): void {
    this.#positions.set(watchName, {
      startVersion: resourceVersion,
      lastVersion: resourceVersion,
      completeTo: resourceVersion,
    });
  }

  /** Unregisters a watch, after checking that it has delivered every event up to its current position. */
  removeWatch(watchName: string): void {
    const position = this.#positions.get(watchName);
    if (position === undefined) return;
    for (const [version, storedEvent] of this.#eventsByVersion) {
      if (version <= position.completeTo) this.#checkDelivered(watchName, position, storedEvent);
      storedEvent.seenBy.delete(watchName);
    }
    this.#positions.delete(watchName);
    this.#checkAndDiscard();
  }

  /** Returns the version from which an interrupted watch continues. */
  resumeVersionOf(watchName: string): number | undefined {
    return this.#positions.get(watchName)?.completeTo;
  }

  recordEvent(watchName: string, event: SeenEvent): void {
    const position = this.#positions.get(watchName);
    if (position === undefined) return;
    this.#eventCount += 1;
    const { resourceVersion } = event;
    const delivery = `${watchName} delivered ${describeEvent(event)}`;
    if (resourceVersion <= this.#checkedToVersion) {
      // The events up to this version have been checked and discarded, so only the order can be checked.
      if (resourceVersion <= position.completeTo) {
        this.#outOfOrderCount += 1;
        this.#recordProblem(`${delivery} after it had delivered everything up to ${position.completeTo}`);
      }
      position.lastVersion = Math.max(position.lastVersion, resourceVersion);
      position.completeTo = Math.max(position.completeTo, resourceVersion);
      return;
    }
    const storedEvent = this.#storeEvent(event, watchName);
    if (storedEvent.seenBy.has(watchName) || resourceVersion === position.lastVersion) {
      this.#duplicateCount += 1;
      this.#recordProblem(`${delivery} twice`);
    } else if (resourceVersion <= position.completeTo) {
      this.#outOfOrderCount += 1;
      this.#recordProblem(`${delivery} after it had delivered everything up to ${position.completeTo}`);
    } else if (storedEvent.event.type !== event.type || storedEvent.event.content !== event.content) {
      this.#gapCount += 1;
      this.#recordProblem(`${delivery}; ${storedEvent.source} saw it as ${describeEvent(storedEvent.event)}`);
    }
    storedEvent.seenBy.add(watchName);
    position.lastVersion = Math.max(position.lastVersion, resourceVersion);
    position.completeTo = Math.max(position.completeTo, resourceVersion);
    this.#checkAndDiscard();
  }

  recordBookmark(watchName: string, resourceVersion: number): void {
    const position = this.#positions.get(watchName);
    if (position === undefined) return;
    if (resourceVersion < position.completeTo) {
      this.#outOfOrderCount += 1;
      this.#recordProblem(
        `${watchName} had a bookmark at ${resourceVersion} after reaching ${position.completeTo}`,
      );
    }
    position.completeTo = Math.max(position.completeTo, resourceVersion);
    this.#checkAndDiscard();
  }

  recordWrite(write: AcknowledgedWrite): void {
    if (write.resourceVersion > this.#checkedToVersion) this.#storeEvent(write, 'its writer');
  }

  /** Checks the most recent events too. Call this after all watches have stopped. */
  finish(): void {
    this.#checkAndDiscard(0);
  }

  counts(): LedgerCounts {
    return {
      events: this.#eventCount,
      gaps: this.#gapCount,
      duplicates: this.#duplicateCount,
      backwards: this.#outOfOrderCount,
      example: this.#firstProblem,
      laggingWatches: this.#laggingWatchCount,
    };
  }

  #storeEvent(event: SeenEvent, source: string): StoredEvent {
    const storedEvent = this.#eventsByVersion.get(event.resourceVersion);
    if (storedEvent !== undefined) return storedEvent;
    const newEvent: StoredEvent = { event, source, seenBy: new Set() };
    this.#eventsByVersion.set(event.resourceVersion, newEvent);
    // If a watch had already passed this version before it was known, the later check for gaps finds the
    // missing event.
    if (this.#eventsByVersion.size > storedEventsMax) this.#dropOldest();
    return newEvent;
  }

  /**
   * Checks and discards the events that every watch has moved past. Recent events are retained, because a
   * write's acknowledgement may arrive after its watch events.
   */
  #checkAndDiscard(lagVersions = checkLagVersions): void {
    const completedVersions = [...this.#positions.values()].map(({ completeTo }) => completeTo);
    const cutoffVersion = Math.min(Number.MAX_SAFE_INTEGER, ...completedVersions) - lagVersions;
    if (
      completedVersions.length === 0 ||
      (lagVersions > 0 && cutoffVersion < this.#checkedToVersion + checkIntervalVersions)
    )
      return;
    for (const [version, storedEvent] of this.#eventsByVersion) {
      if (version > cutoffVersion) continue;
      for (const [watchName, position] of this.#positions)
        this.#checkDelivered(watchName, position, storedEvent);
      this.#eventsByVersion.delete(version);
    }
    this.#checkedToVersion = Math.max(this.#checkedToVersion, cutoffVersion);
  }

  #checkDelivered(
    watchName: string,
    { startVersion, completeTo }: WatchPosition,
    { event, source, seenBy }: StoredEvent,
  ): void {
    if (event.resourceVersion <= startVersion || seenBy.has(watchName)) return;
    this.#gapCount += 1;
    this.#recordProblem(
      `${watchName} skipped ${describeEvent(event)}, which ${source} saw, and continued to ${completeTo}`,
    );
  }

  /**
   * Forgets the oldest tenth of the events if a watch is disconnected for too long. That watch
   * can be checked only from here on.
   */
  #dropOldest(): void {
    const oldestVersions = [...this.#eventsByVersion.keys()]
      .sort((a, b) => a - b)
      .slice(0, storedEventsMax / 10);
    for (const version of oldestVersions) this.#eventsByVersion.delete(version);
    const cutoffVersion = oldestVersions.at(-1) ?? 0;
    this.#checkedToVersion = Math.max(this.#checkedToVersion, cutoffVersion);
    for (const position of this.#positions.values()) {
      if (position.completeTo >= cutoffVersion || position.startVersion >= cutoffVersion) continue;
      position.startVersion = cutoffVersion;
      this.#laggingWatchCount += 1;
    }
  }

  #recordProblem(description: string): void {
    this.#firstProblem ??= description;
  }
}

function describeEvent({ type, name, resourceVersion, content }: SeenEvent): string {
  return `${type} ${name} = ${content} at ${resourceVersion}`;
}
