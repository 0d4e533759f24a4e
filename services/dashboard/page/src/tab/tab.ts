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
  /** Forgets the inputs at and after this time. The page loads again, and is paused at that time. */
  rewind(toMs: number): Promise<void>;
  /** The page loads again, with a new cluster. */
  startOver(): void;
}

/** Set before the first render if the cluster runs in this tab. */
export const tab = signal<Tab | undefined>(undefined);
