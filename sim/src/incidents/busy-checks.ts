// Checks incident reports on a busy machine. Times are blurred there, so these checks are about causes, IDs
// and states. They also examine the lists that a user would have seen meanwhile.

import type { Incident, IncidentSummary } from '@kubelab/history/incidents';
import type { Fault } from './schedule.js';

export interface BusyTruth {
  readonly faults: readonly Fault[];
  /** On a busy machine: the lists that were read every few seconds, and where their IDs lead in the end. */
  readonly sightings?: readonly { readonly atMs: number; readonly reports: readonly IncidentSummary[] }[];
  readonly finalIds?: ReadonlyMap<number, number>;
  readonly hasDockerRecord?: boolean;
}

/** Docker's record dates a fault exactly. Without it, a starved history-0 receives the last message late. */
const startErrorMs = { withRecord: 1_600, withoutRecord: 4_000 };
/** A starved history-0 learns of a fault this late. */
const lagMs = 3_000;

function isIncidentOf(fault: Fault, { steps }: Incident, { hasDockerRecord }: BusyTruth): boolean {
  const kind = fault.action === 'kill' ? 'component.ended' : 'component.silent';
  const errorMs = startErrorMs[hasDockerRecord ? 'withRecord' : 'withoutRecord'];
  return steps.some(
    (step) =>
      step.kind === kind &&
      step.subject === `component/${fault.victim}` &&
      Math.abs(step.timeMs - fault.fromMs) <= errorMs,
  );
}

const isAbout = ({ victim }: Fault, { subjects }: IncidentSummary) =>
  subjects.includes(`component/${victim}`);

/** Each fault has one incident, which does not blame the machine, and no other incident names a failure. */
export function* checkFaultOutranksOverload(
  truth: BusyTruth,
  incidents: readonly Incident[],
): Iterable<string> {
  for (const fault of truth.faults) {
    const name = `${fault.action} ${fault.victim}`;
    const faultIncidents = incidents.filter((incident) => isIncidentOf(fault, incident, truth));
    if (faultIncidents.length !== 1) yield `${name} has ${faultIncidents.length} incidents`;
    for (const { origin, title } of faultIncidents)
      if (origin !== 'failure' || !title.includes(fault.victim)) yield `${name} is reported as '${title}'`;
  }
  for (const incident of incidents)
    if (incident.origin === 'failure' && !truth.faults.some((fault) => isIncidentOf(fault, incident, truth)))
      yield `no fault explains '${incident.title}'`;
}

/** An ID that has named a fault leads to that fault's incident, and to no other. */
export function* checkStableIds(truth: BusyTruth, incidents: readonly Incident[]): Iterable<string> {
  const seen = (truth.sightings ?? []).flatMap(({ reports }) => reports);
  for (const fault of truth.faults) {
    const incident = incidents.find((candidate) => isIncidentOf(fault, candidate, truth));
    // A symptom's subject is its reporter, so a report of symptoms from before the fault has another cause.
    const isOfFault = (report: IncidentSummary) =>
      isAbout(fault, report) &&
      !(['unknown', 'overload'].includes(report.origin ?? '') && report.startMs < fault.fromMs) &&
      Math.abs(report.startMs - fault.fromMs) <= startErrorMs.withoutRecord;
    for (const id of new Set(seen.filter(isOfFault).map((report) => report.id)))
      if (truth.finalIds?.get(id) !== incident?.id)
        yield `${fault.action} ${fault.victim} had the ID ${id}, which now leads to ${truth.finalIds?.get(id)} instead of ${incident?.id}`;
  }
}

/** Two etcd members that fail at the same time are reported as a lost quorum, from the second failure on. */
export function* checkLostQuorum(truth: BusyTruth, incidents: readonly Incident[]): Iterable<string> {
  const [first, second] = truth.faults.filter(({ victim }) => victim.startsWith('etcd-raft'));
  if (first === undefined || second === undefined) return;
  if (Math.min(first.toMs, second.toMs) - second.fromMs < 2 * lagMs) return;
  const errorMs = startErrorMs[truth.hasDockerRecord ? 'withRecord' : 'withoutRecord'];
  const isReported = incidents
    .flatMap(({ steps }) => steps)
    .some(({ kind, timeMs }) => kind === 'raft.majorityLost' && Math.abs(timeMs - second.fromMs) <= errorMs);
  if (!isReported) yield `no report says that etcd lost its quorum with ${second.victim}`;
}

export function* checkOpenWhileDown(truth: BusyTruth, incidents: readonly Incident[]): Iterable<string> {
  for (const fault of truth.faults) {
    const incident = incidents.find((candidate) => isIncidentOf(fault, candidate, truth));
    const wasResolved = (truth.sightings ?? [])
      .filter(({ atMs }) => fault.fromMs + lagMs < atMs && atMs < fault.toMs)
      .flatMap(({ reports }) => reports)
      .some((report) => report.id === incident?.id && isAbout(fault, report) && report.state === 'resolved');
    if (wasResolved) yield `'${incident?.title}' was resolved while ${fault.victim} was down`;
  }
}
