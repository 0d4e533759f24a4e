import { type Job, type JobCondition, type JobStatus, type Pod, timestamp } from '@kubelab/api';
import { isTrue, withCondition } from '../../common/conditions.js';
import { isActive } from '../../pods.js';
import { type EndingCondition, type PodAccounting, totalPodCount } from './job-accounting.js';
import { parseIndexes } from './job-indexes.js';
import { countRestarts, isSucceeded, matchFailurePolicy, matchSuccessPolicy } from './job-policy.js';

export interface JobOutcome {
  readonly type: EndingCondition;
  readonly reason: string;
  readonly message: string;
}

const makeFailure = (reason: string, message: string): JobOutcome => ({
  type: 'FailureTarget',
  reason,
  message,
});
const makeSuccess = (reason: string, message: string): JobOutcome => ({
  type: 'SuccessCriteriaMet',
  reason,
  message,
});

export function finalConditionOf({ status }: Job): 'Complete' | 'Failed' | undefined {
  return (['Complete', 'Failed'] as const).find((type) => isTrue(status?.conditions, type));
}

/** Returns the time until activeDeadlineSeconds expires, or undefined if no deadline applies. */
export function msUntilDeadline({ spec }: Job, { startTime }: JobStatus, nowMs: number): number | undefined {
  if (spec?.activeDeadlineSeconds === undefined || spec.suspend === true || startTime === undefined)
    return undefined;
  return Date.parse(startTime) + spec.activeDeadlineSeconds * 1000 - nowMs;
}

/**
 * Decides whether a Job has failed or succeeded, or returns undefined if it is still running. An outcome that
 * is already in the status is final. Failure takes precedence over success.
 */
export function decideOutcome(
  job: Job,
  pods: readonly Pod[],
  { status, finishedPods }: PodAccounting,
  nowMs: number,
): JobOutcome | undefined {
  for (const { type, status: value, reason = '', message = '' } of status.conditions ?? [])
    if (value === 'True' && (type === 'FailureTarget' || type === 'SuccessCriteriaMet'))
      return { type, reason, message };
  const { backoffLimit = 6, completions, maxFailedIndexes, template } = job.spec ?? {};
  const failJobMatch = finishedPods
    .filter((pod) => !isSucceeded(pod))
    .map((pod) => matchFailurePolicy(job, pod))
    .find(({ action }) => action === 'FailJob');
  if (failJobMatch !== undefined) return makeFailure('PodFailurePolicy', failJobMatch.message);
  const restartCount = template?.spec?.restartPolicy === 'OnFailure' ? countRestarts(pods) : 0;
  if (totalPodCount(status, 'failed') > backoffLimit || restartCount >= Math.max(1, backoffLimit))
    return makeFailure('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  // withSuspension() resets the startTime of a job that is being resumed, so its deadline starts again.
  if ((msUntilDeadline(job, withSuspension(job, status, nowMs), nowMs) ?? 1) <= 0)
    return makeFailure('DeadlineExceeded', 'Job was active longer than specified deadline');
  const completedIndexes = parseIndexes(status.completedIndexes, completions ?? 0);
  const failedIndexes = parseIndexes(status.failedIndexes, completions ?? 0);
  if (maxFailedIndexes !== undefined && failedIndexes.size > maxFailedIndexes)
    return makeFailure(
      'MaxFailedIndexesExceeded',
      'Job has exceeded the specified maximal number of failed indexes',
    );
  if (failedIndexes.size > 0 && completedIndexes.size + failedIndexes.size >= (completions ?? 0))
    return makeFailure('FailedIndexes', 'Job has failed indexes');
  const successMessage = matchSuccessPolicy(job.spec, completedIndexes);
  if (successMessage !== undefined) return makeSuccess('SuccessPolicy', successMessage);
  if (totalPodCount(status, 'succeeded') < (completions ?? 1) || pods.some(isActive)) return undefined;
  return makeSuccess('CompletionsReached', 'Reached expected number of succeeded pods');
}

function withJobCondition(status: JobStatus, condition: JobCondition, nowMs: number): JobStatus {
  if (isTrue(status.conditions, condition.type) === (condition.status === 'True')) return status;
  const stampedCondition = { lastProbeTime: timestamp(nowMs), ...condition };
  return { ...status, conditions: withCondition(status.conditions, stampedCondition, nowMs) };
}

/** Sets the condition Suspended, and startTime, which is when the job started or was last resumed. */
export function withSuspension({ spec }: Job, status: JobStatus, nowMs: number): JobStatus {
  const type = 'Suspended';
  if (spec?.suspend === true)
    return withJobCondition(
      status,
      { type, status: 'True', reason: 'JobSuspended', message: 'Job suspended' },
      nowMs,
    );
  if (status.startTime !== undefined && !isTrue(status.conditions, type)) return status;
  const resumedCondition = { type, status: 'False', reason: 'JobResumed', message: 'Job resumed' };
  return withJobCondition({ ...status, startTime: timestamp(nowMs) }, resumedCondition, nowMs);
}

/**
 * Sets the conditions of a Job that is finishing: first FailureTarget or SuccessCriteriaMet; then, after all
 * pods have terminated and been counted, Failed or Complete. The counts of a finished job never change.
 */
export function withOutcome(
  oldStatus: JobStatus,
  outcome: JobOutcome,
  isFinal: boolean,
  nowMs: number,
): JobStatus {
  // A finished Job must have a startTime that is not after its completionTime, even if the former leader's
  // clock was ahead.
  const { startTime = timestamp(nowMs) } = oldStatus;
  const condition = { status: 'True', ...outcome };
  const status = withJobCondition({ ...oldStatus, startTime }, condition, nowMs);
  if (!isFinal) return status;
  if (outcome.type === 'FailureTarget')
    return withJobCondition(status, { ...condition, type: 'Failed' }, nowMs);
  const completionTime = timestamp(Math.max(nowMs, Date.parse(startTime)));
  return withJobCondition({ ...status, completionTime }, { ...condition, type: 'Complete' }, nowMs);
}
