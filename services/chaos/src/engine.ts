import {
  describeFault,
  type Effect,
  type FaultActivity,
  type FaultOrigin,
  type FaultRecord,
  type HealAnswer,
  isStrict,
  nodeFaultMethods,
  type PodSelection,
} from '@kubelab/chaos';
import type { Logger } from '@kubelab/telemetry';
import { onChange, WireError } from '@kubelab/wire';
import type { Timer, World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { ignoreWireError } from './component-calls.js';
import { isLasting, Keeper } from './keeper.js';
import type { ProcessControl } from './process-control.js';
import { reshaped } from './reshape.js';
import { instancesOf, isHelper, type ResolveParts, readFault, resolveFault } from './resolve.js';
import type { Entry, StateFile } from './state-file.js';
import { sweep } from './sweep.js';
import { withActivity } from './traffic.js';

/** The interval of checks of components that have faults or still have to be healed. */
const checkIntervalMs = 500;
/** The number of past faults that are kept. */
const endedMax = 200;
/** Limit of concurrent faults. Further ones are rejected. */
const activeMax = 100;
/** heal() reports components that are not healed within this time. The engine continues to heal them. */
const healTimeoutMs = 20_000;
const crashDeadlineMs = 20_000;

export interface EngineParts extends ResolveParts {
  readonly world: World;
  readonly log: Logger;
  /** The engine's own instance name. */
  readonly name: string;
  readonly processes: ProcessControl;
  readonly file: StateFile;
  /** Deletes pods and returns their names. */
  readonly killPods: (fault: PodSelection) => Promise<readonly string[]>;
}

export interface InjectOptions {
  readonly origin: FaultOrigin;
  readonly reason?: string | undefined;
  /** The value of FaultRecord.object. */
  readonly object?: string;
  /** Flags of the command that do not apply to the fault. */
  readonly ignoredFlags?: readonly string[];
}

/**
 * Injects faults, keeps them active while they last, and heals them. Every change is written to
 * disk before it is carried out. If the engine is killed, the next one continues with the
 * active faults and heals the others.
 */
export class ChaosEngine {
  readonly #parts: EngineParts;
  readonly #keeper: Keeper;
  readonly #entries = new Map<string, Entry>();
  readonly #timers = new Map<string, Timer>();
  readonly #listeners = new Set<(record: FaultRecord) => void>();
  #beforeFault: () => Promise<void> = () => Promise.resolve();
  #next: number;
  #checkTimer: Timer | undefined;
  #stopped = false;
  readonly #stopFollowing: () => void;

  private constructor(parts: EngineParts, state: Awaited<ReturnType<StateFile['read']>>) {
    this.#parts = parts;
    this.#next = state.next;
    for (const entry of state.entries) this.#entries.set(entry.record.id, entry);
    const { log, calls, processes } = parts;
    const active = () => [...this.#entries.values()].filter(isActive);
    const count = this.#count.bind(this);
    this.#keeper = new Keeper(
      { log, calls, processes, active, count, save: () => this.#save() },
      state.owned,
    );
    this.#reshape();
    this.#stopFollowing = onChange(calls.addresses, () => {
      if (this.#reshape()) this.#checkSoon();
    });
  }

  /** Starts with the state that an earlier engine left. */
  static async start(parts: EngineParts): Promise<ChaosEngine> {
    const engine = new ChaosEngine(parts, await parts.file.read());
    await engine.#resume();
    engine.#checkSoon();
    return engine;
  }

  /** Stops without healing anything. The next engine continues. */
  stop(): void {
    this.#stopped = true;
    this.#stopFollowing();
    this.#checkTimer?.cancel();
    for (const timer of this.#timers.values()) timer.cancel();
  }

  list(): FaultRecord[] {
    return [...this.#entries.values()].map(({ record }) => record);
  }

  find(id: string): FaultRecord | undefined {
    return this.#entries.get(id)?.record;
  }

  /** Calls the listener with each record that changes, until the returned function is called. */
  follow(listener: (record: FaultRecord) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Registers a hook that is awaited before each fault, so that it can observe the undisturbed cluster. */
  beforeFaults(look: () => Promise<void>): void {
    this.#beforeFault = look;
  }

  /** Adds the report of a fault's measured effects. */
  async annotate(id: string, report: FaultRecord['report']): Promise<void> {
    if (this.#entries.has(id) && report !== undefined) await this.#change(id, { report });
  }

  /**
   * Resolves when the fault is active. Rejects with WireError if it cannot be injected; it is then undone.
   */
  async inject(value: unknown, options: InjectOptions): Promise<FaultRecord> {
    const { origin, reason, object, ignoredFlags = [] } = options;
    const fault = readFault(value);
    if ([...this.#entries.values()].filter(isActive).length >= activeMax)
      throw new WireError(
        'resourceExhausted',
        `${activeMax} faults are active, which is the limit; heal some first`,
      );
    const { effects, selected, ...resolved } = await resolveFault(this.#parts, fault);
    const ignored = ignoredFlags.map((flag) => `${flag} does not apply to ${fault.kind} and was ignored`);
    const warnings = [...ignored, ...resolved.warnings];
    await this.#beforeFault();
    const record: FaultRecord = {
      id: `f${this.#next}`,
      fault,
      text: describeFault(fault),
      origin,
      ...(reason === undefined ? {} : { reason }),
      ...(object === undefined ? {} : { object }),
      state: 'injecting',
      ...selected,
      ...(warnings.length === 0 ? {} : { warnings }),
      injectedAtMs: this.#parts.world.clock.nowMs(),
    };
    this.#next += 1;
    this.#entries.set(record.id, { record, effects, warnings, ending: false });
    this.#forgetOldest();
    await this.#save();
    this.#announce(record);
    this.#parts.log.info({ id: record.id, fault: record.text, origin, reason }, 'fault');
    await this.#carryOut(record.id);
    return this.find(record.id) ?? record;
  }

  /** Heals one fault. Without an id it heals all faults, including those that others set on any component. */
  async heal(id?: string): Promise<HealAnswer> {
    const chosen = [...this.#entries.values()].filter(
      (entry) => isUnfinished(entry) && (id === undefined || entry.record.id === id),
    );
    if (id !== undefined && chosen.length === 0) {
      const known = this.find(id);
      if (known === undefined) throw new WireError('notFound', `there is no fault ${id}`);
      return { healed: [], notHealed: [] };
    }
    for (const { record } of chosen) await this.#end(record.id);
    const { world } = this.#parts;
    const untilMs = world.clock.monotonicMs() + healTimeoutMs;
    const resetList = (name: string) => this.#keeper.setList(name);
    const mended = new Set<string>();
    for (;;) {
      await this.#look();
      const left = chosen.filter(({ record }) => this.find(record.id)?.healedAtMs === undefined);
      const swept =
        id === undefined && left.length === 0 ? await sweep({ ...this.#parts, resetList }, mended) : [];
      if ((left.length === 0 && swept.length === 0) || world.clock.monotonicMs() > untilMs)
        return {
          healed: [
            ...chosen.filter((entry) => !left.includes(entry)).map(({ record }) => record.id),
            ...mended,
          ],
          notHealed: [
            ...left.map(({ record }) => ({
              id: record.id,
              why: this.find(record.id)?.error ?? 'its components have not recovered yet',
            })),
            ...swept,
          ],
        };
      await world.timers.sleep(checkIntervalMs);
    }
  }

  /* ------------------------------------------------------------ injecting */

  async #carryOut(id: string): Promise<void> {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    try {
      const targets = await this.#runOneTimeEffects(entry);
      const problems = await this.#applyLastingEffects(entry);
      const isOver = entry.effects.every(({ kind }) => kind === 'pods' || kind === 'crash');
      await this.#change(id, {
        state: isOver ? 'healed' : 'active',
        ...(targets === undefined ? {} : { targets }),
        ...(isOver ? { healedAtMs: this.#parts.world.clock.nowMs() } : {}),
        ...(problems.length === 0 ? {} : { error: problems.join('; ') }),
      });
      this.#healLater(id);
      this.#checkSoon();
    } catch (error) {
      const why = messageOf(error);
      await this.#change(id, { state: 'failed', error: why, healedAtMs: this.#parts.world.clock.nowMs() });
      this.#checkSoon();
      throw error;
    }
  }

  /** Returns the problems of a partial injection. Rejects if the fault has failed. */
  async #applyLastingEffects({ record, effects }: Entry): Promise<string[]> {
    const keep = (names: readonly string[]) => Promise.all(names.map((name) => this.#keeper.keep(name)));
    const lasting = effects.filter(isLasting);
    const names = instancesOf(lasting.filter((effect) => !isHelper(record.fault, effect)));
    // Helpers come first, so that no kube-proxy acknowledges data for a pod that is already cut off.
    await keep(instancesOf(lasting).filter((name) => !names.includes(name)));
    const results = await keep(names);
    const problems = results.filter((problem) => problem !== undefined);
    const isRequired = (name: string | undefined) =>
      isStrict(record.fault) &&
      effects.some(({ kind, at }) => at === name && kind !== 'link' && kind !== 'proxyCut');
    const hasFailed = results.some((problem, index) => problem !== undefined && isRequired(names[index]));
    if (hasFailed || (names.length > 0 && problems.length === names.length))
      throw new WireError('unavailable', problems.join('; '));
    return problems;
  }

  async #runOneTimeEffects({ effects }: Entry): Promise<readonly string[] | undefined> {
    const { calls, processes, killPods } = this.#parts;
    const crashes = effects.filter((effect) => effect.kind === 'crash');
    await Promise.all(
      crashes.map(({ at, pods }) => calls.call(at, nodeFaultMethods.crash, { pods }, crashDeadlineMs)),
    );
    let pods: readonly string[] | undefined;
    for (const effect of effects) {
      if (effect.kind === 'kill') await processes.kill(effect.at);
      else if (effect.kind === 'restart') await processes.restart(effect.at);
      else if (effect.kind === 'certificate') await processes.expire(effect.at);
      else if (effect.kind === 'pods') pods = await killPods(effect.fault);
    }
    return pods;
  }

  #healLater(id: string): void {
    const record = this.find(id);
    if (record?.state !== 'active' || record.fault.durationMs === undefined) return;
    const { clock, timers } = this.#parts.world;
    const leftMs = Math.max(0, record.injectedAtMs + record.fault.durationMs - clock.nowMs());
    const end = () => {
      this.#timers.delete(id);
      this.heal(id).catch((error: unknown) => this.#parts.log.error({ id, error }, 'cannot be healed'));
    };
    this.#timers.get(id)?.cancel();
    this.#timers.set(id, timers.setTimeout(end, leftMs));
  }

  /* ------------------------------------------------------------ healing */

  async #end(id: string): Promise<void> {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.ending) return;
    this.#timers.get(id)?.cancel();
    this.#timers.delete(id);
    this.#entries.set(id, { ...entry, ending: true });
    await this.#save();
  }

  /* ------------------------------------------------------------ keeping */

  /**
   * Continues the faults of an earlier engine: restarts the timers of active ones, and repeats unfinished
   * injections unless they killed or restarted the engine itself.
   */
  async #resume(): Promise<void> {
    for (const { record, effects } of [...this.#entries.values()].filter(isActive)) {
      this.#parts.log.info(
        { id: record.id, fault: record.text, state: record.state },
        'the fault continues after a restart of chaos-0',
      );
      if (record.state === 'active') this.#healLater(record.id);
      else if (effects.some(({ at }) => at === this.#parts.name))
        await this.#change(record.id, { state: 'active' });
      else
        await this.#carryOut(record.id).catch((error: unknown) =>
          this.#parts.log.warn({ id: record.id, error }, 'fault could not be injected'),
        );
    }
  }

  /**
   * Adapts the unfinished faults to added or removed components, and returns whether any has changed. A fault
   * that has no effects left ends at the next check.
   */
  #reshape(): boolean {
    const { calls, log } = this.#parts;
    const unfinished = [...this.#entries.values()].filter(isUnfinished);
    const changed = unfinished.flatMap((entry) => reshaped(entry, calls.names) ?? []);
    for (const entry of changed) {
      const { id, text } = entry.record;
      log.info({ id, fault: text }, 'components affected by the fault were added or removed');
      this.#entries.set(id, entry);
    }
    return changed.length > 0;
  }

  async #count(name: string, activities: readonly FaultActivity[]): Promise<void> {
    for (const entry of this.#entries.values()) {
      const counted = isUnfinished(entry) ? withActivity(entry, name, activities) : undefined;
      if (counted === undefined) continue;
      this.#entries.set(entry.record.id, counted);
      await this.#change(entry.record.id, {});
    }
  }

  #checkSoon(): void {
    if (this.#stopped || this.#checkTimer !== undefined) return;
    this.#checkTimer = this.#parts.world.timers.setTimeout(() => {
      this.#look()
        .catch((error: unknown) =>
          this.#parts.log.error({ error }, 'the state of the components could not be checked'),
        )
        .finally(() => {
          this.#checkTimer = undefined;
          if (this.#keeper.concerned.size > 0 || [...this.#entries.values()].some(isUnfinished))
            this.#checkSoon();
        });
    }, checkIntervalMs);
  }

  async #look(): Promise<void> {
    const names = [...this.#keeper.concerned];
    const problems = new Map<string, string>();
    const keep = async (name: string) => {
      const problem = await this.#keeper.keep(name);
      if (problem !== undefined) problems.set(name, problem);
    };
    await Promise.all(names.map(keep));
    for (const entry of [...this.#entries.values()].filter(isUnfinished)) await this.#judge(entry, problems);
  }

  /**
   * Checks whether a fault is over: a killed component is back, or all of the
   * fault's effects have been undone.
   */
  async #judge(entry: Entry, problems: ReadonlyMap<string, string>): Promise<void> {
    const { record, ending } = entry;
    const effects = entry.effects.filter((effect) => !isHelper(record.fault, effect));
    if (record.state === 'injecting' && !ending) return;
    const own = instancesOf(effects).flatMap((name) => problems.get(name) ?? []);
    const error = own.length === 0 ? undefined : own.join('; ');
    const waits = effects.filter((effect) => !isLasting(effect) || ending);
    const lasts = !ending && effects.some(isLasting);
    const back = await Promise.all(waits.map((effect) => this.#isBack(effect, entry)));
    const latest = this.#entries.get(record.id);
    // A concurrent check has already changed the record.
    if (latest?.record.state !== record.state || latest.ending !== ending) return;
    if (error === undefined && !lasts && back.every((is) => is)) {
      const healedAtMs = this.#parts.world.clock.nowMs();
      await this.#change(record.id, { state: 'healed', healedAtMs, error: undefined });
      return;
    }
    if (error !== record.error) await this.#change(record.id, { error });
  }

  /**
   * Returns whether the component responds and, if it was killed or restarted,
   * whether it has started since then.
   */
  async #isBack(effect: Effect, { record: { id, injectedAtMs }, ending }: Entry): Promise<boolean> {
    if (effect.kind === 'pods') return true;
    const { calls, world, processes } = this.#parts;
    // A traffic fault applies to all instances, so its end must not wait for an instance that another fault
    // keeps down.
    if (effect.kind === 'traffic' && (await processes.state(effect.at).catch(ignoreWireError)) === 'down')
      return true;
    if (effect.kind === 'certificate' && (await this.#isExpired(effect.at, ending))) return false;
    const state = await calls.state(effect.at).catch(ignoreWireError);
    if (state === undefined) return false;
    const once = effect.kind === 'kill' || effect.kind === 'restart';
    // A kubelet keeps its faults over a restart, so it must have reported that this one is gone.
    if (effect.kind === 'node') return this.#entries.get(id)?.activities?.[effect.at] === undefined;
    return !once || (state.ready && world.clock.nowMs() - state.uptimeMs >= injectedAtMs);
  }

  /** If the fault is being healed, also renews an expired certificate. */
  async #isExpired(name: string, ending: boolean): Promise<boolean> {
    const { processes } = this.#parts;
    try {
      const isExpired = await processes.isExpired(name);
      if (isExpired && ending) await processes.renew(name);
      return isExpired;
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return true; // The next check asks again.
    }
  }

  async #change(id: string, change: Partial<FaultRecord>): Promise<void> {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    const { error, ...rest } = { ...entry.record, ...change };
    const record = error === undefined ? rest : { ...rest, error };
    this.#entries.set(id, { ...entry, record });
    await this.#save();
    this.#announce(record);
  }

  #announce(record: FaultRecord): void {
    for (const listener of this.#listeners) listener(record);
  }

  #forgetOldest(): void {
    const ended = [...this.#entries.values()].filter((entry) => !isUnfinished(entry));
    for (const { record } of ended.slice(0, Math.max(0, ended.length - endedMax)))
      this.#entries.delete(record.id);
  }

  #save(): Promise<void> {
    const entries = [...this.#entries.values()];
    return this.#parts.file.write({ next: this.#next, entries, owned: this.#keeper.owned });
  }
}

/** Whether the fault is active or is being injected. */
function isActive(entry: Entry): boolean {
  return !entry.ending && isUnfinished(entry);
}

function isUnfinished({ record }: Entry): boolean {
  return record.state === 'injecting' || record.state === 'active';
}
