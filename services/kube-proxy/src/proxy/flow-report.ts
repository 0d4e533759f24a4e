import type { CountedOutcome, HopTrace } from '@kubelab/telemetry/connections';
import type { Timer, Timers } from '@kubelab/world';
import type { Backend } from '../rules/endpoints.js';

/** Many protocols never respond, so a flow has succeeded if nothing has refused it for this long. */
const assumeSuccessAfterMs = 900;

/** Counts and records the beginning of a UDP flow: until its first response, or until it is refused. */
export class FlowReport {
  readonly #timer: Timer;
  #onSettled: ((outcome: CountedOutcome) => void) | undefined;
  /** Undefined once the flow is reported. */
  trace: HopTrace | undefined;
  /** The backend that gets the datagrams. */
  backend: Backend | undefined;
  /** Whether the proxy switched from a failing backend, or avoided one. */
  isRetried = false;

  constructor(timers: Timers, trace: HopTrace | undefined, onSettled: (outcome: CountedOutcome) => void) {
    this.trace = trace;
    this.#onSettled = onSettled;
    this.#timer = timers.setTimeout(() => this.unanswered(), assumeSuccessAfterMs);
  }

  /** The wait for a response is over, or the flow is closed. */
  unanswered(): void {
    this.settle('succeeded', 'no answer');
  }

  /** A partition has dropped a datagram or its response. */
  partitioned(): void {
    if (this.backend !== undefined) this.trace?.tried(this.backend, 'partitioned');
    this.settle('failed');
  }

  /** Only the first call counts. */
  settle(outcome: CountedOutcome, remark = ''): void {
    if (this.#onSettled === undefined) return;
    this.#timer.cancel();
    this.#onSettled(outcome === 'succeeded' && this.isRetried ? 'retried' : outcome);
    this.#onSettled = undefined;
    if (outcome === 'succeeded' && this.backend !== undefined) {
      this.trace?.tried(this.backend, 'connected');
      this.trace?.end('ok', remark);
    } else this.trace?.giveUp();
    this.trace = undefined;
  }
}
