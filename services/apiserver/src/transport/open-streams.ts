import type { ApiReply } from '../request/contract.js';
import { type Query, readBoolean } from '../request/request-info.js';

/**
 * Tracks the apiserver's open watches and `logs --follow` streams. When the server stops, it ends them as if
 * they had timed out, so their clients continue with another instance without an error. Other responses are
 * not cut off, because clients would mistake a truncated response for a complete one.
 */
export class OpenStreams {
  readonly #controllers = new Map<AbortController, { readonly isWatch: boolean }>();
  #isStopping = false;

  /**
   * Aborts `controller` when the server stops, if the response is endless. Returns a function to call when
   * the response ends.
   */
  add(controller: AbortController, { body, streamContent }: ApiReply, query: Query): () => void {
    const isEndless =
      streamContent === 'events' || (streamContent === 'bytes' && readBoolean(query, 'follow'));
    if (body instanceof Uint8Array || !isEndless) return () => {};
    if (this.#isStopping) controller.abort();
    this.#controllers.set(controller, { isWatch: streamContent === 'events' });
    return () => this.#controllers.delete(controller);
  }

  abortAll(): void {
    this.#isStopping = true;
    for (const controller of this.#controllers.keys()) controller.abort();
  }

  /** Logs come from a kubelet, so they can continue without etcd. */
  abortWatches(): void {
    for (const [controller, { isWatch }] of this.#controllers) if (isWatch) controller.abort();
  }
}
