// Turns a usage response into the charts of the Usage view, with markers for incidents and rollouts.

import type { Rollout } from '@kubelab/history/changes';
import type { IncidentSummary } from '@kubelab/history/incidents';
import { type MetricName, metricNames, type Unit, type UsageResponse } from '@kubelab/history/usage';
import type { Period, UsageViewState } from './view-state.js';

/** At most this many incidents and this many rollouts are marked, preferring the latest. */
const marksMax = 50;

export interface Line {
  /**
   * The index of the line's series in the response. It decides the colour, which is the same in all charts.
   */
  readonly seriesIndex: number;
  readonly label: string;
  readonly values: readonly (number | null)[];
}

export interface Chart {
  readonly metric: MetricName;
  readonly lines: readonly Line[];
}

export interface ChartMarker {
  readonly kind: 'incident' | 'rollout';
  readonly fromMs: number;
  readonly toMs: number;
  readonly text: string;
  readonly href: string;
}

export function labelsOf({ series }: UsageResponse): string[] {
  const hasSeveralNamespaces = new Set(series.map(({ namespace }) => namespace)).size > 1;
  return series.map(({ name, namespace }) => (hasSeveralNamespaces ? `${namespace}/${name}` : name));
}

/** Returns a chart for each metric that a series has. */
export function buildCharts(
  response: UsageResponse,
  { scope, by }: Pick<UsageViewState, 'scope' | 'by'>,
): Chart[] {
  const labels = labelsOf(response);
  return metricNames.flatMap((metric) => {
    const lines = response.series.flatMap(({ curves }, seriesIndex): Line[] => {
      const values = curves[metric];
      return values === undefined ? [] : [{ seriesIndex, label: labels[seriesIndex] ?? '', values }];
    });
    // A chart of the pod count is useless when each series is a single pod.
    const countsSinglePods = metric === 'pods' && scope === 'pods' && by === 'pod';
    return lines.length === 0 || countsSinglePods ? [] : [{ metric, lines }];
  });
}

/** Returns the lines that have a value at this point, the highest first. */
export function valuesAt({ lines }: Chart, point: number): { readonly line: Line; readonly value: number }[] {
  const values = lines.flatMap((line) => {
    const value = line.values[point] ?? undefined;
    return value === undefined ? [] : [{ line, value }];
  });
  return values.sort((a, b) => b.value - a.value);
}

/**
 * Returns the indexes of samples with no neighbouring sample. A line cannot show these samples, so they are
 * drawn as dots.
 */
export function isolatedPoints(values: readonly (number | null)[]): number[] {
  const hasValue = (point: number) => typeof values[point] === 'number';
  return [...values.keys()].filter(
    (point) => hasValue(point) && !hasValue(point - 1) && !hasValue(point + 1),
  );
}

/** Returns the marks within the period. An incident's mark extends until the cluster has recovered. */
export function buildMarks(
  incidents: readonly IncidentSummary[],
  rollouts: readonly Rollout[],
  { sinceMs, untilMs }: Period,
): ChartMarker[] {
  const keepVisible = (marks: readonly ChartMarker[]) =>
    marks.filter(({ fromMs, toMs }) => toMs >= sinceMs && fromMs <= untilMs).slice(-marksMax);
  const toIncidentMark = ({
    id,
    title,
    state,
    startMs,
    recoveredMs,
    lastMs,
  }: IncidentSummary): ChartMarker => ({
    kind: 'incident',
    fromMs: startMs,
    toMs: recoveredMs ?? (state === 'ongoing' ? Math.max(startMs, untilMs) : lastMs),
    text: `Incident ${id}: ${title}`,
    href: `#/incidents/${id}`,
  });
  const toRolloutMark = ({ timeMs, kind, namespace, name, revision }: Rollout): ChartMarker => ({
    kind: 'rollout',
    fromMs: timeMs,
    toMs: timeMs,
    text: `Rollout of ${kind} ${namespace}/${name}`,
    href: `#/history?${new URLSearchParams({ ns: namespace, at: String(revision), until: String(Math.ceil(timeMs)) })}`,
  });
  return [...keepVisible(incidents.map(toIncidentMark)), ...keepVisible(rollouts.map(toRolloutMark))].sort(
    (a, b) => a.fromMs - b.fromMs,
  );
}

const formatThreeDigits = (value: number) => String(Number(value.toPrecision(3)));

function formatBytes(value: number): string {
  const unitNames = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.max(
    0,
    unitNames.findLastIndex((_, index) => Math.abs(value) >= 1_024 ** index),
  );
  return `${formatThreeDigits(value / 1_024 ** power)} ${unitNames[power]}`;
}

const formatterByUnit: Readonly<Record<Unit, (value: number) => string>> = {
  // As in Kubernetes, `m` is a thousandth of a core.
  cores: (value) =>
    Math.abs(value) >= 1 || value === 0 ? formatThreeDigits(value) : `${formatThreeDigits(value * 1_000)}m`,
  bytes: formatBytes,
  bytesPerSecond: (value) => `${formatBytes(value)}/s`,
  seconds: (value) =>
    value >= 1 ? `${formatThreeDigits(value)} s` : `${formatThreeDigits(value * 1_000)} ms`,
  perSecond: (value) => `${formatThreeDigits(value)}/s`,
  count: (value) => (value >= 100 ? String(Math.round(value)) : formatThreeDigits(value)),
};

export function valueText(unit: Unit, value: number): string {
  return formatterByUnit[unit](value);
}
