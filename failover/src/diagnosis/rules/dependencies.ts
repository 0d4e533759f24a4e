/** Detectors for the rows in which a dependency fails: DNS, another workload, or the power. */

import { humanDuration } from '@kubelab/chaos';
import type { PodRecord, WorkloadRecord } from '../../evidence/contract.js';
import { isSameObject } from '../../evidence/records.js';
import { findKill } from '../../rules/survival.js';
import { loggedErrors, mainError, quote } from '../logged-errors.js';
import type { Attempt, Hypothesis, Row } from '../model.js';
import { suspectOf } from '../paths.js';
import { finalWindowMs, violates } from '../row.js';
import { dependenciesOf, isAvailable, isHit, nameOf, podsOf } from '../timeline.js';
import { describeProbe } from '../workload-settings.js';
import { isHang } from './callers.js';
import {
  detectExitingContainer,
  detectProbeKill,
  detectStuckContainer,
  droppedBytesOf,
} from './containers.js';
import { detectLostWrites, durabilityAdvice } from './data.js';

function isCaller({ result }: Row, workload: WorkloadRecord): boolean {
  return result.faults[0]?.callers?.some((id) => isSameObject(id, workload)) ?? false;
}

function findPodThatIsDown(row: Row, workload: WorkloadRecord): PodRecord | undefined {
  return podsOf(row, workload).find(
    (pod) => pod.removedMs === undefined && !isAvailable(row, pod, row.result.toMs),
  );
}

/** The workloads that are still down or log errors at the end, while none of their dependencies does. */
function findBroken(row: Row): WorkloadRecord[] {
  if (!violates(row.result, 'recovers', 'stays-up')) return [];
  const finalPeriod = { fromMs: row.result.toMs - finalWindowMs, toMs: row.result.toMs };
  const broken = row.workloads.filter(
    (workload) =>
      findPodThatIsDown(row, workload) ||
      (row.symptoms.some((symptom) => suspectOf(symptom, workload)) &&
        loggedErrors(podsOf(row, workload), finalPeriod).length > 0),
  );
  return broken.filter(
    (workload) =>
      !dependenciesOf(row, workload).some(
        (other) => broken.includes(other) && !dependenciesOf(row, other).includes(workload),
      ),
  );
}

export function detectDamagedData(row: Row): Hypothesis[] {
  const stores = row.workloads.filter((workload) => droppedBytesOf(row, workload) > 0);
  const describeLoss = (workload: WorkloadRecord): string =>
    `The power loss dropped ${droppedBytesOf(row, workload)} bytes that ${workload.name} had not synced.`;
  // The volumes have measured the loss.
  const base = { id: 'unsynced-writes', support: 'log', certainty: 'likely' } as const;
  const lostWrites = (stores.length === 0 ? [] : detectLostWrites(row)).map((loss) => ({
    ...loss,
    ...base,
    workload: stores.length === 1 ? stores[0] : undefined,
    advice: durabilityAdvice(stores),
    evidence: [loss.evidence, ...stores.map(describeLoss)].join(' '),
  }));
  const brokenStores = findBroken(row).filter((item) => stores.includes(item) && !isCaller(row, item));
  const failures = brokenStores.map((workload): Hypothesis => {
    const errors = loggedErrors(podsOf(row, workload), { fromMs: row.startMs, toMs: row.result.toMs });
    const advice = `${durabilityAdvice([workload])} A program must sync a new file before renaming it.`;
    const evidence = `${describeLoss(workload)} It did not work afterwards.${quote(mainError(errors))}`;
    return { ...base, workload, explains: row.symptoms, damage: 'replicas', evidence, advice };
  });
  return [...lostWrites, ...failures];
}

export function detectKilledCallers(row: Row, workload: WorkloadRecord): Hypothesis[] {
  if (!violates(row.result, 'survives') || !isCaller(row, workload)) return [];
  const startupAdvice =
    row.result.name === 'blackout'
      ? ' If the program waits for a dependency before it listens, add a startup probe.'
      : '';
  return podsOf(row, workload).flatMap((pod) => {
    const kill = findKill(pod, row.events, row.startMs);
    if (kill === undefined) return [];
    const probe = workload.spec.containers.find(({ name }) => name === kill.container)?.livenessProbe;
    const isOom = kill.by === 'memory limit';
    return {
      id: isOom ? 'out-of-memory' : 'liveness-needs-dependency',
      support: 'mechanism',
      workload,
      symptom: `${workload.name} was killed while its dependency was failing.`,
      evidence: `${humanDuration(kill.timeMs - row.startMs)} after the outage began, the ${kill.by} killed container ${kill.container} of ${nameOf(pod)}.${isOom ? '' : ` The probe is ${describeProbe(probe)}.`}`,
      advice: isOom
        ? 'Give calls a timeout, and limit how many requests may wait. Without that, any memory limit is reached eventually.'
        : `Let the liveness probe check only the process itself, and keep blocked requests from using up the workers that serve it. A restart cannot repair a dependency.${startupAdvice}`,
    };
  });
}

export function detectBrokenCaller(row: Row): Hypothesis[] {
  const broken = findBroken(row);
  if (broken.length > 0)
    return broken.flatMap((workload) => {
      const isRunning =
        findPodThatIsDown(row, workload)
          ?.changes.at(-1)
          ?.containers.every(({ state }) => state === 'Running') ?? true;
      if (isCaller(row, workload) && isRunning) return reportBrokenCaller(row, workload);
      return [detectProbeKill, detectExitingContainer, detectStuckContainer].flatMap((rule) =>
        rule(row, workload),
      );
    });
  // Nothing was logged, so a caller is named only if it is the only one on the path of the failed requests.
  const suspects = row.workloads.filter(
    (workload) => isCaller(row, workload) && failuresThrough(row, workload).length > 0,
  );
  const direct = suspects.filter((workload) =>
    dependenciesOf(row, workload).some((other) => isHit(row, other, row.startMs)),
  );
  const [first, ...others] = direct.length > 0 ? direct : suspects;
  return first === undefined || others.length > 0 ? [] : [reportBrokenCaller(row, first)];
}

function failuresThrough({ symptoms }: Row, workload: WorkloadRecord): Attempt[] {
  return symptoms.filter((symptom) => suspectOf(symptom, workload) && !isHang(symptom));
}

function reportBrokenCaller(row: Row, workload: WorkloadRecord): Hypothesis {
  const { name, faults, toMs } = row.result;
  const isBlackout = name === 'blackout';
  const state = findPodThatIsDown(row, workload)
    ? `${workload.name} was still not ready`
    : `requests through ${workload.name} still failed`;
  const reconnectAdvice =
    name === 'dns-outage'
      ? 'Do not remember a failed lookup. Resolve the name again, and retry without a limit.'
      : 'After an error or a timeout, close the connection, return its place in the pool, and reconnect without a limit on the attempts.';
  return {
    id: isBlackout ? 'startup-order' : 'no-recovery-after-dependency',
    support: 'mechanism',
    certainty: 'likely',
    damage: 'replicas',
    workload,
    explains: failuresThrough(row, workload),
    evidence: `${humanDuration(toMs - (faults[0]?.toMs ?? toMs))} after the outage ended, ${state}, although its dependencies were ready.${quote(mainError(loggedErrors(podsOf(row, workload), { fromMs: row.startMs, toMs })))}`,
    advice: isBlackout
      ? 'Retry the first connection until it succeeds, or exit, so that Kubernetes restarts the container.'
      : reconnectAdvice,
  };
}
