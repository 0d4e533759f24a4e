import { limits } from '@kubelab/wire';
import type { RecordStep } from './downtime.js';
import { fallbackCause } from './model/fallback-causes.js';

/**
 * Records the periods in which the history service (history-0) cannot reach any other component. Such a
 * period counts as a failure of history-0, not of the other components.
 */
export class IsolationRecorder {
  readonly #instance: string;
  readonly #recordStep: RecordStep;
  #isRecorded = false;

  constructor(instance: string, recordStep: RecordStep) {
    this.#instance = instance;
    this.#recordStep = recordStep;
  }

  /** `lostAtMs` is the time of the first ping that got no response. */
  begin(lostAtMs: number): void {
    if (this.#isRecorded) return;
    this.#isRecorded = true;
    const subject = `component/${this.#instance}` as const;
    void this.#recordStep(this.#instance, {
      kind: 'component.silent',
      subject,
      text: 'cannot reach any other component, so it is probably disconnected from the network',
      causes: [fallbackCause('failure', subject)],
      timeMs: lostAtMs,
      earliestMs: lostAtMs - limits.pingAfterMs,
      inferred: true,
    });
  }

  /** Call it whenever a connection to a component opens. */
  end(): void {
    if (!this.#isRecorded) return;
    this.#isRecorded = false;
    const subject = `component/${this.#instance}` as const;
    void this.#recordStep(this.#instance, {
      kind: 'component.answering',
      subject,
      text: 'reaches other components again',
      causes: [fallbackCause('component.silent', subject)],
    });
  }
}
