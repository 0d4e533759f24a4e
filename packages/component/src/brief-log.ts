import { formatLogLine } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

/** Warnings are normal during startup, so they are printed only if startup takes longer than this. */
const stuckAfterMs = 120_000;
/** A message is not repeated within this time. */
const repeatIntervalMs = 60_000;
/** The cache of printed messages is cleared when it reaches this size. */
const messagesMax = 256;

/**
 * Returns a log sink for a terminal that many components share. It prints errors as one line of text each,
 * and warnings only while the component's start is stuck. The full log is still sent to the history service
 * (history-0).
 */
export function createBriefLog(
  { clock, timers }: Pick<World, 'clock' | 'timers'>,
  { isReady, print }: { isReady(): boolean; print(text: string): void },
): { write(line: string): void } {
  const startedAtMs = clock.monotonicMs();
  const printedAtMs = new Map<string, number>();
  let wasReady = false;
  const readinessPoll = timers.setInterval(() => {
    wasReady = isReady();
    if (wasReady) readinessPoll.cancel();
  }, 1_000);
  return {
    write: (line) => {
      const nowMs = clock.monotonicMs();
      const isStuck = !wasReady && nowMs - startedAtMs > stuckAfterMs;
      if (!line.startsWith('{"level":"error"') && !(isStuck && line.startsWith('{"level":"warn"'))) return;
      const { error, ...fields } = JSON.parse(line);
      if (nowMs - (printedAtMs.get(fields.msg) ?? Number.NEGATIVE_INFINITY) < repeatIntervalMs) return;
      if (printedAtMs.size >= messagesMax) printedAtMs.clear();
      printedAtMs.set(fields.msg, nowMs);
      const msg = error === undefined ? fields.msg : `${fields.msg}: ${error.message ?? error}`;
      print(formatLogLine(JSON.stringify({ ...fields, msg }), { colour: false }));
    },
  };
}
