import { humanDuration } from '@kubelab/chaos';
import { pluralize } from '@kubelab/history-service/diagnosis';
import { truncateLine } from '../client/output.js';
import type { CaseResult } from '../contract.js';
import type { Evidence, ObjectId, WorkloadRecord } from '../evidence/contract.js';
import { rowTypeOf } from '../row-table.js';
import { isUnplannedFailure } from '../rules/judge.js';
import { describeProblem, verdictOf } from '../verdict.js';
import { resolveConflicts } from './conflicts.js';
import type { Cause } from './contract.js';
import { loggedErrors, mainError, quote, withUsualErrors } from './logged-errors.js';
import { suspectOf, withSuspects } from './paths.js';
import { type Attempt, buildRow, type Finding, type Row, type View, violates } from './row.js';
import {
  detectBlockedDrain,
  detectBlockedReplacement,
  detectBlockedRollout,
  detectBlockingWebhook,
} from './rules/blocked.js';
import { detectFailedBootstrap } from './rules/bootstrap.js';
import { detectApiDependency, detectHungClient, detectPersistentErrors } from './rules/callers.js';
import { detectExitingContainer, detectProbeKill, detectStuckContainer } from './rules/containers.js';
import { detectAppliedFailedWrites, detectLostWrites } from './rules/data.js';
import { detectBrokenCaller, detectDamagedData, detectKilledCallers } from './rules/dependencies.js';
import { detectHangingCallers } from './rules/hangs.js';
import { detectPartialOutage, detectTotalOutage, detectUnreadyBystanders } from './rules/outages.js';
import {
  detectOverload,
  detectSaturation,
  downgradeTimeoutFindings,
  preferringOverload,
  unlessOverloaded,
} from './rules/overload.js';
import { detectFrozenEndpoint, detectPrematureEndpoint, detectUnreadyEndpoint } from './rules/readiness.js';
import { detectClosedEndpoint, detectMissingLocalEndpoint } from './rules/services.js';
import {
  detectAbruptShutdown,
  detectEarlySidecar,
  detectLeaderShutdown,
  detectLingeringConnections,
  detectReplacedStore,
} from './rules/shutdown.js';
import { detectSplitBrain } from './rules/split-brain.js';
import {
  detectBrokenVersion,
  detectEarlyRemoval,
  detectFailedOperation,
  detectIncompatibleMigration,
  detectVersionSkew,
} from './rules/versions.js';
import { allowedDowntimesOf, describeMissingReplicas, podsOf } from './timeline.js';
import { isSingleStore } from './workload-settings.js';

type Rule = (row: Row) => Finding[];
type WorkloadRule = (row: Row, workload: WorkloadRecord) => Finding[];

/** Runs rules for each workload, with only the symptoms that the workload could have caused (paths.ts). */
function perWorkload(...rules: WorkloadRule[]): Rule {
  return (row) =>
    row.workloads.flatMap((workload) => {
      const symptoms = row.symptoms.filter((symptom) => suspectOf(symptom, workload));
      return rules.flatMap((rule) => rule({ ...row, symptoms }, workload));
    });
}

function unlessSingleStore(...rules: WorkloadRule[]): WorkloadRule {
  return (row, workload) =>
    isSingleStore(row, workload) ? [] : rules.flatMap((rule) => rule(row, workload));
}

/** For rules whose findings are alternative explanations of the same errors. */
function competing(rule: Rule): Rule {
  return (row) => resolveConflicts(applyRule(rule, row));
}

function applyRule(rule: Rule, row: Row): Finding[] {
  return mergeRepeated(
    rule(row)
      .filter(({ explainedSymptoms }) => explainedSymptoms?.length !== 0)
      .filter(
        ({ id, workload }) =>
          !(id === 'single-replica' && workload && allowedDowntimesOf(row, workload).length > 0),
      )
      .sort((a, b) => (b.explainedSymptoms?.length ?? 0) - (a.explainedSymptoms?.length ?? 0)),
  );
}

const containerRules = perWorkload(detectProbeKill, detectExitingContainer, detectStuckContainer);
const shutdownAndStartupRules = unlessSingleStore(detectAbruptShutdown, detectPrematureEndpoint);

/**
 * The rules, ordered from the most direct evidence to the weakest. Each rule gets the failed test case
 * (`row`), with only those errors (symptoms) that earlier rules have not explained.
 */
const causeRules: readonly Rule[] = [
  detectLostWrites,
  detectAppliedFailedWrites,
  perWorkload(detectClosedEndpoint),
  perWorkload(detectBlockedDrain, detectBlockedRollout, detectBlockedReplacement, detectBlockingWebhook),
  perWorkload(detectFailedBootstrap),
  containerRules,
  perWorkload(detectUnreadyBystanders),
  perWorkload(detectHangingCallers),
  competing(perWorkload(detectTotalOutage)),
  competing(perWorkload(unlessSingleStore(detectUnreadyEndpoint, detectMissingLocalEndpoint))),
  detectHungClient,
  perWorkload(detectFrozenEndpoint),
  competing(unlessOverloaded(perWorkload(unlessSingleStore(detectEarlySidecar, detectLeaderShutdown)))),
  competing(unlessOverloaded(perWorkload(shutdownAndStartupRules, detectPartialOutage, detectReplacedStore))),
  detectSaturation,
  detectOverload,
  preferringOverload(competing(perWorkload(detectPersistentErrors))),
  competing(perWorkload(unlessSingleStore(detectLingeringConnections))),
  detectApiDependency,
];
const rulesWithoutFault: readonly Rule[] = [
  perWorkload(detectClosedEndpoint),
  detectSaturation,
  detectOverload,
];

/** The other rules explain why a dependency was unavailable, which in these rows is the fault itself. */
const outageRules: readonly Rule[] = [
  detectDamagedData,
  detectAppliedFailedWrites,
  perWorkload(detectFailedBootstrap),
  detectKilledCallers,
  detectHungClient,
  detectBrokenCaller,
  detectOverload,
];

const versionRules: readonly Rule[] = [
  detectFailedOperation,
  detectBrokenVersion,
  detectIncompatibleMigration,
  detectEarlyRemoval,
  detectVersionSkew,
  perWorkload(detectProbeKill),
  ...causeRules.filter((rule) => rule !== containerRules),
];

const leaderRules: readonly Rule[] = [
  detectSplitBrain,
  detectAppliedFailedWrites,
  containerRules,
  detectHungClient,
  detectOverload,
];

function rulesFor({ name, faults }: CaseResult): readonly Rule[] {
  if (faults.length === 0) return rulesWithoutFault;
  const lists = { replicas: causeRules, callers: outageRules, versions: versionRules, leaders: leaderRules };
  return lists[rowTypeOf(name)?.diagnosis ?? 'replicas'];
}

/**
 * Returns at least one cause for what one observer saw in a failed test case (a "row" of the report). `lines`
 * is that observer's log.
 */
export function diagnose(
  result: CaseResult,
  lines: readonly string[],
  evidence: Evidence,
  view?: View,
): Cause[] {
  const fullRow = withSuspects(withUsualErrors(buildRow(result, lines, evidence, view)));
  const findings: Finding[] = [];
  let row = fullRow;
  for (const rule of rulesFor(result)) {
    const ruleFindings = applyRule(rule, row);
    const resolvedSymptoms = new Set(ruleFindings.flatMap(({ explainedSymptoms = [] }) => explainedSymptoms));
    findings.push(...ruleFindings);
    row = { ...row, symptoms: row.symptoms.filter((symptom) => !resolvedSymptoms.has(symptom)) };
  }
  if (findings.every(({ isSideEffect }) => isSideEffect) || row.symptoms.length > fullRow.symptoms.length / 2)
    findings.push(fallbackFinding(row));
  const observer = view?.tier === undefined ? '' : `Direct probe of ${view.tier}: `;
  return downgradeTimeoutFindings(mergeRepeated(findings))
    .toSorted((a, b) => Number(a.isSideEffect ?? false) - Number(b.isSideEffect ?? false))
    .map(({ explainedSymptoms = [], workload, symptom, changes = [], isSideEffect: _, ...finding }) => ({
      ...finding,
      workload: workload && identify(workload),
      ...(finding.dependency && { dependency: identify(finding.dependency) }),
      ...(finding.candidates && {
        candidates: finding.candidates.map((item) => ({
          ...item,
          workload: item.workload && identify(item.workload),
        })),
      }),
      symptom: symptom ?? `${observer}${describeSymptom(fullRow, explainedSymptoms)}`,
      // After a rollback, the evidence has the previous version's specs, which a patch must not copy.
      changes: result.name === 'rollback' ? [] : changes,
    }));
}

function identify({ kind, namespace, name }: ObjectId): ObjectId {
  return { kind, namespace, name };
}

/** Says which workloads had too few replicas at the end of a row that did not recover. */
export function describeFinalState(result: CaseResult, evidence: Evidence): string[] {
  if (!violates(result, 'recovers', 'stays-up')) return [];
  const row = buildRow(result, [], evidence);
  return row.workloads.flatMap((workload) => describeMissingReplicas(row, workload) ?? []);
}

/** Lists each cause of several observers once, with the text of the first observer that was most certain. */
export function mergeCauses(lists: readonly (readonly Cause[])[]): Cause[] {
  const causes = new Map<string, Cause>();
  for (const cause of lists.flat())
    causes.set(causeKey(cause), moreCertain(causes.get(causeKey(cause)) ?? cause, cause));
  return [...causes.values()];
}

function moreCertain<T extends Finding>(first: T, second: T): T {
  return first.certainty !== 'observed' && second.certainty === 'observed' ? second : first;
}

export function causeKey({ id, workload }: Pick<Cause, 'id' | 'workload'>): string {
  return [id, workload?.kind, workload?.namespace, workload?.name].join('/');
}

/**
 * Merges findings that report the same cause for several pods or rounds, keeping the text of the most certain
 * finding.
 */
function mergeRepeated(findings: readonly Finding[]): Finding[] {
  const findingsByCause = new Map<string, Finding>();
  for (const finding of findings) {
    const earlierFinding = findingsByCause.get(causeKey(finding)) ?? finding;
    const bestFinding = moreCertain(earlierFinding, finding);
    const explainedSymptoms = [
      ...new Set([...(earlierFinding.explainedSymptoms ?? []), ...(finding.explainedSymptoms ?? [])]),
    ];
    findingsByCause.set(
      causeKey(finding),
      explainedSymptoms.length === 0 ? bestFinding : { ...bestFinding, explainedSymptoms },
    );
  }
  return [...findingsByCause.values()];
}

/** Says where the unexplained operations could have failed, and what was logged there. */
function describePath(row: Row): string[] {
  const { symptoms } = row;
  const path = [
    ...new Set(symptoms.flatMap(({ suspects = [] }) => suspects.map(({ workload }) => workload))),
  ];
  if (path.length === 0) return [];
  const period = { fromMs: symptoms[0]?.fromMs ?? 0, toMs: symptoms.at(-1)?.toMs ?? 0 };
  const pods = path.flatMap((workload) => podsOf(row, workload));
  const names = path.map(({ name }) => name).join(', ');
  return [
    `The failed operations could have reached ${names}.${quote(mainError(loggedErrors(pods, period)))}`,
  ];
}

function fallbackFinding(row: Row): Finding {
  const { result, symptoms, services, why: whyResults, gaps: missingEvidenceNotes } = row;
  const isUndecided = verdictOf(result.problems) !== 'failed';
  const impact = result.incidents.flatMap(({ effect }) => effect?.impact ?? []);
  const contextSentences = [
    ...describePath(row),
    ...(whyResults[0]?.sentences ??
      impact
        .filter((line) => services.some(({ key }) => line.includes(` ${key.replace(/^default\//, '')} `)))
        .slice(0, 1)),
    ...missingEvidenceNotes.slice(0, 1),
  ];
  const openingSentence = isUndecided
    ? 'The row is inconclusive: it does not show whether the application tolerates this fault.'
    : 'The evidence matches none of the causes that kubelab can detect.';
  return {
    id: isUndecided ? 'undecided' : 'unknown',
    certainty: 'unknown',
    workload: row.scope?.tiers.find(({ workload }) => workload === row.tier)?.id,
    explainedSymptoms: isUndecided ? undefined : symptoms,
    evidence: [openingSentence, ...contextSentences].join(' '),
    advice: isUndecided
      ? 'Fix the problem that the symptom describes, and rerun the row.'
      : 'Compare the failed operations with the pod logs and the Events, which --report saves.',
  };
}

function describeSymptom(row: Row, explainedSymptoms: readonly Attempt[]): string {
  const { result, attempts } = row;
  if (explainedSymptoms.length === 0) return toSentence(result.problems.map(describeProblem)[0] ?? '');
  const errors = explainedSymptoms.filter((attempt) => attempt.result !== 'stall');
  if (errors.length === 0) {
    const longestMs = Math.max(...explainedSymptoms.map(({ fromMs, toMs }) => toMs - fromMs));
    return `No operation finished for ${humanDuration(longestMs)}.`;
  }
  const fault = result.faults.at(-1);
  // For an unplanned failure, `explainedSymptoms` holds only the final errors. The text reports all errors
  // that the client saw.
  const isPersistent =
    !result.excuses?.length &&
    fault !== undefined &&
    isUnplannedFailure(fault) &&
    explainedSymptoms.length > row.symptoms.length / 2;
  const reportedErrors = isPersistent
    ? attempts.filter((item) => item.toMs >= row.startMs && item.result !== 'ok' && item.result !== 'stall')
    : errors;
  const counts = new Map<string, number>();
  for (const { message } of reportedErrors) counts.set(message, (counts.get(message) ?? 0) + 1);
  const messages = [...counts]
    .filter(([message]) => message !== '')
    .sort(([, a], [, b]) => b - a)
    .slice(0, 2)
    .map(([message, count]) =>
      counts.size === 1 ? truncateLine(message) : `${count} x ${truncateLine(message)}`,
    );
  const lastErrorAfterMs = (reportedErrors.at(-1)?.toMs ?? 0) - (fault?.fromMs ?? 0);
  const lastErrorText =
    isPersistent && lastErrorAfterMs > 0
      ? `, the last one ${humanDuration(lastErrorAfterMs)} after the fault began`
      : '';
  return `${pluralize(reportedErrors.length, 'operation')} failed${messages.length === 0 ? '' : ` (${messages.join(', ')})`}${lastErrorText}.`;
}

function toSentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, '')}.`;
}
