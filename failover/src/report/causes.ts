/**
 * Describes failure causes and suggested fixes, for all formats of the failover test report. A "row" is the
 * result of one test case.
 */

import { humanDuration } from '@kubelab/chaos';
import { groupBy, pluralize } from '@kubelab/world/helpers';
import type { CaseResult, Patch, TestReport } from '../contract.js';
import { type Cause, causeTitles } from '../diagnosis/contract.js';
import { causeKey } from '../diagnosis/diagnose.js';
import { isSameObject } from '../evidence/records.js';
import { includesChange } from '../fixes/patches.js';
import { describeProblem } from '../verdict.js';
import { isFixable } from './acceptance.js';
import {
  countVerdicts,
  decidingTier,
  observerCells,
  resultTableCells,
  resultTableHeadings,
} from './summary.js';

export interface Explanation {
  readonly title: string;
  /** The ids of the rows that have this cause. */
  readonly caseIds: readonly string[];
  /** The row in which the cause did the most damage, with its figures. The texts come from that row. */
  readonly worstRow: string;
  readonly parts: readonly (readonly [label: string, text: string])[];
}

interface CauseOccurrence {
  readonly row: CaseResult;
  readonly cause: Cause;
}

const certaintyOrder: readonly Cause['certainty'][] = ['observed', 'likely', 'unknown'];

/** Groups the rows by cause. Fixable causes come first, and among them the observed ones. */
export function explainCauses(report: TestReport): Explanation[] {
  // With `--try-fixes`, `reruns` are the final runs with all patches, and `masked` are earlier reruns that
  // exposed a further problem.
  const { masked = [], reruns = [] } = report.fixes ?? {};
  const rank = ({ cause }: CauseOccurrence): number =>
    certaintyOrder.indexOf(cause.certainty) + (isFixable(cause) ? 0 : certaintyOrder.length);
  const occurrences = [...report.cases, ...masked, ...reruns]
    .flatMap((row) => (row.causes ?? []).map((cause) => ({ row, cause })))
    .sort((a, b) => rank(a) - rank(b));
  const groups = groupBy(occurrences, ({ row, cause }) =>
    // Do not group rows with an unknown cause, because their real causes may differ.
    cause.certainty === 'unknown' ? `${row.id}/${causeKey(cause)}` : causeKey(cause),
  );
  return [...groups.values()].map((group) => explain(report, group));
}

function explain(report: TestReport, group: readonly [CauseOccurrence, ...CauseOccurrence[]]): Explanation {
  const originals = group.filter((item) => report.cases.includes(item.row));
  const [{ row, cause } = group[0]] = originals.toSorted((a, b) => compareDamage(b.row, a.row));
  const caseIds = report.cases.map(({ id }) => id).filter((id) => group.some((item) => item.row.id === id));
  const title = causeTitle(group[0].cause);
  const worstRow = describeDamage(row);
  const parts: Explanation['parts'] = [
    ...(caseIds.length > 1 || row.finalState?.length ? [['Worst', worstRow] as const] : []),
    ...causeSections(cause),
  ];
  const status = patchStatus(report, group, caseIds);
  return {
    title: originals.length > 0 ? title : `${title} (seen only after patching)`,
    caseIds,
    worstRow,
    parts: status === undefined ? parts : [...parts, ['Patch', status]],
  };
}

function figuresOf(row: CaseResult): CaseResult['figures'] {
  return (decidingTier(row)?.direct ?? row).figures;
}

/** Lost writes are worst, then a missing recovery, then the longer outage, then more errors. */
function compareDamage(a: CaseResult, b: CaseResult): number {
  const damageOf = (row: CaseResult): number[] => {
    const { recoveryMs, outageMs = 0, failed = 0, unknown = 0 } = figuresOf(row) ?? {};
    const isDown = recoveryMs === null || Boolean(row.finalState?.length);
    // Gaps within the same second differ only by chance.
    return [row.figures?.lostWrites ?? 0, Number(isDown), Math.floor(outageMs / 1_000), failed + unknown];
  };
  const other = damageOf(b);
  return (
    damageOf(a)
      .map((value, index) => value - (other[index] ?? 0))
      .find(Boolean) ?? 0
  );
}

function describeDamage(row: CaseResult): string {
  const { recoveryMs, outageMs = 0, failed = 0, unknown = 0 } = figuresOf(row) ?? {};
  const effects = [
    ...(row.finalState ?? []),
    row.figures?.lostWrites && pluralize(row.figures.lostWrites, 'lost write'),
    recoveryMs === null && 'no recovery',
    outageMs > 0 && `max gap ${humanDuration(outageMs)}`,
    failed + unknown > 0 && pluralize(failed + unknown, 'error'),
  ].filter(Boolean);
  return effects.length === 0 ? row.id : `${row.id} (${effects.join(', ')})`;
}

export function causeTitle({ id, workload, certainty }: Cause): string {
  const text = `${workload ? `${workload.kind} ${workload.name}: ` : ''}${causeTitles[id]}`;
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${certainty === 'likely' ? ' (likely)' : ''}`;
}

export function causeSections({ symptom, evidence, advice }: Cause): Explanation['parts'] {
  return [
    ['Seen', symptom],
    ['Cause', evidence],
    ['Change', advice],
  ];
}

function patchStatus(
  { fixes }: TestReport,
  group: readonly CauseOccurrence[],
  rows: readonly string[],
): string | undefined {
  const { patches = [], reruns = [] } = fixes ?? {};
  // Ignore the changes suggested by the final reruns, because they were never added to a patch.
  const changes = group.flatMap(({ row, cause }) => (reruns.includes(row) ? [] : cause.changes));
  if (changes.length === 0 || fixes === undefined) return undefined;
  const statusOf = ({ trial }: Patch): string => {
    if (trial === undefined) return 'not tested';
    // A patch can combine the changes for several causes, and may fix only some of them.
    if (trial.status === 'verified' && !rows.some((id) => trial.fixedRows?.includes(id)))
      return 'unverified for this cause';
    return trial.status;
  };
  const texts = patches
    .filter((patch) =>
      changes.some(({ target, spec }) => isSameObject(target, patch.target) && includesChange(patch, spec)),
    )
    .map((patch) => `${patch.file} (${statusOf(patch)})`);
  return texts.join(', ') || 'none, because the change conflicts with the patch for another cause';
}

/** The metrics of each row that was rerun, before and after the patches. Empty without reruns. */
export function comparisonTable({ cases, fixes }: TestReport): string[][] {
  const visibleCells = (cells: readonly string[]): string[] =>
    cells.filter((_cell, index) => !['Fault', 'Replicas', 'p99'].includes(resultTableHeadings[index] ?? ''));
  const rows = cases.flatMap((originalRow) => {
    const rerunRow = fixes?.reruns.find(({ id }) => id === originalRow.id);
    if (rerunRow === undefined) return [];
    // If the rerun passed, show what the observer of the original failure saw.
    const observer = decidingTier(rerunRow.verdict === 'passed' ? originalRow : rerunRow);
    const tier = rerunRow.tiers?.find(({ workload }) => workload === observer?.workload);
    const rerunCells = visibleCells(observerCells(rerunRow, tier));
    const cells = visibleCells(resultTableCells(originalRow)).map((originalCell, index) =>
      originalCell === '-' && rerunCells[index] === '-'
        ? originalCell
        : `${originalCell} -> ${rerunCells[index]}`,
    );
    return [[originalRow.id, ...cells.map((cell) => cell.replace(/ \(\S+%\)/g, ''))]];
  });
  return rows.length === 0 ? [] : [['With patches', ...visibleCells(resultTableHeadings)], ...rows];
}

export function patchRerunSummary({ cases, fixes }: TestReport): string[] {
  if (fixes === undefined || fixes.patches.length === 0) return [];
  const trials = fixes.patches.flatMap(({ file, trial }) =>
    trial ? `${file} is ${trial.status}: ${trial.text}.` : [],
  );
  if (fixes.error !== undefined) return [...trials, `The test of the patches did not finish: ${fixes.error}`];
  if (trials.length === 0)
    return ['To test the patches in a temporary cluster, use the test command with --try-fixes.'];
  const fixedRows = fixes.patches.flatMap(({ trial }) => trial?.fixedRows ?? []);
  const passedCount = fixes.reruns.filter(
    ({ id, verdict }) => verdict === 'passed' && fixedRows.includes(id),
  ).length;
  const failedCount = countVerdicts({ cases }, 'failed', 'undecided');
  return [
    ...trials,
    `Failed rows that verified patches fix: ${passedCount} of ${failedCount}. Your files are unchanged.`,
  ];
}

export function patchAdvice({ fixes }: TestReport): string[] {
  return (fixes?.patches ?? []).flatMap(({ file, advice, trial }) =>
    advice && trial?.status !== 'harmful' && trial?.status !== 'unneeded' ? `${file}: ${advice}` : [],
  );
}

export function firstAttemptLines({ id, firstAttempt }: CaseResult): string[] {
  if (firstAttempt === undefined) return [];
  const { problems, causes = [], evidence } = firstAttempt;
  return [
    `${id} was repeated alone, because overload may explain its first attempt: ${problems.map(describeProblem).join('; ')}.`,
    ...causes.map((cause) => `First attempt of ${id}: ${causeTitle(cause)}. ${cause.evidence}`),
    ...(evidence === undefined ? [] : [`First attempt of ${id}: see ${evidence} in the report folder.`]),
  ];
}
