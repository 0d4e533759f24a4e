import type { Job, JobSpec, Pod, PodFailurePolicyRule } from '@kubelab/api';
import { completionIndexKey, parseIndexes } from './job-indexes.js';

export const isIndexed = (spec: JobSpec | undefined): boolean => spec?.completionMode === 'Indexed';

/** Returns whether a pod is replaced only after it has failed, not while it is terminating (KEP-3939). */
export function replacesOnlyFailed(job: Job): boolean {
  return job.spec?.podReplacementPolicy === 'Failed' || job.spec?.podFailurePolicy !== undefined;
}

export const isSucceeded = (pod: Pod): boolean => pod.status?.phase === 'Succeeded';

/**
 * Returns whether the pod counts as failed. This includes terminating pods, which may never reach the phase
 * Failed, unless only failed pods are replaced.
 */
export function isFailed(job: Job, pod: Pod): boolean {
  if (pod.status?.phase === 'Failed') return true;
  if (replacesOnlyFailed(job)) return false;
  return pod.metadata.deletionTimestamp !== undefined && !isSucceeded(pod);
}

export function completionIndexOf(pod: Pod): number | undefined {
  const text = pod.metadata.annotations?.[completionIndexKey];
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : undefined;
}

export interface FailurePolicyResult {
  readonly action: 'FailJob' | 'FailIndex' | 'Ignore' | 'Count';
  readonly message: string;
}

/**
 * Returns the result of the podFailurePolicy for a failed pod (KEP-3329). The first matching rule applies.
 */
export function matchFailurePolicy(job: Job, pod: Pod): FailurePolicyResult {
  const rules = job.spec?.podFailurePolicy?.rules ?? [];
  for (const [ruleIndex, rule] of rules.entries()) {
    const message = matchRule(rule, pod, ruleIndex);
    if (message === undefined) continue;
    const { action } = rule;
    if (action === 'FailJob' || action === 'FailIndex' || action === 'Ignore') return { action, message };
    return { action: 'Count', message };
  }
  return { action: 'Count', message: '' };
}

function matchRule(rule: PodFailurePolicyRule, pod: Pod, ruleIndex: number): string | undefined {
  const { namespace, name } = pod.metadata;
  const { onExitCodes, onPodConditions } = rule;
  const suffix = `matching ${rule.action} rule at index ${ruleIndex}`;
  if (onExitCodes !== undefined) {
    const statuses = [...(pod.status?.containerStatuses ?? []), ...(pod.status?.initContainerStatuses ?? [])];
    for (const status of statuses) {
      const exitCode = status.state?.terminated?.exitCode;
      if (exitCode === undefined || exitCode === 0) continue;
      if (onExitCodes.containerName !== undefined && onExitCodes.containerName !== status.name) continue;
      if (onExitCodes.values.includes(exitCode) === (onExitCodes.operator === 'In'))
        return `Container ${status.name} for pod ${namespace}/${name} failed with exit code ${exitCode} ${suffix}`;
    }
    return undefined;
  }
  for (const pattern of onPodConditions ?? []) {
    const { type, status = 'True' } = pattern;
    const matchingCondition = pod.status?.conditions?.find(
      (condition) => condition.type === type && condition.status === status,
    );
    if (matchingCondition !== undefined) return `Pod ${namespace}/${name} has condition ${type} ${suffix}`;
  }
  return undefined;
}

/**
 * Returns a message that names the successPolicy rule by which an Indexed job has succeeded (KEP-3998), or
 * undefined.
 */
export function matchSuccessPolicy(
  spec: JobSpec | undefined,
  completedIndexes: ReadonlySet<number>,
): string | undefined {
  for (const [ruleIndex, rule] of (spec?.successPolicy?.rules ?? []).entries()) {
    const requiredIndexes =
      rule.succeededIndexes === undefined
        ? undefined
        : parseIndexes(rule.succeededIndexes, spec?.completions ?? 0);
    const succeededCount =
      requiredIndexes === undefined
        ? completedIndexes.size
        : [...requiredIndexes].filter((index) => completedIndexes.has(index)).length;
    const requiredCount = rule.succeededCount ?? requiredIndexes?.size ?? Number.POSITIVE_INFINITY;
    if (succeededCount >= requiredCount) return `Matched rules at index ${ruleIndex}`;
  }
  return undefined;
}

/**
 * Counts restarts of containers within their pod. These restarts count against the job's limit if its pods
 * have restartPolicy OnFailure.
 */
export function countRestarts(pods: readonly Pod[]): number {
  return pods
    .filter((pod) => pod.status?.phase === 'Running' || pod.status?.phase === 'Pending')
    .flatMap((pod) => [
      ...(pod.status?.initContainerStatuses ?? []),
      ...(pod.status?.containerStatuses ?? []),
    ])
    .reduce((sum, status) => sum + status.restartCount, 0);
}
