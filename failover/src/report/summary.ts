/**
 * The results table and totals of a failover test report, shared by the terminal, HTML, Markdown and JUnit
 * formats.
 */
import { humanDuration } from '@kubelab/chaos';
import { percentText } from '../client/limits.js';
import type { CaseResult, TestReport, TierResult } from '../contract.js';
import { totalDurationMs } from '../rules/periods.js';
import { describeProblem, type Problem, verdictOf } from '../verdict.js';
import { shortName } from './scope.js';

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
  "Max gap is the longest time between two of the client's successes, which expect.outage limits. Unlike an incident's downtime, it includes slow responses and the time between requests. A row that is marked with a direct probe shows the figures of that probe.";

/** The tier whose direct probe decided the row. Undefined if the client did. */
export function decidingTier({ tiers = [], problems, figures }: CaseResult): TierResult | undefined {
  const hasOtherFailures = verdictOf(problems.filter(({ tier }) => tier === undefined)) === 'failed';
  if (hasOtherFailures && figures !== null && figures.failed + figures.unknown > 0) return undefined;
  const probed = tiers.filter(({ direct }) => direct !== undefined);
  const failed = probed.filter(({ direct }) => direct?.problems.length);
  if (failed.length > 0) return failed.find(({ verdict }) => verdict === 'failed') ?? failed[0];
  if (hasOtherFailures || tiers.some(({ decidedBy }) => decidedBy === 'client')) return undefined;
  return probed.toSorted(
    (a, b) => (b.direct?.figures?.outageMs ?? 0) - (a.direct?.figures?.outageMs ?? 0),
  )[0];
}

export function resultTableCells(row: CaseResult): string[] {
  return observerCells(row, decidingTier(row));
}

/** The row's cells, with the figures of the tier's direct probe, or else of the client. */
export function observerCells(row: CaseResult, tier: TierResult | undefined): string[] {
  const { id, replicas } = row;
  const { figures } = tier?.direct ?? row;
  const verdictCell = verdictText(row, tier);
  const replicaCount = replicas.reduce((sum, workload) => sum + workload.total, 0);
  const replicasCell =
    replicaCount === 0 ? '-' : `${replicas.flatMap((workload) => workload.tested).length} of ${replicaCount}`;
  if (figures === null) return [id, replicasCell, '-', '-', '-', '-', '-', verdictCell];
  const { succeeded, errorRate, latencyP99Ms, recoveryMs } = figures;
  // Only the client writes.
  const { lostWrites, acknowledgedWrites } = row.figures ?? figures;
  const errorCount = figures.failed + figures.unknown;
  const caveat = row.faults.some(({ testsDurability }) => testsDurability === false)
    ? ' (durability not tested)'
    : '';
  const lostWritesCell = lostWrites === null ? 'unknown' : `${lostWrites}/${acknowledgedWrites}${caveat}`;
  return [
    id,
    replicasCell,
    humanDuration(figures.outageMs),
    `${errorCount}/${errorCount + succeeded}${errorRate ? ` (${percentText(errorRate)})` : ''}`,
    latencyP99Ms === null ? '-' : humanDuration(latencyP99Ms),
    recoveryMs === null ? 'never' : humanDuration(recoveryMs),
    acknowledgedWrites === 0 ? '-' : lostWritesCell,
    verdictCell,
  ];
}

function verdictText(
  { verdict, tiers = [], accepted, firstAttempt, notApplicable }: CaseResult,
  probedTier: TierResult | undefined,
): string {
  if (notApplicable !== undefined) return 'does not apply';
  const probedName = probedTier && tiers.length > 1 ? `: ${shortName(probedTier.workload, tiers)}` : '';
  const remarks = [
    ...(probedTier?.direct ? [`direct probe${probedName}`] : []),
    ...(firstAttempt ? ['second attempt'] : []),
  ];
  const passedWord = accepted ? 'accepted' : 'passed';
  const word = { failed: 'FAILED', undecided: 'UNDECIDED', passed: passedWord, skipped: 'skipped' }[verdict];
  return remarks.length === 0 ? word : `${word} (${remarks.join('; ')})`;
}

/** The lines that follow the table in every format, also for a row that passed. */
export function footnoteLines(row: CaseResult): string[] {
  const { id, sideEffects = [], notApplicable } = row;
  return [
    ...(notApplicable === undefined ? outageLines(row) : [`${id} does not apply: ${notApplicable}.`]),
    ...sideEffects.map((text) => `Side effect of ${id}: ${text}`),
  ];
}

function outageLines({ id, faults: [fault], entryPoints }: CaseResult): string[] {
  if (entryPoints === undefined) return [];
  const effects = entryPoints.map(({ url, failed, total, keptWorking }) => {
    if (keptWorking) return `${url} kept working`;
    return failed === 0 ? `${url} stalled` : `${url} failed ${failed} of ${total} times`;
  });
  const proof = fault?.hits === undefined ? '' : `, which hit ${fault.hits} packets or connections`;
  return [`During ${id}${proof}: ${effects.join('; ')}.`];
}

/** Why a row did not pass: first the application's state, then the broken rules, then everything else. */
export function problemLines({ finalState = [], problems }: CaseResult): string[] {
  return [...finalState, ...sortProblems(problems).map(describeProblem)];
}

export function sortProblems(problems: readonly Problem[]): Problem[] {
  const rank = ({ verdict, rule }: Problem): number => (rule ? 0 : verdict === 'failed' ? 1 : 2);
  return problems.toSorted((a, b) => rank(a) - rank(b));
}

export function acceptedLines({ accepted = [], downtimes = [] }: CaseResult): string[] {
  return accepted.map((workload) => {
    const downMs = totalDurationMs(downtimes.filter((item) => item.workload === workload));
    return `Accepted: ${workload} was down for ${humanDuration(downMs)}, and the application recovered.`;
  });
}

export function detailsOf({ figures: clientMetrics, replicas, tiers = [] }: CaseResult): string[] {
  return [
    ...replicas.map(
      ({ workload, tested, total }) =>
        `tested ${tested.length} of ${total} replicas of ${workload}: ${tested.join(', ') || 'none'}`,
    ),
    ...(clientMetrics?.errors ?? []).map(({ message, count }) => `${count} x ${message}`),
    ...tiers.flatMap(({ workload, direct }) =>
      (direct?.figures?.errors ?? []).map(
        ({ message, count }) => `direct probe of ${workload}: ${count} x ${message}`,
      ),
    ),
    ...(clientMetrics?.lostValues.length
      ? [`first lost values: ${clientMetrics.lostValues.join(', ')}`]
      : []),
  ];
}

export function countVerdicts(
  { cases }: Pick<TestReport, 'cases'>,
  ...verdicts: CaseResult['verdict'][]
): number {
  return cases.filter(({ verdict }) => verdicts.includes(verdict)).length;
}

export function formatTotals(report: TestReport): string {
  const skippedCount = countVerdicts(report, 'skipped');
  const acceptedCount = report.cases.filter(({ accepted }) => accepted).length;
  const idleCount = report.cases.filter(({ notApplicable }) => notApplicable).length;
  const remarks = [
    acceptedCount > 0 && `${acceptedCount} accepted`,
    idleCount > 0 && `${idleCount} not applicable`,
  ]
    .filter(Boolean)
    .join(', ');
  const passed = `${countVerdicts(report, 'passed')} passed${remarks && ` (${remarks})`}`;
  const undecidedCount = countVerdicts(report, 'undecided');
  const failed = `${countVerdicts(report, 'failed', 'undecided')} failed${undecidedCount > 0 ? ` (${undecidedCount} undecided)` : ''}`;
  const counts = `${passed}, ${failed}${skippedCount > 0 ? `, ${skippedCount} skipped` : ''}`;
  return [incompleteText(report), shardText(report), counts].filter(Boolean).join('; ');
}

export function incompleteText({ incomplete, cases }: TestReport): string | undefined {
  const finishedCount = cases.filter(({ verdict }) => verdict !== 'skipped').length;
  return incomplete ? `INCOMPLETE, ${finishedCount} of ${cases.length} rows finished` : undefined;
}

export function shardText({ shard }: TestReport): string | undefined {
  return shard && `shard ${shard.index} of ${shard.count}`;
}
