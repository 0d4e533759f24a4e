/**
 * Diagnosis rules for failover tests: they detect drains, rollouts and pod replacements that cannot proceed.
 * `row` is the failed test case.
 */
import type { BudgetRecord, WorkloadRecord } from '../../evidence/contract.js';
import { hostnameKey, specChange, suggestSecondReplica, topologySpreadChanges } from '../remedies.js';
import { type Finding, type Row, symptomsIn, violates } from '../row.js';
import {
  eventsOf,
  findOutages,
  isInUse,
  isTargeted,
  nameOf,
  periodsWhere,
  podsOf,
  stateAt,
} from '../timeline.js';
import { budgetsOf, hasPersistentVolume, resolveIntOrPercent } from '../workload-settings.js';

/** A pod must stay unschedulable for this long to be reported. */
const pendingMsMin = 10_000;

export function detectBlockedDrain(row: Row, workload: WorkloadRecord): Finding[] {
  const fault = row.result.faults.at(-1);
  // A test case violates 'completes' if its drain or rollout did not finish.
  if (row.result.name !== 'drain' || !violates(row.result, 'completes')) return [];
  // `changes` lists a pod's recorded states, oldest first.
  const pod = podsOf(row, workload).find(
    (item) => isTargeted(fault, item) && !item.changes.at(-1)?.isTerminating,
  );
  const budgets = budgetsOf(row, workload);
  if (pod === undefined || workload.kind === 'DaemonSet') return [];
  const baseFinding = { id: 'budget-blocks-drain', certainty: 'observed', workload } as const;
  const notEvictedText = `${nameOf(pod)} was not evicted from ${pod.node}.`;
  if (budgets.length > 1) {
    const budgetNames = budgets.map(({ name }) => name).join(', ');
    const evidence = `${notEvictedText} Several PodDisruptionBudgets select it: ${budgetNames}.`;
    return [{ ...baseFinding, evidence, advice: 'Select each pod with only one budget.' }];
  }
  return budgets
    .filter((budget) => budget.disruptionsAllowed === 0 && allowedDisruptions(budget, workload) <= 0)
    .map((budget) => {
      const replicaRemedy = workload.replicas === 1 ? suggestSecondReplica(row, workload) : undefined;
      return {
        ...baseFinding,
        evidence: `${notEvictedText} PodDisruptionBudget ${budget.name} has ${budgetText(budget)}, and replicas is ${workload.replicas}.`,
        advice: `Set maxUnavailable: 1 in the budget. ${replicaRemedy?.advice ?? ''}`.trim(),
        changes: [
          specChange(budget, { minAvailable: null, maxUnavailable: 1 }),
          ...(replicaRemedy?.changes ?? []),
        ],
      };
    });
}

function allowedDisruptions(
  { spec: { minAvailable = 0, maxUnavailable } }: BudgetRecord,
  workload: WorkloadRecord,
): number {
  return maxUnavailable === undefined
    ? workload.replicas - Math.ceil(resolveIntOrPercent(minAvailable, workload))
    : Math.ceil(resolveIntOrPercent(maxUnavailable, workload));
}

export function budgetText({ spec: { minAvailable = 0, maxUnavailable } }: BudgetRecord): string {
  return maxUnavailable === undefined ? `minAvailable: ${minAvailable}` : `maxUnavailable: ${maxUnavailable}`;
}

export function detectBlockedRollout(row: Row, workload: WorkloadRecord): Finding[] {
  const fault = row.result.faults.at(-1);
  const pods = podsOf(row, workload);
  const maxUnavailable = workload.strategy?.rollingUpdate?.maxUnavailable ?? 1;
  if (fault === undefined || row.result.name !== 'rolling-restart' || !violates(row.result, 'completes'))
    return [];
  if (resolveIntOrPercent(maxUnavailable, workload) >= 1 || !pods.some((pod) => isTargeted(fault, pod)))
    return [];
  const [blockingMessage] = [
    ...pods.flatMap(({ changes }) => stateAt(changes, fault.toMs)?.unschedulable ?? []),
    ...[
      ...row.events.filter(
        ({ object, message }) =>
          object.startsWith(`ReplicaSet/${workload.name}-`) && message.includes('exceeded quota'),
      ),
      ...pods.flatMap((pod) => eventsOf(row, pod, /Multi-Attach/)),
    ].map(({ message }) => message),
  ];
  if (blockingMessage === undefined) return [];
  const alternative = hasPersistentVolume(workload) ? 'use a StatefulSet' : 'make room for one more pod';
  return [
    {
      id: 'no-room-to-surge',
      certainty: 'observed',
      workload,
      evidence: `With maxUnavailable: ${maxUnavailable}, no old pod stops before a new one is ready. The new pod could not start: "${stripPreemptionText(blockingMessage)}"`,
      advice: `Set maxSurge: 0 and maxUnavailable: 1, or ${alternative}.`,
      changes: [specChange(workload, { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } })],
    },
  ];
}

export function detectBlockedReplacement(row: Row, workload: WorkloadRecord): Finding[] {
  const isDrainBlocked = row.result.name === 'drain' && violates(row.result, 'completes');
  const mayBlockDrain =
    isDrainBlocked &&
    podsOf(row, workload).some(
      (pod) => isTargeted(row.result.faults.at(-1), pod) && !pod.changes.at(-1)?.isTerminating,
    );
  const hasOutage = findOutages(row, workload).some((outage) => symptomsIn(row, outage).length > 0);
  if (!mayBlockDrain && !hasOutage) return [];
  return podsOf(row, workload).flatMap((pod) =>
    periodsWhere(row, [pod], (timeMs) => stateAt(pod.changes, timeMs)?.unschedulable !== undefined)
      .filter(({ fromMs, toMs }) => toMs - fromMs >= pendingMsMin)
      .map(({ fromMs }): Finding => {
        const message = stripPreemptionText(stateAt(pod.changes, fromMs)?.unschedulable ?? '');
        const isVolumeProblem = /volume/i.test(message);
        const isPinned =
          !isVolumeProblem &&
          (/pod affinity/.test(message) || workload.spec.nodeSelector?.[hostnameKey] !== undefined);
        return {
          id: 'cannot-reschedule',
          certainty: mayBlockDrain || isInUse(row, workload) ? 'observed' : 'likely',
          workload,
          evidence: `${nameOf(pod)} stayed Pending: "${message}"`,
          advice: isVolumeProblem
            ? 'Use a StorageClass whose volumes can move between nodes.'
            : 'Relax the placement rules or the resource requests, or add a node that meets them.',
          changes: isPinned ? topologySpreadChanges(workload, hostnameKey) : [],
        };
      }),
  );
}

function stripPreemptionText(message: string): string {
  return message.replace(/ (no new claims|preemption:).*/s, '');
}
