import type { Timer, Timers } from '@kubelab/world';

/** A client that closes sooner after its request may only have finished sending, and still be reading. */
const checkEveryMs = 500;
/** A live backend responds or closes within this time after its client has left. */
const graceMs = 1_000;
/** Some protocols have no responses. */
const waitMsMax = 30_000;

/**
 * - `served`: the backend responded in time, or the client waited for no response
 * - `abandoned`: the client waited, and left before the response
 * - `dropped`: the backend reset the connection, or closed it although a response was due
 * - `stale`: the client left at once. It has usually been waiting in the queue of a proxy that was paused or
 *   short of CPU time, so the connection says nothing about the present
 */
export type ResponseResult = 'served' | 'abandoned' | 'dropped' | 'stale';

const tlsHandshakeRecord = 22;
const carriageReturn = 13;
const httpVersions = ['HTTP/1.1', 'HTTP/2.0'].map((version) => new TextEncoder().encode(version));

/** Clients of TLS and of HTTP from 1.1 on always get a response, and do not half-close while they wait. */
function awaitsResponse(firstBytes: Uint8Array): boolean {
  if (firstBytes[0] === tlsHandshakeRecord) return true;
  const lineEnd = firstBytes.indexOf(carriageReturn);
  return httpVersions.some((version) =>
    version.every((byte, index) => firstBytes[lineEnd - version.length + index] === byte),
  );
}

/**
 * Finds out whether the client of a new connection is served. That a backend accepts the connection proves
 * nothing, because the kernel also accepts connections for a frozen process.
 */
export class ResponseWatch {
  readonly #timers: Timers;
  #onSettled: ((result: ResponseResult, waitedMs: number) => void) | undefined;
  #timer: Timer;
  #waitedMs = 0;
  #awaitsResponse = false;
  #leftAtMs: number | undefined;

  /** `onSettled` is called exactly once, at the latest by `onClosed`. */
  constructor(timers: Timers, onSettled: (result: ResponseResult, waitedMs: number) => void) {
    this.#timers = timers;
    this.#onSettled = onSettled;
    // A client that sends nothing waits for nothing. A proxy that has not run for a while handles its timers
    // first, so the second timer lets it read a request that has arrived meanwhile.
    this.#timer = timers.setTimeout(() => {
      this.#timer = timers.setTimeout(() => this.#settle('served'), checkEveryMs / 2);
    }, checkEveryMs / 2);
  }

  onRequest(firstBytes: Uint8Array): void {
    this.#timer.cancel();
    if (this.#onSettled === undefined) return;
    this.#awaitsResponse = awaitsResponse(firstBytes);
    this.#scheduleCheck();
  }

  /** The backend has sent bytes. */
  onResponse(): void {
    if (this.#awaitsResponse) this.onClosed();
    else this.#settle('served');
  }

  onBackendLeft({ isReset }: { readonly isReset: boolean }): void {
    if (this.#leftAtMs === undefined && (isReset || this.#awaitsResponse)) this.#settle('dropped');
    else this.onResponse();
  }

  onClientLeft(): void {
    if (this.#waitedMs > 0 || this.#awaitsResponse) this.#leftAtMs ??= this.#waitedMs;
  }

  onClosed(): void {
    if (this.#leftAtMs === undefined) this.#settle('served');
    else this.#settle(this.#leftAtMs > 0 ? 'abandoned' : 'stale');
  }

  #scheduleCheck(): void {
    this.#timer = this.#timers.setTimeout(() => {
      this.#waitedMs += checkEveryMs;
      const limitMs = this.#leftAtMs === undefined ? waitMsMax : this.#leftAtMs + graceMs;
      if (this.#waitedMs > limitMs) this.onClosed();
      else this.#scheduleCheck();
    }, checkEveryMs);
  }

  #settle(result: ResponseResult): void {
    const onSettled = this.#onSettled;
    this.#onSettled = undefined;
    this.#timer.cancel();
    onSettled?.(result, this.#waitedMs);
  }
}
