/** Derives a row's verdict for each workload from the client, the direct probes and the causes. */
import { describeUnmetLimits } from '../client/limits.js';
import type { ClientLog } from '../client/log.js';
import { buildTimeline, computeClientMetrics } from '../client/metrics.js';
import type { CaseResult, Observation, TierResult, Violation } from '../contract.js';
import type { Cause } from '../diagnosis/contract.js';
import { isSameObject } from '../evidence/records.js';
import type { Tier } from '../scope/contract.js';
import { excuseMetrics } from './excuses.js';
import { type CaseRecording, judgeOperations } from './judge.js';

/** Applies the client's rules to a direct probe, except for the limits on latency and writes. */
export function judgeDirectProbe(log: ClientLog, recording: Omit<CaseRecording, 'operations'>): Observation {
  const {
    faults,
    endMs,
    limits: { outage, errorRate, recovery },
  } = recording;
  const figures = computeClientMetrics(log, faults, endMs);
  const violations = judgeOperations({ ...recording, operations: log.operations }).map(({ rule, text }) => ({
    rule,
    text: text.replace('the client', 'the probe'),
  }));
  return {
    violations,
    failures: [
      ...describeUnmetLimits(excuseMetrics(figures, { ...recording, operations: log.operations }), {
        outage,
        errorRate,
        recovery,
      }),
      ...violations.map(({ text }) => text),
    ],
    figures,
    excuses: recording.excuses,
    timeline: buildTimeline(log.operations, endMs),
  };
}

/** Adds the failures of the direct probes, which are keyed by workload, to those of the client. */
export function combineObservations(
  client: Observation,
  direct: ReadonlyMap<string, Observation>,
): Observation {
  const failures = [...client.failures];
  const violations = [...client.violations];
  for (const [workload, observation] of direct) {
    const prefix = `${workload}, probed directly: `;
    failures.push(...observation.failures.map((text) => prefix + text));
    violations.push(...observation.violations.map(({ rule, text }) => ({ rule, text: prefix + text })));
  }
  return { ...client, failures, violations };
}

export function uncheckedViolations(tiers: readonly Tier[]): Violation[] {
  return tiers
    .filter(({ decidedBy }) => decidedBy === 'none')
    .map(({ workload, reason }) => ({
      rule: 'decided',
      text: `nothing checked ${workload}: the client was not seen to reach it, and ${reason}`,
    }));
}

interface RowOutcome extends Pick<CaseResult, 'verdict'> {
  readonly tiers: readonly Tier[];
  /** The workloads that the row's faults have covered. */
  readonly completed: readonly string[];
  readonly client: Observation;
  readonly clientCauses: readonly Cause[];
  readonly direct: ReadonlyMap<string, Observation>;
  readonly probesTiers: boolean;
}

export function tierResults(row: RowOutcome): TierResult[] {
  const hasNoticedFault = row.tiers.length === 1 && Boolean(row.client.figures?.errorRate);
  return row.tiers.map((tier) => ({
    workload: tier.workload,
    decidedBy: tier.decidedBy,
    verdict: tierVerdict(tier, row),
    direct: row.direct.get(tier.workload),
    ...(tier.decidedBy === 'client' &&
      tier.isReached === null &&
      !hasNoticedFault && { isReachUnknown: true }),
  }));
}

function tierVerdict({ workload, id, decidedBy }: Tier, row: RowOutcome): TierResult['verdict'] {
  const clientVerdict = verdictOf(row.client);
  const directVerdict = verdictOf(row.direct.get(workload));
  const isBlamed =
    row.tiers.length === 1 || row.clientCauses.some((cause) => isSameObject(cause.workload, id));
  if (directVerdict === 'failed' || (clientVerdict === 'failed' && isBlamed)) return 'failed';
  if (decidedBy === 'none') return row.probesTiers ? 'undecided' : 'unreached';
  if (row.verdict === 'passed') return 'passed';
  if (row.tiers.length === 1) return 'undecided';
  if (!row.completed.includes(workload)) return 'untested';
  // The client's errors from another tier may hide errors from this one.
  const isClean =
    decidedBy === 'direct'
      ? directVerdict === 'passed' && clientVerdict !== 'undecided'
      : clientVerdict === 'passed';
  return isClean ? 'passed' : 'undecided';
}

function verdictOf(observation: Observation | undefined): 'passed' | 'failed' | 'undecided' {
  if (observation === undefined) return 'undecided';
  const { failures, violations } = observation;
  if (failures.length === 0) return 'passed';
  return failures.every((text) => violations.some((item) => item.rule === 'decided' && item.text === text))
    ? 'undecided'
    : 'failed';
}
