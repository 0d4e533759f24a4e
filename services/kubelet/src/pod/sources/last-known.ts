import { ApiError } from '@kubelab/api';
import type { World } from '@kubelab/world';
import { completesInTime } from '../api-wait.js';

/**
 * Caches the last known value of each ConfigMap, Secret or other source that one pod references. Like the
 * watch cache of Kubernetes' kubelet, it lets the pod's containers restart during an API outage. There is one
 * entry for each reference in the pod's spec.
 */
export class LastKnownSources {
  readonly #timers: World['timers'];
  readonly #values = new Map<string, unknown>();
  readonly #watchedKeys = new Set<string>();
  readonly #refreshingKeys = new Set<string>();

  constructor(timers: World['timers']) {
    this.#timers = timers;
  }

  /** Records a watch's value. Responses, which may be cached or delayed, never replace it. */
  setFromWatch(key: string, value: unknown): void {
    this.#watchedKeys.add(key);
    this.#values.set(key, value);
  }

  /** Returns the previous value if the API fails or is slow. Without one, the read waits, and can fail. */
  async read<T>(key: string, request: () => Promise<T>): Promise<T> {
    let response: { readonly value: T } | undefined;
    const refresh = async (): Promise<void> => {
      response = { value: await request() };
      if (!this.#watchedKeys.has(key)) this.#values.set(key, response.value);
    };
    if (!this.#values.has(key)) await refresh();
    else if (!this.#refreshingKeys.has(key)) await this.#tryRefresh(key, refresh);
    if (response !== undefined) return response.value;
    return this.#values.get(key) as T; // A key always holds the same type.
  }

  async #tryRefresh(key: string, refresh: () => Promise<void>): Promise<void> {
    // Reads are sequential, so a refresh that is still running has already timed out. In that case, skip the
    // wait, so that a slow API delays the pod only once.
    const isApiSlow = this.#refreshingKeys.size > 0;
    this.#refreshingKeys.add(key);
    const attempt = refresh()
      .catch((error: unknown) => {
        if (!(error instanceof ApiError)) throw error;
      })
      .finally(() => this.#refreshingKeys.delete(key));
    // Wait briefly for the refresh. After a timeout it continues in the background, and the caller gets the
    // old value.
    await completesInTime(this.#timers, isApiSlow ? Promise.race([attempt, undefined]) : attempt);
  }
}
