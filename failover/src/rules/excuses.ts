/** Removes an observer's excused errors and stalls, so that the usual rules judge the rest. */
import { ClientLog, type Operation } from '../client/log.js';
import { computeClientMetrics, stallThresholdMs } from '../client/metrics.js';
import type { ClientMetrics, Excuse, Period } from '../contract.js';

const fillerIntervalMs = 250;

function isExcused(
  { timeMs, message }: Pick<Operation, 'timeMs' | 'message'>,
  excuses: readonly Excuse[],
): boolean {
  return excuses.some(
    ({ fromMs, toMs, coversRefusals }) =>
      timeMs >= fromMs && timeMs <= toMs && (coversRefusals || !isRefusal(message)),
  );
}

/** A message with an HTTP status relays the error of another tier. */
function isRefusal(message: string): boolean {
  return /refused|unreach|no route/i.test(message) && !/(^|\s)5\d\d\b(?! ?ms)/.test(message);
}

/** Turns excused errors into successes, and fills excused stalls with successes. */
export function applyExcuses(
  operations: readonly Operation[],
  excuses: readonly Excuse[],
  endMs: number,
): readonly Operation[] {
  if (excuses.length === 0) return operations;
  const successAt = (timeMs: number): Operation => ({
    timeMs,
    outcome: 'ok',
    latencyMs: undefined,
    message: '',
  });
  return operations.flatMap((operation, index) => {
    const { timeMs, outcome, latencyMs = 0 } = operation;
    const isDisturbed = outcome !== 'ok' || latencyMs > stallThresholdMs;
    const judged = isDisturbed && isExcused(operation, excuses) ? successAt(timeMs) : operation;
    const silenceMs = (operations[index + 1]?.timeMs ?? endMs) - timeMs;
    if (silenceMs <= stallThresholdMs) return judged;
    const fillers = Array.from({ length: Math.floor(silenceMs / fillerIntervalMs) }, (_, step) =>
      successAt(timeMs + (step + 1) * fillerIntervalMs),
    );
    return [judged, ...fillers.filter((filler) => isExcused(filler, excuses))];
  });
}

/** The metrics to which the limits apply. Excused errors do not dilute the error rate. */
export function excuseMetrics(
  metrics: ClientMetrics,
  {
    operations,
    faults,
    endMs,
    excuses = [],
  }: {
    operations: readonly Operation[];
    faults: readonly Period[];
    endMs: number;
    excuses?: readonly Excuse[] | undefined;
  },
): ClientMetrics {
  if (excuses.length === 0) return metrics;
  const log = new ClientLog();
  for (const operation of applyExcuses(operations, excuses, endMs)) log.operations.push(operation);
  const { failed, unknown, outageMs, latencyP99Ms, recoveryMs } = computeClientMetrics(log, faults, endMs);
  const total = failed + unknown + metrics.succeeded;
  return {
    ...metrics,
    outageMs,
    latencyP99Ms,
    errorRate: total === 0 ? null : (failed + unknown) / total,
    recoveryMs: metrics.recoveryMs === null ? null : recoveryMs,
  };
}
