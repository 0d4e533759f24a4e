import { element, type Markup } from './incident-markup.js';
import { type SummarySection, summaryOf } from './incident-summary.js';
import {
  dateText,
  formatTimeSpan,
  overlapText,
  pluralize,
  recoveryLabel,
  recoveryText,
} from './incident-text.js';
import type { Incident } from './incidents.js';
import { type TimelineRow, totalTimerWaitMs } from './timeline.js';
import { axisMarkup } from './timeline-axis.js';
import { sequenceMarkup, type TimelineLinks } from './timeline-sequence.js';

/** Returns the heading of an incident report: its title, state and time. */
export function headingMarkup({ id, title, state, startMs }: Incident): Markup {
  return element(
    'header',
    { class: 'report-heading' },
    element('h1', {}, title),
    element(
      'p',
      {},
      element('span', { class: `report-state is-${state}` }, state),
      `Incident ${id} · ${dateText(startMs)}`,
    ),
  );
}

/**
 * Renders the body of an incident report, for both the standalone HTML file and the dashboard.
 * incident-styles.ts has its CSS.
 */
export function incidentMarkup(
  incident: Incident,
  rows: readonly TimelineRow[],
  links: TimelineLinks,
): Markup {
  return element(
    'div',
    { class: 'report-body' },
    summaryMarkup(incident, links),
    keyFiguresMarkup(incident, rows),
    axisMarkup(incident, rows, links),
    sequenceMarkup(incident, rows, links),
  );
}

function summaryMarkup(incident: Incident, links: TimelineLinks): Markup {
  const renderEntry = (heading: string, paragraphs: readonly Markup[]) =>
    paragraphs.length === 0 ? [] : [element('dt', {}, heading), element('dd', {}, ...paragraphs)];
  const classByHeading: Partial<Record<SummarySection['heading'], string>> = {
    Impact: 'report-effect',
    'Next step': 'report-remedy',
  };
  const sections = summaryOf(incident).flatMap(({ heading, paragraphs }) =>
    renderEntry(
      heading,
      paragraphs.map((text) => element('p', { class: classByHeading[heading] }, text)),
    ),
  );
  const relatedLinks = (incident.overlapping ?? []).map((otherIncident) =>
    element(
      'p',
      {},
      element('a', { href: links.incident?.(otherIncident.id) }, overlapText(incident, otherIncident)),
    ),
  );
  return element(
    'dl',
    { class: 'report-card report-summary report-postmortem' },
    ...sections,
    ...renderEntry('Related', relatedLinks),
  );
}

function keyFiguresMarkup(incident: Incident, rows: readonly TimelineRow[]): Markup {
  const { recoveredMs, steps, open, state } = incident;
  const renderFact = (name: string, value: string, tone = 'plain') =>
    element('div', { class: `is-${tone}` }, element('dt', {}, name), element('dd', {}, value));
  const recoveryTime = recoveryText(incident);
  const timerWaitMs = totalTimerWaitMs(rows, recoveredMs ?? Number.POSITIVE_INFINITY, incident.startMs);
  const componentCount = new Set(steps.map(({ instance }) => instance)).size;
  return element(
    'dl',
    { class: 'report-facts' },
    recoveryTime === undefined
      ? undefined
      : renderFact(`${recoveryLabel(incident)} after`, recoveryTime, 'good'),
    state === 'ongoing' && recoveryTime === undefined ? renderFact('Recovered', 'not yet', 'bad') : undefined,
    timerWaitMs < 1 ? undefined : renderFact('Spent waiting for timers', formatTimeSpan(timerWaitMs), 'wait'),
    renderFact(`Steps of ${pluralize(componentCount, 'component')}`, String(steps.length)),
    renderFact(
      'Still open',
      open.length === 0 ? 'nothing' : open.join('; '),
      open.length === 0 ? 'plain' : 'open',
    ),
  );
}
