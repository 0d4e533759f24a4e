// Supports Fault objects in the in-process test clusters of startCluster(), which run no separate chaos
// process (chaos-0).
import { deepEqual } from '@kubelab/api';
import {
  describeFault,
  type FaultRecord,
  type HealResponse,
  isTrafficFault,
  parseFault,
  type TrafficFault,
} from '@kubelab/chaos';
import { WireError } from '@kubelab/wire';
import type { Timer, World } from '@kubelab/world';
import type { InjectOptions } from './engine.js';
import type { FaultEngine } from './fault-controller.js';

export { FaultController, type FaultObject, faultKind } from './fault-controller.js';

/** How often an active fault's hit count is copied to its record. */
const pollIntervalMs = 100;
/** The number of past faults that are kept. */
const healedRecordsMax = 200;

export interface AppliedFault {
  /** How often the fault has affected traffic so far. */
  readonly hits: number;
  readonly warnings: readonly string[];
  heal(): Promise<void>;
}

/**
 * Applies a fault to API requests or pod traffic, and resolves when the fault is in effect. Rejects with
 * WireError if the fault cannot be applied, or if too many faults are active.
 */
export type ApplyFault = (
  fault: Exclude<TrafficFault, { readonly kind: 'podLink' }>,
) => Promise<AppliedFault>;

/**
 * A fault engine for components that run in the same process. These components never restart, so the engine
 * neither persists nor reapplies faults.
 */
export class EmbeddedEngine implements FaultEngine {
  readonly #world: World;
  readonly #applyFault: ApplyFault;
  readonly #records = new Map<string, FaultRecord>();
  readonly #activeFaults = new Map<
    string,
    { readonly appliedFault: AppliedFault; readonly timers: readonly Timer[] }
  >();
  readonly #listeners = new Set<(record: FaultRecord) => void>();
  #injectionCount = 0;

  constructor(world: World, applyFault: ApplyFault) {
    this.#world = world;
    this.#applyFault = applyFault;
  }

  list(): FaultRecord[] {
    return [...this.#records.values()];
  }

  follow(listener: (record: FaultRecord) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  async inject(faultInput: unknown, options: InjectOptions): Promise<FaultRecord> {
    const fault = parseFault(faultInput);
    if (!isTrafficFault(fault) || fault.kind === 'podLink')
      throw new WireError(
        'unimplemented',
        `${fault.kind} needs a cluster started with 'kubelab up'; a test cluster supports only api, podPartition and podDelay`,
      );
    const { clock, timers } = this.#world;
    const { durationMs, ...withoutDuration } = fault;
    const appliedFault = await this.#applyFault(withoutDuration);
    this.#injectionCount += 1;
    const id = `f${this.#injectionCount}`;
    const record: FaultRecord = {
      ...options,
      id,
      fault,
      text: describeFault(fault),
      state: 'active',
      targets: [],
      injectedAtMs: clock.nowMs(),
      hits: appliedFault.hits,
      warnings: appliedFault.warnings,
    };
    const faultTimers = [timers.setInterval(() => this.#updateRecord(id, appliedFault), pollIntervalMs)];
    if (durationMs !== undefined) faultTimers.push(timers.setTimeout(() => void this.heal(id), durationMs));
    this.#records.set(id, record);
    this.#activeFaults.set(id, { appliedFault, timers: faultTimers });
    const healedRecords = this.list().filter(({ state }) => state === 'healed');
    for (const old of healedRecords.slice(0, -healedRecordsMax)) this.#records.delete(old.id);
    return record;
  }

  async heal(faultId?: string): Promise<HealResponse> {
    const faultsToHeal = [...this.#activeFaults].filter(([id]) => faultId === undefined || id === faultId);
    for (const [id, { appliedFault, timers }] of faultsToHeal) {
      for (const timer of timers) timer.cancel();
      await appliedFault.heal();
      if (this.#activeFaults.delete(id))
        this.#updateRecord(id, appliedFault, { state: 'healed', healedAtMs: this.#world.clock.nowMs() });
    }
    return { healed: faultsToHeal.map(([id]) => id), notHealed: [] };
  }

  #updateRecord(id: string, { hits, warnings }: AppliedFault, change: Partial<FaultRecord> = {}): void {
    const previousRecord = this.#records.get(id);
    if (previousRecord === undefined) return;
    const record = { ...previousRecord, hits, warnings, ...change };
    if (deepEqual(record, previousRecord)) return;
    this.#records.set(id, record);
    for (const listener of this.#listeners) listener(record);
  }
}
