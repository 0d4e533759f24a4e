import type { Span } from '@kubelab/telemetry';
import type { StreamChunk } from '../request/contract.js';

/**
 * The maximum number of queued events per watcher. If a watcher falls behind further, its watch ends with 410
 * and it must start a new one. Other watchers are not affected.
 */
export const queuedEventsMax = 10_000;
export const queueBytesMax = 64 * 2 ** 20;

interface QueuedEvent extends StreamChunk {
  readonly span?: Span | undefined;
}

/** Bounded queue between the watch cache and one watcher. */
export class EventQueue {
  #items: QueuedEvent[] = [];
  #queuedBytes = 0;
  #wakeReader: (() => void) | undefined;
  #finished = false;
  /** Called after the queue has exceeded a limit and dropped its events. */
  onOverflow: () => void = () => {};
  /**
   * Fast path: while drain() is idle, each new event is passed here first, and is queued only if this returns
   * false. See `ApiReply.setChunkSink`.
   */
  trySend: (chunk: StreamChunk) => boolean = () => false;

  /**
   * `span` ends when the event leaves the queue. If it is given, the chunk carries its trace context instead
   * of `trace`.
   */
  push(bytes: Uint8Array, trace: string | undefined, span?: Span): void {
    if (this.#finished) return;
    const event = { bytes, trace: span?.traceparent ?? trace, span };
    if (this.#wakeReader !== undefined && this.#items.length === 0 && this.trySend(event)) {
      span?.end();
      return;
    }
    this.#items.push(event);
    this.#queuedBytes += bytes.byteLength;
    this.#wakeReader?.();
    if (this.#items.length <= queuedEventsMax && this.#queuedBytes <= queueBytesMax) return;
    this.#items = [];
    this.#queuedBytes = 0;
    this.onOverflow();
  }

  /** Ends the queue after the waiting events and the optional `finalEvent`. */
  finish(finalEvent: Uint8Array | undefined): void {
    if (this.#finished) return;
    this.#finished = true;
    if (finalEvent !== undefined) {
      this.#items.push({ bytes: finalEvent, trace: undefined });
      this.#queuedBytes += finalEvent.byteLength;
    }
    this.#wakeReader?.();
  }

  /** Yields the events in order until the queue is finished. */
  async *drain(): AsyncGenerator<StreamChunk> {
    for (;;) {
      const batch = this.#items;
      this.#items = [];
      for (const event of batch) {
        this.#queuedBytes -= event.bytes.byteLength;
        event.span?.end();
        yield event;
      }
      if (this.#items.length > 0) continue;
      if (this.#finished) return;
      await new Promise<void>((resolve) => {
        this.#wakeReader = resolve;
      });
      this.#wakeReader = undefined;
    }
  }
}
