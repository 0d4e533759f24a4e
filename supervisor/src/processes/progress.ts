import type { Timers } from '@kubelab/world';
import type { ClusterStatus, ComponentStatus } from '../control/contract.js';

/** A response is sent within this time, so that callers notice when the supervisor has exited. */
const responseTimeoutMs = 1_000;

/**
 * Handles `supervisor.progress`. Components announce their readiness, so they are not polled while they
 * start. When all have reported, each is queried: one may have stopped being ready since, such as a store
 * without a leader.
 */
export interface Progress {
  /** Call it when a component has become ready or has exited. */
  changed(): void;
  next(ready: number): Promise<ClusterStatus>;
}

export function createProgress(
  timers: Timers,
  reported: () => readonly ComponentStatus[],
  status: () => Promise<ClusterStatus>,
  api: string,
): Progress {
  const waiting = new Set<() => void>();
  const readyCount = () => reported().filter(({ ready }) => ready).length;
  const waitForChange = () =>
    new Promise<void>((resolve) => {
      const wake = () => {
        timer.cancel();
        waiting.delete(wake);
        resolve();
      };
      const timer = timers.setTimeout(wake, responseTimeoutMs);
      waiting.add(wake);
    });
  return {
    changed: () => {
      for (const wake of [...waiting]) wake();
    },
    next: async (ready) => {
      if (readyCount() === ready) await waitForChange();
      const components = reported();
      return components.every((component) => component.ready) ? status() : { ready: false, api, components };
    },
  };
}
