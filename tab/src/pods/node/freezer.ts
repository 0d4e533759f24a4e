import type { World } from '@kubelab/world';

/**
 * Freezes one simulated container. The container's programs advance only through timers, so the freezer
 * defers timer callbacks until the container is thawed.
 */
export class Freezer {
  /** The `World` for the container's programs, whose timers do not fire while the container is frozen. */
  readonly world: World;
  /** The callbacks to run after thawing. Undefined unless the container is frozen. */
  #deferredCallbacks: (() => void)[] | undefined;

  constructor(world: World) {
    const { timers } = world;
    const schedule = (callback: () => void, delayMs: number) => {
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
    const setImmediate = (callback: () => void) => schedule(callback, 0);
    this.world = { ...world, timers: { setTimeout: schedule, setInterval, setImmediate, sleep } };
  }

  get isFrozen(): boolean {
    return this.#deferredCallbacks !== undefined;
  }

  setFrozen(isFrozen: boolean): void {
    const deferred = this.#deferredCallbacks ?? [];
    this.#deferredCallbacks = isFrozen ? deferred : undefined;
    for (const callback of isFrozen ? [] : deferred) callback();
  }

  whenRunning(callback: () => void): void {
    if (this.#deferredCallbacks === undefined) callback();
    else this.#deferredCallbacks.push(callback);
  }
}
