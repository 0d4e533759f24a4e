import type { ProbeSecond } from '@kubelab/chaos/service-probe';
import type { ServiceResponse } from '@kubelab/component/service-request';
import type { Observation } from '@kubelab/telemetry/connections';

const failureKinds = new Map([
  ['ECONNREFUSED', 'refused'],
  ['ECONNRESET', 'reset'],
  ['EPIPE', 'reset'],
  ['ETIMEDOUT', 'timeout'],
  ['EHOSTUNREACH', 'unreachable'],
  ['ENETUNREACH', 'unreachable'],
  // Docker's DNS does not know a container that is stopped or disconnected.
  ['EAI_AGAIN', 'unreachable'],
  ['ENOTFOUND', 'unreachable'],
]);

/** A request whose result is known. */
export interface Measurement extends ServiceResponse {
  readonly sentMs: number;
  readonly doneMs: number;
}

export const hasFailed = ({ failure }: ServiceResponse): boolean => typeof failure === 'string';

/** `measurements` are in the order in which they were sent. */
export function summarizeSecond(
  header: Pick<ProbeSecond, 'fromMs' | 'toMs' | 'route' | 'protocol' | 'unmeasured'>,
  measurements: readonly Measurement[],
): ProbeSecond {
  const failures = measurements.filter(hasFailed);
  const successes = measurements.filter((measurement) => !hasFailed(measurement));
  const latencies = successes
    .map(({ latencyMs, sentMs, doneMs }) => Math.round((latencyMs ?? doneMs - sentMs) * 10) / 10)
    .sort((a, b) => a - b);
  const [medianMs, maxMs] = [latencies[Math.floor(latencies.length / 2)], latencies.at(-1)];
  const finalSuccesses = measurements.slice(measurements.findLastIndex(hasFailed) + 1);
  return {
    ...header,
    succeeded: successes.length,
    failed: failures.length,
    failures: countEach(failures.map(({ failure = '' }) => failureKinds.get(failure) ?? failure)),
    pods: countEach(successes.flatMap(({ pod }) => pod ?? [])),
    ...(medianMs !== undefined && maxMs !== undefined && { latency: { medianMs, maxMs } }),
    ...(failures.length > 0 && { failedFromMs: failures[0]?.sentMs, failedToMs: failures.at(-1)?.sentMs }),
    ...(finalSuccesses.length > 0 && { servedMs: Math.min(...finalSuccesses.map(({ doneMs }) => doneMs)) }),
  };
}

/**
 * Returns a second's evidence for incident reports. A success proves availability only at the time of its
 * response, and a failure lasts until `servedAgainMs`.
 */
export function observationsOf(
  target: Pick<Observation, 'service' | 'port'>,
  measurements: readonly Measurement[],
  servedAgainMs: number,
): Observation[] {
  const responseTimes = measurements.filter((item) => !hasFailed(item)).map(({ doneMs }) => doneMs);
  const failures = measurements.filter(hasFailed);
  const empty = { ...target, method: 'client', succeeded: 0, failed: 0 } as const;
  const observations: Observation[] = [];
  if (responseTimes.length > 0) {
    const period = { fromMs: Math.min(...responseTimes), toMs: Math.max(...responseTimes) };
    observations.push({ ...empty, ...period, succeeded: responseTimes.length });
  }
  if (failures[0] !== undefined)
    observations.push({ ...empty, fromMs: failures[0].sentMs, toMs: servedAgainMs, failed: failures.length });
  return observations;
}

function countEach(names: readonly string[]): Record<string, number> {
  const counts = new Map<string, number>();
  for (const name of names.toSorted()) counts.set(name, (counts.get(name) ?? 0) + 1);
  return Object.fromEntries(counts);
}
