import { element, htmlOf, type Markup } from '@kubelab/history/incident-markup';
import type { CaseResult, TestReport } from '../contract.js';
import { causeSections, causeTitle, strictWarnings } from './causes.js';
import { scopeLines, scopeSections } from './scope.js';
import {
  countVerdicts,
  detailsOf,
  resultTableCells,
  resultTableHeadings,
  sideEffectLines,
} from './summary.js';

/** XML 1.0 cannot hold these characters, not even as character references. */
const forbiddenCharacters = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;

/** Renders a failover test report as JUnit XML for CI systems. */
export function junitReport(report: TestReport): string {
  const { title, cases, error, notes, scope } = report;
  const properties = (scope ? scopeSections(scope) : []).map(([name, items]) =>
    element('property', { name, value: items.join(' | ') }),
  );
  const setupErrors =
    error === undefined
      ? []
      : [element('testcase', { classname: title, name: 'setup' }, element('error', { message: error }))];
  const suite = element(
    'testsuite',
    {
      name: title,
      tests: cases.length + setupErrors.length,
      failures: countVerdicts(report, 'failed'),
      errors: setupErrors.length,
      skipped: countVerdicts(report, 'skipped'),
      time: totalSeconds(cases),
    },
    properties.length === 0 ? undefined : element('properties', {}, ...properties),
    ...setupErrors,
    ...cases.map((result) => renderTestCase(report, result)),
    element('system-out', {}, [...(scope ? scopeLines(scope) : []), ...notes].join('\n')),
  );
  return `<?xml version="1.0" encoding="UTF-8"?>\n${htmlOf(element('testsuites', {}, suite)).replace(forbiddenCharacters, '\ufffd')}\n`;
}

/** Each `<testcase>` also includes the scope and the notes, because some CI systems show only test cases. */
function renderTestCase(report: TestReport, result: CaseResult): Markup {
  const { id, verdict, failures, notes, output, rerun, causes = [] } = result;
  const explanations = causes.flatMap((cause) => [
    causeTitle(cause),
    ...causeSections(cause).map((part) => `  ${part.join(': ')}`),
  ]);
  const cells = resultTableCells(result).map((cell, index) => `${resultTableHeadings[index]}: ${cell}`);
  return element(
    'testcase',
    { classname: report.title, name: id, time: totalSeconds([result]) },
    verdict === 'skipped' ? element('skipped', {}) : undefined,
    verdict === 'failed'
      ? element(
          'failure',
          { message: failures[0] },
          [...failures, ...explanations, ...detailsOf(result), ...output].join('\n'),
        )
      : undefined,
    element(
      'system-out',
      {},
      [
        ...(report.scope ? scopeLines(report.scope) : []),
        ...cells,
        ...sideEffectLines(result),
        ...strictWarnings(result),
        ...notes,
        ...report.notes,
        `Rerun: ${rerun}`,
      ].join('\n'),
    ),
  );
}

function totalSeconds(cases: readonly CaseResult[]): string {
  return (cases.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0) / 1_000).toFixed(3);
}
