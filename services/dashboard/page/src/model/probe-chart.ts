import { isMeasured, type ProbeGap } from '@kubelab/chaos/probe-log';
import type { ProbeSecond } from '@kubelab/chaos/service-probe';
import type { IncidentSummary } from '@kubelab/history/incidents';

export const chartSeconds = 60;
const chartMs = chartSeconds * 1_000;
const tickEveryMs = 15_000;
const latencyScaleMinMs = 10;

/** Horizontal positions are percentages of the chart's width. */
interface Extent {
  readonly x: number;
  readonly width: number;
}

export interface ProbeChart {
  /** `failedShare` and `latencyShare` are from 0 to 1. A second without a success has no latency. */
  readonly bars: readonly (Extent & {
    readonly second: ProbeSecond;
    readonly failedShare: number;
    readonly latencyShare: number | undefined;
  })[];
  readonly gaps: readonly Extent[];
  /** From each failure to its recovery. */
  readonly marks: readonly (Extent & { readonly incident: IncidentSummary })[];
  readonly ticks: readonly { readonly x: number; readonly timeMs: number }[];
  readonly latencyScaleMs: number;
}

/** Lays out the minute before `endMs`. The chart fills from the left until it has a whole minute. */
export function layOutProbeChart(input: {
  readonly seconds: readonly ProbeSecond[];
  readonly gaps: readonly ProbeGap[];
  readonly incidents: readonly IncidentSummary[];
  readonly endMs: number;
}): ProbeChart {
  const { endMs } = input;
  const startMs = Math.max(endMs - chartMs, input.seconds[0]?.fromMs ?? endMs);
  const xOf = (timeMs: number) => (100 * (Math.min(Math.max(timeMs, startMs), endMs) - startMs)) / chartMs;
  const extentOf = (fromMs: number, toMs: number) => ({ x: xOf(fromMs), width: xOf(toMs) - xOf(fromMs) });
  const seconds = input.seconds.filter((second) => isMeasured(second) && second.toMs > startMs);
  const latencyScaleMs = Math.max(latencyScaleMinMs, ...seconds.map(({ latency }) => latency?.maxMs ?? 0));
  const firstTickMs = Math.ceil(startMs / tickEveryMs) * tickEveryMs;
  return {
    latencyScaleMs,
    ticks: Array.from({ length: chartMs / tickEveryMs }, (_, index) => firstTickMs + index * tickEveryMs)
      .filter((timeMs) => timeMs <= endMs && seconds.length > 0)
      .map((timeMs) => ({ timeMs, x: xOf(timeMs) })),
    bars: seconds.map((second) => ({
      second,
      failedShare: second.failed / (second.failed + second.succeeded),
      latencyShare: second.latency ? second.latency.maxMs / latencyScaleMs : undefined,
      ...extentOf(second.fromMs, second.toMs),
    })),
    gaps: input.gaps.filter(({ toMs }) => toMs > startMs).map(({ fromMs, toMs }) => extentOf(fromMs, toMs)),
    marks: input.incidents.flatMap((incident) => {
      const toMs = incident.state === 'ongoing' ? endMs : (incident.recoveredMs ?? incident.startMs);
      const isVisible = Math.max(toMs, incident.startMs) >= startMs && seconds.length > 0;
      return isVisible ? { incident, ...extentOf(incident.startMs, Math.max(toMs, incident.startMs)) } : [];
    }),
  };
}
