import type { Random } from '../world.js';

/** Functions of the simulation that its disk, network and processes use. Times are virtual milliseconds. */
export interface Kernel {
  readonly nowMs: number;
  readonly random: Random;
  isUp(host: string): boolean;
  /** Runs regardless of crashed or paused hosts. */
  schedule(delayMs: number, run: () => void): void;
  /**
   * Runs on a host: never if the host crashes first, and later if it is paused. `data` is added to the hash
   * that checks whether two runs are identical.
   */
  scheduleOn(host: string, delayMs: number, run: () => void, data?: Uint8Array): void;
  /**
   * Resolves after the delay, on the host that this kernel belongs to; never resolves if that host crashes
   * first.
   */
  delay(delayMs: number): Promise<void>;
  delayOn(host: string, delayMs: number): Promise<void>;
}
