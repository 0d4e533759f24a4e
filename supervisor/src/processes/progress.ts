import type { Timers } from '@kubelab/world';
import type { ClusterStatus, ComponentStatus } from '../control/contract.js';

/** A response is sent within this time, so that callers notice when the supervisor has exited. */
const responseTimeoutMs = 1_000;

/**
 * Implements `supervisor.progress`, the long poll with which the CLI tracks cluster startup. Components
 * announce their readiness, so they are not polled while they start. Once all components have announced it,
 * each is queried, because a component can become unready again, for example when etcd loses its leader.
 */
export interface StartupProgress {
  /** Call it when a component has become ready or has exited. */
  notifyChanged(): void;
  /** If exactly `ready` components are ready, first waits for a change or the timeout. */
  nextStatus(ready: number): Promise<ClusterStatus>;
}

export function createStartupProgress(
  timers: Timers,
  getAnnouncedStatuses: () => readonly ComponentStatus[],
  queryStatus: () => Promise<ClusterStatus>,
  api: string,
): StartupProgress {
  const waiters = new Set<() => void>();
  const countReady = () => getAnnouncedStatuses().filter(({ ready }) => ready).length;
  const waitForChange = () =>
    new Promise<void>((resolve) => {
      const wake = () => {
        timer.cancel();
        waiters.delete(wake);
        resolve();
      };
      const timer = timers.setTimeout(wake, responseTimeoutMs);
      waiters.add(wake);
    });
  return {
    notifyChanged: () => {
      for (const wake of [...waiters]) wake();
    },
    nextStatus: async (ready) => {
      if (countReady() === ready) await waitForChange();
      const components = getAnnouncedStatuses();
      return components.every((component) => component.ready)
        ? queryStatus()
        : { ready: false, api, components };
    },
  };
}
