import { type ReadonlySignal, signal } from '@preact/signals';
import type { BrowserClusterCalls, Phase, RecordedUserAction, ShellEvent, TimeState } from './contract.js';
import type { SavedRun } from './saved-runs.js';

/** Changes the run that this tab shows. */
export interface RunChoices {
  /** Asks first if the current run has inputs. That run stays saved. */
  startNewRun(): Promise<void>;
  /** Asks like startNewRun(). */
  resumeRun(run: SavedRun): Promise<void>;
  /** Deletes the current run, and starts a new one. The caller has asked the user. */
  startOver(): void;
}

export interface ShareLink {
  /** Replays the cluster to the current time and opens the current view, paused. */
  readonly url: string;
  /** The labels of the inputs that write or declare a Secret. If there are any, ask before showing `url`. */
  readonly secretInputs: readonly string[];
}

/** The dashboard's handle on a simulated cluster that runs inside this browser tab. */
export interface BrowserCluster extends BrowserClusterCalls, RunChoices {
  readonly phase: ReadonlySignal<Phase>;
  /** Updated at least once a second. Calls such as pause() resolve only after this signal reflects them. */
  readonly time: ReadonlySignal<TimeState>;
  readonly inputs: ReadonlySignal<readonly RecordedUserAction[]>;
  /** Reports the transcript so far, then new events, until the returned function is called. */
  followShell(listener: (event: ShellEvent) => void): () => void;
  createShareLink(): Promise<ShareLink>;
  /** Rewinds the cluster to `toMs` and pauses it. Discards the user's inputs at and after that time. */
  rewind(toMs: number): Promise<void>;
}

/** Set before the first render if the cluster runs in this tab. */
export const browserCluster = signal<BrowserCluster | undefined>(undefined);

const rewindEvents = new EventTarget();

/**
 * A rewind, or a change to another run, closes all views and sockets. Modules that keep other cluster state
 * clear it in `reset`.
 */
export function onClusterRewind(reset: () => void): void {
  rewindEvents.addEventListener('rewind', reset);
}

export function announceRewind(): void {
  rewindEvents.dispatchEvent(new Event('rewind'));
}
