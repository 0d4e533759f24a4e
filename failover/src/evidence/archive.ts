import { isSetupError, type Session } from '../session.js';
import { collectEvidence } from './collect.js';
import type { Evidence } from './contract.js';
import { describeFailure } from './observe.js';
import { Recorder } from './recorder.js';

/**
 * The wait before evidence is collected, because components send their records to the history service only
 * about once a second.
 */
export const historyDelayMs = 2_000;

/**
 * Holds the evidence (pod states, Events and logs) of each failed case of a failover test, for the diagnosis
 * and the report.
 */
export class EvidenceArchive {
  /** Keyed by the name of the evidence folder in the report. */
  readonly entries = new Map<string, Evidence>();

  /**
   * Records cluster changes while `work` runs. Saves them only if `hasFailed` returns true for the result, or
   * after a setup error.
   */
  async record<T>(
    session: Session,
    folderName: string,
    work: (recorder: Recorder) => Promise<T>,
    hasFailed: (result: T) => boolean = () => false,
  ): Promise<T> {
    const recorder = new Recorder(session);
    let shouldSave = false;
    try {
      const result = await work(recorder);
      shouldSave = hasFailed(result);
      return result;
    } catch (error) {
      shouldSave = isSetupError(error);
      throw error;
    } finally {
      await recorder.stop();
      if (shouldSave) await this.#save(session, folderName, recorder);
    }
  }

  async #save(session: Session, folderName: string, recorder: Recorder): Promise<void> {
    try {
      await session.host.world.timers.sleep(historyDelayMs, session.signal);
      this.entries.set(folderName, await collectEvidence(session, recorder));
    } catch (error) {
      // After Ctrl-C, the finished test case is still reported, without its evidence.
      if (!session.signal.aborted)
        session.warn(`The evidence of ${folderName} could not be collected: ${describeFailure(error)}`);
    }
  }
}
