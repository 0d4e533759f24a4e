import type { Subject, Tracer } from '@kubelab/telemetry';

/**
 * A shorter wait is ordinary latency, unless the apiserver has just lost its connection to an etcd member.
 */
const stallMinMs = 300;
const stallAfterDisconnectMinMs = 25;

/**
 * Tracks stalls: periods in which all of this apiserver's etcd reads (or writes) hang or fail. The start and
 * end of each stall are recorded in the incident timeline.
 */
export class StallTracker {
  readonly #tracer: Tracer;
  readonly #subject: Subject<'api'>;
  readonly #operation: 'writes' | 'reads';
  /** When the first request after the last success began. */
  waitingSinceMs: number | undefined;
  lastSuccessAtMs: number;
  /** The meter's checks during the current wait. Unlike time, they stop while the process is paused. */
  waitedChecks = 0;
  #thresholdMs = stallMinMs;
  #isStalled = true;

  /**
   * Starts in the stalled state, without recording `api.stalled`, so that the first success after startup is
   * recorded.
   */
  constructor(tracer: Tracer, instance: string, operation: 'writes' | 'reads') {
    this.#tracer = tracer;
    this.#subject = `api/${instance}/${operation}`;
    this.#operation = operation;
    this.lastSuccessAtMs = tracer.nowMs();
    this.waitingSinceMs = this.lastSuccessAtMs;
  }

  /** Whether a probe is needed to detect the end of the stall. */
  get needsProbe(): boolean {
    return this.#isStalled || this.#thresholdMs === stallAfterDisconnectMinMs;
  }

  /** Starts the wait, unless an earlier request is already waiting. */
  onRequestStart(atMs: number): void {
    this.waitingSinceMs = Math.min(this.waitingSinceMs ?? atMs, Math.max(atMs, this.lastSuccessAtMs));
  }

  /** Lowers the stall threshold after the connection to an etcd member was lost. */
  onDisconnect(nowMs: number): void {
    this.onRequestStart(nowMs);
    this.#thresholdMs = stallAfterDisconnectMinMs;
  }

  /**
   * Records the start of a stall once the wait reaches the threshold. Returns whether a stall is in progress.
   */
  recordIfStalled(nowMs: number): boolean {
    if (this.#isStalled) return true;
    if (this.waitingSinceMs === undefined || nowMs - this.waitingSinceMs < this.#thresholdMs) return false;
    this.#isStalled = true;
    this.#tracer.recordStep({
      kind: 'api.stalled',
      subject: this.#subject,
      text: `completes no ${this.#operation}`,
      timeMs: this.waitingSinceMs,
      earliestMs: this.lastSuccessAtMs,
    });
    return true;
  }

  onSuccess(nowMs: number): void {
    if (this.recordIfStalled(nowMs)) {
      const text = `completes ${this.#operation} again`;
      this.#tracer.recordStep({ kind: 'api.served', subject: this.#subject, text, timeMs: nowMs });
    }
    this.#isStalled = false;
    this.#thresholdMs = stallMinMs;
    this.waitingSinceMs = undefined;
    this.waitedChecks = 0;
    this.lastSuccessAtMs = nowMs;
  }
}
