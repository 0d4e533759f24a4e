import { Agent } from 'node:http';
import type { Duplex } from 'node:stream';

/** Idle connections that are kept for later requests, and for how long. */
const idleConnectionsMax = 25;
const idleTimeoutMs = 60_000;

/**
 * A keep-alive HTTP agent for webhook calls that opens its connections with a custom `dial` function. `dial`
 * must always connect to the same server.
 */
export class DialingAgent extends Agent {
  readonly #dial: () => Promise<Duplex>;

  constructor(dial: () => Promise<Duplex>) {
    super({ keepAlive: true, maxFreeSockets: idleConnectionsMax, timeout: idleTimeoutMs });
    this.#dial = dial;
  }

  /** Closes idle connections now. Busy connections close when their requests finish. */
  drain(): void {
    this.maxFreeSockets = 0;
    for (const socket of Object.values(this.freeSockets).flat()) socket?.destroy();
  }

  override createConnection(
    _options: object,
    callback?: (error: Error | null, stream: Duplex) => void,
  ): undefined {
    if (callback === undefined) return;
    this.#dial().then(
      (socket) => {
        socket.once('end', () => this.#destroyIfIdle(socket));
        callback(null, socket);
      },
      // On failure, the callback takes only the error, although its type requires a stream too.
      (error: unknown) => Reflect.apply(callback, undefined, [error]),
    );
  }

  /** A connection through a kubelet stays half-open after the server closes it, and would be used again. */
  #destroyIfIdle(socket: Duplex): void {
    const idleSockets: readonly unknown[] = Object.values(this.freeSockets).flat();
    if (idleSockets.includes(socket)) socket.destroy();
  }
}
