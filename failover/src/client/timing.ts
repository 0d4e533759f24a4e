/**
 * Chooses the rate and the timeout of a built-in probe from a calibration, which the probe runs before the
 * first fault (images/kubelab/probe/calibration.mjs).
 */
import { humanDuration } from '@kubelab/chaos';
import type { ClientSpec, TimingChoice } from '../contract.js';
import type { ProbeTiming } from '../scope/contract.js';
import type { ClientLog } from './log.js';
import { stallThresholdMs } from './metrics.js';

/** Operations per second. */
export const rateRange = { min: 0.1, max: 200 };
export const defaultRate = 20;
export const pendingRequestsMax = 1_000;
/**
 * Pods that start on the same machine can delay a healthy response by a second. The maximum lets the last
 * request finish within the client's grace period.
 */
export const autoTimeoutMs = { min: 2_000, max: 20_000 };
/** The loss of one of two replicas then leaves the other one half idle. */
const capacityShare = 1 / 4;
const timeoutPerLatency = 5;
/** The share of operations that may hang until their timeout before the probe skips further ones. */
const pendingShare = 3 / 4;

export type Calibration = Pick<ProbeTiming, 'latencyMs' | 'throughput' | 'isSaturated'>;

/** Returns undefined until the probe has finished its calibration. */
export function readCalibration({ lines, operations }: ClientLog): Calibration | undefined {
  const end = lines.find((line) => /^\S+ calibrated\b/.test(line));
  if (end === undefined) return undefined;
  const successes = operations.filter(({ outcome }) => outcome === 'ok');
  const bursts = lines.flatMap((line) => {
    const [size, succeeded = 0, ms = 0] =
      /^\S+ burst (\d+) (\d+) (\S+)$/.exec(line)?.slice(1).map(Number) ?? [];
    return succeeded > 0 ? { size, succeeded, ms: Math.max(ms, 0.1) } : [];
  });
  const singlesMs = bursts.flatMap(({ size, ms }) => (size === 1 ? ms : [])).sort((a, b) => a - b);
  const latencyMs = Math.ceil(singlesMs[(singlesMs.length - 1) >> 1] ?? successes[0]?.latencyMs ?? 0) || 1;
  // A rate limit lets a burst through at full speed, so only the total counts.
  if (operations.some(({ error }) => error?.status === 429)) {
    const elapsedMs = (operations.at(-1)?.timeMs ?? 0) - (successes[0]?.timeMs ?? 0);
    return {
      latencyMs,
      throughput: (1_000 * successes.length) / Math.max(1_000, elapsedMs),
      isSaturated: true,
    };
  }
  const throughput = Math.max(
    1_000 / latencyMs,
    ...bursts.map(({ succeeded, ms }) => (1_000 * succeeded) / ms),
  );
  return { latencyMs, throughput, isSaturated: end.endsWith('saturated') };
}

export function chooseTiming(choice: TimingChoice, calibration: Calibration, entryCount = 1): ProbeTiming {
  const safeTimeoutMs = 1_000 * Math.ceil((timeoutPerLatency * calibration.latencyMs) / 1_000);
  const timeoutMs = choice.timeoutMs === 'auto' ? clamp(safeTimeoutMs, autoTimeoutMs) : choice.timeoutMs;
  const rate = choice.rate === 'auto' ? safeRate(calibration.throughput) : choice.rate;
  const timing = { ...calibration, throughput: roundDown(calibration.throughput), rate, timeoutMs };
  if (!isAutomatic(choice) && rate >= 1) return { ...timing, stallMs: stallThresholdMs };
  return {
    ...timing,
    // The next success is due one interval later, and its request may be slower than the last one.
    stallMs: Math.max(stallThresholdMs, Math.round(1_000 / rate + timeoutMs / 2)),
    pendingMax: clamp(Math.ceil((pendingShare * rate * timeoutMs) / 1_000), {
      min: 4,
      max: Math.floor(pendingRequestsMax / entryCount),
    }),
  };
}

export function isAutomatic({ rate, timeoutMs }: TimingChoice): boolean {
  return rate === 'auto' || timeoutMs === 'auto';
}

export function safeRate(throughput: number): number {
  return clamp(roundDown(capacityShare * throughput), { min: rateRange.min, max: defaultRate });
}

/** Unless the calibration saturated the application, its throughput is only a lower bound. */
export function exceedsCapacity({ rate, throughput, isSaturated }: ProbeTiming): boolean {
  return rate > (isSaturated ? throughput / 2 : throughput);
}

/** Overrides settings of a built-in probe (images/kubelab/probe/contract.mjs). */
export function withProbeSettings(client: ClientSpec, settings: object): ClientSpec {
  const { template } = client;
  const containers = (template.spec?.containers ?? []).map(({ args = [], ...container }) => ({
    ...container,
    args: [probeArgument({ ...JSON.parse(args[0] ?? ''), ...settings }), ...args.slice(1)],
  }));
  return { ...client, template: { ...template, spec: { ...template.spec, containers } } };
}

export function withTiming(client: ClientSpec, timing: ProbeTiming | undefined): ClientSpec {
  if (timing === undefined) return client;
  const { rate, timeoutMs, pendingMax, stallMs } = timing;
  return { ...withProbeSettings(client, { rate, timeoutMs, pendingMax }), stallMs };
}

/** Escapes `$`, because the kubelet would expand $(NAME) and $$ in an argument. */
export function probeArgument(settings: object): string {
  return JSON.stringify(settings).replaceAll('$', '\\u0024');
}

/** Returns whole sentences. */
export function describeTiming(timing: ProbeTiming): string {
  const { rate, timeoutMs, stallMs, latencyMs, throughput, isSaturated } = timing;
  const stall = stallMs > stallThresholdMs ? ` A stall is ${humanDuration(stallMs)} without a success.` : '';
  const capacity = isSaturated ? `, and the application served at most ${throughput} per second` : '';
  return `${rate} per second, with a timeout of ${humanDuration(timeoutMs)}. A single request took ${humanDuration(latencyMs)}${capacity}.${stall}`;
}

/** To a whole number, or to a tenth below 3. */
function roundDown(value: number): number {
  return value < 3 ? Math.floor(10 * value) / 10 : Math.floor(value);
}

function clamp(value: number, { min, max }: Record<'min' | 'max', number>): number {
  return Math.min(max, Math.max(min, value));
}
