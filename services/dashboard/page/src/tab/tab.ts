import { type ReadonlySignal, signal } from '@preact/signals';
import type { InputMark, Phase, ShellEvent, TabCalls, TimeState } from './contract.js';

export interface Tab extends TabCalls {
  readonly phase: ReadonlySignal<Phase>;
  /** Changes at least once a second, and before a call that affects it resolves. */
  readonly time: ReadonlySignal<TimeState>;
  readonly inputs: ReadonlySignal<readonly InputMark[]>;
  /** Reports the transcript so far, then new events, until the returned function is called. */
  followShell(listener: (event: ShellEvent) => void): () => void;
  /** Returns the URL of this moment and view. It opens paused. */
  link(): Promise<string>;
  /** Forgets the inputs at and after this time. The cluster is then paused at that time. */
  rewind(toMs: number): Promise<void>;
  /** The page loads again, with a new cluster. */
  startOver(): void;
}

/** Set before the first render if the cluster runs in this tab. */
export const tab = signal<Tab | undefined>(undefined);

const rewinds = new EventTarget();

/**
 * A rewind closes all views and sockets. Modules that keep other cluster state clear it in
 * `reset`.
 */
export function onRewind(reset: () => void): void {
  rewinds.addEventListener('rewind', reset);
}

export function announceRewind(): void {
  rewinds.dispatchEvent(new Event('rewind'));
}
