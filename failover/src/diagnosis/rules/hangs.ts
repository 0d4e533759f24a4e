/** Detector for callers that hang together with a dependency, because their calls have no timeout. */
import { humanDuration } from '@kubelab/chaos';
import type { FaultPeriod } from '../../contract.js';
import type { WorkloadRecord } from '../../evidence/contract.js';
import type { Attempt, Hypothesis, Row } from '../model.js';
import { suspectOf } from '../paths.js';
import { timeoutAdvice } from '../remedies.js';
import { durationOf, isSlow, nearlyAll, successRate } from '../row.js';
import {
  dependenciesOf,
  eventsOf,
  findOutages,
  isAvailable,
  isTargeted,
  pathOf,
  podsOf,
} from '../timeline.js';
import { describeProbe, findServingContainer } from '../workload-settings.js';
import { wasMachineBusy } from './overload.js';

const timeoutsMin = 3;
/** The endpoints of a caller may be removed this long before the test sees that it is not ready. */
const readinessToleranceMs = 1_000;

/**
 * The hypotheses explain no symptoms, because one row cannot show whether the callers could work without the
 * dependency. The outage is reported too, and contrast.ts decides between the two.
 */
export function detectHangingCallers(row: Row, dependency: WorkloadRecord): Hypothesis[] {
  const fault = row.result.faults.at(-1);
  if (fault?.kind !== 'unresponsive' || fault.healedMs === undefined) return [];
  const pods = podsOf(row, dependency);
  const isFrozen =
    pods.some((pod) => isTargeted(fault, pod)) && !pods.some((pod) => isAvailable(row, pod, fault.fromMs));
  const path = pathOf(row.symptoms.filter((symptom) => suspectOf(symptom, dependency)?.isFirstHop === false));
  const callers = path.filter((item) => dependenciesOf(row, item).includes(dependency));
  if (!isFrozen || callers.length === 0) return [];
  // Once the pods of a caller are not ready, requests are refused before they can hang.
  const downTimesMs = path
    .filter((workload) => workload !== dependency)
    .flatMap((workload) => findOutages(row, workload))
    .filter(({ fromMs }) => fromMs > fault.fromMs)
    .map(({ fromMs }) => fromMs - readinessToleranceMs);
  const timeouts = findLastingTimeouts(row, fault, Math.min(fault.healedMs, ...downTimesMs));
  if (timeouts.length === 0) return [];
  const names = callers.map(({ name }) => name).join(' or ');
  const waitedMs = timeouts.reduce((longestMs, { fromMs, toMs }) => Math.max(longestMs, toMs - fromMs), 0);
  return [
    {
      id: 'no-timeout',
      support: 'timing',
      workload: callers.length === 1 ? callers[0] : undefined,
      dependency,
      symptom: `Requests through ${names} got no response for up to ${humanDuration(waitedMs)}.`,
      evidence: `While ${dependency.name} was frozen, requests timed out instead of failing, so ${names} kept waiting for it.`,
      advice: timeoutAdvice(names, dependency.name),
    },
    ...callers.flatMap((caller) => detectHangingProbe(row, fault, { caller, dependency })),
  ];
}

/** Returns the timeouts until `toMs`, if they lasted until then, and few operations failed otherwise. */
function findLastingTimeouts(row: Row, fault: FaultPeriod, toMs: number): Attempt[] {
  const failures = row.attempts.filter(
    ({ result, fromMs }) => result !== 'ok' && fromMs >= fault.fromMs - readinessToleranceMs && fromMs < toMs,
  );
  const lateFailures = failures.filter((attempt) => attempt.toMs > (fault.fromMs + toMs) / 2);
  const lateHangs = lateFailures.filter(isSlow);
  const hasRecovered = (successRate(row, { fromMs: fault.toMs, toMs: row.result.toMs }) ?? 0) > 0;
  const isEnough = lateHangs.length >= timeoutsMin || lateHangs.some(({ result }) => result === 'stall');
  return isEnough &&
    lateHangs.length >= nearlyAll * lateFailures.length &&
    (hasRecovered || !wasMachineBusy(row, fault))
    ? failures.filter(isSlow)
    : [];
}

function detectHangingProbe(
  row: Row,
  fault: FaultPeriod,
  { caller, dependency }: Record<'caller' | 'dependency', WorkloadRecord>,
): Hypothesis[] {
  const probe = findServingContainer(row, caller).container.readinessProbe;
  const outage = findOutages(row, caller).find(({ fromMs }) => fromMs > fault.fromMs && fromMs < fault.toMs);
  const hasProbeFailed = podsOf(row, caller).some((pod) =>
    eventsOf(row, pod, /Readiness probe (failed|errored)(?!.*refused)/).some(
      ({ timeMs }) => timeMs > fault.fromMs,
    ),
  );
  if (outage === undefined || !hasProbeFailed || probe === undefined || probe.tcpSocket) return [];
  return [
    {
      id: 'readiness-checks-dependency',
      support: 'timing',
      workload: caller,
      dependency,
      symptom: `${caller.name} had no ready pod for ${humanDuration(durationOf(outage))}.`,
      evidence: `The fault hit only ${dependency.name}, but the readiness probe (${describeProbe(probe)}) failed in all pods of ${caller.name}.`,
      advice: `Use a readiness probe that neither calls ${dependency.name} nor waits behind requests that do.`,
    },
  ];
}
