import type { Effect, Interval, StateInterval } from './availability.js';
import type { Incident, IncidentStep } from './incidents.js';
import { familyOf, fitOf, isFailure, type StoryRow, type Wait } from './story.js';
import { classes, element, type Markup } from './story-markup.js';
import { type TimeScale, timeScale } from './story-scale.js';
import type { StoryLinks } from './story-sequence.js';
import { counted, offsetText, recoveryLabel, settingText, spanText, waitText } from './story-words.js';

/** Minimum width of a bar, as a share of the axis, to show its duration, or also Kubernetes' default. */
const barWidthMin = { duration: 0.07, both: 0.22 };

const percent = (share: number) => `${(share * 100).toFixed(2)}%`;
const withoutRemarks = (text: string) => text.replace(/ \(.*\)$/, '');
const between = (from: number, to: number) => `left:${percent(from)};width:${percent(to - from)}`;

/** Draws the incident from left to right: what clients got, each setting that caused a wait, each actor. */
export function axisMarkup(incident: Incident, rows: readonly StoryRow[], links: StoryLinks): Markup {
  const waits = rows.flatMap(({ wait }) => (wait === undefined || fitOf(wait) === 'longer' ? [] : wait));
  const scale = timeScale(incident, waits);
  const settings = [...new Set(waits.map(({ setting }) => setting))];
  const waitLines = settings.map((setting) => {
    const own = rows.filter(({ wait }) => wait?.setting === setting && waits.includes(wait));
    return line(element('code', { title: setting }, withoutRemarks(setting)), bars(own, scale, links));
  });
  const rowOf = new Map(
    rows.flatMap((row) => [row.step, ...row.folded].map((step) => [step, row.step.number])),
  );
  const mark = (step: IncidentStep) =>
    element('a', {
      class: classes('story-mark', { 'is-main': step.isMain, 'is-failure': isFailure(step) }),
      style: `left:${percent(scale.at(step.timeMs))}`,
      href: links.step(rowOf.get(step) ?? step.number),
      title: `${offsetText(step.timeMs - incident.startMs)} ${step.instance} ${step.text}`,
      tabindex: -1,
    });
  const families = [...new Set(incident.steps.map(({ instance }) => familyOf(instance)))];
  const actorLines = families.map((family) => {
    const steps = incident.steps.filter(({ instance }) => familyOf(instance) === family);
    return line(element('span', {}, family), steps.map(mark), family);
  });
  return element(
    'section',
    { class: 'story-card story-axis' },
    element('h2', {}, 'Time'),
    background(incident, scale),
    ...effectLines(incident, scale),
    ...waitLines,
    ...actorLines,
  );
}

const placed = ({ fromMs, toMs }: Interval, scale: TimeScale) =>
  between(scale.at(fromMs), toMs === undefined ? 1 : scale.at(toMs));

/** Draws a band for the API's writes, its reads, and each affected Service. Outages of others are grey. */
function effectLines({ effect, overlapping = [] }: Incident, scale: TimeScale): Markup[] {
  if (effect === undefined) return [];
  const gaps = (intervals: readonly Interval[], what: string, tone: string) =>
    intervals.map((interval) => gap(interval, scale, { what, tone }));
  const unmeasured = gaps(effect.unmeasured, 'not observed', 'unknown');
  const isVisible = ({ fromMs, toMs }: Interval) =>
    scale.at(fromMs) < 1 && (toMs === undefined || scale.at(toMs) > 0);
  const foreign = (outagesOf: (other: Effect) => readonly Interval[]) =>
    overlapping.flatMap(({ id, effect: other }) =>
      gaps(other === undefined ? [] : outagesOf(other).filter(isVisible), `incident ${id}`, 'unknown'),
    );
  const { timelines = [] } = effect;
  const inState = (wanted: StateInterval['state']) => (name: string) =>
    timelines
      .flatMap(({ target, intervals }) => (target === name ? intervals : []))
      .filter((interval) => interval.state === wanted && isVisible(interval));
  const unobserved = inState('not-observed');
  const drawn = ['api', ...effect.services.map(({ service }) => `service/${service}`)];
  const others = [...new Set(timelines.map(({ target }) => target))].filter(
    (target) => !drawn.includes(target) && inState('down')(target).length > 0,
  );
  const partly = effect.servers.flatMap((stall) => gaps([stall], `${stall.server} stalled`, 'partly'));
  return [
    band(
      'Writes to the API',
      effect.noticed,
      unmeasured,
      foreign(({ noWrites }) => noWrites),
      partly,
      gaps(effect.noWrites, 'stalled', 'out'),
    ),
    band(
      'Reads from the API',
      effect.noticed,
      unmeasured,
      foreign(({ noReads }) => noReads),
      gaps(effect.noReads, 'stalled', 'out'),
    ),
    ...others.map((target) =>
      band(
        target.replace('service/', 'Service '),
        effect.noticed,
        gaps(unobserved(target), 'not observed', 'unknown'),
        gaps(inState('down')(target), 'down', 'out'),
      ),
    ),
    ...effect.services.map(({ service, noPod, failing, failed, succeeded }) =>
      band(
        `Service ${service}`,
        `${service}: ${failed === 0 ? 'an unknown number of connections' : `at least ${counted(failed, 'connection')}`} failed`,
        foreign(({ services }) =>
          services.flatMap((other) => (other.service === service ? [...other.failing, ...other.noPod] : [])),
        ),
        gaps(unobserved(`service/${service}`), 'not observed', 'unknown'),
        gaps(failing, 'connections failed', succeeded > 0 ? 'partly' : 'out'),
        gaps(noPod, 'no pod', 'out'),
      ),
    ),
  ];
}

function gap(interval: Interval, scale: TimeScale, { what, tone }: Record<'what' | 'tone', string>): Markup {
  const text =
    interval.toMs === undefined ? what : `${what} for ${spanText(interval.toMs - interval.fromMs)}`;
  return element(
    'span',
    { class: `story-gap is-${tone}`, style: placed(interval, scale), title: text },
    text,
  );
}

function band(name: string, title: string, ...shapes: Markup[][]): Markup {
  return element(
    'div',
    { class: 'story-track story-band' },
    element('span', { title }, name),
    element('div', {}, ...shapes.flat()),
  );
}

function line(label: Markup, shapes: readonly Markup[], family?: string): Markup {
  return element(
    'div',
    { class: 'story-track', 'data-family': family },
    label,
    element('div', {}, ...shapes),
  );
}

/** Waits that overlap, as those of several pods do, have one bar. The main chain's wait is preferred. */
function bars(rows: readonly StoryRow[], scale: TimeScale, links: StoryLinks): Markup[] {
  const drawn: Wait[] = [];
  // The label of a narrow bar is drawn beside it, and must not cover another bar.
  const isCrowded = (own: Wait) =>
    rows.some(({ wait }) => wait !== undefined && (wait.fromMs >= own.toMs || wait.toMs <= own.fromMs));
  return rows
    .toSorted((a, b) => Number(b.step.isMain) - Number(a.step.isMain))
    .flatMap(({ step, wait }) => {
      if (wait === undefined || drawn.some(({ fromMs, toMs }) => fromMs < wait.toMs && wait.fromMs < toMs))
        return [];
      drawn.push(wait);
      const [from, to] = [scale.at(wait.fromMs), scale.at(wait.toMs)];
      const duration = spanText(wait.toMs - wait.fromMs);
      const isNarrow = to - from < barWidthMin.duration;
      const attributes = {
        class: classes('story-bar', { 'is-main': step.isMain, 'is-narrow': isNarrow, 'is-late': from > 0.5 }),
        style: between(from, to),
        href: links.step(step.number),
        title: `${waitText(wait)} ${wait.setting} ${settingText(wait)}`,
      };
      const label = isNarrow && isCrowded(wait) ? undefined : element('b', {}, duration);
      const kubernetesDefault =
        to - from < barWidthMin.both ? undefined : ` · Kubernetes: ${withoutRemarks(wait.kubernetes)}`;
      return [element('a', attributes, label, kubernetesDefault)];
    });
}

/** Shades the failure until its repair, and the failures of other incidents. */
function background(incident: Incident, scale: TimeScale): Markup {
  const { startMs, recoveredMs, state, effect, repairedMs, overlapping = [] } = incident;
  const end = recoveredMs === undefined ? Number(state === 'ongoing') : scale.at(recoveredMs);
  const outage = {
    class: 'story-outage',
    style:
      effect === undefined
        ? between(scale.at(startMs), Math.max(scale.at(startMs), end))
        : placed({ fromMs: startMs, toMs: repairedMs }, scale),
  };
  const recovery = { class: classes('story-flag', { 'is-late': end > 0.5 }), style: `left:${percent(end)}` };
  return element(
    'div',
    { class: 'story-scale' },
    element('div', outage),
    ...scale.cuts.map(({ from, to, ms }) =>
      element('div', {
        class: 'story-cut',
        style: between(from, to),
        title: `${spanText(ms)}, drawn shorter`,
      }),
    ),
    ...overlapping
      .filter(({ fromMs }) => scale.at(fromMs) < 1)
      .map((other, at) =>
        element(
          'div',
          { class: 'story-other', style: placed(other, scale) },
          element('span', { style: `bottom:${13 * at}px` }, `incident ${other.id}`),
        ),
      ),
    ...scale.ticks.map(({ at, text }) =>
      element('div', { class: 'story-tick', style: `left:${percent(at)}` }, element('span', {}, text)),
    ),
    recoveredMs === undefined
      ? undefined
      : element('div', recovery, element('span', {}, recoveryLabel(incident))),
  );
}
