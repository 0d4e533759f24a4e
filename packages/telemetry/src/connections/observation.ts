import type { Journal } from '../journal.js';

/**
 * The successes and failures that one observer counted for a Service port during a short period. The history
 * service derives availability from these records. A period without a record is "not observed", so never
 * report an idle connection as a success.
 */
export interface Observation {
  /** `NAMESPACE/NAME` */
  readonly service: string;
  /** The name of the Service port. Empty or absent if the port has no name, or is not known. */
  readonly port?: string | undefined;
  /**
   * - `sockets`: the kernel's socket table. A connection succeeds if its client receives data in the period.
   *   It fails if it is retransmitting, or its SYN is unanswered.
   * - `client`: operations of a test client. While these operations fail, successful connections do not make
   *   the Service count as available.
   */
  readonly method: 'sockets' | 'client';
  /** Milliseconds since the epoch. Keep periods within a few seconds, and report an outage while it lasts. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly succeeded: number;
  readonly failed: number;
  /** The part of `failed` that counts client operations that were still waiting for a response. */
  readonly stalled?: number | undefined;
  /** The part of the period that had failures. Default: all of it. A stall may begin before `fromMs`. */
  readonly failedFromMs?: number | undefined;
  readonly failedToMs?: number | undefined;
}

/** Sends an observation to the history service, through the journal's `connections` queue. */
export function recordObservation(journal: Journal, observation: Observation): void {
  if (journal.isEnabled) journal.add('connections', JSON.stringify(observation));
}
