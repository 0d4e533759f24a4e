import { isSetupError, type Session } from '../session.js';
import { collectEvidence } from './collect.js';
import type { Evidence } from './contract.js';
import { Recorder } from './recorder.js';

/** Components pass their records to history-0 about once a second. */
export const historyDelayMs = 2_000;

/** The evidence of everything that failed in a test. */
export class EvidenceArchive {
  /** By the name of its folder. */
  readonly entries = new Map<string, Evidence>();

  /** Records during `work`. Saves the evidence if the result `hasFailed`, or after a setup error. */
  async record<T>(
    session: Session,
    name: string,
    work: () => Promise<T>,
    hasFailed: (result: T) => boolean = () => false,
  ): Promise<T> {
    const recorder = new Recorder(session);
    let shouldSave = false;
    try {
      const result = await work();
      shouldSave = hasFailed(result);
      return result;
    } catch (error) {
      shouldSave = isSetupError(error);
      throw error;
    } finally {
      await recorder.stop();
      if (shouldSave) await this.#save(session, name, recorder);
    }
  }

  async #save(session: Session, name: string, recorder: Recorder): Promise<void> {
    try {
      await session.host.world.timers.sleep(historyDelayMs, session.signal);
      this.entries.set(name, await collectEvidence(session, recorder));
    } catch (error) {
      // After Ctrl-C, the finished row is still reported, without its evidence.
      if (!session.signal.aborted) throw error;
    }
  }
}
