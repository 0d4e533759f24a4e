import type { Message, StreamMessage, WireError, WireStream } from '@kubelab/wire';

/** A queue: one side adds values, and the other reads them in the same order. */
export class Pipe<T> implements AsyncIterable<T> {
  readonly #values: T[] = [];
  #endState: { readonly error?: Error } | undefined;
  #wakeReader: () => void = () => {};

  put(value: T): void {
    if (this.#endState === undefined) this.#values.push(value);
    this.#wakeReader();
  }

  end(error?: Error): void {
    this.#endState ??= error === undefined ? {} : { error };
    this.#wakeReader();
  }

  [Symbol.asyncIterator](): AsyncIterator<T> {
    return { next: () => this.next() };
  }

  async next(): Promise<IteratorResult<T>> {
    for (;;) {
      const value = this.#values.shift();
      if (value !== undefined) return { done: false, value };
      if (this.#endState?.error !== undefined) throw this.#endState.error;
      if (this.#endState !== undefined) return { done: true, value: undefined };
      await new Promise<void>((resolve) => {
        this.#wakeReader = resolve;
      });
    }
  }
}

/**
 * An in-memory WireStream (a stream of kubelab's internal RPC protocol). Messages from the code under test
 * appear in `sent`. The test delivers messages to that code through `incoming`.
 */
export function fakeWireStream(): { stream: WireStream; incoming: Pipe<Message>; sent: Pipe<Message> } {
  const incoming = new Pipe<Message>();
  const sent = new Pipe<Message>();
  const controller = new AbortController();
  const stream: WireStream = {
    send: (message) => {
      sent.put(message);
      return true;
    },
    waitUntilWritable: () => Promise.resolve(),
    queuedBytes: 0,
    end: () => sent.end(),
    fail: (error: WireError) => {
      sent.end(error);
      incoming.end(error);
      controller.abort(error);
    },
    signal: controller.signal,
    [Symbol.asyncIterator]: (): AsyncIterator<StreamMessage> => ({
      next: async () => {
        const next = await incoming.next();
        return next.done === true ? next : { done: false, value: { ...next.value, trace: undefined } };
      },
    }),
  };
  return { stream, incoming, sent };
}
