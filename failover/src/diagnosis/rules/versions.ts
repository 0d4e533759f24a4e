/** Detects what fails in an upgrade or a rollback, but not in a rollout. Every export is a detector. */
import { humanDuration } from '@kubelab/chaos';
import { type ObjectChange, type Period, workloadKinds } from '../../contract.js';
import type { PodRecord } from '../../evidence/contract.js';
import { isSameObject } from '../../evidence/records.js';
import { hostPattern, loggedErrors, mainError, quote, quoteLoggedError } from '../logged-errors.js';
import type { Attempt, Hypothesis, Row } from '../model.js';
import { isConnectionFailure, suspectOf } from '../paths.js';
import { finalWindowMs, isBrokenOff, violates } from '../row.js';
import {
  canServe,
  endpointPropagationMs,
  eventsOf,
  findOutages,
  isAvailable,
  nameOf,
  podsOf,
} from '../timeline.js';

const removableKinds = ['Service', ...workloadKinds];
const schemaErrorPattern = /column|relation|table|schema|constraint/i;

function isIncoming(row: Row, { changes }: PodRecord): boolean {
  return (changes[0]?.timeMs ?? 0) > row.startMs;
}

/** The errors with which a running server responded, as opposed to those of a pod that starts or stops. */
function applicationErrors(row: Row): Attempt[] {
  const outages = row.workloads.flatMap((workload) => findOutages(row, workload));
  return row.symptoms.filter(
    (symptom) =>
      isBrokenOff(symptom) &&
      !row.workloads.some((workload) => isConnectionFailure(symptom, workload)) &&
      !outages.some(
        ({ fromMs, toMs }) => symptom.toMs > fromMs && symptom.fromMs < toMs + endpointPropagationMs,
      ),
  );
}

/** Whether the errors outlasted the change, so that they need neither the outgoing version nor its pods. */
function keepsFailing(row: Row): boolean {
  const lastErrorMs = applicationErrors(row).at(-1)?.toMs ?? 0;
  return violates(row.result, 'recovers') && lastErrorMs > (row.attempts.at(-1)?.toMs ?? 0) - finalWindowMs;
}

function periodOf(symptoms: readonly Attempt[]): Period {
  return { fromMs: symptoms[0]?.fromMs ?? 0, toMs: (symptoms.at(-1)?.toMs ?? 0) + endpointPropagationMs };
}

export function detectFailedOperation({ result }: Row): Hypothesis[] {
  const text = result.problems.find(({ rule }) => rule === 'completes')?.text.replace(/^.*?: /, '') ?? '';
  const isImmutable = /immutable|updates to statefulset spec|may not change|can ?not be less than/.test(text);
  const hasHookFailed = !isImmutable && /(job|pod) \S+ failed|(Job|Pod) Failed/.test(text);
  const isJob = hasHookFailed || /^(Job|Pod) \S+ failed/.test(text);
  if (!isJob && !isImmutable) return [];
  const fieldAdvice = /Job\S* "/.test(text)
    ? "A Job's template cannot be changed. Put the version in the Job's name, set ttlSecondsAfterFinished, or make the Job a Helm hook with the default delete policy."
    : 'Keep the field the same in both versions, or create an object with a new name next to the old one.';
  return [
    {
      id: isJob ? 'failed-job' : 'immutable-field',
      support: 'logged-mechanism',
      damage: 'change',
      symptom: `The ${result.name} did not complete.`,
      evidence: text,
      advice: isJob ? "Make the Job work on the other version's data, and safe to run twice." : fieldAdvice,
    },
  ];
}

/** The incoming version works in a new installation, which the test has checked, but not in this one. */
export function detectBrokenVersion(row: Row): Hypothesis[] {
  const { name, toMs } = row.result;
  const period = { fromMs: row.startMs, toMs };
  const incoming = row.workloads
    .flatMap((workload) => podsOf(row, workload))
    .filter((pod) => isIncoming(row, pod) && pod.removedMs === undefined);
  const downPod = incoming.find(
    (pod) =>
      !isAvailable(row, pod, toMs) &&
      pod.logs.length > 0 &&
      eventsOf(row, pod, /failed (liveness|startup) probe/).length === 0,
  );
  const isFailing = keepsFailing(row);
  if (!isFailing && !(downPod && violates(row.result, 'completes', 'stays-up'))) return [];
  const line = mainError(loggedErrors(incoming, period));
  const owner = (downPod ?? line?.pod)?.owner;
  return [
    {
      id: name === 'rollback' ? 'irreversible-upgrade' : 'broken-after-upgrade',
      support: 'mechanism',
      certainty: 'likely',
      damage: 'change',
      workload: owner,
      explains: isFailing ? applicationErrors(row) : [],
      evidence: `This version works in a new installation. After the ${name}, ${downPod ? `${nameOf(downPod)} did not become ready.${quoteLoggedError(downPod, period)}` : `requests kept failing.${quote(line)}`}`,
      advice:
        name === 'rollback'
          ? 'Keep schemas and data formats readable by the previous version, and remove the old form one release later.'
          : "Migrate the previous version's data and settings, and restart the pods that have to pick up a change.",
    },
  ];
}

function listRunningPods(row: Row): PodRecord[] {
  return row.pods.filter((pod) => !pod.isClient && !isIncoming(row, pod));
}

function timing(change: ObjectChange, symptoms: readonly Attempt[]): string {
  return `The errors began ${humanDuration((symptoms[0]?.toMs ?? 0) - change.timeMs)} after ${change.kind} ${change.name} was ${change.action}.`;
}

export function detectEarlyRemoval(row: Row): Hypothesis[] {
  const runningPods = listRunningPods(row);
  const changes = row.result.faults[0]?.changes ?? [];
  const removals = changes.filter(
    ({ action, kind }) => action === 'deleted' && removableKinds.includes(kind),
  );
  return (keepsFailing(row) ? [] : removals).flatMap((change) => {
    const symptoms = row.symptoms.filter(({ toMs }) => toMs > change.timeMs);
    const pattern = hostPattern([change.name]);
    const addresses = [...row.services, ...row.pods].map(({ address }) => address);
    // A proxy logs only the cluster IP, which no longer belongs to anything.
    const namesLostAddress = (text: string): boolean =>
      change.kind === 'Service' &&
      (text.match(/\b(?!127\.)\d+(\.\d+){3}(?=:\d)/g) ?? []).some((address) => !addresses.includes(address));
    const line = loggedErrors(runningPods, periodOf(symptoms)).find(
      ({ text }) => pattern.test(text) || namesLostAddress(text),
    );
    const tier = row.scope?.tiers.find(({ id }) => isSameObject(id, change));
    if (!line && !tier?.isReached && !symptoms.some(({ message }) => pattern.test(message))) return [];
    const isHook = changes.some((other) => other.action === 'applied' && isSameObject(other, change));
    return {
      id: 'removed-too-early',
      support: 'logged-mechanism',
      certainty: 'likely',
      explains: symptoms,
      evidence: `${timing(change, symptoms)}${tier?.isReached ? " It had served the client's requests." : ''}${quote(line)}`,
      advice: isHook
        ? `Helm deletes a hook before it creates the hook again. Remove the hook annotations of ${change.kind} ${change.name}.`
        : `Keep ${change.kind} ${change.name} in both versions, and delete it in a later release, when nothing uses it.`,
    };
  });
}

export function detectIncompatibleMigration(row: Row): Hypothesis[] {
  const changes = row.result.faults[0]?.changes ?? [];
  const runningPods = listRunningPods(row);
  const errors = applicationErrors(row);
  const firstErrorMs = errors[0]?.toMs ?? 0;
  const job = changes.findLast(
    ({ kind, action, timeMs }) => kind === 'Job' && action === 'applied' && timeMs < firstErrorMs,
  );
  const line = loggedErrors(runningPods, periodOf(errors)).find(({ text }) => schemaErrorPattern.test(text));
  const isOnlyChange = !changes.some(({ kind, timeMs }) => kind !== 'Job' && timeMs < firstErrorMs);
  const isTied = line || isOnlyChange || errors.some(({ message }) => schemaErrorPattern.test(message));
  if (job === undefined || !isTied || keepsFailing(row)) return [];
  return [
    {
      id: 'incompatible-migration',
      support: 'logged-mechanism',
      certainty: 'likely',
      explains: errors,
      evidence: `${timing(job, errors)} The pods of the outgoing version were still serving.${quote(line)}`,
      advice:
        'Change the schema in two releases: first stop using the old column or format, and remove it only in the next release.',
    },
  ];
}

/** Both versions served at once, and the errors were no effect of a single pod's start or stop. */
export function detectVersionSkew(row: Row): Hypothesis[] {
  if (keepsFailing(row)) return [];
  const replaced = row.workloads.filter((workload) =>
    podsOf(row, workload).some((pod) => isIncoming(row, pod)),
  );
  const errors = applicationErrors(row).filter((symptom) => {
    const pods = replaced
      .filter((workload) => suspectOf(symptom, workload))
      .flatMap((workload) => podsOf(row, workload))
      .filter((pod) => canServe(row, pod, symptom.toMs));
    // A server that is starting or shutting down responds with 503.
    return (
      ![503, 504].includes(symptom.error?.status ?? 0) &&
      new Set(pods.map((pod) => isIncoming(row, pod))).size === 2
    );
  });
  // Without a readiness probe, a new pod may simply not have been ready.
  if (!replaced.every(({ spec }) => spec.containers.some(({ readinessProbe }) => readinessProbe))) return [];
  const replacedPods = replaced.flatMap((workload) => podsOf(row, workload));
  const line = mainError(loggedErrors(replacedPods, periodOf(errors)));
  return [
    {
      id: 'version-skew',
      support: 'mechanism',
      certainty: 'likely',
      workload: replaced.length === 1 ? replaced[0] : undefined,
      explains: errors,
      evidence: `Servers responded with errors while both versions of ${replaced.map(({ name }) => name).join(' and ')} were ready.${quote(line)}`,
      advice:
        "If rolling-restart passes, make each version accept the other's requests and data: release support for a new format first, and use it one release later.",
    },
  ];
}
