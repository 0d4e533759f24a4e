import { pluralize } from '@kubelab/world/helpers';
import type { IncidentImpact, Interval, OutageInterval, StateInterval } from './availability.js';
import { classNames, element, type Markup } from './incident-markup.js';
import { barLabelWidthsPx } from './incident-styles.js';
import {
  formatTimeSpan,
  impactText,
  offsetText,
  outageText,
  recoveryLabel,
  settingText,
  waitText,
} from './incident-text.js';
import type { Incident, IncidentStep } from './incidents.js';
import { classifyWait, componentKindOf, isFailure, type TimelineRow, type Wait } from './timeline.js';
import { type TimeScale, timeScale } from './timeline-scale.js';
import type { TimelineLinks } from './timeline-sequence.js';

/**
 * The minimum bar widths for a label, as fractions of the axis. `duration` fits the wait's duration, and
 * `both` also fits the setting's default in Kubernetes.
 */
const barWidthMin = { duration: 0.07, both: 0.22 };
/** A generous average for the font of a bar's label. */
const characterWidthPx = 6.2;

const percent = (fraction: number) => `${(fraction * 100).toFixed(2)}%`;
const withoutParenthetical = (text: string) => text.replace(/ \(.*\)$/, '');
const rangeStyle = (from: number, to: number) => `left:${percent(from)};width:${percent(to - from)}`;

/**
 * Renders the horizontal time chart of an incident report. It has tracks for the availability of the API and
 * of Services, for each timeout setting that caused a wait, and for each kind of component that acted. A step
 * is one timeline entry, and `isMain` marks the chain of causes from the failure to the recovery.
 */
export function axisMarkup(incident: Incident, rows: readonly TimelineRow[], links: TimelineLinks): Markup {
  // A wait that took longer than its timeout explains gets no bar.
  const waits = rows.flatMap(({ wait }) =>
    wait === undefined || classifyWait(wait) === 'longer' ? [] : wait,
  );
  const scale = timeScale(incident, waits);
  const settings = [...new Set(waits.map(({ setting }) => setting))];
  const waitTracks = settings.map((setting) => {
    const settingRows = rows.filter(({ wait }) => wait?.setting === setting && waits.includes(wait));
    return renderTrack(
      element('code', { title: setting }, withoutParenthetical(setting)),
      waitBars(settingRows, scale, links),
    );
  });
  const rowNumberByStep = new Map(
    rows.flatMap((row) => [row.step, ...row.folded].map((step) => [step, row.step.number])),
  );
  const renderStepMark = (step: IncidentStep) =>
    element('a', {
      class: classNames('report-mark', { 'is-main': step.isMain, 'is-failure': isFailure(step) }),
      style: `left:${percent(scale.positionOf(step.timeMs))}`,
      href: links.step(rowNumberByStep.get(step) ?? step.number),
      title: `${offsetText(step.timeMs - incident.startMs)} ${step.instance} ${step.text}`,
      tabindex: -1,
    });
  const componentKinds = [...new Set(incident.steps.map(({ instance }) => componentKindOf(instance)))];
  const componentTracks = componentKinds.map((componentKind) => {
    const steps = incident.steps.filter(({ instance }) => componentKindOf(instance) === componentKind);
    return renderTrack(element('span', {}, componentKind), steps.map(renderStepMark), componentKind);
  });
  const chart = element(
    'div',
    { class: 'report-axis' },
    element('h2', {}, 'Time'),
    renderBackground(incident, scale),
    ...availabilityTracks(incident, scale),
    ...waitTracks,
    ...componentTracks,
    ...overlapTracks(incident, scale),
  );
  return element('section', { class: 'report-card' }, chart, renderLegend(chart));
}

/** The meaning of each shape, by its class. */
const legendLabels = {
  'report-band': 'no outage seen',
  'is-out': 'outage',
  'is-partly': 'partial outage',
  'is-unknown': 'unknown, or another incident',
  'report-bar': 'waiting for a timer',
  'report-mark': 'step',
  'report-outage': 'failure not yet repaired',
  'report-cut': 'compressed time',
};

/** Explains the shapes that the chart contains. */
function renderLegend(chart: Markup): Markup {
  const classesIn = (markup: Markup): string[] =>
    typeof markup === 'string'
      ? []
      : [...String(markup.attributes.class).split(' '), ...markup.children.flatMap(classesIn)];
  const usedClasses = new Set(classesIn(chart));
  const entries = Object.entries(legendLabels)
    .filter(([shape]) => usedClasses.has(shape))
    .map(([shape, text]) => element('span', {}, element('i', { 'data-shape': shape }), text));
  return element('p', { class: 'report-key' }, ...entries);
}

function overlapTracks({ overlapping = [] }: Incident, scale: TimeScale): Markup[] {
  return overlapping
    .filter(({ fromMs }) => scale.positionOf(fromMs) < 1)
    .map((other) => {
      const attributes = {
        class: 'report-gap is-unknown',
        style: intervalStyle(other, scale),
        title: other.title,
      };
      return renderTrack(element('span', { class: 'report-other' }, `Incident ${other.id}`), [
        element('span', attributes, barLabel(other.title)),
      ]);
    });
}

/** The styles hide the label if its bar is narrower than `data-width`. */
function barLabel(text: string): Markup {
  const widthPx = barLabelWidthsPx.find((width) => width >= text.length * characterWidthPx);
  return element('span', { 'data-width': widthPx ?? barLabelWidthsPx.at(-1) }, text);
}

const intervalStyle = ({ fromMs, toMs }: Interval, scale: TimeScale) =>
  rangeStyle(scale.positionOf(fromMs), toMs === undefined ? 1 : scale.positionOf(toMs));

const toSegments = (intervals: readonly OutageInterval[], label: string, tone: string): BandSegment[] =>
  intervals.map((interval) => ({ interval, label, tone }));

/**
 * Draws a band for the API's writes, its reads, and each affected Service. Outages of other incidents are
 * grey.
 */
function availabilityTracks({ effect, overlapping = [] }: Incident, scale: TimeScale): Markup[] {
  if (effect.isUnknown) return [];
  const tooltip = impactText(effect);
  const renderLayeredBand = (name: string, title: string, ...layers: BandSegment[][]) =>
    renderBand({ name, title }, layers.flat(), scale);
  const unmeasuredSegments = toSegments(effect.unmeasured, 'unknown', 'unknown');
  const isVisible = ({ fromMs, toMs }: Interval) =>
    scale.positionOf(fromMs) < 1 && (toMs === undefined || scale.positionOf(toMs) > 0);
  const otherOutages = (outagesOf: (other: IncidentImpact) => readonly Interval[]) =>
    overlapping.flatMap(({ id, effect: other }) =>
      toSegments(outagesOf(other).filter(isVisible), `incident ${id}`, 'unknown'),
    );
  const intervalsInState = (state: StateInterval['state']) => (name: string) =>
    effect.timelines
      .flatMap(({ target, intervals }) => (target === name ? intervals : []))
      .filter((interval) => interval.state === state && isVisible(interval));
  const unobservedIntervals = intervalsInState('not-observed');
  const drawnTargets = ['api', ...effect.services.map(({ service }) => `service/${service}`)];
  const otherDownTargets = [...new Set(effect.timelines.map(({ target }) => target))].filter(
    (target) => !drawnTargets.includes(target) && intervalsInState('down')(target).length > 0,
  );
  const partialOutages = effect.servers.flatMap((stall) =>
    toSegments([stall], `${stall.server} stalled`, 'partly'),
  );
  const failedRequests = intervalsInState('down')('api').filter(({ evidence }) =>
    evidence.includes('requests'),
  );
  // The counts and the slow requests do not tell reads from writes, so they have a band of their own.
  const degradedSegments = [
    ...toSegments(effect.slow ?? [], 'slow', 'partly'),
    ...toSegments(failedRequests, 'errors', 'partly').map((segment) => ({ ...segment, hidesLength: true })),
  ];
  const requestBand = renderLayeredBand(
    'All API requests',
    tooltip,
    unmeasuredSegments,
    degradedSegments,
    toSegments(effect.noWrites, 'writes stalled', 'partly'),
  );
  return [
    renderLayeredBand(
      'Writes to the API',
      tooltip,
      unmeasuredSegments,
      otherOutages(({ noWrites }) => noWrites),
      partialOutages,
      toSegments(effect.noWrites, 'stalled', 'out'),
    ),
    renderLayeredBand(
      'Reads from the API',
      tooltip,
      unmeasuredSegments,
      otherOutages(({ noReads }) => noReads),
      toSegments(effect.noReads, 'stalled', 'out'),
    ),
    ...(degradedSegments.length > 0 ? [requestBand] : []),
    ...otherDownTargets.map((target) =>
      renderLayeredBand(
        target.replace('service/', 'Service '),
        tooltip,
        toSegments(unobservedIntervals(target), 'unknown', 'unknown'),
        // These outages are cut off at the ends of the incident, so only their own report has their length.
        intervalsInState('down')(target).map((interval) => ({
          interval,
          ...(interval.isPartial ? { label: 'degraded', tone: 'partly' } : { label: 'down', tone: 'out' }),
          hidesLength: true,
        })),
      ),
    ),
    ...effect.services.map(({ service, failed, down, degraded }) =>
      renderLayeredBand(
        `Service ${service}`,
        `${service}: ${failed === 0 ? 'an unknown number of connections' : `at least ${pluralize(failed, 'connection')}`} failed`,
        otherOutages(({ services }) =>
          services.flatMap((other) => (other.service === service ? [...other.failing, ...other.noPod] : [])),
        ),
        toSegments(unobservedIntervals(`service/${service}`), 'unknown', 'unknown'),
        toSegments(degraded, 'degraded', 'partly'),
        toSegments(down, 'down', 'out'),
      ),
    ),
  ];
}

interface BandSegment {
  readonly interval: OutageInterval;
  readonly label: string;
  /** The suffix of the CSS class: `out` (outage), `partly` (partial outage) or `unknown`. */
  readonly tone: string;
  readonly hidesLength?: boolean;
}

/**
 * Renders one availability band. Later segments are drawn on top, and a partly covered segment has a tooltip
 * but no label.
 */
function renderBand(
  { name, title }: Record<'name' | 'title', string>,
  segments: readonly BandSegment[],
  scale: TimeScale,
): Markup {
  const startsBeforeEnd = (a: Interval, b: Interval) => b.toMs === undefined || a.fromMs < b.toMs;
  const shapes = segments.map(({ interval, label, tone, hidesLength }, index) => {
    const text =
      interval.toMs === undefined || hidesLength || tone === 'unknown'
        ? label
        : `${label} for ${outageText([interval])}`;
    const isCovered = segments
      .slice(index + 1)
      .some(
        (other) => startsBeforeEnd(interval, other.interval) && startsBeforeEnd(other.interval, interval),
      );
    return element(
      'span',
      { class: `report-gap is-${tone}`, style: intervalStyle(interval, scale), title: text },
      isCovered ? undefined : barLabel(text),
    );
  });
  return element(
    'div',
    { class: 'report-track report-band' },
    element('span', { title }, name),
    element('div', {}, ...shapes),
  );
}

function renderTrack(label: Markup, shapes: readonly Markup[], componentKind?: string): Markup {
  return element(
    'div',
    { class: 'report-track', 'data-family': componentKind },
    label,
    element('div', {}, ...shapes),
  );
}

/**
 * Renders a bar for each wait. Overlapping waits, such as those of several pods, share one bar, which shows
 * the wait on the main causal chain if there is one.
 */
function waitBars(rows: readonly TimelineRow[], scale: TimeScale, links: TimelineLinks): Markup[] {
  const drawnWaits: Wait[] = [];
  // The label of a narrow bar is drawn beside it, and must not cover another bar.
  const isCrowded = (currentWait: Wait) =>
    rows.some(
      ({ wait }) =>
        wait !== undefined && (wait.fromMs >= currentWait.toMs || wait.toMs <= currentWait.fromMs),
    );
  return rows
    .toSorted((a, b) => Number(b.step.isMain) - Number(a.step.isMain))
    .flatMap(({ step, wait }) => {
      if (
        wait === undefined ||
        drawnWaits.some(({ fromMs, toMs }) => fromMs < wait.toMs && wait.fromMs < toMs)
      )
        return [];
      drawnWaits.push(wait);
      const [from, to] = [scale.positionOf(wait.fromMs), scale.positionOf(wait.toMs)];
      const duration = formatTimeSpan(wait.toMs - wait.fromMs);
      const isNarrow = to - from < barWidthMin.duration;
      const attributes = {
        class: classNames('report-bar', {
          'is-main': step.isMain,
          'is-narrow': isNarrow,
          'is-late': from > 0.5,
        }),
        style: rangeStyle(from, to),
        href: links.step(step.number),
        title: `${waitText(wait)} ${wait.setting} ${settingText(wait)}`,
      };
      const label = isNarrow && isCrowded(wait) ? undefined : element('b', {}, duration);
      const kubernetesDefault =
        to - from < barWidthMin.both ? undefined : ` · Kubernetes: ${withoutParenthetical(wait.kubernetes)}`;
      return [element('a', attributes, label, kubernetesDefault)];
    });
}

/**
 * Renders the chart's background: the shaded period from failure to repair, the compressed periods, the ticks
 * and the recovery marker.
 */
function renderBackground(incident: Incident, scale: TimeScale): Markup {
  const { startMs, recoveredMs, state, repairedMs } = incident;
  const recoveryPosition =
    recoveredMs === undefined ? Number(state === 'ongoing') : scale.positionOf(recoveredMs);
  const outageAttributes = {
    class: 'report-outage',
    style: intervalStyle({ fromMs: startMs, toMs: repairedMs }, scale),
  };
  const recoveryAttributes = {
    class: classNames('report-flag', { 'is-late': recoveryPosition > 0.5 }),
    style: `left:${percent(recoveryPosition)}`,
  };
  return element(
    'div',
    { class: 'report-scale' },
    element('div', outageAttributes),
    ...scale.cuts.map(({ from, to, ms }) =>
      element('div', {
        class: 'report-cut',
        style: rangeStyle(from, to),
        title: `${formatTimeSpan(ms)}, drawn shorter`,
      }),
    ),
    ...scale.ticks.map(({ at, text }) =>
      element('div', { class: 'report-tick', style: `left:${percent(at)}` }, element('span', {}, text)),
    ),
    recoveredMs === undefined
      ? undefined
      : element('div', recoveryAttributes, element('span', {}, recoveryLabel(incident))),
  );
}
