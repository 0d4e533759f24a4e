import type { Effect, FaultActivity } from '@kubelab/chaos';
import type { Logger } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import type { ComponentCalls } from './component-calls.js';
import { callsTowards, type Desired, desiredOf, hasWorldFault } from './desired.js';
import type { ProcessControl } from './process-control.js';
import type { Entry, Owned } from './state-file.js';
import { keepTraffic, trafficAt } from './traffic.js';

const nothing: Owned = { links: [], world: false, process: null };

export interface KeeperParts {
  readonly log: Logger;
  readonly calls: ComponentCalls;
  readonly processes: ProcessControl;
  readonly active: () => readonly Entry[];
  /** Receives a component's report about its faults of traffic. */
  readonly count: (name: string, activities: readonly FaultActivity[]) => Promise<void>;
  /** Called before a new fault is set, and after one was confirmed to be gone. */
  readonly save: () => Promise<void>;
}

/**
 * Sets and removes faults on components so that they match the active effects. It is level-triggered: it asks
 * a component for its actual faults and changes the differences. A restarted component therefore gets its
 * faults again, and a fault counts as healed only when the component confirms it.
 */
export class Keeper {
  readonly #parts: KeeperParts;
  readonly #owned: Map<string, Owned>;
  readonly #running = new Map<string, Promise<unknown>>();

  constructor(parts: KeeperParts, owned: Readonly<Record<string, Owned>>) {
    this.#parts = parts;
    this.#owned = new Map(Object.entries(owned));
  }

  get owned(): Readonly<Record<string, Owned>> {
    return Object.fromEntries(this.#owned);
  }

  /** The components that have faults or still have to be healed. */
  get concerned(): ReadonlySet<string> {
    const held = this.#effects().filter(isLasting);
    return new Set([...this.#owned.keys(), ...held.map(({ at }) => at)]);
  }

  /**
   * Updates one component. Resolves with undefined on success, or else with the reason of the failure. Calls
   * for the same component run one after the other. Rejects if the state cannot be saved.
   */
  keep(name: string): Promise<string | undefined> {
    const now = (this.#running.get(name) ?? Promise.resolve()).then(() => this.#keep(name));
    // The caller receives the error; the next call must run nevertheless.
    this.#running.set(
      name,
      now.catch(() => undefined),
    );
    return now;
  }

  /** Replaces the component's list of faults (traffic.ts). Rejects with WireError. */
  setList(name: string, faults = trafficAt(name, this.#parts.active())): Promise<void> {
    return keepTraffic(this.#parts.calls, name, faults, (activities) => this.#parts.count(name, activities));
  }

  #effects(): readonly Effect[] {
    return this.#parts.active().flatMap(({ effects }) => effects);
  }

  async #keep(name: string): Promise<string | undefined> {
    if (this.#parts.calls.address(name) === undefined) {
      // A removed component has no faults left to heal.
      if (this.#owned.delete(name)) await this.#parts.save();
      return undefined;
    }
    try {
      const desired = desiredOf(name, this.#effects());
      const traffic = trafficAt(name, this.#parts.active());
      const setTraffic = () => this.setList(name, traffic);
      await this.#own(name, desired);
      if (!(await this.#keepProcess(name, desired, setTraffic))) return undefined;
      await this.#keepFaults(name, desired);
      if (this.#owned.get(name)?.traffic === true) await setTraffic();
      await this.#disown(name, desired);
      return undefined;
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return `${name}: ${error.message}`;
    }
  }

  /** Records the component before changing it, so that the next engine can heal it if this one is killed. */
  async #own(name: string, desired: Desired): Promise<void> {
    const before = this.#owned.get(name);
    const { links, world, process, traffic = false } = before ?? nothing;
    const more = [...desired.links.keys()].filter((to) => !links.includes(to));
    const worldToo = hasWorldFault(desired);
    const held = desired.process !== 'running';
    const hasNewKind = (worldToo && !world) || (desired.traffic && !traffic) || (held && process === null);
    if (more.length === 0 && !hasNewKind) return;
    this.#owned.set(name, {
      links: [...links, ...more],
      world: world || worldToo,
      traffic: traffic || desired.traffic,
      process: process ?? (held ? { wholeNode: desired.wholeNode } : null),
    });
    try {
      await this.#parts.save();
    } catch (error) {
      // The record was not saved, so the next attempt must save it again.
      if (before === undefined) this.#owned.delete(name);
      else this.#owned.set(name, before);
      throw error;
    }
  }

  /**
   * Puts the process into the desired state. Returns whether it runs, which is
   * required for setting other faults.
   */
  async #keepProcess(name: string, desired: Desired, setTraffic: () => Promise<void>): Promise<boolean> {
    const { processes, log } = this.#parts;
    const held = this.#owned.get(name)?.process ?? null;
    if (held === null) return true;
    const state = await processes.state(name);
    if (desired.process === 'running') {
      if (state !== 'running') await processes.running({ name, wholeNode: held.wholeNode });
      return true;
    }
    // A pause has to be repeated when it grows to the whole node, or shrinks to the kubelet.
    const hasOtherScope = state === 'asleep' && held.wholeNode !== desired.wholeNode;
    if (state !== desired.process || hasOtherScope) {
      log.info({ name, state, wanted: desired.process }, 'a component is stopped or paused');
      const { wholeNode, killed, silencedBy } = desired;
      if (state === 'asleep') await processes.running({ name, wholeNode });
      if (silencedBy === name) await setTraffic();
      else if (silencedBy !== undefined) await this.#requireKept(silencedBy);
      const scope = { name, wholeNode, ...(silencedBy === name ? { sparesProxy: true } : {}) };
      if (desired.process === 'down') await processes.down({ ...scope, killed });
      else await processes.asleep(scope);
      if (hasOtherScope) {
        this.#owned.set(name, { ...(this.#owned.get(name) ?? nothing), process: { wholeNode } });
        await this.#parts.save();
      }
    }
    return false;
  }

  async #requireKept(name: string): Promise<void> {
    const problem = await this.keep(name);
    if (problem !== undefined) throw new WireError('unavailable', `waiting for ${problem}`);
  }

  async #keepFaults(name: string, desired: Desired): Promise<void> {
    const { calls, log } = this.#parts;
    const owned = this.#owned.get(name);
    if (owned === undefined) return;
    const neededCalls = async () => callsTowards(desired, await calls.faults(name), owned);
    const steps = await neededCalls();
    if (steps.length === 0) return;
    try {
      for (const { method, head } of steps) await calls.call(name, method, head);
      log.info({ name, calls: steps }, 'faults set');
      const left = await neededCalls();
      if (left.length > 0)
        throw new WireError('internal', `the component did not apply ${JSON.stringify(left[0])}`);
    } catch (error) {
      // A component that writes constantly may exit because of its full disk before it can confirm the fault.
      // It gets the fault again after its restart.
      const ended = error instanceof WireError && error.code === 'unavailable';
      if (!ended || desired.disk?.full !== true) throw error;
      log.info({ name }, 'the member exited because its disk is full');
    }
  }

  /** Removes the records of faults that are confirmed to be gone. */
  async #disown(name: string, desired: Desired): Promise<void> {
    const owned = this.#owned.get(name);
    if (owned === undefined) return;
    const links = owned.links.filter((to) => desired.links.has(to));
    const world = hasWorldFault(desired);
    const { traffic } = desired;
    const hasSameKinds = world === owned.world && traffic === (owned.traffic ?? false);
    if (links.length === owned.links.length && hasSameKinds && owned.process === null) return;
    if (links.length === 0 && !world && !traffic) this.#owned.delete(name);
    else this.#owned.set(name, { links, world, traffic, process: null });
    await this.#parts.save();
  }
}

/** Whether the effect lasts as long as its fault is active. */
export function isLasting(effect: Effect): boolean {
  return !['kill', 'restart', 'certificate', 'pods', 'crash'].includes(effect.kind);
}
