import { renderHtmlDocument, savedIncidentMarkup } from '@kubelab/history/incident-file';
import { element, type Markup } from '@kubelab/history/incident-markup';
import type { Incident } from '@kubelab/history/incidents';
import { formatLimits } from '../client/limits.js';
import type { CaseResult, TestReport } from '../contract.js';
import { patchText } from '../fixes/patches.js';
import type { Scope } from '../scope/contract.js';
import { acceptanceSummary, acceptingLines } from './acceptance.js';
import {
  causeTitle,
  comparisonTable,
  type Explanation,
  explainCauses,
  firstAttemptLines,
  patchAdvice,
  patchRerunSummary,
} from './causes.js';
import { chartMarkup } from './chart.js';
import { graphMarkup, graphStyles } from './graph.js';
import { gridMarkup, gridStyles } from './grid.js';
import { scopeSections } from './scope.js';
import {
  acceptedLines,
  decidingTier,
  detailsOf,
  footnoteLines,
  formatTotals,
  legend,
  problemLines,
  resultTableCells,
  resultTableHeadings,
} from './summary.js';

/**
 * The report's own CSS. The `report-*` classes come from the incident report, whose stylesheet this page
 * shares.
 */
const styles = `
.case { margin-top: 14px; padding: 14px 18px; overflow-x: auto; }
.case > h3 { margin-top: 12px; font-size: 14px; }
.case > p { margin-top: 4px; overflow-wrap: anywhere; }
.case > table { width: 100%; border-collapse: collapse; white-space: nowrap; margin-bottom: 10px; }
.case > table :is(th, td) { padding: 6px 16px 6px 0; text-align: left; border-bottom: 1px solid var(--line); }
.case > dl { display: grid; grid-template-columns: max-content 1fr; gap: 4px 16px; margin: 8px 0 0; }
.case > dl > dt { color: var(--ink-2); }
.case > dl > dd { margin: 0; overflow-wrap: anywhere; }
.case > :is(dl, p) a { margin-right: 12px; }
.case > :is(table, dl, p) a, .case > details > summary { color: var(--accent); cursor: pointer; }
.case > details, .case > details > :not(summary) { margin-top: 8px; }
.case > details > pre { padding: 10px; background: var(--sunken); overflow-x: auto; font: 12px var(--mono); }
.case > figure { margin: 12px 0; min-width: 680px; }
.case > figure text { fill: var(--ink-2); font-size: 12px; }
.case > figure line { stroke: var(--line-strong); }
.case > figure rect { fill: var(--mark); }
.case > figure span::before { content: "■"; margin: 0 5px 0 16px; color: var(--mark); }
.result-good { --mark: var(--good); }
.result-bad { --mark: var(--bad); }
.case.result { border-left: 6px solid var(--mark); }
.case.result > h2 { font-size: 18px; font-weight: 400; }
.case.result > h2 > strong { margin-right: 14px; font-size: 28px; color: var(--mark); }
.case.result > ol { margin: 8px 0; padding-left: 22px; list-style: decimal; color: var(--ink-2); }
.case.result > ol a { margin-right: 8px; font-weight: 600; color: var(--accent); }
.chart-ok { --mark: var(--good); }
.chart-error { --mark: var(--bad); }
.chart-latency { --mark: var(--accent); }
.chart-fault { --mark: #f0b25255; }
.verdict-passed { color: var(--good); font-weight: 600; }
.verdict-failed, .verdict-undecided { color: var(--bad); font-weight: 600; }
td[class^="verdict-"] { white-space: normal; }
.case-note, .verdict-accepted { color: var(--warn); }
`;

/** Renders a failover test report as a single HTML file that needs no network and no scripts. */
export function htmlReport(report: TestReport): string {
  const { title, cases, notes, scope } = report;
  const explanations = explainCauses(report);
  const body = element(
    'main',
    {},
    element(
      'header',
      { class: 'report-heading' },
      element('h1', {}, title),
      element('p', {}, 'Failover test'),
    ),
    resultMarkup(report, explanations),
    gridMarkup(report),
    element(
      'section',
      { class: 'report-card case' },
      element(
        'table',
        {},
        element('tr', {}, ...resultTableHeadings.map((text) => element('th', {}, text))),
        ...cases.map(renderRow),
      ),
      element('p', {}, legend),
      ...renderParagraphs(cases.flatMap(footnoteLines), 'case-note'),
      ...renderParagraphs(notes, 'case-note'),
    ),
    ...explanations.map(explanationMarkup),
    fixesMarkup(report),
    scope && scopeMarkup(scope),
    ...cases.map(caseMarkup),
    element(
      'footer',
      {},
      'Recorded by kubelab. The table and the charts show the operations of the client and the direct probes.',
    ),
  );
  return renderHtmlDocument({ title, body, styles: styles + graphStyles + gridStyles });
}

const resultHeadings: Readonly<Record<TestReport['verdict'], string>> = {
  passed: 'Passed',
  failed: 'Failed',
  undecided: 'Undecided',
  'setup-failed': 'The setup failed',
  interrupted: 'Incomplete',
};

function resultMarkup(report: TestReport, explanations: readonly Explanation[]): Markup {
  const { verdict, error, scope } = report;
  const causes = explanations.map(({ title, worstRow }, index) =>
    element('li', {}, element('a', { href: `#cause-${index + 1}` }, title), ` Worst row: ${worstRow}.`),
  );
  return element(
    'section',
    { class: `report-card case result result-${verdict === 'passed' ? 'good' : 'bad'}` },
    element('h2', {}, element('strong', {}, resultHeadings[verdict]), formatTotals(report)),
    ...renderParagraphs(error === undefined ? [] : [error], 'verdict-failed'),
    causes.length === 0 ? undefined : element('ol', {}, ...causes),
    ...renderParagraphs(acceptanceSummary(report)),
    scope &&
      element('p', {}, element('a', { href: '#scope' }, 'What the test reached, assumed and left out')),
  );
}

function scopeMarkup(scope: Scope): Markup {
  const definitions = scopeSections(scope).flatMap(([label, items]) => [
    element('dt', {}, label),
    element('dd', {}, ...items.map((text) => element('div', {}, text))),
  ]);
  return element(
    'section',
    { class: 'report-card case', id: 'scope' },
    element('h2', {}, 'Scope'),
    element('dl', {}, ...definitions),
    graphMarkup(scope),
  );
}

/** The charts of the direct probes that failed or decided the row, followed by the client's chart. */
function chartsMarkup(result: CaseResult): Markup[] {
  const probes = (result.tiers ?? [])
    .filter((tier) => tier.direct?.problems.length || tier === decidingTier(result))
    .map(({ workload, direct }) => ({
      title: `Direct probe of ${workload}`,
      timeline: direct?.timeline ?? [],
    }));
  return [...probes, { title: 'Client', timeline: result.timeline }].flatMap(({ title, timeline }) => {
    const chart = chartMarkup({ timeline, faults: result.faults });
    if (chart === undefined) return [];
    return probes.length === 0 ? [chart] : [element('h3', {}, title), chart];
  });
}

function verdictClass({ verdict, accepted }: CaseResult): string {
  return `verdict-${accepted ? 'accepted' : verdict}`;
}

function renderRow(result: CaseResult): Markup {
  const cells = resultTableCells(result);
  return element(
    'tr',
    {},
    element('td', {}, element('a', { href: `#${result.id}` }, result.id)),
    ...cells.slice(1, -1).map((text) => element('td', {}, text)),
    element('td', { class: verdictClass(result) }, cells.at(-1)),
  );
}

function explanationMarkup({ title, caseIds, parts }: Explanation, index: number): Markup {
  const renderDefinition = (label: string, ...content: Markup[]): Markup[] => [
    element('dt', {}, label),
    element('dd', {}, ...content),
  ];
  return element(
    'section',
    { class: 'report-card case', id: `cause-${index + 1}` },
    element('h2', {}, `${index + 1}. ${title}`),
    element(
      'dl',
      {},
      ...renderDefinition('Rows', ...caseIds.map((id) => element('a', { href: `#${id}` }, id))),
      ...parts.flatMap(([label, text]) => renderDefinition(label, text)),
    ),
  );
}

function fixesMarkup(report: TestReport): Markup | undefined {
  const patches = report.fixes?.patches ?? [];
  if (patches.length === 0) return undefined;
  const rows = comparisonTable(report).map((cells, index) =>
    element('tr', {}, ...cells.map((text) => element(index === 0 ? 'th' : 'td', {}, text))),
  );
  return element(
    'section',
    { class: 'report-card case' },
    element('h2', {}, 'Patches'),
    rows.length === 0 ? undefined : element('table', {}, ...rows),
    ...renderParagraphs([...patchAdvice(report), ...patchRerunSummary(report)]),
    ...patches.map((patch) => renderCollapsible(patch.file, element('pre', {}, patchText(patch)))),
  );
}

function evidenceLinks(folder: string): Markup {
  const fileByLabel = { 'Events and changes': 'events.txt', Placement: 'pods.txt', 'Pod logs': '' };
  return element(
    'p',
    {},
    'Evidence: ',
    ...Object.entries(fileByLabel).map(([text, file]) => element('a', { href: `${folder}/${file}` }, text)),
  );
}

function caseMarkup(result: CaseResult): Markup {
  const { id, faults, notes, output, incidents, rerun, causes = [], evidence } = result;
  const limits = formatLimits(result.limits);
  return element(
    'section',
    { class: 'report-card case', id },
    element(
      'h2',
      {},
      `${id}: `,
      element('span', { class: verdictClass(result) }, resultTableCells(result).at(-1)),
    ),
    ...renderParagraphs(faults.map(({ text }) => text)),
    ...renderParagraphs(problemLines(result), 'verdict-failed'),
    ...renderParagraphs([...causes.map(causeTitle), ...acceptingLines(result), ...acceptedLines(result)]),
    ...renderParagraphs(result.sideEffects ?? [], 'case-note'),
    ...chartsMarkup(result),
    ...renderParagraphs([...detailsOf(result), ...(limits === '' ? [] : [`Limits: ${limits}`])]),
    ...renderParagraphs(notes, 'case-note'),
    evidence === undefined ? undefined : evidenceLinks(evidence),
    ...renderParagraphs(firstAttemptLines(result), 'case-note'),
    result.firstAttempt?.evidence && evidenceLinks(result.firstAttempt.evidence),
    element('p', {}, 'Rerun: ', element('code', {}, rerun)),
    output.length === 0
      ? undefined
      : renderCollapsible("Last lines of the client's output", element('pre', {}, output.join('\n'))),
    ...incidents.map((incident) => incidentMarkup(incident, `${id}-${incident.id}-`)),
  );
}

function incidentMarkup(incident: Incident, prefix: string): Markup {
  const report = element(
    'div',
    { class: 'incident-report' },
    ...savedIncidentMarkup(incident, { all: false }),
  );
  return renderCollapsible(`Incident ${incident.id}: ${incident.title}`, withAnchorPrefix(report, prefix));
}

/**
 * Prefixes element ids and links. Every incident numbers its steps from 1, so the anchors of several
 * incidents would otherwise collide.
 */
function withAnchorPrefix(markup: Markup, prefix: string): Markup {
  if (typeof markup === 'string') return markup;
  const { id, href } = markup.attributes;
  return {
    ...markup,
    attributes: {
      ...markup.attributes,
      id: id && `${prefix}${id}`,
      href: href && String(href).replace(/^#/, `#${prefix}`),
    },
    children: markup.children.map((child) => withAnchorPrefix(child, prefix)),
  };
}

function renderCollapsible(summary: string, content: Markup): Markup {
  return element('details', {}, element('summary', {}, summary), content);
}

function renderParagraphs(texts: readonly string[], className?: string): Markup[] {
  return texts.map((text) => element('p', { class: className }, text));
}
