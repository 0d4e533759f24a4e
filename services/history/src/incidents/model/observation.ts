import type { Step, Subject } from '@kubelab/telemetry';

/**
 * history-0's view of a component at `timeMs`. It is stored among the steps, and never retracted. It
 * repeats the loss that it follows, so it keeps its meaning when older records have expired. Examples:
 *
 *   a kill                       cut: absent, connected
 *   a pause                      silent: unanswered (running), connected, sameProcess
 *   a disconnect                 silent: unanswered (disconnected), connected, sameProcess
 *   a restart between attempts   cut: connected, newProcess
 */
export interface Observation extends Pick<Step, 'containerState' | 'machine'> {
  readonly kind: 'component.observed';
  readonly subject: Subject<'component'>;
  /** The observed component. */
  readonly instance: string;
  readonly timeMs: number;
  /** Shown in the timeline if this observation begins or ends a period. The model does not interpret it. */
  readonly text: string;
  /**
   * - `absent`: a connection was refused, or the component's container or machine has stopped
   * - `unreachable`: a connection attempt failed for another reason
   * - `unanswered`: no new connection has opened within the time limit
   * - `connected`: a connection has opened. Only this result has no `loss`
   * - `sameProcess`, `newProcess`: the new connection leads to the same process as before, or to another
   */
  readonly result: 'absent' | 'unreachable' | 'unanswered' | 'connected' | 'sameProcess' | 'newProcess';
  readonly loss?: Loss | undefined;
  /** Only in the observation that a new process of history-0 makes of its predecessor. */
  readonly restart?: Restart | undefined;
}

interface Restart {
  readonly atMs: number;
  /** False if the previous process may have been stopped by `kubelab down`. */
  readonly isUnplanned: boolean;
  /** The components that were running before the downtime, and the number of all components. */
  readonly running: readonly string[];
  readonly componentCount: number;
}

/** How and when history-0 lost its connection to a component. */
export interface Loss {
  /**
   * `cut`: it closed abruptly. `leaving`: the component announced its shutdown. `silent`: a ping timed out.
   * `unwatched`: history-0 itself was down or isolated, and the times only bound the loss.
   */
  readonly how: 'cut' | 'leaving' | 'silent' | 'unwatched';
  readonly connectedAtMs?: number | undefined;
  /** The component was alive at this time. */
  readonly earliestMs: number;
  /** When the next ping was due, but no later than `latestMs`. */
  readonly timeMs: number;
  /** When the connection closed, or when a slow history-0 has sent the unanswered ping at the latest. */
  readonly latestMs: number;
}
