import type { ExtendedCase } from '../contract.js';
import type { Recorder } from '../evidence/recorder.js';
import type { Round } from '../run/round.js';
import type { Call } from '../scope/contract.js';
import type { Release } from './release.js';

export interface ExtendedTools {
  readonly changes: Pick<Recorder, 'pods' | 'endpoints' | 'events' | 'isTruncated'>;
  readonly calls: readonly Call[];
  /** Set in an upgrade or rollback row. */
  readonly release: Release | undefined;
}

/** The only round of an extended row. */
export interface ExtendedRound extends ExtendedCase, ExtendedTools, Pick<Round, 'session' | 'findings'> {
  readonly clientNode: string;
  /** Waits for the application and all observers. Rejects with TestFailure. */
  awaitRecovery(): Promise<void>;
}

/** Runs a fault, and adds its period to the findings, also if it fails. */
export async function recordPeriod(
  { session, findings }: ExtendedRound,
  fault: Omit<Round['period'], 'fromMs' | 'toMs'>,
  run: (period: Round['period']) => Promise<void>,
): Promise<void> {
  const { clock } = session.host.world;
  const period = { ...fault, fromMs: clock.nowMs(), toMs: clock.nowMs() };
  session.progress(fault.text);
  try {
    await run(period);
  } finally {
    findings.faults.push({ ...period, toMs: clock.nowMs() });
  }
}
