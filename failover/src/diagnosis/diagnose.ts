import { humanDuration } from '@kubelab/chaos';
import { pluralize } from '@kubelab/history-service/diagnosis';
import { truncateLine } from '../client/output.js';
import type { CaseResult } from '../contract.js';
import type { Evidence, WorkloadRecord } from '../evidence/contract.js';
import { isUnplannedFailure } from '../rules/judge.js';
import type { Cause } from './contract.js';
import { type Attempt, buildRow, type Finding, type Row } from './row.js';
import { detectBlockedDrain, detectBlockedReplacement, detectBlockedRollout } from './rules/blocked.js';
import { detectApiDependency, detectHungClient, detectPersistentErrors } from './rules/callers.js';
import { detectExitingContainer, detectProbeKill, detectStuckContainer } from './rules/containers.js';
import { detectAppliedFailedWrites, detectLostWrites } from './rules/data.js';
import { detectPartialOutage, detectTotalOutage, detectUnreadyBystanders } from './rules/outages.js';
import { detectOverload, downgradeTimeoutFindings, unlessOverloaded } from './rules/overload.js';
import { detectFrozenEndpoint, detectPrematureEndpoint, detectUnreadyEndpoint } from './rules/readiness.js';
import { detectAbruptShutdown, detectEarlySidecar, detectLingeringConnections } from './rules/shutdown.js';
import { dependenciesOf } from './timeline.js';

type Rule = (row: Row) => Finding[];

function perWorkload(...rules: ((row: Row, workload: WorkloadRecord) => Finding[])[]): Rule {
  return (row) => rules.flatMap((rule) => row.workloads.flatMap((workload) => rule(row, workload)));
}

/**
 * The rules, ordered from the most direct evidence to the weakest. Each rule gets the failed test case
 * (`row`), with only those client errors (symptoms) that earlier rules have not explained. `resolveConflicts`
 * decides between the findings of one rule.
 */
const causeRules: readonly Rule[] = [
  detectLostWrites,
  detectAppliedFailedWrites,
  perWorkload(detectBlockedDrain, detectBlockedRollout, detectBlockedReplacement),
  perWorkload(detectProbeKill, detectExitingContainer, detectStuckContainer),
  perWorkload(detectUnreadyBystanders),
  perWorkload(detectTotalOutage),
  perWorkload(detectUnreadyEndpoint),
  detectHungClient,
  perWorkload(detectFrozenEndpoint),
  unlessOverloaded(perWorkload(detectAbruptShutdown, detectPrematureEndpoint)),
  unlessOverloaded(perWorkload(detectPartialOutage)),
  detectOverload,
  perWorkload(detectEarlySidecar),
  perWorkload(detectPersistentErrors),
  perWorkload(detectLingeringConnections),
  detectApiDependency,
];

/**
 * Returns at least one cause for a failed failover test case (a "row" of the report). `lines` is the client's
 * log.
 */
export function diagnose(result: CaseResult, lines: readonly string[], evidence: Evidence): Cause[] {
  const fullRow = buildRow(result, lines, evidence);
  const findings: Finding[] = [];
  let row = fullRow;
  for (const rule of causeRules) {
    const candidates = rule(row)
      .filter(({ explainedSymptoms }) => explainedSymptoms?.length !== 0)
      .sort((a, b) => (b.explainedSymptoms?.length ?? 0) - (a.explainedSymptoms?.length ?? 0));
    const ruleFindings = resolveConflicts(row, mergeRepeated(candidates));
    const resolvedSymptoms = new Set(ruleFindings.flatMap(({ explainedSymptoms = [] }) => explainedSymptoms));
    findings.push(...ruleFindings);
    row = { ...row, symptoms: row.symptoms.filter((symptom) => !resolvedSymptoms.has(symptom)) };
  }
  if (findings.length === 0 || row.symptoms.length > fullRow.symptoms.length / 2)
    findings.push(fallbackFinding(row));
  return downgradeTimeoutFindings(mergeRepeated(findings)).map(
    ({ explainedSymptoms = [], workload, symptom, changes = [], ...finding }) => ({
      ...finding,
      workload: workload && { kind: workload.kind, namespace: workload.namespace, name: workload.name },
      symptom: symptom ?? describeSymptom(fullRow, explainedSymptoms),
      changes,
    }),
  );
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
    const bestFinding =
      earlierFinding.certainty !== 'observed' && finding.certainty === 'observed' ? finding : earlierFinding;
    const explainedSymptoms = [
      ...new Set([...(earlierFinding.explainedSymptoms ?? []), ...(finding.explainedSymptoms ?? [])]),
    ];
    findingsByCause.set(causeKey(finding), { ...bestFinding, explainedSymptoms });
  }
  return [...findingsByCause.values()];
}

/**
 * Resolves findings that explain the same errors. A likely cause is dropped in favour of an observed cause,
 * or of the same cause in a dependency, because a dependency's errors propagate to its callers. Two
 * conflicting observed causes are both downgraded to likely.
 */
function resolveConflicts(row: Row, findings: readonly Finding[]): Finding[] {
  const dependsOn = ({ workload: caller }: Finding, { workload: callee }: Finding): boolean =>
    row.workloads.some(
      (item) => item === caller && dependenciesOf(row, item).some((other) => other === callee),
    );
  return findings.flatMap((finding): Finding[] => {
    const { explainedSymptoms = [], certainty, workload } = finding;
    const competingFindings = findings.filter((other) =>
      other.certainty === 'observed'
        ? certainty === 'likely' || other.workload !== workload
        : certainty === 'likely' &&
          other.id === finding.id &&
          dependsOn(finding, other) &&
          !dependsOn(other, finding),
    );
    const contestedSymptoms = new Set(competingFindings.flatMap((other) => other.explainedSymptoms ?? []));
    // A finding stays unchanged unless competing findings explain more than 80% of its errors.
    if (
      explainedSymptoms.filter((symptom) => contestedSymptoms.has(symptom)).length <=
      0.8 * explainedSymptoms.length
    )
      return [finding];
    return certainty === 'observed' ? [{ ...finding, certainty: 'likely' }] : [];
  });
}

function fallbackFinding({
  result,
  symptoms,
  services,
  why: whyResults,
  gaps: missingEvidenceNotes,
  overload,
}: Row): Finding {
  // A test case violates the rule 'decided' if it could neither pass nor prove a weakness.
  const undecidedTexts = result.violations.filter(({ rule }) => rule === 'decided').map(({ text }) => text);
  const isUndecided = result.failures.every((text) => undecidedTexts.includes(text));
  const impact = result.incidents.flatMap(({ effect }) => effect?.impact ?? []);
  const contextSentences = [
    ...(whyResults[0]?.sentences ??
      impact
        .filter((line) => services.some(({ key }) => line.includes(` ${key.replace(/^default\//, '')} `)))
        .slice(0, 1)),
    ...(overload === undefined ? [] : [toSentence(overload)]),
    ...missingEvidenceNotes.slice(0, 1),
  ];
  const openingSentence = isUndecided
    ? 'The row shows neither a weakness nor its absence.'
    : 'No rule fits the observations.';
  return {
    id: isUndecided ? 'undecided' : 'unknown',
    certainty: 'unknown',
    explainedSymptoms: symptoms,
    evidence: [openingSentence, ...contextSentences].join(' '),
    advice: isUndecided
      ? 'Remove that obstacle, and rerun the row.'
      : "Compare the client's log with the pod logs and the Events, which --report saves.",
  };
}

function describeSymptom(row: Row, explainedSymptoms: readonly Attempt[]): string {
  const { result, attempts } = row;
  if (explainedSymptoms.length === 0) return toSentence(result.failures[0] ?? '');
  const errors = explainedSymptoms.filter((attempt) => attempt.result !== 'stall');
  if (errors.length === 0) {
    const longestMs = Math.max(...explainedSymptoms.map(({ fromMs, toMs }) => toMs - fromMs));
    return `No operation finished for ${humanDuration(longestMs)}.`;
  }
  const fault = result.faults.at(-1);
  // For an unplanned failure, `explainedSymptoms` holds only the final errors. The text reports all errors
  // that the client saw.
  const isPersistent =
    fault !== undefined && isUnplannedFailure(fault) && explainedSymptoms.length > row.symptoms.length / 2;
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
