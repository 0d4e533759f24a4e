import type { Job, JobSpec, JobStatus } from '../../generated/types.js';
import { omittedValue } from '../../status-errors.js';
import type { FieldCursor } from '../cursor.js';
import { parseAndCheckIndexes } from './job-indexes.js';

function hasCondition(status: JobStatus | undefined, type: string, conditionStatus = 'True'): boolean {
  return (status?.conditions ?? []).some(
    (condition) => condition.type === type && condition.status === conditionStatus,
  );
}

function reportConditionError(status: FieldCursor<JobStatus>, forbiddenAction: string): void {
  status.at('conditions').invalid(`cannot ${forbiddenAction}`, omittedValue);
}

/** Checks a change of a Job's status, which controllers other than the built-in one may write (KEP-4368). */
export function checkJobStatus(job: FieldCursor<Job>, old: Job): void {
  const [status, spec] = [job.at('status'), job.at('spec').fields];
  status.nonNegative('active', 'succeeded', 'failed', 'ready', 'terminating');
  const [uncountedPods, seenUids] = [status.at('uncountedTerminatedPods'), new Set()];
  for (const uid of [...uncountedPods.itemsAt('succeeded'), ...uncountedPods.itemsAt('failed')])
    if (uid.text === '') uid.invalid('must not be empty');
    else uid.checkUnique(seenUids);
  checkTerminalConditions(status);
  const isFinished = hasCondition(status.value, 'Complete') || hasCondition(status.value, 'Failed');
  if (isFinished) {
    status.at('active').atMost(0, 'active>0 is invalid for finished job');
    if (!spec.suspend || spec.completions !== 0)
      status.requireField('startTime', 'startTime is required for finished job');
    if (seenUids.size > 0) uncountedPods.invalid('must be empty for finished job');
  }
  checkFinishedIndexes(status, spec);
  if (isFinished) status.at('terminating').atMost(0, 'terminating>0 is invalid for finished job');
  status.ifSet('ready')?.atMost(status.at('active').number, 'cannot set more ready pods than active');
  if (hasCondition(status.value, 'SuccessCriteriaMet')) {
    for (const type of ['Failed', 'FailureTarget'])
      if (hasCondition(status.value, type))
        reportConditionError(status, `set SuccessCriteriaMet=True and ${type}=true conditions`);
  } else if (hasCondition(status.value, 'Complete') && spec.successPolicy !== undefined)
    reportConditionError(
      status,
      'set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True',
    );
  checkTransitions(status, old);
}

/** A Job ends with SuccessCriteriaMet and Complete, or with FailureTarget and Failed. */
function checkTerminalConditions(status: FieldCursor<JobStatus>): void {
  const isTrue = (type: string) => hasCondition(status.value, type);
  const completionTime = status.ifSet('completionTime');
  if (isTrue('Complete')) {
    for (const type of ['Failed', 'FailureTarget'].filter(isTrue))
      reportConditionError(status, `set Complete=True and ${type}=true conditions`);
    status.requireField('completionTime', 'completionTime is required for Complete jobs');
  } else completionTime?.invalid('cannot set completionTime when there is no Complete=True condition');
  if (completionTime !== undefined && completionTime.text < status.at('startTime').text)
    completionTime.invalid('must be equal to or after `startTime`');
  if (isTrue('Failed') && !isTrue('FailureTarget'))
    reportConditionError(status, 'set Failed=True condition without the FailureTarget=true condition');
  if (isTrue('Complete') && !isTrue('SuccessCriteriaMet'))
    reportConditionError(status, 'set Complete=True condition without the SuccessCriteriaMet=true condition');
}

function checkFinishedIndexes(status: FieldCursor<JobStatus>, spec: Partial<JobSpec>): void {
  const { completionMode, backoffLimitPerIndex, completions } = spec;
  const intervals = (['completedIndexes', 'failedIndexes'] as const).flatMap((name) =>
    completions === undefined ? [] : parseAndCheckIndexes(status, name, completions),
  );
  if (completionMode !== 'Indexed')
    status
      .ifSet('completedIndexes')
      ?.invalid('cannot set non-empty completedIndexes when non-indexed completion mode');
  if (backoffLimitPerIndex === undefined)
    status
      .ifSet('failedIndexes')
      ?.invalid('cannot set non-null failedIndexes when backoffLimitPerIndex is null');
  // Intervals within one list do not overlap, so any overlap after sorting is between the two lists.
  const sortedIntervals = intervals.sort(([a], [b]) => a - b);
  const overlapIndex = sortedIntervals.find(
    ([from], at) => from <= (sortedIntervals[at - 1]?.[1] ?? -1),
  )?.[0];
  if (overlapIndex !== undefined)
    status
      .at('failedIndexes')
      .invalid(`failedIndexes and completedIndexes overlap at index: ${overlapIndex}`);
}

function checkTransitions(status: FieldCursor<JobStatus>, { spec, status: oldStatus = {} }: Job): void {
  const isCleared = (type: string) => hasCondition(oldStatus, type) && !hasCondition(status.value, type);
  for (const type of ['Failed', 'Complete', 'FailureTarget'].filter(isCleared))
    reportConditionError(status, `disable the terminal ${type}=True condition`);
  status.at('failed').atLeast(oldStatus.failed ?? 0, 'cannot decrease the failed counter');
  const isElasticIndexedJob = spec?.completionMode === 'Indexed' && spec.completions === spec.parallelism;
  if (!isElasticIndexedJob)
    status.at('succeeded').atLeast(oldStatus.succeeded ?? 0, 'cannot decrease the succeeded counter');
  if (oldStatus.completionTime !== undefined)
    status.ifSet('completionTime')?.immutable(oldStatus.completionTime);
  const canResetStartTime =
    spec?.suspend === true ||
    (hasCondition(oldStatus, 'Suspended') && hasCondition(status.value, 'Suspended', 'False'));
  if (
    oldStatus.startTime !== undefined &&
    status.fields.startTime !== oldStatus.startTime &&
    !canResetStartTime
  )
    status.at('startTime').required('startTime cannot be removed for unsuspended job');
  if (isCleared('SuccessCriteriaMet'))
    reportConditionError(status, 'disable the SuccessCriteriaMet=True condition');
}
