import type { Random } from '../world.js';

/**
 * The simulation's clock, random numbers and event scheduler, as used by the simulated disk, network and
 * processes. Times are virtual milliseconds.
 */
export interface SimulationKernel {
  readonly nowMs: number;
  readonly random: Random;
  isUp(host: string): boolean;
  /** Schedules a callback that runs even if hosts crash or are paused. */
  schedule(delayMs: number, run: () => void): void;
  /**
   * Schedules a callback on a host. The callback is dropped if the host crashes first, and deferred while the
   * host is paused. `data` is added to the hash that checks whether two runs are identical.
   */
  scheduleOn(host: string, delayMs: number, run: () => void, data?: Uint8Array): void;
  /**
   * Resolves after the delay, on the host that this kernel belongs to; never resolves if that host crashes
   * first.
   */
  delay(delayMs: number): Promise<void>;
  delayOn(host: string, delayMs: number): Promise<void>;
}
