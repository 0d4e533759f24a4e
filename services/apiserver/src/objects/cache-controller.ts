import { ApiError, type KindInfo } from '@kubelab/api';
import { runWorkers, WorkQueue } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { followCache } from '../storage/follow-cache.js';
import type { Storage } from '../storage/storage.js';

/**
 * The delay between a change and the controller's next check of all objects. Objects that belong together are
 * often created together, in any order.
 */
const debounceMs = 200;
/** The only key of the queue: each change leads to a check of all objects. */
const queueKey = 'all';

export interface CacheControllerDependencies {
  readonly world: World;
  readonly storage: Storage;
  readonly log: Logger;
}

export interface Check {
  readonly name: string;
  /** Changes of these kinds lead to a check. */
  readonly kinds: readonly KindInfo[];
  /** Called when the caches of all these kinds are loaded. It is repeated after an error. */
  readonly run: () => Promise<void>;
}

/** Waits for a write to an object that may have been deleted meanwhile. */
export async function ignoreNotFound(write: Promise<unknown>): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason !== 'NotFound') throw error;
  }
}

/**
 * A minimal controller inside the apiserver: runs a function shortly after any object of the given kinds
 * changes. Used, for example, to maintain the status of FlowSchemas.
 */
export class CacheController {
  readonly #dependencies: CacheControllerDependencies;
  readonly #check: Check;
  readonly #queue: WorkQueue;
  #unsubscribes: (() => void)[] = [];

  constructor(dependencies: CacheControllerDependencies, check: Check) {
    this.#dependencies = dependencies;
    this.#check = check;
    this.#queue = new WorkQueue(dependencies.world);
  }

  start(): void {
    const { world, storage, log } = this.#dependencies;
    const { kinds, name, run } = this.#check;
    const caches = kinds.map((kind) => storage.cache(kind));
    this.#unsubscribes = caches.map((cache) =>
      followCache(world, cache, () => this.#queue.addAfter(queueKey, debounceMs)),
    );
    const work = async () => {
      // Skipping is safe: a cache that is still loading queues another check when it finishes.
      if (caches.every(({ loaded }) => loaded)) await run();
      return undefined;
    };
    void runWorkers(this.#queue, work, { workers: 1, log, name });
  }

  stop(): void {
    this.#queue.stop();
    for (const stop of this.#unsubscribes) stop();
  }
}
