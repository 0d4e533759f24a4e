import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

/** Also the delay after an error. */
const checkIntervalMaxMs = 1_000;

export interface ReadinessTracking {
  readonly world: World;
  readonly log: Logger;
  /** Starts the readiness probes that are due. Returns the delay until the next probe. */
  readonly probe: (onVerdictChange: () => void) => Promise<number>;
  /** Writes the pod's status if its readiness has changed. */
  readonly report: () => Promise<void>;
}

/**
 * Keeps a pod's readiness up to date while its worker waits for containers to stop, so that a draining server
 * can leave its Service. Settles like `stopping`, and never during a call of `report`.
 */
export async function trackReadinessDuring(
  stopping: Promise<void>,
  { world, log, probe, report }: ReadinessTracking,
): Promise<void> {
  let hasStopped = false;
  let wakeUp = (): void => undefined;
  const track = async (): Promise<void> => {
    while (!hasStopped) {
      const wokenUp = new Promise<void>((resolve) => {
        wakeUp = resolve;
      });
      let waitMs = checkIntervalMaxMs;
      try {
        waitMs = Math.min(waitMs, await probe(() => wakeUp()));
        await report();
      } catch (error) {
        log.warn({ error }, 'could not update the readiness of a stopping pod; will retry');
      }
      const timer = world.timers.setTimeout(wakeUp, waitMs);
      await wokenUp;
      timer.cancel();
    }
  };
  const tracking = track();
  try {
    await stopping;
  } finally {
    hasStopped = true;
    wakeUp();
    await tracking;
  }
}
