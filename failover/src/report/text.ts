import { columns, styled, type Terminal } from '@kubelab/terminal';
import type { CaseResult, TestReport } from '../contract.js';
import { patchText } from '../fixes/patches.js';
import { describeProblem, type Problem } from '../verdict.js';
import { acceptanceSummary } from './acceptance.js';
import {
  comparisonTable,
  type Explanation,
  explainCauses,
  firstAttemptLines,
  patchAdvice,
  patchRerunSummary,
} from './causes.js';
import { scopeLabelWidth, scopeLines } from './scope.js';
import {
  detailsOf,
  footnoteLines,
  formatTotals,
  resultTableCells,
  resultTableHeadings,
  sortProblems,
} from './summary.js';

const widthMax = 110;
const labelWidth = 11;

/**
 * Renders a failover test report for the terminal. The tables come last, so that they do not scroll out of
 * view. Patches are printed unless the report `isSaved`.
 */
export function reportLines(
  terminal: Terminal,
  report: TestReport,
  { isSaved }: { isSaved: boolean },
): readonly string[] {
  const { cases, notes, title, verdict, fixes } = report;
  const scope = (report.scope ? scopeLines(report.scope) : []).flatMap((line) =>
    wrap(terminal, { prefix: line.slice(0, scopeLabelWidth), text: line.slice(scopeLabelWidth) }),
  );
  if (cases.every((result) => result.verdict === 'skipped'))
    return [...scope, ...notes, ...(report.incomplete ? [`${title}: ${formatTotals(report)}`] : [])];
  const failedCase = cases.find(({ problems }) => problems.length > 0);
  const sections = [
    scope,
    notes,
    cases.flatMap(formatCaseLines),
    ...(isSaved ? [] : (fixes?.patches ?? []).map((patch) => patchText(patch).trimEnd().split('\n'))),
    ...explainCauses(report).map((explanation, index) => explanationLines(terminal, explanation, index + 1)),
    tableLines(terminal, [resultTableHeadings, ...cases.map(resultTableCells)]),
    [...cases.flatMap(footnoteLines), ...cases.flatMap(firstAttemptLines)].flatMap((text) =>
      wrap(terminal, { prefix: '', text }),
    ),
    tableLines(terminal, comparisonTable(report)),
    [
      styled(terminal, verdict === 'passed' ? 'green' : 'red', `${title}: ${formatTotals(report)}`),
      ...patchAdvice(report),
      ...patchRerunSummary(report),
      ...acceptanceSummary(report),
      ...(failedCase !== undefined && cases.length > 1 ? [`To rerun one row: ${failedCase.rerun}`] : []),
    ],
  ];
  return sections.filter((lines) => lines.length > 0).flatMap((lines) => ['', ...lines]);
}

function tableLines(terminal: Terminal, [columnNames, ...cells]: readonly (readonly string[])[]): string[] {
  if (columnNames === undefined) return [];
  const [headerLine = '', ...rows] = columns([columnNames.map((name) => name.toUpperCase()), ...cells]);
  return [
    styled(terminal, 'bold', headerLine),
    ...rows.map((row) =>
      /(FAILED|UNDECIDED)( \([^()]*\))?$/.test(row) ? styled(terminal, 'red', row) : row,
    ),
  ];
}

function explanationLines(
  terminal: Terminal,
  { title, caseIds, parts }: Explanation,
  number: number,
): string[] {
  return [
    styled(terminal, 'bold', `${number}. ${title}`),
    ...[['Rows', caseIds.join(', ')] as const, ...parts].flatMap(([label, text]) =>
      wrap(terminal, { prefix: `   ${label}:`.padEnd(labelWidth), text }),
    ),
  ];
}

function wrap(terminal: Terminal, { prefix, text }: Record<'prefix' | 'text', string>): string[] {
  const width = Math.max(40, Math.min(terminal.columns ?? widthMax, widthMax) - prefix.length);
  const parts =
    text.replace(/\p{Cc}+/gu, ' ').match(new RegExp(`\\S.{0,${width - 1}}(?=\\s|$)|\\S+`, 'g')) ?? [];
  return parts.map((part, index) => (index === 0 ? prefix : ' '.repeat(prefix.length)) + part);
}

/**
 * Lists the failures and notes of one test case that its diagnosed causes do not already explain. The
 * client's output is included only if the cause is unknown, or the client exited or hung.
 */
function formatCaseLines(result: CaseResult): string[] {
  const { id, verdict, problems, notes, output, causes = [], finalState = [] } = result;
  const isExplained = causes.length > 0 && causes.every(({ certainty }) => certainty !== 'unknown');
  // A cause counts the errors, but says neither when nor how the client had to recover.
  const isCoveredByCause = ({ rule }: Problem): boolean => isExplained && rule === 'no-errors';
  const excerpt =
    output.length === 0 ? [] : ["last lines of the client's output:", ...output.map((line) => `  ${line}`)];
  // A client cannot finish cleanly while the application is down.
  const isClientAtFault =
    finalState.length === 0 && problems.some(({ text }) => /^the client (exited|hung)/.test(text));
  const needsOutput = !isExplained || isClientAtFault;
  return [
    ...finalState.map((text) => `${id} ${verdict}: ${text}`),
    ...sortProblems(problems)
      .filter((problem) => !isCoveredByCause(problem))
      .map((problem) => `${id} ${problem.verdict}: ${describeProblem(problem)}`),
    ...(problems.length > 0 && needsOutput ? [...detailsOf(result), ...excerpt] : []).map(
      (line) => `  ${line}`,
    ),
    ...(isExplained ? [] : notes).map((note) => `${id}: ${note}`),
  ];
}
