// The output of `kubectl describe` for Jobs and CronJobs.

import { type CronJob, formatAge, type Job } from '@kubelab/api';
import {
  controllerLine,
  type Lines,
  labelLines,
  nameLines,
  none,
  optional,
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
    optional('Parallelism', spec?.parallelism),
    `Completions:\t${spec?.completions ?? unset}`,
    optional('Completion Mode', spec?.completionMode),
    optional('Suspend', spec?.suspend?.toString()),
    optional('Backoff Limit', spec?.backoffLimit),
    optional('TTL Seconds After Finished', spec?.ttlSecondsAfterFinished),
    optional('Start Time', timeText(startTime)),
    optional('Completed At', timeText(completionTime)),
    startTime &&
      completionTime &&
      `Duration:\t${formatAge(Date.parse(completionTime) - Date.parse(startTime))}`,
    optional('Active Deadline Seconds', formatSeconds(spec?.activeDeadlineSeconds)),
    `Pods Statuses:\t${active} Active${ready === undefined ? '' : ` (${ready} Ready)`} / ${succeeded} Succeeded / ${failed} Failed`,
    spec?.completionMode === 'Indexed' && `Completed Indexes:\t${status.completedIndexes || none}`,
    templateLines(spec?.template),
  ];
}

export function describeCronJob({ metadata, spec, status }: CronJob): Lines {
  const job = spec?.jobTemplate.spec;
  return [
    nameLines(metadata),
    labelLines(metadata),
    `Schedule:\t${spec?.schedule}`,
    `Concurrency Policy:\t${spec?.concurrencyPolicy}`,
    `Suspend:\t${spec?.suspend ? 'True' : 'False'}`,
    `Successful Job History Limit:\t${spec?.successfulJobsHistoryLimit ?? unset}`,
    `Failed Job History Limit:\t${spec?.failedJobsHistoryLimit ?? unset}`,
    `Starting Deadline Seconds:\t${formatSeconds(spec?.startingDeadlineSeconds) ?? unset}`,
    `Selector:\t${job?.selector ? selectorText(job.selector) : unset}`,
    `Parallelism:\t${job?.parallelism ?? unset}`,
    `Completions:\t${job?.completions ?? unset}`,
    optional('Active Deadline Seconds', formatSeconds(job?.activeDeadlineSeconds)),
    templateLines(job?.template),
    `Last Schedule Time:\t${timeText(status?.lastScheduleTime) ?? unset}`,
    `Active Jobs:\t${status?.active?.map(({ name }) => name).join(', ') || none}`,
  ];
}
