import { element, htmlOf, type Markup } from '@kubelab/history/incident-markup';
import type { CaseResult, TestReport } from '../contract.js';
import { describeProblem } from '../verdict.js';
import { acceptanceSummary, acceptingLines } from './acceptance.js';
import { causeSections, causeTitle, firstAttemptLines, patchAdvice } from './causes.js';
import { scopeLines, scopeSections } from './scope.js';
import {
  acceptedLines,
  countVerdicts,
  detailsOf,
  footnoteLines,
  incompleteText,
  problemLines,
  resultTableCells,
  resultTableHeadings,
  shardText,
} from './summary.js';

/** XML 1.0 cannot hold these characters, not even as character references. */
const forbiddenCharacters = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;

/** Renders a failover test report as JUnit XML for CI systems. */
export function junitReport(report: TestReport): string {
  const { title, cases, error, notes, scope } = report;
  const properties = (scope ? scopeSections(scope) : []).map(([name, items]) =>
    element('property', { name, value: items.join(' | ') }),
  );
  const message = [incompleteText(report), error].filter(Boolean).join(': ');
  const errorCase = { classname: title, name: report.incomplete ? 'incomplete' : 'setup' };
  const runErrors = message === '' ? [] : [element('testcase', errorCase, element('error', { message }))];
  const suite = element(
    'testsuite',
    {
      name: [title, shardText(report)].filter(Boolean).join(', '),
      tests: cases.length + runErrors.length,
      failures: countVerdicts(report, 'failed', 'undecided'),
      errors: runErrors.length,
      skipped: cases.filter(renderSkipped).length,
      time: totalSeconds(cases),
    },
    properties.length === 0 ? undefined : element('properties', {}, ...properties),
    ...runErrors,
    ...cases.map((result) => renderTestCase(report, result)),
    element(
      'system-out',
      {},
      [
        ...(scope ? scopeLines(scope) : []),
        ...notes,
        ...patchAdvice(report),
        ...acceptanceSummary(report),
      ].join('\n'),
    ),
  );
  return `<?xml version="1.0" encoding="UTF-8"?>\n${htmlOf(element('testsuites', {}, suite)).replace(forbiddenCharacters, '\ufffd')}\n`;
}

/** Each `<testcase>` also includes the scope and the notes, because some CI systems show only test cases. */
function renderTestCase(report: TestReport, result: CaseResult): Markup {
  const { id, problems, notes, rerun, firstAttempt } = result;
  const cells = resultTableCells(result).map((cell, index) => `${resultTableHeadings[index]}: ${cell}`);
  return element(
    'testcase',
    { classname: report.title, name: id, time: totalSeconds([result]) },
    renderSkipped(result),
    problems[0] && element('failure', { message: problemLines(result)[0] }, failureText(result)),
    // Maven Surefire's elements for repeated tests.
    firstAttempt &&
      element(
        problems.length > 0 ? 'rerunFailure' : 'flakyFailure',
        { message: firstAttempt.problems.map(describeProblem)[0], type: 'overload' },
        element('stackTrace', {}, failureText(firstAttempt)),
      ),
    element(
      'system-out',
      {},
      [
        ...(report.scope ? scopeLines(report.scope) : []),
        ...cells,
        ...acceptedLines(result),
        ...firstAttemptLines(result),
        ...footnoteLines(result),
        ...notes,
        ...report.notes,
        `Rerun: ${rerun}`,
      ].join('\n'),
    ),
  );
}

/** A row that does not apply has the verdict `passed`, but it has tested nothing. */
function renderSkipped({ verdict, notApplicable }: CaseResult): Markup | undefined {
  if (notApplicable !== undefined) return element('skipped', { message: `does not apply: ${notApplicable}` });
  return verdict === 'skipped' ? element('skipped', {}) : undefined;
}

function failureText(result: CaseResult): string {
  const { output, causes = [] } = result;
  const explanations = causes.flatMap((cause) => [
    causeTitle(cause),
    ...causeSections(cause).map((part) => `  ${part.join(': ')}`),
  ]);
  return [
    ...problemLines(result),
    ...explanations,
    ...acceptingLines(result),
    ...detailsOf(result),
    ...output,
  ].join('\n');
}

function totalSeconds(cases: readonly CaseResult[]): string {
  return (cases.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0) / 1_000).toFixed(3);
}
