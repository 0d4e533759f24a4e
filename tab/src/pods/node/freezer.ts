import type { World } from '@kubelab/world';

/** Freezes one simulated container. Its programs advance only through timers, so it holds these back. */
export class Freezer {
  /** The world for the container's programs. */
  readonly world: World;
  /** Undefined while the container runs. */
  #held: (() => void)[] | undefined;

  constructor(world: World) {
    const { timers } = world;
    const later = (callback: () => void, delayMs: number) => {
      let isCanceled = false;
      const timer = timers.setTimeout(() => this.whenRunning(() => isCanceled || callback()), delayMs);
      const cancel = () => {
        isCanceled = true;
        timer.cancel();
      };
      return { cancel };
    };
    const sleep = async (delayMs: number, signal?: AbortSignal) => {
      await timers.sleep(delayMs, signal);
      if (!this.isFrozen) return;
      await new Promise<void>((resolve) => this.whenRunning(resolve));
      signal?.throwIfAborted();
    };
    const setInterval = (callback: () => void, periodMs: number) =>
      timers.setInterval(() => this.isFrozen || callback(), periodMs);
    const setImmediate = (callback: () => void) => later(callback, 0);
    this.world = { ...world, timers: { setTimeout: later, setInterval, setImmediate, sleep } };
  }

  get isFrozen(): boolean {
    return this.#held !== undefined;
  }

  setFrozen(isFrozen: boolean): void {
    const held = this.#held ?? [];
    this.#held = isFrozen ? held : undefined;
    for (const callback of isFrozen ? [] : held) callback();
  }

  whenRunning(callback: () => void): void {
    if (this.#held === undefined) callback();
    else this.#held.push(callback);
  }
}
