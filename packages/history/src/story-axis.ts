import type { Incident, IncidentStep } from './incidents.js';
import { familyOf, isFailure, type StoryRow, type Wait } from './story.js';
import { classes, element, type Markup } from './story-markup.js';
import { type TimeScale, timeScale } from './story-scale.js';
import type { StoryLinks } from './story-sequence.js';
import { offsetText, settingText, spanText, waitText } from './story-words.js';

/** Minimum width of a bar, as a share of the axis, to show its duration, or also Kubernetes' default. */
const barWidthMin = { duration: 0.07, both: 0.22 };

const percent = (share: number) => `${(share * 100).toFixed(2)}%`;
const withoutRemarks = (text: string) => text.replace(/ \(.*\)$/, '');
const between = (from: number, to: number) => `left:${percent(from)};width:${percent(to - from)}`;

/** Draws the incident from left to right: a line for each setting that caused a wait, and for each actor. */
export function axisMarkup(incident: Incident, rows: readonly StoryRow[], links: StoryLinks): Markup {
  const waits = rows.flatMap(({ wait }) => wait ?? []);
  const scale = timeScale(incident, waits);
  const settings = [...new Set(waits.map(({ setting }) => setting))];
  const waitLines = settings.map((setting) => {
    const own = rows.filter(({ wait }) => wait?.setting === setting);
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
    ...waitLines,
    ...actorLines,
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

function background({ startMs, recoveredMs, state }: Incident, scale: TimeScale): Markup {
  const end = recoveredMs === undefined ? Number(state === 'ongoing') : scale.at(recoveredMs);
  const outage = {
    class: 'story-outage',
    style: between(scale.at(startMs), Math.max(scale.at(startMs), end)),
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
    ...scale.ticks.map(({ at, text }) =>
      element('div', { class: 'story-tick', style: `left:${percent(at)}` }, element('span', {}, text)),
    ),
    recoveredMs === undefined ? undefined : element('div', recovery, element('span', {}, 'works again')),
  );
}
