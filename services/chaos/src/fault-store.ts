import type { FaultRecord } from '@kubelab/chaos';
import type { Logger } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import { createSerialQueue } from '@kubelab/world/helpers';
import {
  type AppliedFaults,
  type EngineState,
  type FaultEntry,
  isActive,
  isUnfinished,
  type StateStorage,
} from './state-file.js';

/** The number of past faults that are retained. */
const finishedFaultsMax = 200;
/** `add` rejects a new fault while this many faults are active. */
const activeFaultsMax = 100;

/**
 * Holds the chaos engine's faults and persists them to disk. A new fault becomes visible only when it is on
 * disk. Other changes take effect in memory first, so that a full disk cannot keep a fault from expiring.
 */
export class FaultStore {
  /**
   * The faults that the engine has applied and must later undo, by component name. Call save() after a
   * change.
   */
  readonly appliedFaults: Map<string, AppliedFaults>;
  readonly #entries: Map<string, FaultEntry>;
  readonly #stateFile: StateStorage;
  readonly #log: Logger;
  readonly #runSerially = createSerialQueue();
  #nextId: number;
  #needsSave = false;

  constructor(file: StateStorage, log: Logger, state: EngineState) {
    this.#stateFile = file;
    this.#log = log;
    // In the state file, `next` is the next fault number, `owned` holds `appliedFaults`, and `ending` marks a
    // fault that is being healed.
    this.#nextId = state.next;
    this.#entries = new Map(state.entries.map((entry) => [entry.record.id, entry]));
    this.appliedFaults = new Map(Object.entries(state.owned));
  }

  /** All retained faults, oldest first. */
  get allEntries(): FaultEntry[] {
    return [...this.#entries.values()];
  }

  get activeEntries(): FaultEntry[] {
    return this.allEntries.filter(isActive);
  }

  /** The active faults, and the faults that are still being healed. */
  get unfinishedEntries(): FaultEntry[] {
    return this.allEntries.filter(isUnfinished);
  }

  /** Whether the last write has failed, so that the file may differ from this state. */
  get needsSave(): boolean {
    return this.#needsSave;
  }

  get(id: string): FaultEntry | undefined {
    return this.#entries.get(id);
  }

  /** Changes an entry in memory. */
  update(id: string, change: Partial<FaultEntry>): void {
    const entry = this.#entries.get(id);
    if (entry !== undefined) this.#entries.set(id, { ...entry, ...change });
  }

  /** Assigns an ID and stores the fault. If this rejects, the fault does not exist. */
  add(
    record: Omit<FaultRecord, 'id'>,
    entryFields: Pick<FaultEntry, 'effects' | 'warnings'>,
  ): Promise<FaultEntry> {
    return this.#runSerially(async () => {
      if (this.activeEntries.length >= activeFaultsMax)
        throw new WireError(
          'resourceExhausted',
          `${activeFaultsMax} faults are active, which is the limit; heal some first`,
        );
      const finishedEntries = this.allEntries.filter((entry) => !isUnfinished(entry));
      for (const old of finishedEntries.slice(0, -finishedFaultsMax)) this.#entries.delete(old.record.id);
      const entry: FaultEntry = {
        record: { id: `f${this.#nextId}`, ...record },
        ending: false,
        ...entryFields,
      };
      await this.#write([entry]);
      this.#nextId += 1;
      this.#entries.set(entry.record.id, entry);
      return entry;
    });
  }

  /** Writes the current state to disk. Rejects with DiskError. */
  save(): Promise<void> {
    return this.#runSerially(() => this.#write([]));
  }

  /** Returns whether the state was saved. A failure is logged, and sets `needsSave`. */
  trySave(): Promise<boolean> {
    return this.save().then(
      () => true,
      () => false,
    );
  }

  async #write(newEntries: readonly FaultEntry[]): Promise<void> {
    const owned = Object.fromEntries(this.appliedFaults);
    try {
      await this.#stateFile.write({
        next: this.#nextId + newEntries.length,
        entries: [...this.allEntries, ...newEntries],
        owned,
      });
      this.#needsSave = false;
    } catch (error) {
      if (!this.#needsSave) this.#log.error({ error }, 'the faults could not be saved; retrying');
      this.#needsSave = true;
      throw error;
    }
  }
}
