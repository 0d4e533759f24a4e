import { classNames, element, type Markup } from './incident-markup.js';
import {
  collapsedStepsText,
  formatTimeSpan,
  inferenceText,
  offsetText,
  recoveryLabel,
  recoveryText,
  settingText,
  waitText,
} from './incident-text.js';
import type { Incident, IncidentStep } from './incidents.js';
import { componentKindOf, isFailure, recoveryRow, type TimelineRow } from './timeline.js';
import { type LaneRow, layOutLanes, type Stroke } from './timeline-lanes.js';

/** The distance of a step's dot from the top of its row. */
const dotY = 17;
const cornerRadius = 7;
/** A pause of at least this length between two steps is shown as a divider row. */
const pauseDividerMinMs = 1_000;

export interface TimelineLinks {
  /** Returns the URL of another incident. Omitted for a standalone HTML file. */
  readonly incident?: (id: number) => string;
  /** Returns the URL of a step of this report. */
  step(number: number): string;
  /** Links to other views, such as the logs around a step. */
  related(step: IncidentStep): readonly { readonly text: string; readonly href: string }[];
  /** The number of the step that the URL selects. */
  readonly selectedStep?: number | undefined;
}

/**
 * Renders an incident's steps (timeline entries) as a sequence diagram, with a lane (column) for each
 * component, an arrow from each cause to its effect, and a description of each step. `isMain` marks the "main
 * chain" of causes from the failure to the recovery.
 */
export function sequenceMarkup(
  incident: Incident,
  rows: readonly TimelineRow[],
  links: TimelineLinks,
): Markup {
  const { laneWidth, lanes, rows: laneRows } = layOutLanes(rows.map(({ step }) => step));
  const lastRowBeforeRecovery = recoveryRow(rows, incident);
  const items = rows.flatMap((row, index) => {
    const laneRow = laneRows[index];
    if (laneRow === undefined) return [];
    const strokesBelow =
      laneRow.leavingStroke === undefined
        ? laneRow.passingStrokes
        : [...laneRow.passingStrokes, laneRow.leavingStroke];
    const pauseMs = (rows[index + 1]?.step.timeMs ?? 0) - row.step.timeMs;
    const recoveryCaption = `${recoveryLabel(incident)} after ${recoveryText(incident)}`;
    return [
      renderStepRow(incident, row, laneRow, links),
      row === lastRowBeforeRecovery
        ? renderDivider('report-recovery', recoveryCaption, strokesBelow)
        : undefined,
      pauseMs >= pauseDividerMinMs
        ? renderDivider('report-pause', `${formatTimeSpan(pauseMs)} later`, strokesBelow)
        : undefined,
    ];
  });
  const laneLabels = lanes.map(({ instance, x }) =>
    element(
      'span',
      { 'data-family': componentKindOf(instance), style: `left:${x}px`, title: instance },
      instance,
    ),
  );
  return element(
    'section',
    { class: 'report-card report-sequence', style: `--lane:${laneWidth}px;--lanes:${lanes.length}` },
    element(
      'div',
      { class: 'report-lanes' },
      element('h2', {}, 'Steps'),
      element('div', {}, ...laneLabels),
      renderLegend(),
    ),
    element('ol', {}, ...items),
  );
}

function renderLegend(): Markup {
  const renderEntry = (stroke: Omit<Stroke, 'x'>, text: string) => {
    const line = element('path', { class: strokeClass(stroke), d: 'M0 5H22' });
    return element('span', {}, element('svg', { width: 22, height: 10 }, line), text);
  };
  return element(
    'p',
    { class: 'report-legend' },
    renderEntry({ isMain: true, inferred: false }, 'main chain'),
    renderEntry({ isMain: false, inferred: false }, 'other cause'),
    renderEntry({ isMain: false, inferred: true }, 'inferred'),
  );
}

function renderStepRow(
  { startMs }: Incident,
  row: TimelineRow,
  laneRow: LaneRow,
  links: TimelineLinks,
): Markup {
  const { step, wait, folded } = row;
  const causeLinks = step.causes.map((cause, index) =>
    element(
      'a',
      { href: links.step(cause.step) },
      `${index === 0 ? 'because of' : 'and'} ${cause.step}${inferenceText(cause)}`,
    ),
  );
  const relatedLinks = links
    .related(step)
    .map(({ text, href }) => element('a', { class: 'report-link', href }, text));
  const remarks = [...causeLinks, ...relatedLinks].flatMap((remark) => [' ', remark]);
  const stateClasses = {
    'is-main': step.isMain,
    'is-failure': isFailure(step),
    'is-chosen': links.selectedStep === step.number,
  };
  return element(
    'li',
    {
      id: `step-${step.number}`,
      class: classNames('report-step', stateClasses),
      'data-family': componentKindOf(step.instance),
    },
    element('span', { class: 'report-time' }, offsetText(step.timeMs - startMs)),
    svgCell(...stepShapes(step, laneRow)),
    element('a', { class: 'report-number', href: links.step(step.number) }, String(step.number)),
    element(
      'div',
      { class: 'report-text' },
      element('p', {}, ...renderSentence(step), element('small', {}, ...remarks)),
      wait &&
        element(
          'p',
          { class: 'report-wait' },
          element('b', {}, `${waitText(wait)} `),
          element('code', {}, wait.setting),
          ` ${settingText(wait)}`,
        ),
      folded.length === 0 ? undefined : renderCollapsedSteps(folded, startMs),
    ),
  );
}

function renderSentence({ instance, text, inferred }: IncidentStep): (Markup | undefined)[] {
  const inferredBadge = element('em', { title: 'Concluded from other observations' }, 'inferred');
  return [element('b', { class: 'report-who' }, instance), ` ${text} `, inferred ? inferredBadge : undefined];
}

function renderCollapsedSteps(folded: readonly IncidentStep[], startMs: number): Markup {
  const lines = folded.map((step) =>
    element(
      'p',
      { 'data-family': componentKindOf(step.instance) },
      `${offsetText(step.timeMs - startMs)} `,
      ...renderSentence(step),
    ),
  );
  return element('details', {}, element('summary', {}, collapsedStepsText(folded, startMs)), ...lines);
}

function renderDivider(className: string, text: string, strokes: readonly Stroke[]): Markup {
  return element(
    'li',
    { class: `report-divider ${className}` },
    element('span', {}),
    svgCell(...strokes.map((stroke) => verticalLine(stroke, 0))),
    element('p', {}, text),
  );
}

function svgCell(...shapes: readonly Markup[]): Markup {
  return element('div', { class: 'report-drawing' }, element('svg', { 'aria-hidden': 'true' }, ...shapes));
}

function stepShapes(
  step: IncidentStep,
  { x, arrivingStrokes, passingStrokes, leavingStroke }: LaneRow,
): Markup[] {
  const radius = step.isMain ? 5.5 : 4;
  const dotAttributes = {
    class: classNames('report-dot', { 'is-inferred': step.inferred }),
    cx: x,
    cy: dotY,
    r: radius,
  };
  const renderLayer = (isMain: boolean) => {
    const strokesInLayer = (strokes: readonly Stroke[]) =>
      strokes.filter((stroke) => stroke.isMain === isMain);
    return [
      ...strokesInLayer(passingStrokes).map((stroke) => verticalLine(stroke, 0)),
      ...strokesInLayer(leavingStroke === undefined ? [] : [leavingStroke]).flatMap((stroke) =>
        arrowStart(stroke, x),
      ),
      ...strokesInLayer(arrivingStrokes).flatMap((stroke) => arrowEnd(stroke, x, radius + 1)),
    ];
  };
  // The main chain is drawn over the other lines.
  return [...renderLayer(false), ...renderLayer(true), element('circle', dotAttributes)];
}

function strokeClass({ isMain, inferred }: Omit<Stroke, 'x'>): string {
  return classNames('report-line', { 'is-main': isMain, 'is-inferred': inferred });
}

function verticalLine(stroke: Stroke, fromY: number): Markup {
  return element('line', { class: strokeClass(stroke), x1: stroke.x, x2: stroke.x, y1: fromY, y2: '100%' });
}

function arrowStart(stroke: Stroke, dotX: number): Markup[] {
  if (stroke.x === dotX) return [verticalLine(stroke, dotY)];
  const d = `M${dotX} ${dotY}C${dotX} ${dotY + 9} ${stroke.x} ${dotY + 4} ${stroke.x} ${dotY + 13}`;
  return [element('path', { class: strokeClass(stroke), d }), verticalLine(stroke, dotY + 13)];
}

/** Draws the end of an arrow, from the top of the row to the rim of the dot. */
function arrowEnd(stroke: Stroke, dotX: number, rimRadius: number): Markup[] {
  const shapes = (line: string, head: string) => [
    element('path', { class: strokeClass(stroke), d: line }),
    element('path', { class: classNames('report-head', { 'is-main': stroke.isMain }), d: head }),
  ];
  if (Math.abs(dotX - stroke.x) < rimRadius + 2 * cornerRadius - 4) {
    const tipY = dotY - rimRadius;
    return shapes(`M${stroke.x} 0L${dotX} ${tipY - 5}`, `M${dotX} ${tipY}l-3.5 -6h7Z`);
  }
  const direction = Math.sign(dotX - stroke.x);
  const tipX = dotX - direction * rimRadius;
  return shapes(
    `M${stroke.x} 0V${dotY - cornerRadius}q0 ${cornerRadius} ${direction * cornerRadius} ${cornerRadius}H${tipX - direction * 5}`,
    `M${tipX} ${dotY}l${-direction * 7} -3.5v7Z`,
  );
}
