/** Says how to accept a failure, where that is a reasonable alternative to fixing it. */
import { type CaseResult, isDerivedRun, type TestReport } from '../contract.js';
import type { Cause, CauseId } from '../diagnosis/contract.js';
import { rowTypeOf } from '../row-table.js';
import { decidingTier } from './summary.js';

/** With one replica and no safe patch, these causes amount to `single-replica`. */
const replacementCauses: readonly CauseId[] = ['rollout-stops-all', 'cannot-reschedule'];
const fixFirstText = 'Fix the other causes first, because accepting a downtime can hide them. ';

/** Whether the report names a change that removes the cause, other than accepting it. */
export function isFixable({ id, certainty, changes }: Cause): boolean {
  return certainty !== 'unknown' && id !== 'overload' && (id !== 'single-replica' || changes.length > 0);
}

/** An allowed downtime would also hide these causes. */
function hasOtherFixableCause(row: CaseResult): boolean {
  return (
    row.causes?.some((cause) => isFixable(cause) && acceptableWorkloads(row, cause).length === 0) ?? false
  );
}

/** The workload whose allowed downtime would remove this cause. */
function acceptableWorkloads(row: CaseResult, { id, workload, changes }: Cause): string[] {
  if (workload === undefined || !isAcceptable(row)) return [];
  const kind = workload.kind.toLowerCase();
  const name = `${kind}/${workload.name}`;
  const isSingle = row.replicas.some((item) => item.workload === name && item.total === 1);
  if (id !== 'single-replica' && !(replacementCauses.includes(id) && isSingle && changes.length === 0))
    return [];
  const tier =
    row.tiers?.find((item) => item.workload === `${kind}/${workload.namespace}/${workload.name}`)?.workload ??
    name;
  return row.downtimes?.some((item) => item.workload === tier) ? [] : [tier];
}

function isAcceptable({ problems, figures }: CaseResult): boolean {
  return figures !== null && !problems.some(({ rule }) => rule === 'keeps-data' || rule === 'completes');
}

function allowanceText(row: CaseResult, workloads: readonly string[]): string {
  return isDerivedRun(row)
    ? `run with: ${workloads.map((workload) => `--allow-downtime ${workload}`).join(' ')}`
    : `set in the scenario: allowDowntime: [${workloads.join(', ')}]`;
}

export function acceptingLines(row: CaseResult): string[] {
  const workloads = [...new Set(row.causes?.flatMap((cause) => acceptableWorkloads(row, cause)))];
  if (workloads.length === 0) return switchoverLines(row);
  const preface = hasOtherFixableCause(row) ? fixFirstText : '';
  return [`${preface}To accept this downtime, ${allowanceText(row, workloads)}`];
}

/** A replicated store is never down during a switchover, so only a limit can accept that. */
function switchoverLines(row: CaseResult): string[] {
  const { id, name, causes = [], replicas } = row;
  const { figures } = decidingTier(row)?.direct ?? row;
  const isSwitchover = causes.length > 0 && causes.every((cause) => cause.id === 'no-leader-handover');
  if (
    !isSwitchover ||
    rowTypeOf(name)?.kind !== 'planned' ||
    replicas.length > 1 ||
    !figures?.recoveryMs ||
    !isAcceptable(row)
  )
    return [];
  // Twice the measured outage leaves room for variation.
  const seconds = Math.max(5, Math.ceil((2 * figures.outageMs) / 1_000));
  return [`To accept this switchover, set in a scenario: expect: { ${id}: { outage: ${seconds}s } }`];
}

/** Combines the lines of all rows, and keeps the workloads that are already allowed. */
export function acceptanceSummary({ cases, fixes, scope }: TestReport): string[] {
  const rows = [...cases, ...(fixes?.reruns ?? [])];
  const preface = (fixes?.reruns.length ? fixes.reruns : cases).some(hasOtherFixableCause)
    ? fixFirstText
    : '';
  const workloads = rows.flatMap((row) =>
    (row.causes ?? []).flatMap((cause) => acceptableWorkloads(row, cause)),
  );
  const combined = [...new Set([...(scope?.allowedDowntime ?? []), ...workloads])];
  return [
    ...cases.flatMap(switchoverLines),
    ...(cases[0] && workloads.length > 0
      ? [`${preface}To accept the downtime of single replicas, ${allowanceText(cases[0], combined)}`]
      : []),
  ];
}
