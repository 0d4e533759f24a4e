/** The HTML report's grid of verdicts, with a line for each workload and a column for each fault. */
import { element, type Markup } from '@kubelab/history/incident-markup';
import type { CaseResult, TestReport, TierResult } from '../contract.js';
import { shortName } from './scope.js';

type CellVerdict = TierResult['verdict'] | 'accepted' | 'inapplicable';

const verdictLabels: Readonly<Record<CellVerdict, string>> = {
  accepted: 'accepted',
  inapplicable: 'does not apply',
  passed: 'passed',
  failed: 'FAILED',
  undecided: 'UNDECIDED',
  untested: 'not tested',
};

export const gridStyles = `
.case > table.verdict-grid { width: auto; }
.case > .verdict-grid :is(td, th[scope="col"]) { min-width: 112px; padding: 3px; text-align: center; }
.case > .verdict-grid th[scope="row"] { white-space: normal; }
.case > table.verdict-grid a { display: block; padding: 4px 8px; border-radius: 4px; text-decoration: none;
  color: var(--warn); background: var(--warn-soft); }
.case > table.verdict-grid .verdict-passed { color: var(--good); background: var(--good-soft); }
.case > table.verdict-grid .verdict-failed { color: var(--bad); background: var(--bad-soft); }
.case > table.verdict-grid :is(.verdict-untested, .verdict-inapplicable) { color: var(--ink-2);
  background: var(--sunken); }
`;

export function gridMarkup({ cases, scope }: TestReport): Markup | undefined {
  const tierResults = cases.flatMap(({ tiers = [] }) => tiers);
  if (tierResults.length === 0) return undefined;
  const tiers = [...(scope?.tiers ?? []), ...tierResults];
  const faults = [...new Set(cases.map(({ name }) => name))];
  const rowsByFault = faults.map((fault) => cases.filter(({ name }) => name === fault));
  const lines = [...new Set(tiers.map(({ workload }) => workload))].map((workload) =>
    element(
      'tr',
      {},
      element('th', { scope: 'row' }, shortName(workload, tiers)),
      ...rowsByFault.map((rows) => cellMarkup(workload, rows)),
    ),
  );
  const headings = faults.map((fault) => element('th', { scope: 'col' }, fault));
  return element(
    'section',
    { class: 'report-card case' },
    element('h2', {}, 'Verdicts'),
    element(
      'table',
      { class: 'verdict-grid' },
      element('tr', {}, element('th', {}, 'Workload'), ...headings),
      ...lines,
    ),
  );
}

function cellMarkup(workload: string, rows: readonly CaseResult[]): Markup {
  const links = rows.flatMap(({ id, tiers = [], accepted = [], notApplicable }) =>
    tiers
      .filter((tier) => tier.workload === workload)
      .map((tier) => (notApplicable ? 'inapplicable' : cellVerdict(tier, accepted)))
      .map((verdict) =>
        element('a', { class: `verdict-${verdict}`, href: `#${id}`, title: id }, verdictLabels[verdict]),
      ),
  );
  return element('td', {}, ...(links.length === 0 ? ['-'] : links));
}

function cellVerdict({ workload, verdict }: TierResult, accepted: readonly string[]): CellVerdict {
  return accepted.includes(workload) ? 'accepted' : verdict;
}
