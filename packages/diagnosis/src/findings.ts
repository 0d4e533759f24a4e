// Helpers for building findings. A finding is the result of a diagnosis: a state, a chain of statements from
// the symptom to the cause, and the object changes that are to blame.

import type { Event, KubeObject } from '@kubelab/api';
import { redactText } from '@kubelab/telemetry/redaction';
import type { Evidence, Finding, ObjectChange, ObjectsByKind, Ref } from './contract.js';

const textLengthMax = 400;
/**
 * `doubtful` means that something looks wrong but is unconfirmed. `off` means deliberately inactive, such as
 * deleted or scaled to zero.
 */
const statesBySeverity: readonly Finding['state'][] = ['broken', 'doubtful', 'waiting', 'off', 'works'];

export function refOf({ kind, metadata: { namespace = '', name } }: KubeObject): Ref {
  return { kind, namespace, name };
}

export function createFinding(
  state: Finding['state'],
  subject: Ref,
  text: string,
  changes: readonly ObjectChange[] = [],
): Finding {
  const line = redactText(text).replace(/\s+/g, ' ').trim().replace(/[.:]$/, '');
  const truncatedText = line.length > textLengthMax ? `${line.slice(0, textLengthMax)}...` : line;
  return { state, links: [{ ...subject, text: truncatedText }], changes };
}

/**
 * Extends the finding `cause` with its effect: `text`, a statement about `subject`, becomes the first link of
 * the chain. `changes` are blamed in addition to the changes of `cause`.
 */
export function prependSymptom(
  subject: Ref,
  text: string,
  cause: Finding,
  changes: readonly ObjectChange[] = [],
): Finding {
  return {
    ...cause,
    links: [...createFinding(cause.state, subject, text).links, ...cause.links],
    changes: [...changes, ...cause.changes].sort((a, b) => a.timeMs - b.timeMs),
  };
}

/**
 * Appends an inferred cause to a symptom. Drops the symptom's changes that were suspected only because of
 * their timing.
 */
export function appendProbableCause(symptom: Finding, cause: Finding): Finding {
  const symptomChanges = symptom.changes.filter(
    ({ type, timeMs, isCircumstantial }) =>
      type !== 'created' && !isCircumstantial && cause.changes.every((other) => other.timeMs !== timeMs),
  );
  return {
    ...symptom,
    links: [
      ...symptom.links,
      ...cause.links.map((link, index) => (index === 0 ? { ...link, isInferred: true as const } : link)),
    ],
    changes: [...symptomChanges, ...cause.changes.map((change) => ({ ...change, isInferred: true }))].sort(
      (a, b) => a.timeMs - b.timeMs,
    ),
    remedy: cause.remedy ?? symptom.remedy,
    fix: cause.fix,
    isExpected: undefined,
  };
}

/** Marks a finding as normal rather than a failure, for example a pod that is still starting. */
export function markExpected(diagnosis: Finding, isExpected = true): Finding {
  return { ...diagnosis, isExpected: isExpected || undefined };
}

/** A Service without pods is a problem for its clients, even if the cause is expected. */
export function isProblem({ state, isExpected, symptom }: Finding): boolean {
  return state !== 'works' && (!isExpected || symptom === 'noPod');
}

export function mostSevere(findings: readonly Finding[]): Finding | undefined {
  return findings.toSorted(
    (a, b) =>
      statesBySeverity.indexOf(a.state) - statesBySeverity.indexOf(b.state) ||
      Number(isProblem(b)) - Number(isProblem(a)),
  )[0];
}

export async function getObject<Kind extends keyof ObjectsByKind>(
  evidence: Evidence,
  kind: Kind,
  { namespace, name }: Omit<Ref, 'kind'>,
): Promise<ObjectsByKind[Kind] | undefined> {
  return (await evidence.list(kind, namespace, { name })).find(({ metadata }) => metadata.name === name);
}

/** Returns the latest warning about an object whose reason matches. */
export async function latestWarning(
  evidence: Evidence,
  { metadata }: KubeObject,
  reasonPattern: RegExp,
  matches: (event: Event) => boolean = () => true,
): Promise<Event | undefined> {
  return (await evidence.list('Event', metadata.namespace))
    .filter(
      ({ involvedObject, reason = '' }) => involvedObject.uid === metadata.uid && reasonPattern.test(reason),
    )
    .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    .findLast(matches);
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string | null;
}

export function conditionOf(
  { status }: { readonly status?: { readonly conditions?: readonly Condition[] } },
  conditionType: string,
): Condition | undefined {
  return status?.conditions?.find(({ type }) => type === conditionType);
}

/**
 * Parses a timestamp to milliseconds. Returns NaN for a missing timestamp, so that every comparison with it
 * is false.
 */
export function parseTimestampMs(timestamp: string | null | undefined): number {
  return Date.parse(timestamp ?? '');
}
