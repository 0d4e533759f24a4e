/** Detects containers that exit, are killed by a probe, or hang. A bystander is a pod that no fault hit. */

import type { Container } from '@kubelab/api';
import { humanDuration } from '@kubelab/chaos';
import type { Period } from '../../contract.js';
import type { ContainerRecord, PodRecord, Timed, WorkloadRecord } from '../../evidence/contract.js';
import { fingerprintOf, isErrorText } from '../../evidence/log-excerpt.js';
import {
  errorsBeforeExit,
  linesNaming,
  loggedLines,
  mainError,
  quote,
  quoteLoggedError,
} from '../logged-errors.js';
import type { Attempt, Hypothesis, LogLine, Row, Support } from '../model.js';
import { suspectOf } from '../paths.js';
import { containerChange, suggestReadinessProbe } from '../remedies.js';
import { durationOf, faultAt, overlaps, successRate, symptomsIn, widen } from '../row.js';
import {
  canServe,
  dependenciesOf,
  endpointPropagationMs,
  eventsOf,
  findOutages,
  hasOutageIn,
  isHit,
  isTargeted,
  nameOf,
  podsOf,
  stateAt,
} from '../timeline.js';
import { describeProbe, findServingContainer, keepsData } from '../workload-settings.js';
import { wasMachineBusy } from './overload.js';

const probeKillPattern = /^Killing: Container (\S+) failed (liveness|startup) probe/;
/** Exit codes after SIGKILL and after a node's restart, which the faults themselves cause. */
const faultExitCodes = [137, 255];
/** Exit codes after a handled SIGTERM, SIGKILL, and an unhandled SIGTERM. */
const signalExitCodes = [0, 137, 143];
const stuckMsMin = 15_000;
/** A restart appears in the pod's status up to this long after the error that caused it. */
const restartDelayMsMax = 15_000;
const startupSecondsMin = 300;

function symptomsSince(row: Row, fromMs: number): Attempt[] {
  return symptomsIn(row, { fromMs: fromMs - endpointPropagationMs, toMs: row.result.toMs });
}

export function droppedBytesOf(row: Row, workload: WorkloadRecord): number {
  const { droppedBytes = {} } = row.result.faults[0] ?? {};
  return podsOf(row, workload).reduce((sum, { key }) => sum + (droppedBytes[key] ?? 0), 0);
}

/** A failing container shows a defect of its own only if it had its data, and a replica had its peers. */
function supportOf(row: Row, workload: WorkloadRecord): Support {
  const hasNoPod = !podsOf(row, workload).some((pod) => canServe(row, pod, row.result.toMs));
  const lacksPeers = hasNoPod && workload.replicas > 1 && keepsData(row, workload);
  return lacksPeers || droppedBytesOf(row, workload) > 0 ? 'timing' : 'mechanism';
}

/** Returns the container's latest start before `timeMs`. */
function containerStartTime({ changes }: PodRecord, name: string, timeMs: number): number {
  const restarts = stateAt(changes, timeMs)?.containers.find((item) => item.name === name)?.restarts;
  const startChange = changes.find(({ containers }) =>
    containers.some((item) => item.name === name && item.restarts === restarts && item.state === 'Running'),
  );
  return startChange?.timeMs ?? timeMs;
}

type Restart = Timed & NonNullable<ContainerRecord['lastExit']> & { name: string; count: number };

/** The recorded states in which a container had been restarted since the first fault. */
function findRestarts(row: Row, { changes }: PodRecord): Restart[] {
  const initial = stateAt(changes, row.startMs)?.containers ?? [];
  return changes.flatMap(({ timeMs, isTerminating, containers }) =>
    containers.flatMap(({ name, restarts, lastExit }) => {
      const count = restarts - (initial.find((item) => item.name === name)?.restarts ?? 0);
      return count > 0 && lastExit && !isTerminating ? { timeMs, name, count, ...lastExit } : [];
    }),
  );
}

export function detectExitingContainer(row: Row, workload: WorkloadRecord): Hypothesis[] {
  return podsOf(row, workload).flatMap((pod): Hypothesis[] => {
    // A container that the kubelet killed did not exit by itself.
    if (findProbeKill(row, workload, pod) !== undefined) return [];
    const isDown = !pod.changes.at(-1)?.isReady && pod.removedMs === undefined;
    const isServer = (name: string): boolean => workload.spec.containers.some((item) => item.name === name);
    const hasCompleted = (name: string): boolean =>
      !isDown && pod.changes.at(-1)?.containers.find((item) => item.name === name)?.state !== 'Running';
    const exits = findRestarts(row, pod)
      .filter(({ code, reason }) => reason === 'OOMKilled' || !faultExitCodes.includes(code))
      // An init container may fail until it has done its job.
      .filter(({ code, name }) => isServer(name) || (code !== 0 && !hasCompleted(name)));
    const [firstExit, lastExitEvent] = [exits[0], exits.at(-1)];
    if (firstExit === undefined || lastExitEvent === undefined) return [];
    const hasFailedTest = isDown || row.result.problems.some(({ text }) => text.includes(nameOf(pod)));
    const fault = faultAt(row, firstExit.timeMs);
    const isOom = lastExitEvent.reason === 'OOMKilled';
    const errors = errorsBeforeExit(pod, lastExitEvent.name, { fromMs: row.startMs, toMs: row.result.toMs });
    const error = mainError(errors);
    const advice = isTargeted(fault, pod)
      ? `Make the program start after an unclean shutdown${/lock|pid|already|exists/i.test(error?.text ?? '') ? ', for example by discarding stale lock files' : ''}.`
      : 'Fix the error in its log. If a dependency is unavailable, retry instead of exiting.';
    const readyChange = pod.changes.find(({ timeMs, isReady }) => isReady && timeMs >= lastExitEvent.timeMs);
    const period = widen(
      { fromMs: firstExit.timeMs, toMs: (readyChange ?? lastExitEvent).timeMs },
      endpointPropagationMs,
    );
    // A bystander's exit shows nothing about errors if a whole workload was down too.
    const isOnlyOutage = row.workloads.every(
      (other) => other === workload || findOutages(row, other).length === 0,
    );
    const symptoms = hasFailedTest ? symptomsSince(row, firstExit.timeMs) : symptomsIn(row, period);
    const exitText = `Container ${lastExitEvent.name} of ${nameOf(pod)} ${isOom ? 'was OOMKilled' : `exited with code ${lastExitEvent.code}`} (restarts: ${lastExitEvent.count}).`;
    const exit = { pod, timeMs: firstExit.timeMs, text: exitText, errors, symptoms, hasFailedTest };
    const dependencyExit = isOom ? undefined : explainByDependency(row, workload, exit);
    return [
      dependencyExit ?? {
        id: isOom ? 'out-of-memory' : 'crash-loop',
        support: supportOf(row, workload),
        damage: hasFailedTest ? 'replicas' : undefined,
        certainty: hasFailedTest || (fault?.kind === 'api' && isOnlyOutage) ? 'observed' : 'likely',
        workload,
        explains: isOnlyOutage || isTargeted(fault, pod) ? symptoms : undefined,
        evidence: `${exitText}${quote(error)}`,
        advice: isOom ? 'Raise its memory limit, or reduce its memory use.' : advice,
      },
    ];
  });
}

interface Exit extends Timed {
  readonly pod: PodRecord;
  readonly text: string;
  readonly errors: readonly LogLine[];
  readonly symptoms: readonly Attempt[];
  readonly hasFailedTest: boolean;
}

function explainByDependency(row: Row, workload: WorkloadRecord, exit: Exit): Hypothesis | undefined {
  const { pod, timeMs, symptoms } = exit;
  const fault = faultAt(row, timeMs);
  if (fault === undefined) return undefined;
  const period = { fromMs: timeMs - restartDelayMsMax, toMs: timeMs };
  const disrupted = row.workloads.filter(
    (other) =>
      other !== workload &&
      (hasOutageIn(row, other, period) || (isHit(row, other, timeMs) && overlaps(fault, period))),
  );
  const errors = exit.errors.filter((line) => line.timeMs >= fault.fromMs);
  const named = disrupted.filter((other) => linesNaming(row, other, errors).length > 0);
  const called = isTargeted(fault, pod) ? [] : dependenciesOf(row, workload);
  const dependencies = named.length > 0 ? named : disrupted.filter((other) => called.includes(other));
  if (dependencies.length === 0) return undefined;
  const names = dependencies.map(({ name }) => name).join(' or ');
  const line = mainError(named.flatMap((other) => linesNaming(row, other, errors))) ?? mainError(errors);
  // An operation that needs the dependency would have failed during its outage anyway.
  const outages = dependencies.flatMap((other) => findOutages(row, other));
  const ownSymptoms = symptoms.filter(
    (symptom) =>
      !dependencies.some((other) => suspectOf(symptom, other)) ||
      !outages.some((outage) => overlaps(outage, symptom)),
  );
  return {
    id: 'exits-without-dependency',
    support: 'mechanism',
    certainty: named.length > 0 ? 'observed' : 'likely',
    workload,
    ...(ownSymptoms.length > 0
      ? { explains: ownSymptoms }
      : { symptom: `${workload.name} went down together with ${names}.`, isSideEffect: !exit.hasFailedTest }),
    evidence: `${exit.text} At that time, a pod of ${names} was down.${quote(line)}`,
    advice: `Reconnect to ${names} and retry instead of exiting. Each exit doubles the delay before the next restart, up to five minutes.`,
  };
}

/** A container that waits for a dependency is neither slow nor stuck. */
function lacksDependency(row: Row, workload: WorkloadRecord, timeMs: number): boolean {
  const moment = { fromMs: timeMs, toMs: timeMs };
  return dependenciesOf(row, workload).some((other) => hasOutageIn(row, other, moment));
}

interface ProbeKill {
  readonly pod: PodRecord;
  readonly container: Container;
  readonly event: Timed;
  /** No Event confirms that a probe caused the restart. */
  readonly isInferred?: true;
}

/**
 * Finds a restart caused by a failed probe. Events can be rate-limited or lost in an API outage, so a probe
 * kill is also inferred from a restart after a signal.
 */
function findProbeKill(row: Row, { spec }: WorkloadRecord, pod: PodRecord): ProbeKill | undefined {
  const event = eventsOf(row, pod, probeKillPattern).find(({ timeMs }) => timeMs > row.startMs);
  const killedContainer = spec.containers.find(({ name }) => event?.message.startsWith(`Container ${name} `));
  if (event !== undefined && killedContainer !== undefined) return { pod, container: killedContainer, event };
  if (row.result.faults.some((fault) => isTargeted(fault, pod))) return undefined;
  for (const container of spec.containers.filter(({ livenessProbe: probe }) => probe && !probe.tcpSocket)) {
    const restart = findRestarts(row, pod).find(
      ({ name, reason, code }) =>
        name === container.name && reason !== 'OOMKilled' && signalExitCodes.includes(code),
    );
    if (restart !== undefined) return { pod, container, event: restart, isInferred: true };
  }
  return undefined;
}

export function detectProbeKill(row: Row, workload: WorkloadRecord): Hypothesis[] {
  return podsOf(row, workload).flatMap((pod): Hypothesis[] => {
    const kill = findProbeKill(row, workload, pod);
    if (kill === undefined) return [];
    const { container, event } = kill;
    // The Event may arrive after the restart that it announces.
    const startedAtMs = containerStartTime(pod, container.name, event.timeMs - 1_000);
    const wasReady = pod.changes.some(
      ({ timeMs, isReady }) => isReady && timeMs >= startedAtMs && timeMs < event.timeMs,
    );
    const fault = faultAt(row, event.timeMs);
    if (fault?.kind === 'api') return reportBystanderKill(row, workload, kill);
    const isStarting = startedAtMs > (fault?.fromMs ?? 0) && !(wasReady && container.readinessProbe);
    if (isStarting && !lacksDependency(row, workload, event.timeMs))
      return [reportStartupKill(row, workload, kill, startedAtMs)];
    const isBystander = fault?.pods !== undefined && !isTargeted(fault, pod);
    return isBystander ? reportBystanderKill(row, workload, kill) : [];
  });
}

function reportStartupKill(
  row: Row,
  workload: WorkloadRecord,
  { pod, container, event }: ProbeKill,
  startedAtMs: number,
): Hypothesis {
  const { startupProbe, livenessProbe } = container;
  const { httpGet, tcpSocket, grpc, exec, timeoutSeconds } = livenessProbe ?? {};
  const oldProbe = startupProbe ?? livenessProbe ?? {};
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold: oldThreshold = 3 } = oldProbe;
  const oldSeconds = initialDelaySeconds + periodSeconds * oldThreshold;
  const failureThreshold = Math.ceil(Math.max(startupSecondsMin, 2 * oldSeconds) / periodSeconds);
  const probe = startupProbe
    ? { failureThreshold }
    : { httpGet, tcpSocket, grpc, exec, timeoutSeconds, periodSeconds, failureThreshold };
  return {
    id: 'probe-kills-startup',
    // Not certain, because the container might not have started even with more time.
    certainty: 'likely',
    support: supportOf(row, workload),
    damage: 'replicas',
    workload,
    explains: symptomsSince(row, startedAtMs),
    evidence: `${nameOf(pod)} was restarted ${humanDuration(event.timeMs - startedAtMs)} after its start. It has a ${startupProbe ? 'startup probe' : 'liveness probe, but no startup probe'}.`,
    advice: 'Use a startup probe that allows for the slowest start.',
    changes: [containerChange(workload, container, { startupProbe: probe })],
  };
}

function reportBystanderKill(
  row: Row,
  workload: WorkloadRecord,
  { pod, container, event }: ProbeKill,
): Hypothesis[] {
  const fault = faultAt(row, event.timeMs);
  const { livenessProbe } = container;
  // A TCP handshake cannot depend on another service.
  if (fault === undefined || livenessProbe?.tcpSocket) return [];
  const hasErrorStatus = eventsOf(row, pod, /Liveness probe failed.*statuscode/).length > 0;
  const bystanders = podsOf(row, workload).filter(
    (item) => !isTargeted(fault, item) && canServe(row, item, fault.fromMs),
  );
  const killedPods = bystanders.filter((item) => findProbeKill(row, workload, item));
  const isConfirmed = !killedPods.some((item) => findProbeKill(row, workload, item)?.isInferred);
  const wasBusy = wasMachineBusy(row, { fromMs: fault.fromMs, toMs: event.timeMs });
  if (!hasErrorStatus && wasBusy && killedPods.length < bystanders.length) return [];
  const firstKillAtMs = Math.min(
    event.timeMs,
    ...killedPods.flatMap((item) => eventsOf(row, item, probeKillPattern)[0]?.timeMs ?? []),
  );
  // Checks whether at least 90% of the requests succeeded shortly before the first kill.
  const wasServing =
    (successRate(row, { fromMs: firstKillAtMs - 3_000, toMs: firstKillAtMs - 500 }) ?? 0) >= 0.9;
  // In an API outage, Events and statuses are delayed until its end.
  const isApiOutage = fault.kind === 'api';
  const probeText = `Its liveness probe is ${describeProbe(livenessProbe)}.`;
  const errors = symptomsSince(row, isApiOutage ? fault.fromMs : firstKillAtMs);
  return [
    {
      id: 'liveness-checks-dependency',
      support: 'mechanism',
      damage: 'replicas',
      // If a peer failed, the probe may also have failed under the additional load.
      certainty:
        isConfirmed && hasErrorStatus && killedPods.length >= workload.replicas ? 'observed' : 'likely',
      workload,
      explains: wasServing || isApiOutage ? errors : [],
      symptom: wasServing || isApiOutage ? undefined : `${workload.name} was restarted during the fault.`,
      evidence: isApiOutage
        ? `While only the apiservers were stopped, ${nameOf(pod)} was restarted. ${probeText}`
        : `The fault (${fault.text}) did not hit ${nameOf(pod)}, but it was restarted after ${humanDuration(event.timeMs - fault.fromMs)}. ${probeText}${wasServing ? ' Requests had succeeded until the first restart.' : ''}`,
      // There is no patch, because no such endpoint is known, and a TCP probe would not detect a hang.
      advice:
        'Point the liveness probe at an endpoint that checks only the process itself. A restart cannot repair a dependency.',
    },
  ];
}

/**
 * A start may take as long as the whole installation did, or as the pod's init containers, and longer on a
 * busy machine. A program that has just logged something new is making progress.
 */
function mayBeStarting(row: Row, pod: PodRecord, run: Period): boolean {
  const initMs = run.fromMs - (pod.changes.find(({ containers }) => containers.length > 0)?.timeMs ?? 0);
  const isFirstRun = pod.changes.at(-1)?.containers.every(({ restarts }) => restarts === 0);
  const usualMs = Math.max(stuckMsMin, isFirstRun ? initMs : 0) * (wasMachineBusy(row, run) ? 2 : 1);
  const lines = loggedLines([pod], run).filter(({ text }) => !isErrorText(text));
  const firstTimesMs = new Map(lines.toReversed().map(({ text, timeMs }) => [fingerprintOf(text), timeMs]));
  return (
    durationOf(run) < Math.max(usualMs, row.scope?.startupMs ?? 0) ||
    [...firstTimesMs.values()].some((timeMs) => timeMs > run.toMs - stuckMsMin)
  );
}

export function detectStuckContainer(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const { container, port } = findServingContainer(row, workload);
  const pods = podsOf(row, workload);
  const { toMs } = row.result;
  const usesPort = pods.some(({ sockets }) => sockets.some(({ listening }) => listening.includes(port ?? 0)));
  return pods.flatMap((pod): Hypothesis[] => {
    const lastChange = pod.changes.at(-1);
    const period = { fromMs: containerStartTime(pod, container.name, toMs), toMs };
    const isRunning = lastChange?.containers.find(({ name }) => name === container.name)?.state === 'Running';
    if (!isRunning || lastChange?.isTerminating || period.fromMs < row.startMs) return [];
    if (lacksDependency(row, workload, toMs) || mayBeStarting(row, pod, period)) return [];
    const isPortClosed = usesPort && pod.sockets.at(-1)?.listening.includes(port ?? 0) === false;
    if (!isPortClosed && lastChange?.isReady) return [];
    const probeRemedy = container.readinessProbe ? undefined : suggestReadinessProbe(row, workload);
    return [
      {
        id: 'stuck-after-restart',
        support: supportOf(row, workload),
        damage: 'replicas',
        certainty: isPortClosed ? 'observed' : 'likely',
        workload,
        explains:
          lastChange?.isReady || workload.replicas === 1 ? symptomsSince(row, period.fromMs) : undefined,
        evidence: `${humanDuration(durationOf(period))} after its start, ${nameOf(pod)} ${isPortClosed ? `did not listen on port ${port}` : 'was not ready'}.${quoteLoggedError(pod, period, container.name)}`,
        advice: `Check in its log what the program waits for. ${probeRemedy?.advice ?? ''}`.trim(),
        changes: probeRemedy?.changes,
      },
    ];
  });
}
