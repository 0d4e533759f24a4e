import type { Timer, World } from '@kubelab/world';

/**
 * How long the sync of a running pod waits for an API request, so that a slow apiserver does not hold up
 * probes and container restarts.
 */
export const apiWaitMs = 1_000;

/** Resolves to false if the request takes longer than `waitMs`. Rejects if it fails before that. */
export function completesInTime(
  timers: World['timers'],
  request: Promise<unknown>,
  waitMs = apiWaitMs,
): Promise<boolean> {
  let timer: Timer | undefined;
  return new Promise<boolean>((resolve, reject) => {
    timer = timers.setTimeout(() => resolve(false), waitMs);
    request.then(() => resolve(true), reject);
  }).finally(() => timer?.cancel());
}
