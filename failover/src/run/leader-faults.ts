/** The rows `leader-partition` and `leader-loses-api`. */
import type { Pod } from '@kubelab/api';
import { type FaultRecord, humanDuration } from '@kubelab/chaos';
import type { SuiteCase } from '../contract.js';
import { carriesRequests, neighboursOf } from '../extended/call-order.js';
import { rowTypeOf } from '../row-table.js';
import { nodeDetectionMs, recoveredAfterMs, recoveryWindowMs } from '../rules/judge.js';
import { successorsOf } from '../rules/leadership.js';
import { TestFailure } from '../rules/test-failure.js';
import { busyPressure } from '../schedule/load.js';
import { type Call, clientName } from '../scope/contract.js';
import { tierName, toObjectId } from '../scope/inventory.js';
import { listRunningWorkloads, podsIn, type RunningWorkload } from '../scope/running-workloads.js';
import { pollUntilClear, type Session } from '../session.js';
import { undecided } from '../verdict.js';
import { podKey } from './findings.js';
import { readDurationMsMin } from './hold.js';
import { withFaults } from './injection.js';
import { runLeaderCheck } from './leader.adapter.js';
import { LeaderWatch } from './leader-watch.js';
import type { Round } from './round.js';

/** Covers an election timeout of 60 s, and writes to the new leader. `suite.duration` replaces it. */
const electionMsMax = 75_000;

/** The pods of the row's workload, and of those that it talks to, such as Sentinels or a lock service. */
async function listMembers(
  session: Session,
  { workloads }: SuiteCase,
  calls: readonly Call[],
): Promise<Pod[]> {
  const name = tierName(session.test, toObjectId(workloads[0]));
  const tiers = await listRunningWorkloads(session);
  const own = tiers.filter((tier) => tier.name === name || tier.partOf.includes(name));
  // An operator's proxy carries the client's requests, although it belongs to the same custom resource.
  const isProxy = (tier: RunningWorkload) =>
    own.some((other) => carriesRequests(calls, tier.name, other.name));
  const neighbours = own.flatMap((tier) => neighboursOf(calls, tier.name));
  return podsIn(
    tiers.filter((tier) => (own.includes(tier) || neighbours.includes(tier.name)) && !isProxy(tier)),
  );
}

/** Returns undefined for other rows, and without `suite.leader`. */
export async function watchLeaders(
  session: Session,
  row: SuiteCase,
  calls: readonly Call[],
): Promise<LeaderWatch | undefined> {
  const { leader } = row;
  if (leader === undefined || rowTypeOf(row.name).group !== '--split-brain') return undefined;
  const watch = new LeaderWatch(session, {
    listPods: () => listMembers(session, row, calls),
    check: (pod, signal) => runLeaderCheck({ ...session, signal }, pod, leader),
  });
  await watch.start();
  return watch;
}

export async function partitionLeader(round: Round): Promise<void> {
  const { session, victim, findings, period } = round;
  const { name, uid } = victim.metadata;
  const members = await listMembers(session, round, round.calls);
  const peers = members.filter(({ metadata }) => metadata.uid !== uid);
  if (peers.length === 0) {
    findings.notApplicable = `${name} has no peers`;
    return;
  }
  const hostPod = members.find(({ spec }) => spec?.hostNetwork);
  if (hostPod !== undefined)
    throw new TestFailure(
      undecided(`pod ${hostPod.metadata.name} uses hostNetwork, so it cannot be cut off`),
    );
  const from = podKey(victim.metadata);
  const faults = peers.map(({ metadata }) => ({ kind: 'podPartition', from, to: podKey(metadata) }));
  const records = await holdThroughElection(round, faults, 0);
  period.hits = records.reduce((sum, { hits = 0 }) => sum + hits, 0);
  if (period.hits > 0) return requireTimeForElection(round);
  const warnings = new Set(records.flatMap((record) => record.warnings ?? []));
  if (warnings.size > 0 || findings.faults.length > 0)
    throw new TestFailure(undecided([`the fault hit no traffic of ${name}`, ...warnings].join('; ')));
  findings.notApplicable = `${name} exchanged no traffic with its peers`;
}

/**
 * A leader that kept acknowledging writes and was not replaced may hold a lock elsewhere, as in Patroni. But
 * overload also prevents elections: Sentinel suspends them when its timers are late.
 */
function requireTimeForElection({ session, period, leaders, observers, victim }: Round): void {
  const toMs = session.host.world.clock.nowMs();
  if (!leaders?.currentPods('leads').includes(podKey(victim.metadata))) return;
  const keptWorking = observers
    .get(clientName)
    ?.some(
      ({ outcome, timeMs }) =>
        outcome === 'ok' && timeMs > toMs - 2 * recoveredAfterMs && timeMs < toMs - recoveredAfterMs,
    );
  const wasBusy = (session.load.pressure({ fromMs: period.fromMs, toMs }) ?? 0) >= busyPressure;
  if (keptWorking && wasBusy && successorsOf(leaders.claims, period).length === 0)
    throw new TestFailure(
      undecided(
        'no successor was elected, but the machine was so busy that this may have prevented an election',
      ),
    );
}

/** Lasts until the node is NotReady, because Kubernetes then takes the leader out of its Services. */
export async function cutLeaderFromApi(round: Round): Promise<void> {
  const fault = { kind: 'isolate', target: round.period.node, from: 'api', allowExec: true };
  await holdThroughElection(round, [fault], nodeDetectionMs + recoveredAfterMs / 2);
}

/** Holds the faults until a successor has led for a while, or an election would have finished. */
async function holdThroughElection(
  round: Round,
  faults: readonly object[],
  effectMs: number,
): Promise<FaultRecord[]> {
  const { session, period, findings, leaders, victim } = round;
  const { clock } = session.host.world;
  const minMs = Math.max(effectMs, round.durationMs, await readDurationMsMin(round));
  const maxMs = Math.max(minMs, round.durationMs || electionMsMax);
  const wasLeader = leaders?.currentPods('leads').includes(podKey(victim.metadata));
  const successors = () => (leaders && wasLeader ? successorsOf(leaders.claims, period) : []);
  let injectedMs: number | undefined;
  const findObstacle = async (): Promise<string | undefined> => {
    injectedMs ??= clock.nowMs();
    if (!successors().some(({ fromMs, toMs }) => toMs - fromMs >= recoveredAfterMs))
      return 'the fault must outlast an election';
    return clock.nowMs() - injectedMs < minMs ? 'probes and leases may still react to the fault' : undefined;
  };
  // The faults expire even if this command is killed.
  const expiring = faults.map((fault) => ({ ...fault, durationMs: maxMs + recoveryWindowMs }));
  const records = await withFaults(session, expiring, () => pollUntilClear(session, findObstacle, maxMs));
  period.healedMs = clock.nowMs();
  const duration = humanDuration(period.healedMs - period.fromMs);
  period.text += ` for ${duration}`;
  findings.notes.push(...records.flatMap(({ warnings = [] }) => warnings));
  if (wasLeader && successors().length === 0)
    findings.notes.push(
      `No other pod claimed to lead within ${duration}. If an election takes longer, set suite.duration.`,
    );
  return records;
}
