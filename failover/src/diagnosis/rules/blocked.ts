/** Detects drains, rollouts and pod replacements that cannot proceed. */
import type { BudgetRecord, PodRecord, WorkloadRecord } from '../../evidence/contract.js';
import type { Hypothesis, Row } from '../model.js';
import {
  hostnameKey,
  mayHaveLocalData,
  type Remedy,
  specChange,
  suggestSecondReplica,
  topologySpreadChanges,
} from '../remedies.js';
import { symptomsIn, violates } from '../row.js';
import {
  availablePods,
  eventsOf,
  findOutages,
  isTargeted,
  nameOf,
  periodsWhere,
  podsOf,
  servicesOf,
  stateAt,
} from '../timeline.js';
import { budgetsOf, hasPersistentVolume, keepsData, resolveIntOrPercent } from '../workload-settings.js';

/** A pod must stay unschedulable for this long to be reported. */
const pendingMsMin = 10_000;

/** Returns a pod of the workload that a drain has failed to evict. */
function findRemainingPod(row: Row, workload: WorkloadRecord): PodRecord | undefined {
  if (row.result.name !== 'drain' || !violates(row.result, 'completes')) return undefined;
  const fault = row.result.faults.at(-1);
  return podsOf(row, workload).find((pod) => isTargeted(fault, pod) && !pod.changes.at(-1)?.isTerminating);
}

export function detectBlockedDrain(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const pod = findRemainingPod(row, workload);
  const budgets = budgetsOf(row, workload);
  if (pod === undefined || workload.kind === 'DaemonSet') return [];
  const base = { id: 'budget-blocks-drain', support: 'mechanism', workload } as const;
  const notEvictedText = `${nameOf(pod)} was not evicted from ${pod.node}.`;
  if (budgets.length > 1) {
    const budgetNames = budgets.map(({ name }) => name).join(', ');
    const evidence = `${notEvictedText} Several PodDisruptionBudgets select it: ${budgetNames}.`;
    return [{ ...base, evidence, advice: 'Select each pod with only one budget.' }];
  }
  return budgets
    .filter((budget) => budget.disruptionsAllowed === 0 && allowedDisruptions(budget, workload) <= 0)
    .map((budget) => ({
      ...base,
      evidence: `${notEvictedText} PodDisruptionBudget ${budget.name} has ${budgetText(budget)}, and replicas is ${workload.replicas}.`,
      ...suggestEviction(row, workload, budget),
    }));
}

function suggestEviction(row: Row, workload: WorkloadRecord, budget: BudgetRecord): Remedy {
  if (workload.replicas === 1) {
    const { advice, changes } = suggestSecondReplica(row, workload);
    const isEnough = allowedDisruptions(budget, { ...workload, replicas: 2 }) > 0;
    return {
      advice: `The budget protects the only replica, so relaxing it would turn the blocked drain into an outage. ${advice}`,
      changes: isEnough ? changes : [],
    };
  }
  if (budget.spec.maxUnavailable !== undefined || keepsData(row, workload))
    return {
      advice: `The budget may be deliberate. If ${workload.name} can lose a replica, set maxUnavailable: 1.`,
      changes: [],
    };
  return {
    advice: 'Set maxUnavailable: 1 in the budget.',
    changes: [specChange(budget, { minAvailable: null, maxUnavailable: 1 })],
  };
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

export function detectBlockedRollout(row: Row, workload: WorkloadRecord): Hypothesis[] {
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
      support: 'mechanism',
      workload,
      evidence: `With maxUnavailable: ${maxUnavailable}, no old pod stops before a new one is ready. The new pod could not start: "${stripPreemptionText(blockingMessage)}"`,
      advice: `Set maxSurge: 0 and maxUnavailable: 1, or ${alternative}.`,
      // With one replica, the patch would turn a blocked rollout into an outage.
      changes:
        workload.replicas === 1
          ? []
          : [specChange(workload, { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } })],
    },
  ];
}

export function detectBlockedReplacement(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const hasOutage = findOutages(row, workload).some((outage) => symptomsIn(row, outage).length > 0);
  if (!findRemainingPod(row, workload) && !hasOutage) return [];
  return podsOf(row, workload).flatMap((pod) =>
    periodsWhere(row, [pod], (timeMs) => stateAt(pod.changes, timeMs)?.unschedulable !== undefined)
      .filter(({ fromMs, toMs }) => toMs - fromMs >= pendingMsMin)
      .map(({ fromMs }): Hypothesis => {
        const message = stripPreemptionText(stateAt(pod.changes, fromMs)?.unschedulable ?? '');
        const isVolumeProblem = /volume/i.test(message) || mayHaveLocalData(workload);
        const isPinned =
          !isVolumeProblem &&
          (/pod affinity/.test(message) || workload.spec.nodeSelector?.[hostnameKey] !== undefined);
        return {
          id: 'cannot-reschedule',
          support: 'mechanism',
          workload,
          evidence: `${nameOf(pod)} stayed Pending: "${message}"`,
          advice: isVolumeProblem
            ? 'Its data may exist on only one node. Move the data to a StorageClass whose volumes can move between nodes before you change any placement rule.'
            : 'Relax the placement rules or the resource requests, or add a node that meets them.',
          changes: isPinned ? topologySpreadChanges(workload, hostnameKey) : [],
        };
      }),
  );
}

export function detectBlockingWebhook(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const { kind, name, namespace, replicas } = workload;
  const pattern = /failed calling webhook "([^"]+)"/;
  const event = row.events.findLast(
    ({ object, message }) =>
      object.replace(/^ReplicaSet(.*)-\w+$/, 'Deployment$1') === `${kind}/${name}` && pattern.test(message),
  );
  const isComplete = availablePods(row, workload, row.result.toMs).length >= replicas;
  if (event === undefined || (isComplete && !violates(row.result, 'completes'))) return [];
  const servesWebhook = servicesOf(row, workload)
    .flatMap((service) => [`//${nameOf(service)}.${namespace}.svc`, `service "${nameOf(service)}"`])
    .some((text) => event.message.includes(text));
  return [
    {
      id: 'webhook-blocks-pods',
      support: 'mechanism',
      workload,
      evidence: `New pods of ${name} need the webhook ${pattern.exec(event.message)?.[1]}${servesWebhook ? `, which ${name} itself serves` : ''}: "${event.message}"`,
      advice:
        "Exclude the webhook's own pods with its namespaceSelector or objectSelector, and keep one of its replicas available.",
    },
  ];
}

function stripPreemptionText(message: string): string {
  return message.replace(/ (no new claims|preemption:).*/s, '');
}
