import type { Telemetry } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';

/**
 * Shorter tick intervals for components whose stalls block clients, so that those stalls are timed more
 * precisely. Other components tick less often, because each tick wakes the process.
 */
const tickMsByComponent: Readonly<Record<string, number>> = {
  apiserver: 500,
  endpoint: 500,
  'load-balancer': 500,
  'etcd-raft': 1_000,
};
const tickDefaultMs = 2_000;
/** A timer tick that is delayed by more than this indicates a stall. */
const stallThresholdMs = 400;
/** Without a stall, a shortage of CPU time is recorded at most this often. */
const shortageReportIntervalMs = 10_000;

/** How long the main thread has run so far, and how long it has waited for a free CPU. */
export type CpuTimesReader = () => {
  readonly ranMs: number;
  readonly waitedMs: number;
  /** The container's limit in CPUs, and how long any limit has throttled it so far. */
  readonly cpuLimit?: number | undefined;
  readonly throttledMs?: number;
};

export interface StallWatch {
  /** Whether the process has recently had to wait for a CPU of the machine, and has not been paused since. */
  isShortOfCpu(): boolean;
  /** Whether a CPU limit has recently throttled the process, and still applies. */
  isThrottled(): boolean;
  cancel(): void;
}

/**
 * Detects from delayed timer ticks when this process was paused or starved of CPU time, and records each
 * stall for incident reports.
 */
export function watchProcessStalls(
  { clock, timers }: Pick<World, 'clock' | 'timers'>,
  { tracer, component, instance }: Telemetry,
  readCpuTimes: CpuTimesReader = () => ({ ranMs: 0, waitedMs: 0 }),
): StallWatch {
  const subject = `component/${instance}` as const;
  // The API endpoint reports kube-proxy as its component.
  const tickMs =
    tickMsByComponent[instance.startsWith('endpoint-') ? 'endpoint' : component] ?? tickDefaultMs;
  const takeSample = () => ({ atMs: clock.monotonicMs(), ...readCpuTimes() });
  let previousSample = takeSample();
  let shortageReportedAtMs = Number.NEGATIVE_INFINITY;
  let reportedLimit: number | undefined;
  let throttling: { readonly atMs: number; readonly cpuLimit: number } | undefined;
  let timer: Timer;
  const tick = () => {
    const sample = takeSample();
    const elapsedMs = sample.atMs - previousSample.atMs;
    const throttledMs = (sample.throttledMs ?? 0) - (previousSample.throttledMs ?? 0);
    // If the limit has changed meanwhile, the lower one did the throttling.
    const limits = [sample, previousSample].flatMap((entry) => entry.cpuLimit ?? []);
    const cpuLimit = throttledMs > elapsedMs / 2 && limits.length > 0 ? Math.min(...limits) : undefined;
    if (cpuLimit !== undefined) throttling = { atMs: sample.atMs, cpuLimit };
    // Depending on the kernel, the time in the run queue may not include throttling.
    const waitedMs = Math.max(
      sample.waitedMs - previousSample.waitedMs,
      cpuLimit === undefined ? 0 : throttledMs,
    );
    // This is the part of the tick's delay in which the process neither ran nor waited for a CPU, so it was
    // paused or blocked.
    const unexplainedMs = elapsedMs - tickMs - waitedMs - (sample.ranMs - previousSample.ranMs);
    previousSample = sample;
    timer = timers.setTimeout(tick, tickMs);
    const untilMs = tracer.nowMs();
    const earliestMs = untilMs - elapsedMs;
    if (unexplainedMs > Math.max(stallThresholdMs, waitedMs)) {
      // The stall began between the previous tick and the time when this tick was due. `timeMs` is the
      // midpoint.
      const times = { earliestMs, timeMs: earliestMs + tickMs / 2, latestMs: earliestMs + tickMs, untilMs };
      const text = 'stops running: it is paused, or blocked by its machine';
      tracer.recordStep({ kind: 'component.stalled', subject, text, ...times });
      shortageReportedAtMs = Number.NEGATIVE_INFINITY;
      return;
    }
    const shouldReport =
      cpuLimit !== reportedLimit ||
      elapsedMs - tickMs > stallThresholdMs ||
      sample.atMs - shortageReportedAtMs > shortageReportIntervalMs;
    if (waitedMs < Math.max(stallThresholdMs, elapsedMs / 2) || !shouldReport) return;
    shortageReportedAtMs = sample.atMs;
    reportedLimit = cpuLimit;
    const waitText = `${(Math.min(waitedMs, elapsedMs) / 1_000).toFixed(1)} of ${(elapsedMs / 1_000).toFixed(1)} s`;
    const reason =
      cpuLimit === undefined
        ? 'the machine is short of CPU time'
        : `its container is limited to ${cpuLimit} CPUs`;
    const text = `waits ${waitText} for a CPU: ${reason}`;
    tracer.recordStep({ kind: 'machine.overloaded', subject, text, timeMs: earliestMs, untilMs, cpuLimit });
  };
  timer = timers.setTimeout(tick, tickMs);
  return {
    isShortOfCpu: () =>
      reportedLimit === undefined &&
      clock.monotonicMs() - shortageReportedAtMs < 2 * shortageReportIntervalMs,
    isThrottled: () =>
      throttling !== undefined &&
      clock.monotonicMs() - throttling.atMs < shortageReportIntervalMs &&
      (readCpuTimes().cpuLimit ?? Number.POSITIVE_INFINITY) <= throttling.cpuLimit,
    cancel: () => timer.cancel(),
  };
}
