import { Agent } from 'node:http';
import type { Duplex } from 'node:stream';

/** Idle connections that are kept for later requests, and for how long. */
const idleConnectionsMax = 25;
const idleMs = 60_000;

/** Reuses the connections that `dial` opens. They must all lead to the same server. */
export class DialingAgent extends Agent {
  readonly #dial: () => Promise<Duplex>;

  constructor(dial: () => Promise<Duplex>) {
    super({ keepAlive: true, maxFreeSockets: idleConnectionsMax, timeout: idleMs });
    this.#dial = dial;
  }

  /** Closes the idle connections, and the others after their requests. */
  retire(): void {
    this.maxFreeSockets = 0;
    for (const socket of Object.values(this.freeSockets).flat()) socket?.destroy();
  }

  override createConnection(
    _options: object,
    created?: (error: Error | null, stream: Duplex) => void,
  ): undefined {
    if (created === undefined) return;
    this.#dial().then(
      (socket) => created(null, socket),
      // Without a connection there is no second argument, contrary to the callback's type.
      (error: unknown) => Reflect.apply(created, undefined, [error]),
    );
  }
}
