// Checks the incident reports of the history service (history-0) against what actually happened in a
// simulation. Each check yields a message per mismatch. The messages call an incident report a story. A step
// is one event in a report's timeline.

import type { Interval } from '@kubelab/history/availability';
import type { Incident, IncidentStep, IncidentSummary } from '@kubelab/history/incidents';
import { violatedInvariants } from '@kubelab/history/invariants';
import { type AttributionTruth, checkAttribution } from './attribution-check.js';
import {
  type BusyTruth,
  checkFaultOutranksOverload,
  checkLostQuorum,
  checkOpenWhileDown,
  checkStableIds,
} from './busy-checks.js';
import type { Period, ServiceCaller } from './clients.js';
import type { ObservedEvent } from './incident-cluster.js';
import type { Fault } from './schedule.js';

const toleranceMs = 500;
/** The start of a pause or partition cannot be observed, so its reported time is less exact. */
const estimateToleranceMs = 2_500;
/** history-0 learns the state of a component within this time after a change, or after its own return. */
export const catchUpMs = 17_000;

/** What happened during one fault schedule, recorded independently of the history service. */
export interface GroundTruth extends BusyTruth, AttributionTruth {
  /** The component, pod and node events that the simulation observed. */
  readonly observedEvents: readonly ObservedEvent[];
  readonly electionTimesMs: readonly number[];
  /** The periods during which the client's writes were pending. */
  readonly writeWaits: readonly Period[];
  readonly failures: ServiceCaller['failures'];
  /** The incidents as they were reported just before each fault. */
  readonly earlierReports: readonly IncidentSummary[];
  /** If history-0 failed too: the incidents as they were reported `catchUpMs` after its return. */
  readonly snapshot?: { readonly atMs: number; readonly reports: readonly IncidentSummary[] } | undefined;
}

type Check = (truth: GroundTruth, incidents: readonly Incident[]) => Iterable<string>;

const isNear = (a: number, b: number, ms = toleranceMs) => Math.abs(a - b) <= ms;
const toPeriod = ({ fromMs, toMs = Number.POSITIVE_INFINITY }: Interval): Period => ({ fromMs, toMs });
const totalMs = (periods: readonly Period[]) =>
  periods.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
const overlaps = (a: Period, b: Period) => a.fromMs <= b.toMs && b.fromMs <= a.toMs;
const affectsApi = ({ victim }: Fault) => /^(etcd-raft|apiserver)/.test(victim);
/**
 * The step that must report each kind of fault. `ended` means that a process exited, and `silent` that it
 * stopped responding.
 */
const stepKindByAction = {
  kill: 'component.ended',
  pause: 'component.silent',
  isolate: 'component.silent',
  change: 'app.changed',
};

function isStepOf(fault: Fault, { kind, subject, timeMs }: IncidentStep): boolean {
  const { action, victim, fromMs, sentAtMs = fromMs } = fault;
  const isDuringRequest = sentAtMs <= timeMs && timeMs <= fromMs;
  return (
    kind === stepKindByAction[action] &&
    subject.endsWith(`/${victim}`) &&
    (isDuringRequest || isNear(timeMs, fromMs, action === 'kill' ? toleranceMs : estimateToleranceMs))
  );
}

const reportsFault = ({ steps }: Incident, fault: Fault) => steps.some((step) => isStepOf(fault, step));

function mergePeriods(periods: readonly Period[], gapMs: number): Period[] {
  const result: Period[] = [];
  for (const period of periods.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = result.at(-1);
    if (last === undefined || period.fromMs > last.toMs + gapMs) result.push(period);
    else result[result.length - 1] = { fromMs: last.fromMs, toMs: Math.max(last.toMs, period.toMs) };
  }
  return result;
}

/** Compares the length of each outage as the client saw it and as history-0 reported it. */
function* compareOutages(
  label: string,
  observedPeriods: readonly Period[],
  reportedPeriods: readonly Period[],
): Iterable<string> {
  for (const outage of mergePeriods([...observedPeriods, ...reportedPeriods], 0)) {
    const [observedMs = 0, reportedMs = 0] = [observedPeriods, reportedPeriods].map((list) =>
      totalMs(list.filter((period) => overlaps(period, outage))),
    );
    if (!isNear(observedMs, reportedMs))
      yield `${label} at ${new Date(outage.fromMs).toISOString()}: the client saw ${Math.round(observedMs)} ms, the stories tell ${Math.round(reportedMs)} ms`;
  }
}

/** Each fault must appear in exactly one incident, and each incident must have a fault. */
function* checkOneIncidentPerFault(
  { faults }: GroundTruth,
  incidents: readonly Incident[],
): Iterable<string> {
  for (const fault of faults) {
    const faultIncidents = incidents.filter((incident) => reportsFault(incident, fault));
    if (faultIncidents.length !== 1)
      yield `${fault.action} ${fault.victim} has ${faultIncidents.length} stories`;
    else if (faultIncidents.some(({ startMs }) => startMs < fault.fromMs - estimateToleranceMs))
      yield `${fault.action} ${fault.victim} is told in the story of an earlier fault`;
  }
  for (const incident of incidents) {
    if (!faults.some((fault) => reportsFault(incident, fault))) yield `no fault explains '${incident.title}'`;
  }
}

/** Each reported step must have happened, and elections and a lost quorum must be reported. */
function* checkStepsHappened(
  { faults, observedEvents, electionTimesMs }: GroundTruth,
  incidents: readonly Incident[],
): Iterable<string> {
  const activeEtcdFaults = (atMs: number, slackMs: number) =>
    faults.filter(
      ({ victim, fromMs, toMs }) =>
        victim.startsWith('etcd') && fromMs - slackMs <= atMs && atMs <= toMs + slackMs,
    );
  const didHappen = (step: IncidentStep) => {
    const { kind, subject, timeMs } = step;
    if (kind === 'component.ended' || kind === 'component.silent')
      return faults.some((fault) => isStepOf(fault, step));
    if (kind === 'raft.elected') return electionTimesMs.some((atMs) => isNear(atMs, timeMs, 1));
    if (kind === 'raft.majorityLost') return activeEtcdFaults(timeMs, estimateToleranceMs).length >= 2;
    if (!/^(component\.started|node\.(notReady|tainted)|pod\.(evicted|created|bound))$/.test(kind))
      return true;
    // The independent observer watches the API, so it may learn of a step only after an outage.
    return observedEvents.some(
      (event) => event.kind === kind && event.subject === subject && event.timeMs >= timeMs - 1,
    );
  };
  for (const incident of incidents)
    for (const step of incident.steps) {
      const precedesCause = step.causes.some((cause) => cause.step >= step.number);
      const isUnrelatedElection =
        step.kind === 'raft.elected' &&
        !faults.some(
          (fault) => reportsFault(incident, fault) && activeEtcdFaults(step.timeMs, 5_000).includes(fault),
        );
      const mayBeLate = incident.steps.some(({ kind }) => kind === 'raft.majorityLost');
      if (!didHappen(step) || precedesCause || (isUnrelatedElection && !mayBeLate))
        yield `'${incident.title}' wrongly says: ${step.instance} ${step.text}`;
    }
  const steps = incidents.flatMap((incident) => incident.steps);
  for (const atMs of electionTimesMs) {
    const count = steps.filter(
      ({ kind, timeMs }) => kind === 'raft.elected' && isNear(atMs, timeMs, 1),
    ).length;
    if (count !== 1) yield `an election is told ${count} times`;
  }
  // The negative slack counts only faults that overlap long enough to be detected.
  const isQuorumLost = faults.some(
    ({ fromMs }) => activeEtcdFaults(fromMs + estimateToleranceMs, -estimateToleranceMs).length >= 2,
  );
  if (isQuorumLost && !steps.some(({ kind }) => kind === 'raft.majorityLost'))
    yield 'no story names the lost majority';
}

/** The reported write outages must match those that the client saw. */
function* checkWriteOutages(
  { faults, writeWaits }: GroundTruth,
  incidents: readonly Incident[],
): Iterable<string> {
  // An incident's `effect` is its impact on clients. `noWrites` lists the intervals in which the API accepted
  // no writes.
  const reportedOutages = ({ effect }: Incident) => effect.noWrites.map(toPeriod);
  yield* compareOutages('writes', writeWaits, incidents.flatMap(reportedOutages));
  for (const incident of incidents) {
    const apiFaults = faults.filter((fault) => affectsApi(fault) && reportsFault(incident, fault));
    for (const { fromMs } of reportedOutages(incident))
      if (
        !apiFaults.some(
          (fault) => fault.fromMs - estimateToleranceMs <= fromMs && fromMs <= fault.toMs + 5_000,
        )
      )
        yield `'${incident.title}' claims an outage that it cannot have caused`;
  }
}

function failingPeriods({ failures }: GroundTruth, service: string): Period[] {
  const serviceFailures = failures.filter((failure) => failure.service === service);
  return mergePeriods(
    serviceFailures.map(({ timeMs }) => ({ fromMs: timeMs, toMs: timeMs })),
    estimateToleranceMs,
  );
}

/** The reported connection failures must match those that the client saw. */
function* checkConnectionFailures(truth: GroundTruth, incidents: readonly Incident[]): Iterable<string> {
  const effects = incidents.flatMap(({ effect }) => effect.services);
  const serviceNames = [...truth.failures, ...effects].map(({ service }) => service.replace('default/', ''));
  for (const name of new Set(serviceNames)) {
    const serviceEffects = effects.filter(({ service }) => service === `default/${name}`);
    yield* compareOutages(
      `Service ${name}`,
      failingPeriods(truth, name),
      serviceEffects.flatMap(({ failing }) => failing.map(toPeriod)),
    );
    const observedCount = truth.failures.filter(({ service }) => service === name).length;
    const reportedCount = serviceEffects.reduce((sum, { failed }) => sum + failed, 0);
    if (observedCount !== reportedCount)
      yield `${observedCount} connections to ${name} failed, the stories tell ${reportedCount}`;
  }
}

/** The reported recovery time must be the end of an outage, and must not change later. */
function* checkRecoveryTime(truth: GroundTruth, incidents: readonly Incident[]): Iterable<string> {
  for (const { id, title, effect, recoveredMs = 0 } of incidents) {
    const earlierReport = truth.earlierReports.find(
      (reported) => reported.id === id && reported.recoveredMs !== undefined,
    );
    if (earlierReport !== undefined && !isNear(earlierReport.recoveredMs ?? 0, recoveredMs))
      yield `the recovery of '${title}' has moved by ${Math.round(recoveredMs - (earlierReport.recoveredMs ?? 0))} ms`;
    const outages = [
      ...effect.noWrites
        .map(toPeriod)
        .flatMap((reported) => [reported, ...truth.writeWaits.filter((wait) => overlaps(wait, reported))]),
      ...(effect.slow ?? []).map(toPeriod),
      ...effect.services.flatMap(({ failing }) => failing.map(toPeriod)),
    ];
    if (outages.length > 0 && !outages.some(({ toMs }) => isNear(toMs, recoveredMs)))
      yield `'${title}' works again at a moment when no outage ended`;
  }
}

/** An availability timeline must not show `up` while the client's requests were failing. */
function* checkNoFalseHealth(truth: GroundTruth, incidents: readonly Incident[]): Iterable<string> {
  for (const { title, effect } of incidents) {
    for (const { target, intervals } of effect.timelines) {
      const outages =
        target === 'api' ? truth.writeWaits : failingPeriods(truth, target.replace('service/default/', ''));
      const hidesOutage = (upPeriod: Period) =>
        outages.some(
          ({ fromMs, toMs }) =>
            Math.min(toMs, upPeriod.toMs) - Math.max(fromMs, upPeriod.fromMs) > toleranceMs,
        );
      if (intervals.some((interval) => interval.state === 'up' && hidesOutage(toPeriod(interval)))) {
        yield `'${title}' shows ${target} as up during an outage`;
      }
    }
  }
}

/** The reports must list exactly the components that are failing, and nothing after the last repair. */
function* checkPresent({ faults, snapshot }: GroundTruth, incidents: readonly Incident[]): Iterable<string> {
  for (const { title, state, open } of incidents)
    if (state !== 'resolved') yield `'${title}' is ${state} after all repairs: ${open}`;
  if (snapshot === undefined) return;
  const { atMs, reports } = snapshot;
  const listedNames = reports
    .flatMap(({ open }) => open)
    .flatMap((text) => /^(\S+) is (down|not responding)$/.exec(text)?.[1] ?? []);
  for (const name of listedNames)
    if (!faults.some(({ victim, toMs }) => victim === name && toMs > atMs - 5_000))
      yield `${name} is running, but is listed as failed`;
  for (const { victim, fromMs, toMs } of faults)
    if (fromMs < atMs - catchUpMs && atMs < toMs && !listedNames.includes(victim))
      yield `${victim} has failed, but is not listed`;
}

/** Each reported exit must lie within a kill, and each killed component must have one. */
function* checkExits({ faults }: GroundTruth, incidents: readonly Incident[]): Iterable<string> {
  const kills = faults.filter(({ action }) => action === 'kill');
  // A simulated kill is a power cut, in which history-0 loses the records that would date the exits.
  if (kills.some(({ role }) => role === 'history')) return;
  const exits = incidents.flatMap(({ steps }) => steps.filter(({ kind }) => kind === 'component.ended'));
  for (const { instance, timeMs } of exits)
    if (
      !kills.some(
        ({ victim, fromMs, toMs }) =>
          victim === instance && fromMs - estimateToleranceMs <= timeMs && timeMs <= toMs,
      )
    )
      yield `${instance} was not dead at ${new Date(timeMs).toISOString()}`;
  for (const { victim } of kills)
    if (!exits.some(({ instance }) => instance === victim)) yield `the exit of ${victim} is missing`;
}

const checkInvariants: Check = (_truth, incidents) => incidents.flatMap(violatedInvariants);

/** These checks hold even if history-0 has failed too. */
const basicChecks: Readonly<Record<string, Check>> = {
  present: checkPresent,
  exits: checkExits,
  noFalseHealth: checkNoFalseHealth,
  attribution: checkAttribution,
  invariants: checkInvariants,
};

const allChecks: Readonly<Record<string, Check>> = {
  oneIncident: checkOneIncidentPerFault,
  trueSteps: checkStepsHappened,
  writeOutages: checkWriteOutages,
  failedConnections: checkConnectionFailures,
  recoveryTime: checkRecoveryTime,
  ...basicChecks,
};

const busyChecks: Readonly<Record<string, Check>> = {
  knownFault: checkFaultOutranksOverload,
  stableId: checkStableIds,
  openWhileDown: checkOpenWhileDown,
  lostQuorum: checkLostQuorum,
  attribution: checkAttribution,
  present: checkPresent,
  invariants: checkInvariants,
};

/** Returns each disagreement between the reports and the truth, with the name of its check. */
export function findMismatches(truth: GroundTruth, incidents: readonly Incident[]): string[] {
  const idleChecks = truth.snapshot === undefined ? allChecks : basicChecks;
  return Object.entries(truth.sightings === undefined ? idleChecks : busyChecks).flatMap(([name, check]) =>
    [...check(truth, incidents)].map((text) => `${name}: ${text}`),
  );
}
