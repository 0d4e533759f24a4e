/**
 * Draws the SVG chart of the failover test report: one observer's operations and latency over time, with
 * the faults shaded.
 */
import { humanDuration } from '@kubelab/chaos';
import { element, type Markup } from '@kubelab/history/incident-markup';
import type { Bucket, CaseResult, Period } from '../contract.js';

const plot = { left: 60, width: 1_020, top: 22, bottom: 222 };
/** In SVG units: `base` is the y coordinate from which the panel's bars rise. */
const operationsPanel = { base: 122, height: 96 };
const latencyPanel = { base: plot.bottom, height: 66 };
const tickIntervalsSeconds = [1, 2, 5, 10, 30, 60, 300, 1_800];
const ticksMax = 12;

type TimeScale = (timeMs: number) => number;

export function chartMarkup({
  timeline,
  faults,
}: Pick<CaseResult, 'timeline' | 'faults'>): Markup | undefined {
  const [firstBucket] = timeline;
  if (firstBucket === undefined) return undefined;
  const span = { fromMs: firstBucket.fromMs, toMs: (timeline.at(-1) ?? firstBucket).toMs };
  const timeToX: TimeScale = (timeMs) =>
    plot.left + (plot.width * (timeMs - span.fromMs)) / (span.toMs - span.fromMs);
  const chart = element(
    'svg',
    { viewBox: '0 0 1100 246', role: 'img', 'aria-label': 'Operations and latency over time' },
    ...faults.map((fault) =>
      drawBar('fault', timeToX, fault, {
        base: plot.bottom,
        height: plot.bottom - plot.top,
        title: fault.text,
      }),
    ),
    ...drawOperationBars(timeline, timeToX, firstBucket.toMs - firstBucket.fromMs),
    ...drawLatencyBars(timeline, timeToX),
    ...drawTimeAxis(span, faults[0]?.fromMs ?? span.fromMs, timeToX),
  );
  const legend = Object.entries({
    ok: 'succeeded',
    error: 'failed or unknown',
    latency: 'latency',
    fault: 'fault',
  });
  return element(
    'figure',
    {},
    chart,
    element(
      'figcaption',
      {},
      ...legend.map(([name, text]) => element('span', { class: `chart-${name}` }, text)),
    ),
  );
}

function drawOperationBars(timeline: readonly Bucket[], timeToX: TimeScale, bucketMs: number): Markup[] {
  const countMax = Math.max(1, ...timeline.map(({ succeeded, errors }) => succeeded + errors));
  const { base } = operationsPanel;
  const heightPerOperation = operationsPanel.height / countMax;
  const bars = timeline.flatMap((bucket) => {
    const { succeeded, errors } = bucket;
    return [
      drawBar('ok', timeToX, bucket, {
        base,
        height: succeeded * heightPerOperation,
        title: `${succeeded} succeeded`,
      }),
      drawBar('error', timeToX, bucket, {
        base: base - succeeded * heightPerOperation,
        height: errors * heightPerOperation,
        title: `${errors} failed or unknown`,
      }),
    ];
  });
  return [
    ...bars,
    ...drawFrame(operationsPanel, {
      name: 'Operations per second',
      maximum: String(Math.round((countMax * 1_000) / bucketMs)),
    }),
  ];
}

function drawLatencyBars(timeline: readonly Bucket[], timeToX: TimeScale): Markup[] {
  if (timeline.every(({ latencyMaxMs }) => latencyMaxMs === null))
    return drawFrame(latencyPanel, { name: 'No latency was reported', maximum: '' });
  const slowestMs = Math.max(1, ...timeline.map(({ latencyMaxMs }) => latencyMaxMs ?? 0));
  const bars = timeline.map((bucket) => {
    const ms = bucket.latencyMaxMs ?? 0;
    return drawBar('latency', timeToX, bucket, {
      base: latencyPanel.base,
      height: (latencyPanel.height * ms) / slowestMs,
      title: humanDuration(ms),
    });
  });
  return [
    ...bars,
    ...drawFrame(latencyPanel, { name: 'Slowest successful operation', maximum: humanDuration(slowestMs) }),
  ];
}

function drawBar(
  name: string,
  timeToX: TimeScale,
  { fromMs, toMs }: Period,
  { base, height, title }: { base: number; height: number; title: string },
): Markup {
  if (height === 0) return '';
  const visibleHeight = Math.max(height, 1.5);
  const width = Math.max(2, timeToX(toMs) - timeToX(fromMs) - 1);
  const box = {
    x: timeToX(fromMs).toFixed(1),
    y: (base - visibleHeight).toFixed(1),
    width: width.toFixed(1),
    height: visibleHeight.toFixed(1),
  };
  return element('rect', { class: `chart-${name}`, ...box }, element('title', {}, title));
}

function drawFrame(
  { base, height }: typeof latencyPanel,
  { name, maximum }: Record<'name' | 'maximum', string>,
): Markup[] {
  return [
    element('line', { x1: plot.left, x2: plot.left + plot.width, y1: base, y2: base }),
    element('text', { x: plot.left, y: base - height - 10 }, name),
    element('text', { x: plot.left - 6, y: base - height + 8, 'text-anchor': 'end' }, maximum),
    element('text', { x: plot.left - 6, y: base, 'text-anchor': 'end' }, '0'),
  ];
}

function drawTimeAxis({ fromMs, toMs }: Period, originMs: number, timeToX: TimeScale): Markup[] {
  const stepMs =
    1_000 * (tickIntervalsSeconds.find((seconds) => seconds * 1_000 * ticksMax >= toMs - fromMs) ?? 3_600);
  const ticks: Markup[] = [];
  for (let ms = Math.ceil((fromMs - originMs) / stepMs) * stepMs; originMs + ms <= toMs; ms += stepMs) {
    ticks.push(
      element(
        'text',
        { x: timeToX(originMs + ms).toFixed(1), y: plot.bottom + 18, 'text-anchor': 'middle' },
        `${ms / 1_000} s`,
      ),
    );
  }
  return ticks;
}
