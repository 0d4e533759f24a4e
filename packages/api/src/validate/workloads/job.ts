import type { ObjectMeta } from '../../contract.js';
import { hasFeature } from '../../features.js';
import type { Container, CronJob, Job, JobSpec, PodTemplateSpec } from '../../generated/types.js';
import { deepEqual } from '../../json/json.js';
import { matchesSelector } from '../../selectors/selectors.js';
import { parseCron, ScheduleError } from '../../values/schedule.js';
import { timeZoneError } from '../../values/time-zone.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateDnsLabel } from '../formats.js';
import type { StringMap } from '../metadata.js';
import { checkDomainPath } from '../names.js';
import { checkPodTemplate } from '../pod/spec.js';
import { checkSelector } from '../selectors.js';
import { checkSelectorMatchesTemplate } from './common.js';
import { checkFailurePolicy, checkSuccessPolicy } from './job-policies.js';
import { checkJobStatus } from './job-status.js';

const indexedParallelismMax = 100_000;
/**
 * A Job with more completions than this has stricter limits, so that the list of failed indexes still fits in
 * its status (KEP-3850).
 */
const largeJobCompletions = 100_000;
const largeJobFailuresMax = 10_000;
/**
 * A Job's name has at most 63 characters, and a CronJob names its Jobs by appending an 11-character timestamp
 * suffix.
 */
const cronJobNameMax = 52;

export const jobValidator: Validator<Job> = {
  requiresQualifiedFinalizers: true,
  check(job, old) {
    const [spec, name] = [job.at('spec'), job.at('metadata').at('name')];
    const { manualSelector, selector, completionMode, completions = 0 } = spec.fields;
    if (manualSelector !== true && selector !== undefined)
      checkGeneratedSelector(spec, job.at('metadata').fields, old);
    checkJobSpec(spec);
    // Without a manual or existing selector there is nothing to check: the apiserver generates one.
    if (manualSelector || selector || old?.spec?.selector) {
      spec.requireField('selector');
      if (checkSelector(spec.at('selector'))) checkSelectorMatchesTemplate(selector, spec.at('template'));
    }
    const lastPodHostname = `${name.text}-${completions - 1}`;
    // `validateDnsLabel` returns error messages, so a non-empty result means that the hostname is invalid.
    if (completionMode === 'Indexed' && completions > 0 && validateDnsLabel(lastPodHostname).length > 0)
      name.invalid(`will not able to create pod with invalid DNS label: ${lastPodHostname}`);
    if (old !== undefined) checkJobChanges(spec, old);
  },
  checkStatus: (job, old) => checkJobStatus(job, old),
};

/** The labels that the server adds to the template of a Job without a manual selector. */
export function generatedJobLabels({ name = '', uid = '' }: Partial<ObjectMeta>): StringMap {
  return {
    'controller-uid': uid,
    'job-name': name,
    'batch.kubernetes.io/controller-uid': uid,
    'batch.kubernetes.io/job-name': name,
  };
}

function checkGeneratedSelector(
  spec: FieldCursor<JobSpec>,
  metadata: Partial<ObjectMeta>,
  old: Job | undefined,
): void {
  const [labels, expectedLabels] = [
    spec.at('template').at('metadata').at('labels'),
    generatedJobLabels(metadata),
  ];
  for (const [key, value] of Object.entries(expectedLabels)) {
    // Jobs from before Kubernetes 1.27 lack the batch.kubernetes.io/ labels.
    if (old !== undefined && key.includes('/') && old.spec?.template.metadata?.labels?.[key] === undefined)
      continue;
    const label = labels.at(key);
    if (label.value === undefined) label.required(`must be '${value}'`);
    else if (label.value !== value) label.invalid(`must be '${value}'`, labels.printedValue);
  }
  if (!matchesSelector(spec.at('selector').fields, expectedLabels))
    spec.at('selector').invalid('`selector` not auto-generated');
}

function checkJobSpec(spec: FieldCursor<JobSpec>): void {
  const { completionMode, podFailurePolicy, maxFailedIndexes } = spec.fields;
  const requiresIndexedMessage = 'requires indexed completion mode';
  spec.nonNegative(
    'parallelism',
    'completions',
    'activeDeadlineSeconds',
    'backoffLimit',
    'ttlSecondsAfterFinished',
    'backoffLimitPerIndex',
    'maxFailedIndexes',
  );
  if (maxFailedIndexes !== undefined)
    spec.requireField('backoffLimitPerIndex', 'when maxFailedIndexes is specified');
  spec.ifSet('managedBy')?.check(checkDomainPath);
  spec.ifSet('managedBy')?.maxBytes(63);
  spec.ifSet('completionMode')?.checkEnum(['NonIndexed', 'Indexed']);
  if (completionMode === 'Indexed') checkIndexedJob(spec);
  else if ((completionMode ?? 'NonIndexed') === 'NonIndexed') {
    spec.ifSet('backoffLimitPerIndex')?.invalid(requiresIndexedMessage);
    spec.ifSet('maxFailedIndexes')?.invalid(requiresIndexedMessage);
  }
  checkFailurePolicy(spec);
  if (completionMode === 'Indexed') checkSuccessPolicy(spec);
  else spec.ifSet('successPolicy')?.invalid(requiresIndexedMessage);
  // Without a list, `checkEnum` accepts all of the field's enum values.
  spec.ifSet('podReplacementPolicy')?.checkEnum(podFailurePolicy === undefined ? undefined : ['Failed']);
  checkPodTemplate(spec.at('template'));
  const restartPolicy = spec.at('template').at('spec').at('restartPolicy');
  // `Always` is reported as missing, because it usually means that the user omitted the field and got the pod
  // default.
  if (restartPolicy.text === 'Always') restartPolicy.required('valid values: "OnFailure", "Never"');
  else if (restartPolicy.checkEnum(['OnFailure', 'Never']) && podFailurePolicy !== undefined)
    restartPolicy.mustEqual('Never', 'only "Never" is supported when podFailurePolicy is specified');
}

function checkIndexedJob(spec: FieldCursor<JobSpec>): void {
  const completions = spec.requireField('completions', 'when completion mode is Indexed');
  spec
    .at('parallelism')
    .atMost(
      indexedParallelismMax,
      `must be less than or equal to ${indexedParallelismMax} when completion mode is Indexed`,
    );
  if (completions === undefined) return;
  spec.ifSet('maxFailedIndexes')?.atMost(completions.number, 'must be less than or equal to completions');
  spec.ifSet('maxFailedIndexes')?.atMost(largeJobCompletions);
  if (completions.number <= largeJobCompletions || spec.fields.backoffLimitPerIndex === undefined) return;
  spec.requireField('maxFailedIndexes', `must be specified when completions is above ${largeJobCompletions}`);
  const text = `must be less than or equal to ${largeJobFailuresMax} when completions are above ${largeJobCompletions}`;
  for (const name of ['parallelism', 'maxFailedIndexes'] as const)
    spec.at(name).atMost(largeJobFailuresMax, `${text} and used with backoff limit per index`);
}

function checkJobChanges(spec: FieldCursor<JobSpec>, { spec: old, status }: Job): void {
  const completions = spec.at('completions');
  // An indexed Job can be scaled if completions and parallelism change together (KEP-3715).
  if (spec.fields.completionMode !== 'Indexed') completions.immutable(old?.completions);
  else if (completions.value !== undefined && completions.value !== spec.fields.parallelism)
    completions.immutable(old?.completions, 'can only be modified in tandem with spec.parallelism');
  spec.at('selector').immutable(old?.selector);
  const template = spec.at('template');
  const hasStopped =
    hasFeature(spec, 'MutableSchedulingDirectivesForSuspendedJobs') &&
    !status?.active &&
    status?.conditions?.some((condition) => condition.type === 'Suspended' && condition.status === 'True');
  const isSuspendedWithoutPods = old?.suspend === true && (status?.startTime === undefined || hasStopped);
  if (
    !isSuspendedWithoutPods ||
    !deepEqual(immutablePart(template), immutablePart(template.withValue(old.template)))
  )
    template.immutable(old?.template);
  for (const name of [
    'completionMode',
    'podFailurePolicy',
    'backoffLimitPerIndex',
    'managedBy',
    'successPolicy',
  ] as const)
    spec.at(name).immutable(old?.[name]);
}

/** Leaves out the fields that can change while a suspended Job has no pods (KEP-2926, KEP-5440). */
function immutablePart(template: FieldCursor<PodTemplateSpec>): object {
  const { metadata, spec } = template.fields;
  const immutableFieldsOf = (container: Container) =>
    hasFeature(template, 'MutablePodResourcesForSuspendedJobs')
      ? { ...container, resources: undefined }
      : container;
  const affinity = { ...spec?.affinity, nodeAffinity: undefined };
  return {
    metadata: { ...metadata, labels: undefined, annotations: undefined },
    spec: {
      ...spec,
      containers: spec?.containers.map(immutableFieldsOf),
      initContainers: spec?.initContainers?.map(immutableFieldsOf),
      affinity,
      nodeSelector: undefined,
      tolerations: undefined,
      schedulingGates: undefined,
    },
  };
}

export const cronJobValidator: Validator<CronJob> = {
  requiresQualifiedFinalizers: true,
  check(cronJob) {
    const [spec, name] = [cronJob.at('spec'), cronJob.at('metadata').at('name')];
    spec.requireField('schedule')?.checkFormat(cronScheduleFormat);
    spec.nonNegative('startingDeadlineSeconds');
    spec.ifSet('timeZone')?.checkFormat((zone) => [timeZoneError(zone) ?? []].flat());
    spec.at('concurrencyPolicy').checkEnum();
    const job = spec.at('jobTemplate').at('spec');
    checkJobSpec(job);
    job.ifSet('selector')?.invalid('`selector` will be auto-generated');
    if (job.fields.manualSelector) job.at('manualSelector').unsupported(['nil', 'false']);
    spec.nonNegative('successfulJobsHistoryLimit', 'failedJobsHistoryLimit');
    if (name.text.length > cronJobNameMax) name.invalid(`must be no more than ${cronJobNameMax} characters`);
  },
};

function cronScheduleFormat(text: string): string[] {
  const errors = text.includes('TZ')
    ? ['cannot use TZ or CRON_TZ in schedule, use timeZone field instead']
    : [];
  try {
    parseCron(text);
    return errors;
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error;
    return [error.message, ...errors];
  }
}
