// The output of `kubectl describe` for Jobs and CronJobs.

import { type CronJob, formatAge, type Job } from '@kubelab/api';
import {
  controllerLine,
  type Lines,
  labelLines,
  nameLines,
  none,
  optionalLine,
  selectorText,
  timeText,
} from './layout.js';
import { templateLines } from './pod.js';

const unset = '<unset>';
const formatSeconds = (count: number | undefined) => (count === undefined ? undefined : `${count}s`);

export function describeJob({ metadata, spec, status = {} }: Job): Lines {
  const { startTime, completionTime, active = 0, ready, succeeded = 0, failed = 0 } = status;
  return [
    nameLines(metadata),
    `Selector:\t${selectorText(spec?.selector)}`,
    labelLines(metadata),
    controllerLine(metadata),
    optionalLine('Parallelism', spec?.parallelism),
    `Completions:\t${spec?.completions ?? unset}`,
    optionalLine('Completion Mode', spec?.completionMode),
    optionalLine('Suspend', spec?.suspend?.toString()),
    optionalLine('Backoff Limit', spec?.backoffLimit),
    optionalLine('TTL Seconds After Finished', spec?.ttlSecondsAfterFinished),
    optionalLine('Start Time', timeText(startTime)),
    optionalLine('Completed At', timeText(completionTime)),
    startTime &&
      completionTime &&
      `Duration:\t${formatAge(Date.parse(completionTime) - Date.parse(startTime))}`,
    optionalLine('Active Deadline Seconds', formatSeconds(spec?.activeDeadlineSeconds)),
    `Pods Statuses:\t${active} Active${ready === undefined ? '' : ` (${ready} Ready)`} / ${succeeded} Succeeded / ${failed} Failed`,
    spec?.completionMode === 'Indexed' && `Completed Indexes:\t${status.completedIndexes || none}`,
    templateLines(spec?.template),
  ];
}

export function describeCronJob({ metadata, spec, status }: CronJob): Lines {
  const jobSpec = spec?.jobTemplate.spec;
  return [
    nameLines(metadata),
    labelLines(metadata),
    `Schedule:\t${spec?.schedule}`,
    `Concurrency Policy:\t${spec?.concurrencyPolicy}`,
    `Suspend:\t${spec?.suspend ? 'True' : 'False'}`,
    `Successful Job History Limit:\t${spec?.successfulJobsHistoryLimit ?? unset}`,
    `Failed Job History Limit:\t${spec?.failedJobsHistoryLimit ?? unset}`,
    `Starting Deadline Seconds:\t${formatSeconds(spec?.startingDeadlineSeconds) ?? unset}`,
    `Selector:\t${jobSpec?.selector ? selectorText(jobSpec.selector) : unset}`,
    `Parallelism:\t${jobSpec?.parallelism ?? unset}`,
    `Completions:\t${jobSpec?.completions ?? unset}`,
    optionalLine('Active Deadline Seconds', formatSeconds(jobSpec?.activeDeadlineSeconds)),
    templateLines(jobSpec?.template),
    `Last Schedule Time:\t${timeText(status?.lastScheduleTime) ?? unset}`,
    `Active Jobs:\t${status?.active?.map(({ name }) => name).join(', ') || none}`,
  ];
}
