/** Renders a failover test report as a CI job summary, in GitHub Flavored Markdown. */
import type { Patch, TestReport } from '../contract.js';
import { patchText } from '../fixes/patches.js';
import { acceptanceSummary } from './acceptance.js';
import {
  comparisonTable,
  explainCauses,
  firstAttemptLines,
  patchAdvice,
  patchRerunSummary,
} from './causes.js';
import { scopeSections } from './scope.js';
import {
  acceptedLines,
  footnoteLines,
  formatTotals,
  problemLines,
  resultTableCells,
  resultTableHeadings,
} from './summary.js';

export function markdownReport(report: TestReport): string {
  const { title, cases, error, notes, fixes, scope } = report;
  const details = cases.flatMap((row) =>
    [...problemLines(row), ...acceptedLines(row), ...row.notes].map((text) => `${row.id}: ${text}`),
  );
  const blocks = [
    `## ${escapeMarkdown(title)}: ${formatTotals(report)}`,
    error === undefined ? '' : `**Error:** ${escapeMarkdown(error)}`,
    renderTable([resultTableHeadings, ...cases.map(resultTableCells)]),
    ...[...cases.flatMap(footnoteLines), ...cases.flatMap(firstAttemptLines)].map(escapeMarkdown),
    ...explainCauses(report).flatMap(({ title, caseIds, parts }, index) => [
      `### ${index + 1}. ${escapeMarkdown(title)}`,
      [['Rows', caseIds.join(', ')] as const, ...parts]
        .map(([label, text]) => `- **${label}:** ${escapeMarkdown(text)}`)
        .join('\n'),
    ]),
    ...acceptanceSummary(report).map(escapeMarkdown),
    fixes?.patches.length ? '### Patches' : '',
    ...[...patchAdvice(report), ...patchRerunSummary(report)].map(escapeMarkdown),
    renderTable(comparisonTable(report)),
    renderCollapsible('Patch files', (fixes?.patches ?? []).map(renderPatch).join('\n\n')),
    scope ? '### Scope' : '',
    (scope ? scopeSections(scope) : [])
      .map(([label, items]) => `- **${label}:** ${items.map(escapeMarkdown).join('<br>')}`)
      .join('\n'),
    renderCollapsible(
      cases.some((row) => problemLines(row).length > 0) ? 'Failures and notes' : 'Notes',
      [...details, ...notes].map((text) => `- ${escapeMarkdown(text)}`).join('\n'),
    ),
  ];
  return `${blocks.filter(Boolean).join('\n\n')}\n`;
}

/** Prevents text from the tested application from being interpreted as Markdown. */
function escapeMarkdown(text: string): string {
  return text.replace(/[\s\p{Cc}]+/gu, ' ').replace(/[\\`*_[\]<|~&#$@]|:(?=\/\/)/g, '\\$&');
}

function renderTable([columnNames, ...rows]: readonly (readonly string[])[]): string {
  if (columnNames === undefined) return '';
  return [columnNames, columnNames.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map(escapeMarkdown).join(' | ')} |`)
    .join('\n');
}

function renderPatch(patch: Patch): string {
  const text = patchText(patch);
  const fence = '`'.repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map(({ length }) => length)) + 1);
  return `${fence}yaml\n${text}${fence}`;
}

function renderCollapsible(summary: string, content: string): string {
  return content && `<details><summary>${summary}</summary>\n\n${content}\n\n</details>`;
}
