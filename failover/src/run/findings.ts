// Collects the findings of a failover test case, and checks that each injected fault really tested the
// application.

import { matchesAll, type Pod, parseLabelSelector } from '@kubelab/api';
import type { FaultRecord } from '@kubelab/chaos';
import { lastsUntilHealed } from '@kubelab/chaos-engine/caller';
import type { Step } from '@kubelab/chaos-engine/scenario';
import { type Gap, healthyAfterMs, stallThresholdMs } from '../client/metrics.js';
import {
  type CaseResult,
  type ClientMetrics,
  clientLabelKey,
  type FailoverTest,
  type FaultPeriod,
  isOperated,
  type Period,
  type Workload,
} from '../contract.js';
import { builtInKind } from '../file/manifests.js';
import type { FaultKind } from '../row-table.js';
import type { Freeze } from '../rules/accept-queue.js';
import { TestFailure } from '../rules/test-failure.js';
import { type Problem, undecided } from '../verdict.js';

const podOwnerKinds = ['Pod', 'Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet'];

/** The faults, problems and notes that a test case has recorded so far. */
export interface Findings {
  readonly faults: FaultPeriod[];
  /** The faults that lasted until they were healed. */
  readonly lastingFaults: Period[];
  /** The faults that hit only pods outside the application. Their `text` says so. */
  readonly missedFaults: FaultPeriod[];
  readonly problems: Problem[];
  readonly notes: string[];
  readonly observations: Period[];
  readonly freezes: Freeze[];
  /** The pods that a scenario step froze, powered off or isolated. */
  readonly stoppedPods: Map<FaultPeriod, readonly string[]>;
  /** The workloads in which the faults have hit enough replicas. */
  completed: FailoverTest['workloads'];
  replicas: CaseResult['replicas'];
  leaders?: CaseResult['leaders'];
  notApplicable?: string | undefined;
  /** Undoes the current rollout. Set only while a rollout is incomplete. */
  rollBack?: (() => Promise<unknown>) | undefined;
}

export function emptyFindings(): Findings {
  return {
    faults: [],
    lastingFaults: [],
    missedFaults: [],
    problems: [],
    notes: [],
    observations: [],
    freezes: [],
    stoppedPods: new Map(),
    completed: [],
    replicas: [],
  };
}

/** Records a TestFailure instead of rejecting with it. */
export async function recordFailures(findings: Findings, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof TestFailure)) throw error;
    findings.problems.push(error.problem);
  }
}

export type Application = Pick<FailoverTest, 'namespace' | 'objects' | 'workload'> &
  Partial<Pick<FailoverTest, 'workloads'>>;

/** Says why a fault does not test the application. `pods` are those from before the injection. */
export function findFaultDefect(
  record: Pick<FaultRecord, 'text' | 'error' | 'hits' | 'nodes'>,
  pods: readonly Pod[],
  application: Application,
): string | undefined {
  const { text, error, hits, nodes = [] } = record;
  if (error !== undefined) return `${text}: ${error}`;
  if (hits === 0) return `${text}: the fault hit nothing`;
  if (nodes.length === 0) return undefined;
  const affectedPods = pods.filter(({ spec }) => nodes.includes(spec?.nodeName ?? ''));
  if (affectedPods.some(isClient))
    return `${text}: the fault hit the client's own node; add a node, or choose another with client.node`;
  // DaemonSet pods run on every node, so they count only if the DaemonSet is a workload under test.
  const isRelevant = (pod: Pod): boolean =>
    pod.metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet')
      ? application.workload !== undefined && belongsTo({ ...application, objects: [] }, pod)
      : belongsTo(application, pod);
  if (affectedPods.some(isRelevant)) return undefined;
  return `${text}: the fault hit nothing, because no pod of the application ran on ${nodes.join(', ')}`;
}

/** Whether the test identifies the application's pods. If not, it may be a test of the cluster itself. */
export function identifiesPods({ workload, objects }: Application): boolean {
  return (
    workload !== undefined ||
    objects.some((object) => builtInKind(object) === undefined || podOwnerKinds.includes(object.kind))
  );
}

/**
 * Returns a message if a step's fault hit only known pods that belong to neither the application nor
 * the client.
 */
export function describeMissedFault(
  step: Pick<FaultRecord, 'text' | 'targets'>,
  knownPods: readonly Pod[],
  application: Application,
): string | undefined {
  const targets = step.targets.map((key) => knownPods.findLast(({ metadata }) => podKey(metadata) === key));
  if (targets.length === 0 || !identifiesPods(application)) return undefined;
  if (targets.some((pod) => pod === undefined || isClient(pod) || belongsTo(application, pod)))
    return undefined;
  return `${step.text}: the fault hit no pod of the application; name the pod's owner in workload or manifests`;
}

/**
 * Returns a problem for each of the `misses` that did not affect the client. A gap is the time between two
 * successful client operations. If the client was affected, the pod was a dependency of the application, and
 * the fault is valid.
 */
export function unnoticedMisses(misses: readonly FaultPeriod[], gaps: readonly Gap[]): Problem[] {
  return misses
    .filter(
      ({ fromMs, toMs }) =>
        !gaps.some((gap) => gap.isDisturbed && gap.toMs > fromMs && gap.fromMs < toMs + healthyAfterMs),
    )
    .map(({ text }) => undecided(text));
}

/**
 * Says why the fault of a scenario step is invalid: it hit the client, or was healed immediately. A network
 * link between the client and the application is a valid target.
 */
export function findStepFaultDefect(
  record: Pick<FaultRecord, 'text' | 'fault' | 'nodes' | 'pods'>,
  pods: readonly Pod[],
  lastedMs: number,
): string | undefined {
  const { text, fault } = record;
  const isHit = ({ metadata }: Pod) => record.pods?.some(({ uid }) => uid === metadata.uid);
  if (fault.kind !== 'podLink' && pods.filter(isClient).some(isHit))
    return `${text}: the fault hit the client itself`;
  // Lower the minimum if the scenario asks for a short duration.
  const minimumMs = Math.min(stallThresholdMs, (fault.durationMs ?? Number.POSITIVE_INFINITY) / 2);
  return needsHealing(record) && lastedMs < minimumMs
    ? `${text}: the fault was healed at once; add a sleep after it`
    : undefined;
}

/**
 * Returns how long the scenario left the fault of each fault step active. `stepEndTimesMs` has the end time
 * of each step that ran.
 */
export function activeDurationsMs(steps: readonly Step[], stepEndTimesMs: readonly number[]): number[] {
  const executedSteps = steps.slice(0, stepEndTimesMs.length);
  return executedSteps.flatMap((step, index) => {
    if (step.do !== 'fault') return [];
    const healIndex = executedSteps.findIndex(
      (later, stepIndex) => stepIndex > index && later.do === 'heal' && (later.as ?? step.as) === step.as,
    );
    // After the last step, chaos-0 waits for the faults that have a duration.
    const expiries = executedSteps.map(
      (other, stepIndex) =>
        (stepEndTimesMs[stepIndex] ?? 0) + (other.do === 'fault' ? (other.fault.durationMs ?? 0) : 0),
    );
    const releasedAtMs = healIndex < 0 ? Math.max(...expiries) : (stepEndTimesMs[healIndex - 1] ?? 0);
    return releasedAtMs - (stepEndTimesMs[index] ?? 0);
  });
}

/**
 * Whether the fault stays active until it is healed. A killed process restarts by itself, but a killed node
 * stays down.
 */
export function needsHealing({ fault, nodes = [] }: Pick<FaultRecord, 'fault' | 'nodes'>): boolean {
  return lastsUntilHealed(fault) || (fault.kind === 'kill' && nodes.length > 0);
}

/** Classifies a step's fault. The test chooses its pass criteria by this kind. */
export function stepFaultKind(record: Pick<FaultRecord, 'fault' | 'nodes' | 'targets'>): FaultKind {
  const { nodes = [], targets } = record;
  if (nodes.length > 0) return 'node';
  if (targets.length > 0 && targets.every((name) => /^(apiserver|etcd-raft)-\d+$/.test(name))) return 'api';
  return needsHealing(record) ? 'unresponsive' : 'crash';
}

/**
 * Returns notes for the report if the client recovered only after a fault was healed, or began to fail after
 * the healing.
 */
export function healingNotes(
  gaps: readonly Gap[],
  { lastingFaults, faults }: Pick<Findings, 'lastingFaults' | 'faults'>,
): string[] {
  const disturbances = gaps.filter(({ isDisturbed }) => isDisturbed);
  const notes = lastingFaults
    .filter(({ toMs }) => !lastingFaults.some((other) => other.fromMs <= toMs && other.toMs > toMs))
    .flatMap(({ fromMs, toMs }) => {
      const halfHoldMs = (toMs - fromMs) / 2;
      // A gap starts with the last success, which precedes the healing even if the healing caused the gap.
      const onsetMs = (gap: Gap): number =>
        Math.min(gap.firstErrorAtMs ?? gap.toMs, gap.dueAtMs, gap.fromMs + halfHoldMs);
      const gapBeforeHealing = disturbances.findLast((gap) => onsetMs(gap) < toMs);
      if (
        gapBeforeHealing !== undefined &&
        !gapBeforeHealing.isOpen &&
        gapBeforeHealing.toMs > toMs - stallThresholdMs
      )
        return 'The client recovered only after the fault was healed. A longer fault may give a worse result.';
      const gapAfterHealing = disturbances.find((gap) => onsetMs(gap) >= toMs);
      if (
        gapAfterHealing === undefined ||
        (gapBeforeHealing !== undefined && gapBeforeHealing.toMs > toMs - halfHoldMs)
      )
        return [];
      if (faults.some((later) => later.fromMs >= toMs && later.fromMs <= onsetMs(gapAfterHealing))) return [];
      return 'The client worked at the end of the fault. Errors or stalls began after the target of the fault returned.';
    });
  return [...new Set(notes)];
}

export function unexpectedValueNotes({
  duplicateValues,
  refusedValues,
  unwrittenValues,
}: ClientMetrics): string[] {
  const counts = [
    duplicateValues && `${duplicateValues} duplicated`,
    refusedValues && `${refusedValues} whose write had failed`,
    unwrittenValues && `${unwrittenValues} that the client never wrote`,
  ].filter(Boolean);
  return counts.length === 0 ? [] : [`The final read has unexpected values: ${counts.join(', ')}.`];
}

/** Removes the values of a patch step from a message, because they may be secret. */
export function withoutPatchValues(text: string, step: Step | undefined): string {
  if (step?.do !== 'patch') return text;
  return text.replace(step.text, `patch ${step.target.kind.kind} ${step.target.name}`);
}

export function podKey({ namespace, name }: Pick<Pod['metadata'], 'namespace' | 'name'>): string {
  return `${namespace}/${name}`;
}

function isClient({ metadata }: Pod): boolean {
  return metadata.labels?.[clientLabelKey] !== undefined;
}

function belongsTo(application: Application, { metadata }: Pod): boolean {
  const { namespace, objects, workload, workloads = workload ? [workload] : [] } = application;
  const owner = metadata.ownerReferences?.find(({ controller }) => controller) ?? {
    kind: 'Pod',
    name: metadata.name,
  };
  const isOwnedBy = (kind: string, name: string) =>
    kind === { ReplicaSet: 'Deployment', Job: 'CronJob' }[owner.kind]
      ? owner.name.replace(/-[^-]*$/, '') === name
      : owner.kind === kind && owner.name === name;
  // The pod's owner does not show whether an operator's custom resource is further up.
  const mayOperate = (item: Workload): boolean =>
    isOperated(item) &&
    item.namespace === metadata.namespace &&
    matchesAll(parseLabelSelector(item.selector ?? ''), metadata.labels);
  if (workloads.some(mayOperate)) return true;
  const isInNamespace = metadata.namespace === namespace;
  if (workloads.some((item) => item.namespace === metadata.namespace && isOwnedBy(item.kind.kind, item.name)))
    return true;
  if (isInNamespace && workload === undefined && objects.length === 0) return true;
  // An operator may create any pod for a custom resource.
  return objects
    .filter((object) => (object.metadata.namespace ?? namespace) === metadata.namespace)
    .some((object) => builtInKind(object) === undefined || isOwnedBy(object.kind, object.metadata.name));
}
