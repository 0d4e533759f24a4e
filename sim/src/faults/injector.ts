import { type Effect, faultTypeOf } from '@kubelab/chaos';
import type { Simulation } from '@kubelab/world';
import type { SimulationRecorder } from '../recording.js';
import { describeFaultBriefly, type HostFault } from './host-fault.js';

/** The longest duration of an fsync on a simulated disk without faults. */
export const healthySyncMsMax = 2;

export interface InjectorDependencies {
  readonly simulation: Simulation;
  readonly recorder: SimulationRecorder | undefined;
  /** The hosts that exist at the moment. */
  hosts(): readonly string[];
  crash(name: string, wholeNode?: boolean): void;
  restart(name: string): void;
  note(text: string): void;
}

/** Applies the effects of faults to the simulated world, as the chaos service does in a real cluster. */
export class FaultInjector {
  /**
   * The times at which a fault started or ended. The lease checks allow etcd leases to expire late after
   * these times.
   */
  readonly disturbedAtMs: number[] = [];
  readonly #dependencies: InjectorDependencies;

  constructor(dependencies: InjectorDependencies) {
    this.#dependencies = dependencies;
  }

  /** Records and injects the faults of one entry of a schedule. */
  startFaults(id: number, faults: readonly HostFault[]): void {
    for (const [index, fault] of faults.entries()) {
      this.recordFault(
        index === 0 ? `${id}` : `${id}.${index}`,
        fault,
        describeFaultBriefly(fault),
        fault.durationMs,
      );
      this.inject(fault);
    }
  }

  /**
   * Adds a fault to the timeline (the run's text log) and to the recorder, without injecting it. A fault
   * without `durationMs` lasts until heal().
   */
  recordFault(id: string, fault: object, text: string, durationMs: number | undefined): void {
    const { note, recorder, simulation } = this.#dependencies;
    note(`[${id}] ${text}`);
    recorder?.recordFault(id, fault, text, durationMs);
    this.disturbedAtMs.push(simulation.nowMs);
  }

  inject(fault: HostFault): void {
    for (const effect of this.#effectsOf(fault)) this.#apply(effect);
    if (fault.durationMs === undefined) return;
    this.endAfter(fault.durationMs, () => {
      for (const effect of this.#effectsOf(fault)) this.#revert(effect);
    });
  }

  endAfter(durationMs: number, onEnd: () => void): void {
    const { simulation } = this.#dependencies;
    simulation.schedule(durationMs, () => {
      this.disturbedAtMs.push(simulation.nowMs);
      onEnd();
    });
  }

  /**
   * Repairs all links and resumes all hosts. Calls `recover` for each host, so that the caller can restart it
   * or repair its disk.
   */
  heal(recover: (name: string) => void): void {
    const { note, recorder, simulation, hosts } = this.#dependencies;
    note('all faults are removed');
    recorder?.recordAllHealed();
    this.disturbedAtMs.push(simulation.nowMs);
    simulation.network.heal();
    for (const name of hosts()) {
      simulation.resume(name);
      recover(name);
    }
  }

  /**
   * Clears a disk fault and restarts the etcd member, because a member stops participating in Raft after a
   * disk error.
   */
  repairDisk(name: string, fault: 'full' | 'failing'): void {
    const { simulation } = this.#dependencies;
    simulation.diskFaults(name)[fault] = false;
    if (simulation.isUp(name)) this.crashAndRestart(name);
  }

  crashAndRestart(name: string): void {
    const { simulation, hosts, crash, restart } = this.#dependencies;
    if (!hosts().includes(name)) return;
    crash(name);
    simulation.schedule(20, () => restart(name));
  }

  /**
   * Breaks a fault down into effects, each on the single host `at`. The effect `asleep` pauses the host, and
   * `kill` and `down` crash it.
   */
  #effectsOf(fault: HostFault): readonly Effect[] {
    return faultTypeOf(fault.kind).effects(fault, {
      instanceNames: this.#dependencies.hosts(),
      instances: (name) => [name],
      healableInstances: (name) => [name],
      faultableLinks: (candidates) => candidates,
    });
  }

  #apply(effect: Effect): void {
    const { simulation, crash } = this.#dependencies;
    const { kind, at } = effect;
    if (kind === 'kill' || kind === 'down') crash(at, kind === 'down' && effect.wholeNode);
    else if (kind === 'asleep') simulation.pause(at);
    else if (kind === 'link') simulation.network.setFaults(at, effect.to, effect.fault);
    else if (kind === 'clock') simulation.skewClock(at, effect.skewMs);
    else if (kind === 'disk') {
      const disk = simulation.diskFaults(at);
      disk.syncMsMax = effect.fault.fsyncDelayMs ?? disk.syncMsMax;
      disk.full ||= effect.fault.full === true;
    } else throw new Error(`the effect ${kind} is not simulated`);
  }

  /** Faults do not stack: reverting one also clears others of its kind on the same host or link. */
  #revert(effect: Effect): void {
    const { simulation, restart } = this.#dependencies;
    const { kind, at } = effect;
    if (kind === 'asleep') simulation.resume(at);
    else if (kind === 'clock') simulation.skewClock(at, 0);
    else if (kind === 'link') {
      simulation.network.setFaults(at, effect.to, undefined);
      simulation.network.setFaults(effect.to, at, undefined);
    } else if (kind === 'disk') {
      if (effect.fault.fsyncDelayMs !== undefined) simulation.diskFaults(at).syncMsMax = healthySyncMsMax;
      if (effect.fault.full) this.repairDisk(at, 'full');
    } else if (!simulation.isUp(at)) restart(at);
  }
}
