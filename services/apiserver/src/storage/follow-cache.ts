import type { KubeObject } from '@kubelab/api';
import type { World } from '@kubelab/world';
import type { WatchCache } from './watch-cache.js';

const loadCheckMs = 20;

/**
 * Calls `onChange` with undefined once the cache is loaded, and then with each object that was created,
 * changed or deleted. If the cache misses events and reloads, the sequence starts over with undefined.
 * With `onlyKey`, other objects are not reported or decoded. Returns a function that unsubscribes.
 */
export function followCache(
  { timers }: Pick<World, 'timers'>,
  cache: WatchCache,
  onChange: (object: KubeObject | undefined) => void,
  onlyKey?: string,
): () => void {
  let isStopped = false;
  let unsubscribe = () => {};
  const follow = async () => {
    cache.start();
    while (!isStopped && !cache.loaded) await timers.sleep(loadCheckMs);
    if (isStopped) return;
    unsubscribe = cache.subscribe(cache.revision, {
      onEvent: ({ current, previous }) => {
        const stored = current ?? previous;
        if (onlyKey === undefined || stored?.key === onlyKey) onChange(stored?.object);
      },
      onExpired: () => {
        unsubscribe();
        // Subscribe again in the next turn, when the cache has finished loading its new state.
        timers.setImmediate(() => void follow());
      },
    });
    onChange(undefined);
  };
  void follow();
  return () => {
    isStopped = true;
    unsubscribe();
  };
}
