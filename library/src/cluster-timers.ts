import type { Timer, Timers } from '@kubelab/world';

/** Tracks the timers of one in-process cluster, so that stopping the cluster can cancel them all. */
export interface ClusterTimers {
  readonly timers: Timers;
  /**
   * Cancels all timers and starts no new ones. Pending and later calls of sleep() never resolve, so their
   * callers are garbage-collected.
   */
  cancelAll(): void;
}

export function createClusterTimers(realTimers: Timers): ClusterTimers {
  const activeTimers = new Set<Timer>();
  let isStopped = false;
  const startTimer = (schedule: (untrack: () => void) => Timer): Timer => {
    if (isStopped) return { cancel: () => {} };
    const timer: Timer = schedule(() => activeTimers.delete(trackedTimer));
    const trackedTimer: Timer = {
      cancel: () => {
        activeTimers.delete(trackedTimer);
        timer.cancel();
      },
    };
    activeTimers.add(trackedTimer);
    return trackedTimer;
  };
  const untrackThenCall =
    (callback: () => void, untrack: () => void): (() => void) =>
    () => {
      untrack();
      callback();
    };
  const timers: Timers = {
    setTimeout: (callback, delayMs) =>
      startTimer((untrack) => realTimers.setTimeout(untrackThenCall(callback, untrack), delayMs)),
    setInterval: (callback, periodMs) => startTimer(() => realTimers.setInterval(callback, periodMs)),
    setImmediate: (callback) =>
      startTimer((untrack) => realTimers.setImmediate(untrackThenCall(callback, untrack))),
    sleep: (delayMs, signal) =>
      new Promise((resolve, reject) => {
        if (signal?.aborted === true) {
          reject(signal.reason);
          return;
        }
        const onAbort = () => {
          timer.cancel();
          reject(signal?.reason);
        };
        const timer = timers.setTimeout(() => {
          signal?.removeEventListener('abort', onAbort);
          resolve();
        }, delayMs);
        signal?.addEventListener('abort', onAbort, { once: true });
      }),
  };
  return {
    timers,
    cancelAll: () => {
      isStopped = true;
      for (const timer of [...activeTimers]) timer.cancel();
    },
  };
}
