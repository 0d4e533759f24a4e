import type { World } from '@kubelab/world';
import type { AvailabilityMeter } from './meter.js';

const checkIntervalMs = 10;

/**
 * Runs the last work of a stopping apiserver, and closes the store. If etcd is lost meanwhile, the store
 * closes first, so that the remaining requests fail immediately instead of at their deadlines.
 */
export async function finishAndCloseStore(
  { timers }: Pick<World, 'timers'>,
  meter: Pick<AvailabilityMeter, 'canReachStore'> | undefined,
  steps: { readonly finish: () => Promise<unknown>; readonly closeStore: () => Promise<void> },
): Promise<void> {
  let closing: Promise<void> | undefined;
  const timer = timers.setInterval(() => {
    if (meter?.canReachStore === false) closing ??= steps.closeStore();
  }, checkIntervalMs);
  await steps.finish().finally(() => timer.cancel());
  await (closing ?? steps.closeStore());
}
