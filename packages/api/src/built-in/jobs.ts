// The API behavior and `kubectl get` columns of Jobs and CronJobs.

import type { CronJob, Job } from '../generated/types.js';
import {
  ageColumn,
  ageText,
  column,
  integerType,
  nameColumn,
  noneText,
  selectorText,
  templateColumns,
  wideOnly,
} from '../printing/column.js';
import { jobCompletions, jobStatus } from '../shared/job-status.js';
import { cronJobValidator, jobValidator } from '../validate/workloads/job.js';
import { formatAge } from '../values/names-and-times.js';
import { cronJobWarner, nameAndTemplateWarner } from '../warnings/workloads.js';
import type { BuiltInKind } from './contract.js';

function jobDuration({ status }: Job, nowMs: number): string {
  const { startTime, completionTime } = status ?? {};
  if (startTime === undefined) return '';
  return formatAge(
    (completionTime === undefined ? nowMs : Date.parse(completionTime)) - Date.parse(startTime),
  );
}

export const job: BuiltInKind = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  categories: ['all'],
  hasGeneration: true,
  validator: jobValidator,
  warner: nameAndTemplateWarner,
  columns: [
    nameColumn,
    column<Job>('Status', jobStatus),
    column<Job>('Completions', jobCompletions),
    column<Job>('Duration', jobDuration),
    ageColumn,
    ...templateColumns<Job>(({ spec }) => spec?.template.spec),
    column<Job>('Selector', ({ spec }) => selectorText(spec?.selector), wideOnly),
  ],
};

export const cronJob: BuiltInKind = {
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  shortNames: ['cj'],
  categories: ['all'],
  hasGeneration: true,
  validator: cronJobValidator,
  warner: cronJobWarner,
  columns: [
    nameColumn,
    column<CronJob>('Schedule', ({ spec }) => spec?.schedule ?? ''),
    column<CronJob>('Timezone', ({ spec }) => spec?.timeZone ?? noneText),
    column<CronJob>('Suspend', ({ spec }) => (spec?.suspend === true ? 'True' : 'False'), {
      type: 'boolean',
    }),
    column<CronJob>('Active', ({ status }) => (status?.active ?? []).length, integerType),
    column<CronJob>('Last Schedule', ({ status }, nowMs) =>
      status?.lastScheduleTime === undefined ? noneText : ageText(status.lastScheduleTime, nowMs),
    ),
    ageColumn,
    ...templateColumns<CronJob>(({ spec }) => spec?.jobTemplate.spec?.template.spec),
    column<CronJob>('Selector', ({ spec }) => selectorText(spec?.jobTemplate.spec?.selector), wideOnly),
  ],
};
