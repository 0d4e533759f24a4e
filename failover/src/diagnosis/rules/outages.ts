/** Explains why a workload had no available pod. */
import { humanDuration } from '@kubelab/chaos';
import type { FaultPeriod, Period } from '../../contract.js';
import type { PodRecord, WorkloadRecord } from '../../evidence/contract.js';
import { quote } from '../logged-errors.js';
import type { Attempt, Hypothesis, Row } from '../model.js';
import { callerErrorAbout, isSoleSuspect } from '../paths.js';
import { findKnownRequest, readinessProbeChanges, specChange, suggestSecondReplica } from '../remedies.js';
import {
  durationOf,
  faultAt,
  fillsEpisodes,
  isSlow,
  overlaps,
  successRate,
  symptomsIn,
  timestampToleranceMs,
} from '../row.js';
import {
  allowedDowntimesOf,
  availablePods,
  canServe,
  endpointPropagationMs,
  eventsOf,
  findOutages,
  isTargeted,
  nameOf,
  periodsWhere,
  podsOf,
  stateAt,
} from '../timeline.js';
import {
  budgetsOf,
  describeProbe,
  findServingContainer,
  hasPersistentVolume,
  isSingleStore,
  resolveIntOrPercent,
  statefulReason,
} from '../workload-settings.js';
import { budgetText } from './blocked.js';
import { explainPlacement } from './placement.js';

/** After an outage, the callers may need this long to become ready again. */
const callerRecoveryMsMax = 15_000;

interface Outage extends Period {
  readonly workload: WorkloadRecord;
  readonly fault: FaultPeriod;
  /** The pods that were available before the fault. */
  readonly pods: readonly PodRecord[];
  readonly summary: string;
}

type OutageReason = Pick<Hypothesis, 'id' | 'evidence' | 'advice' | 'changes' | 'certainty'>;

function describeOutages(row: Row, workload: WorkloadRecord): Outage[] {
  return findOutages(row, workload).flatMap((period) => {
    const fault = faultAt(row, period.fromMs);
    if (fault === undefined) return [];
    const pods = availablePods(row, workload, fault.fromMs - 1);
    const summary = `${workload.name} had no available pod for ${humanDuration(durationOf(period))}.`;
    return { ...period, workload, fault, pods, summary };
  });
}

function symptomsUntilRecovery(row: Row, { fromMs, toMs }: Period): Attempt[] {
  const servedAtMs = row.attempts.find((attempt) => attempt.result === 'ok' && attempt.fromMs > toMs)?.fromMs;
  const endMs = Math.min(servedAtMs ?? toMs, toMs + callerRecoveryMsMax);
  return symptomsIn(row, { fromMs, toMs: endMs + endpointPropagationMs });
}

/** Finds pods that became unready although no fault hit them, and although they handled requests. */
export function detectUnreadyBystanders(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const probe = findServingContainer(row, workload).container.readinessProbe;
  if (probe === undefined || probe.tcpSocket) return [];
  return describeOutages(row, workload).flatMap((outage): Hypothesis[] => {
    const { fault, pods, fromMs } = outage;
    const bystanders = pods.filter((pod) => !isTargeted(fault, pod));
    const probeFailures = bystanders.map((pod) =>
      eventsOf(row, pod, /Readiness probe failed/).find(({ timeMs }) => timeMs > fault.fromMs),
    );
    if ((fault.pods === undefined && fault.kind !== 'api') || probeFailures.length === 0) return [];
    // Uses container statuses to check that the pods kept running, because Events are rate-limited.
    const keptRunning = ({ changes }: PodRecord): boolean =>
      !stateAt(changes, fromMs)?.isTerminating &&
      JSON.stringify(stateAt(changes, fromMs)?.containers) ===
        JSON.stringify(stateAt(changes, fault.fromMs)?.containers);
    if (!bystanders.every(keptRunning) || probeFailures.some((event) => event?.message.includes('refused')))
      return [];
    const periodBefore = {
      fromMs: Math.max(fault.fromMs, fromMs - 3_000),
      toMs: fromMs - timestampToleranceMs,
    };
    if ((successRate(row, periodBefore) ?? 0) < 0.95) return [];
    const hasErrorStatus = probeFailures.every((event) => event?.message.includes('statuscode'));
    return [
      {
        id: 'readiness-checks-dependency',
        support: 'mechanism',
        certainty: hasErrorStatus && (probe.failureThreshold ?? 3) > 1 ? 'observed' : 'likely',
        workload,
        explains: symptomsUntilRecovery(row, outage),
        evidence: `${outage.summary} The readiness probe (${describeProbe(probe)}) failed in pods that the fault (${fault.text}) did not hit, while requests still succeeded.`,
        advice: 'Let the readiness probe check only what the pod needs to handle requests.',
        changes: readinessProbeChanges(row, workload, findKnownRequest(row, workload, 'probe')),
      },
    ];
  });
}

export function detectOutage(row: Row, workload: WorkloadRecord): Hypothesis[] {
  return describeOutages(row, workload).flatMap((outage) => {
    const explains = symptomsUntilRecovery(row, outage);
    const isTotal = successRateWithoutPods(row, outage) <= 0.2;
    if (!isTotal && !fitsPartialOutage(row, outage, explains)) return [];
    // The rules allow an outage after a crash. It is a defect only if the client recovered when it ended.
    const isAllowed = outage.fault.kind === 'crash' && row.result.figures?.recoveryMs === null;
    if (isAllowed && outage.toMs + callerRecoveryMsMax < row.result.toMs) return [];
    // Packets to a missing pod get no response, so requests time out however idle the machine is.
    const hasLostRequests = fillsEpisodes(row, explains.filter(isSlow));
    return findOutageReasons(row, outage).map(
      (reason): Hypothesis => ({
        ...reason,
        support: (isTotal || hasLostRequests) && !isAllowed ? 'mechanism' : 'timing',
        certainty: reason.certainty ?? (isTotal ? 'observed' : 'likely'),
        evidence: `${reason.evidence}${quote(callerErrorAbout(explains, workload))}`,
        workload,
        explains,
      }),
    );
  });
}

/** Some operations do not need the workload, or the outage was very short. */
function fitsPartialOutage(
  row: Row,
  { workload, fromMs, toMs }: Outage,
  errors: readonly Attempt[],
): boolean {
  const isSole = errors.every((symptom) => isSoleSuspect(row, symptom, workload));
  if (isSole && isSingleStore(row, workload)) return true;
  // Errors that stopped long before the workload returned may come from another tier.
  const period = { fromMs: isSole ? fromMs : (fromMs + toMs) / 2, toMs };
  return symptomsIn(row, period).length > 0 && (successRate(row, period) ?? 0) < 0.95;
}

/** The success rate while not even a terminating pod could respond, or 1 if there was no such time. */
function successRateWithoutPods(row: Row, outage: Outage): number {
  const pods = podsOf(row, outage.workload);
  const rates = periodsWhere(row, pods, (timeMs) => !pods.some((pod) => canServe(row, pod, timeMs)))
    .filter((period) => overlaps(period, outage))
    .map(({ fromMs, toMs }) => {
      // If requests worked without the workload at first, something else made them fail later.
      const earlyPeriod = {
        fromMs: fromMs + endpointPropagationMs,
        toMs: Math.min(toMs - timestampToleranceMs, fromMs + 2 * endpointPropagationMs),
      };
      return Math.max(
        successRate(row, earlyPeriod) ?? 0,
        successRate(row, { fromMs, toMs: toMs - timestampToleranceMs }) ?? 0,
      );
    });
  return Math.min(1, ...rates);
}

function findOutageReasons(row: Row, outage: Outage): OutageReason[] {
  const { workload, fault, pods, summary } = outage;
  const [pod] = pods;
  // Custom scenario steps do not record their target pods, so a terminating pod or a NotReady node also
  // counts.
  const isLost = (item: PodRecord): boolean =>
    isTargeted(fault, item) ||
    item.changes.some(({ isTerminating }) => isTerminating) ||
    row.nodes.some(({ node, isReady }) => node === item.node && !isReady);
  if (pod === undefined || !pods.every(isLost)) return [];
  const isRollout = row.result.name === 'rolling-restart' && workload.kind === 'Deployment';
  if (isRollout && !isSingleStore(row, workload)) return rolloutReasons(row, outage);
  if (workload.replicas === 1) {
    if (allowedDowntimesOf(row, workload).length > 0) return [];
    const evidence = `${summary} The fault hit its only replica, ${nameOf(pod)}.`;
    return [{ id: 'single-replica', evidence, ...suggestSecondReplica(row, workload) }];
  }
  const hasNodeFailed = row.nodes.some(({ node, isReady }) => node === pod.node && !isReady);
  if (pods.length < workload.replicas || (fault.node === undefined && !hasNodeFailed)) return [];
  const reasons = explainPlacement(row, workload, pods).map((reason) => ({
    ...reason,
    evidence: `${summary} ${reason.evidence}`,
  }));
  return row.result.name === 'drain' ? [budgetReason(row, outage), ...reasons] : reasons;
}

function rolloutReasons(row: Row, { workload, summary }: Outage): OutageReason[] {
  const { type, rollingUpdate: { maxUnavailable = 0 } = {} } = workload.strategy ?? {};
  if (type !== 'Recreate' && resolveIntOrPercent(maxUnavailable, workload) < workload.replicas) return [];
  // Old and new pods never share a volume that is deleted with its pod.
  const mounts = workload.mounts.filter((mount) => hasPersistentVolume({ ...workload, mounts: [mount] }));
  const statefulEvidence = statefulReason(row, { ...workload, mounts });
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  const setting = type === 'Recreate' ? 'the Recreate strategy' : `maxUnavailable: ${maxUnavailable}`;
  const advice = 'Use the RollingUpdate strategy with maxUnavailable: 0';
  return [
    {
      id: 'rollout-stops-all',
      evidence: `${summary} With ${setting}, all old pods stopped before a new one was ready.`,
      advice: statefulEvidence
        ? `${advice}, but only if old and new pods can run together: ${statefulEvidence}.`
        : `${advice}.`,
      changes: statefulEvidence ? [] : [specChange(workload, { strategy })],
    },
  ];
}

function budgetReason(row: Row, { workload, summary }: Outage): OutageReason {
  const [budget] = budgetsOf(row, workload);
  const evictionText = `${summary} The drain evicted all replicas before a replacement was ready.`;
  if (budget !== undefined)
    return {
      id: 'no-disruption-budget',
      evidence: `${evictionText} PodDisruptionBudget ${budget.name} has ${budgetText(budget)}.`,
      advice: 'Set maxUnavailable: 1 in the budget.',
      changes: [specChange(budget, { minAvailable: null, maxUnavailable: 1 })],
    };
  const unusedBudget = row.budgets.find(
    (item) => !row.workloads.some((other) => budgetsOf(row, other).includes(item)),
  );
  const name = row.budgets.some((item) => item.name === workload.name)
    ? `${workload.name}-pods`
    : workload.name;
  const target = { kind: 'PodDisruptionBudget', namespace: workload.namespace, name };
  const unusedBudgetNote = unusedBudget ? `; the selector of ${unusedBudget.name} matches no workload` : '';
  return {
    id: 'no-disruption-budget',
    evidence: `${evictionText} No PodDisruptionBudget selects them${unusedBudgetNote}.`,
    advice: 'Add a PodDisruptionBudget with maxUnavailable: 1 that selects these pods.',
    changes: [{ target, spec: { maxUnavailable: 1, selector: workload.selector }, isNew: true }],
  };
}
