import type { StoredObject } from '../storage/stored-object.js';

/** A change as one watch sees it. For a deletion, `stored` is the last state. */
export interface WatchChange {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly stored: StoredObject;
  readonly revision: number;
  readonly trace: string | undefined;
}

/** Delivers the events of one watch to its client. */
export interface WatchSink {
  send(change: WatchChange): void;
  /** Ends the watch after sending `finalEvent`, if given. */
  finish(finalEvent: Uint8Array | undefined): void;
  /** Ends the watch with 410. */
  expire(): void;
}

/**
 * Sits between the cache and a WatchSink, so that injected faults can act on open watches. The gate
 * preserves the order of all calls, and forwards them immediately if no fault is active.
 */
export interface WatchGate {
  sendChange(change: WatchChange): void;
  /** Calls `send` after all earlier changes have been sent. The bookmark may also be dropped. */
  sendBookmark(send: () => void): void;
  /** Ends the watch. `finalEvent` is sent only if all earlier changes have been sent. */
  end(finalEvent: Uint8Array | undefined): void;
  /** Called when the watch has ended. Idempotent. */
  close(): void;
}
