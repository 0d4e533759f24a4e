/**
 * Attributes timeouts to load: to a busy test machine, or to a client that sends more requests than the
 * application can serve.
 */
import { busyMachineAdvice, delayMsMin, lowerRateAdvice } from '../../client/health.js';
import { healthyAfterMs } from '../../client/metrics.js';
import { describeTiming, exceedsCapacity } from '../../client/timing.js';
import { isDerivedRun, type Period } from '../../contract.js';
import type { Attempt, Hypothesis, Row } from '../model.js';
import { durationOf, isSlow, successRate, symptomsIn, widen } from '../row.js';

/** Other errors are allowed, because callers and servers fail or close a connection after a timeout. */
const timeoutShareMin = 0.4;
const nearbyMs = 3_000;
const samplesMax = 50;

/**
 * Whether the machine was busy for at least half of the period. Without a measurement of this machine, the
 * cluster's own incident reports decide.
 */
export function wasMachineBusy({ busyPeriods, result }: Row, { fromMs, toMs }: Period): boolean {
  if (busyPeriods === undefined) return result.incidents.some(({ origin }) => origin === 'overload');
  const overlapsMs = busyPeriods
    .map((busy) => Math.min(toMs, busy.toMs) - Math.max(fromMs, busy.fromMs))
    .filter((ms) => ms >= 0);
  return overlapsMs.length > 0 && overlapsMs.reduce((sum, ms) => sum + ms) >= (toMs - fromMs) / 2;
}

/** Load does not end because a fault is healed. */
function endsWithFault(row: Row, period: Period): boolean {
  return row.result.faults.some(
    (fault) =>
      fault.healedMs !== undefined &&
      period.toMs >= fault.fromMs &&
      period.fromMs <= fault.toMs + healthyAfterMs &&
      (successRate(row, fault) ?? 0) < 0.6 &&
      (successRate(row, { fromMs: fault.toMs + healthyAfterMs, toMs: row.result.toMs }) ?? 0) > 0.9,
  );
}

export function detectLoad(row: Row): Hypothesis[] {
  const timing = row.tier === undefined ? row.scope?.timing : undefined;
  const successes = row.attempts.filter(({ result }) => result === 'ok');
  return row.episodes.flatMap((episode): Hypothesis[] => {
    const timeouts = episode.symptoms.filter(isSlow);
    const explains = symptomsIn(row, widen(episode, nearbyMs));
    if (timeouts.length === 0 || explains.filter(isSlow).length < timeoutShareMin * explains.length)
      return [];
    // A long episode has thousands of timeouts. `latenciesMs` are those of the nearby successes, ascending.
    const sample = timeouts.filter((_, index) => index % Math.ceil(timeouts.length / samplesMax) === 0);
    const holdsForMost = (fits: (symptom: Attempt, latenciesMs: number[]) => boolean): boolean =>
      sample.filter((symptom) => {
        const nearby = symptomsIn({ symptoms: successes }, widen(symptom, nearbyMs));
        const latenciesMs = nearby.map(durationOf).sort((a, b) => a - b);
        return fits(symptom, latenciesMs);
      }).length >
      sample.length / 2;
    // Requests queue up in the application if the probe is known to be too fast, or if the machine had room.
    const isQueuing = (symptom: Attempt, latenciesMs: number[]): boolean => {
      if (timing === undefined) return false;
      const queuedMs = Math.max(2 * timing.latencyMs, timing.timeoutMs / 2);
      const medianMs = latenciesMs[latenciesMs.length >> 1];
      return timing.isSaturated && exceedsCapacity(timing)
        ? (medianMs ?? queuedMs) >= queuedMs
        : !wasMachineBusy(row, symptom) && (medianMs ?? 0) >= queuedMs;
    };
    if (timing !== undefined && holdsForMost(isQueuing)) {
      const evidence = `Requests queued up until they timed out. The probe's rate is ${describeTiming(timing)}`;
      const advice = `${lowerRateAdvice(timing, isDerivedRun(row.result))}. If your users send this many requests, add replicas or make them faster.`;
      return [{ id: 'saturated', support: 'log', explains, evidence, advice }];
    }
    // A busy machine delays all requests. If the others stayed fast, a request that timed out was lost
    // instead. In a stall, the client itself may not have run.
    const isDelayed = (symptom: Attempt, latenciesMs: number[]): boolean =>
      wasMachineBusy(row, symptom) &&
      (symptom.result === 'stall' ||
        (latenciesMs.at(-1) ?? Infinity) >= Math.min(delayMsMin, durationOf(symptom) / 4));
    if (endsWithFault(row, episode) || !holdsForMost(isDelayed)) return [];
    const evidence = 'Many of these operations timed out or stalled while processes had to wait for a CPU.';
    const advice = `${busyMachineAdvice}, and rerun the row before you change the application.`;
    return [{ id: 'overload', support: 'log', explains, evidence, advice }];
  });
}
