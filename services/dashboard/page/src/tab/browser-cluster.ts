import { type ReadonlySignal, signal } from '@preact/signals';
import type { BrowserClusterCalls, Phase, RecordedUserAction, ShellEvent, TimeState } from './contract.js';

/** The dashboard's handle on a simulated cluster that runs inside this browser tab. */
export interface BrowserCluster extends BrowserClusterCalls {
  readonly phase: ReadonlySignal<Phase>;
  /** Updated at least once a second. Calls such as pause() resolve only after this signal reflects them. */
  readonly time: ReadonlySignal<TimeState>;
  readonly inputs: ReadonlySignal<readonly RecordedUserAction[]>;
  /** Reports the transcript so far, then new events, until the returned function is called. */
  followShell(listener: (event: ShellEvent) => void): () => void;
  /**
   * Returns a shareable URL that replays the cluster to the current time and opens the current view, paused.
   */
  createShareLink(): Promise<string>;
  /** Rewinds the cluster to `toMs` and pauses it. Discards the user's inputs at and after that time. */
  rewind(toMs: number): Promise<void>;
  /** Reloads the page with a new cluster. */
  startOver(): void;
}

/** Set before the first render if the cluster runs in this tab. */
export const browserCluster = signal<BrowserCluster | undefined>(undefined);

const rewindEvents = new EventTarget();

/**
 * A rewind closes all views and sockets. Modules that keep other cluster state clear it in
 * `reset`.
 */
export function onClusterRewind(reset: () => void): void {
  rewindEvents.addEventListener('rewind', reset);
}

export function announceRewind(): void {
  rewindEvents.dispatchEvent(new Event('rewind'));
}
