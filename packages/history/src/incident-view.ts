import { element, type Markup } from './incident-markup.js';
import { type SummarySection, shortSummaryOf } from './incident-summary.js';
import { dateText, overlapText } from './incident-text.js';
import type { Incident } from './incidents.js';
import type { TimelineRow } from './timeline.js';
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
    axisMarkup(incident, rows, links),
    sequenceMarkup(incident, rows, links),
  );
}

const classByHeading: Partial<Record<SummarySection['heading'], string>> = {
  Impact: 'report-effect',
  'Next step': 'report-remedy',
};

function summaryMarkup(incident: Incident, links: TimelineLinks): Markup {
  const { sections, rest } = shortSummaryOf(incident);
  const renderParagraph = (heading: SummarySection['heading'], text: string) => {
    const other = incident.overlapping?.find((candidate) => overlapText(incident, candidate) === text);
    const content = other === undefined ? text : element('a', { href: links.incident?.(other.id) }, text);
    return element('p', { class: classByHeading[heading] }, content);
  };
  const renderList = (list: readonly SummarySection[]) =>
    element(
      'dl',
      { class: 'report-postmortem' },
      ...list.flatMap(({ heading, paragraphs }) => [
        element('dt', {}, heading),
        element('dd', {}, ...paragraphs.map((text) => renderParagraph(heading, text))),
      ]),
    );
  return element(
    'div',
    { class: 'report-card report-summary' },
    renderList(sections),
    rest.length === 0 ? undefined : element('details', {}, element('summary', {}, 'More'), renderList(rest)),
  );
}
