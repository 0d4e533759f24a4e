import type { RaftElectionTimer } from '@kubelab/telemetry/recording';

/** Enough for twenty minutes of five reports a second. */
const reportsMax = 6_000;
/** A report older than this is ignored, because the member may have been paused. */
const reportAgeMsMax = 1_500;

interface Report {
  readonly atMs: number;
  readonly timer: RaftElectionTimer | undefined;
}

/**
 * Stores the election timer values that one etcd member has reported, and interpolates the timer between
 * reports.
 */
export class ElectionTimers {
  readonly #reports: Report[] = [];

  add(atMs: number, timer: RaftElectionTimer | undefined): void {
    if (timer === undefined && this.#reports.at(-1)?.timer === undefined) return;
    this.#reports.push({ atMs, timer });
    if (this.#reports.length > reportsMax) this.#reports.shift();
  }

  /**
   * Estimates the timer at `atMs` by counting down from the previous report. If the next report shows that
   * the timer had already been reset by then, that report is used instead. Returns undefined if the member
   * has no timer at that time or there is no recent report.
   */
  timerAt(atMs: number): RaftElectionTimer | undefined {
    const index = this.#reports.findLastIndex((report) => report.atMs <= atMs);
    const [previousReport, nextReport] = [this.#reports[index], this.#reports[index + 1]];
    if (previousReport?.timer === undefined || atMs - previousReport.atMs > reportAgeMsMax) return undefined;
    const wasReset =
      nextReport?.timer !== undefined &&
      nextReport.atMs - (nextReport.timer.timeoutMs - nextReport.timer.leftMs) <= atMs;
    const [reportedAtMs, { timeoutMs, leftMs }] = wasReset
      ? [nextReport.atMs, nextReport.timer]
      : [previousReport.atMs, previousReport.timer];
    return { timeoutMs, leftMs: Math.max(0, leftMs - (atMs - reportedAtMs)) };
  }
}
