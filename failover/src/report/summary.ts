/**
 * The results table and totals of a failover test report, shared by the terminal, HTML, Markdown and JUnit
 * formats.
 */
import { humanDuration } from '@kubelab/chaos';
import { percentText } from '../client/limits.js';
import type { CaseResult, TestReport } from '../contract.js';

export const resultTableHeadings = [
  'Fault',
  'Replicas',
  'Max gap',
  'Errors',
  'p99',
  'Recovery',
  'Lost writes',
  'Verdict',
];
export const legend =
  "Max gap is the longest time between two of the client's successes, which expect.outage limits. Unlike an incident's downtime, it includes slow responses and the time between requests.";

export function resultTableCells(row: CaseResult): string[] {
  const { id, figures: clientMetrics, replicas } = row;
  const verdictCell = verdictText(row);
  const replicaCount = replicas.reduce((sum, workload) => sum + workload.total, 0);
  const replicasCell =
    replicaCount === 0 ? '-' : `${replicas.flatMap((workload) => workload.tested).length} of ${replicaCount}`;
  if (clientMetrics === null) return [id, replicasCell, '-', '-', '-', '-', '-', verdictCell];
  const { succeeded, errorRate, latencyP99Ms, recoveryMs, lostWrites, acknowledgedWrites } = clientMetrics;
  const errorCount = clientMetrics.failed + clientMetrics.unknown;
  const lostWritesCell = lostWrites === null ? 'unknown' : `${lostWrites}/${acknowledgedWrites}`;
  return [
    id,
    replicasCell,
    humanDuration(clientMetrics.outageMs),
    `${errorCount}/${errorCount + succeeded}${errorRate ? ` (${percentText(errorRate)})` : ''}`,
    latencyP99Ms === null ? '-' : humanDuration(latencyP99Ms),
    recoveryMs === null ? 'never' : humanDuration(recoveryMs),
    acknowledgedWrites === 0 ? '-' : lostWritesCell,
    verdictCell,
  ];
}

function verdictText({ verdict, failures, violations }: CaseResult): string {
  // A violation of the `decided` rule means that the test case was inconclusive.
  const undecidedTexts = violations.filter(({ rule }) => rule === 'decided').map(({ text }) => text);
  if (verdict === 'failed')
    return failures.every((text) => undecidedTexts.includes(text)) ? 'UNDECIDED' : 'FAILED';
  if (violations.length === 0) return verdict;
  return `${verdict} (--strict: ${undecidedTexts.length === violations.length ? 'undecided' : 'fails'})`;
}

export function detailsOf({ figures: clientMetrics, replicas }: CaseResult): string[] {
  return [
    ...replicas.map(
      ({ workload, tested, total }) =>
        `tested ${tested.length} of ${total} replicas of ${workload}: ${tested.join(', ') || 'none'}`,
    ),
    ...(clientMetrics?.errors ?? []).map(({ message, count }) => `${count} x ${message}`),
    ...(clientMetrics?.lostValues.length
      ? [`first lost values: ${clientMetrics.lostValues.join(', ')}`]
      : []),
  ];
}

export function countVerdicts({ cases }: TestReport, verdict: CaseResult['verdict']): number {
  return cases.filter((result) => result.verdict === verdict).length;
}

export function formatTotals(report: TestReport): string {
  const skippedCount = countVerdicts(report, 'skipped');
  return `${countVerdicts(report, 'passed')} passed, ${countVerdicts(report, 'failed')} failed${skippedCount > 0 ? `, ${skippedCount} skipped` : ''}`;
}
