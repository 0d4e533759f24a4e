import type { FieldError } from '../contract.js';
import type { Job } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { allErrors, errorsOfEach } from './error-lists.js';
import { type Interval, invalidUnshown, parseIndexes } from './job-policies.js';

type Rule = readonly [isBroken: boolean, error: FieldError];

const counters = ['active', 'succeeded', 'failed', 'ready', 'terminating'] as const;
const broken = (rules: readonly Rule[]): FieldError[] =>
  rules.flatMap(([isBroken, error]) => (isBroken ? [error] : []));
const invalid = (name: string, value: unknown, text: string): FieldError =>
  fieldErrors.invalid(`status.${name}`, value ?? null, text);
const required = (name: string, text: string): FieldError => fieldErrors.required(`status.${name}`, text);
const cannot = (text: string): FieldError => invalidUnshown('status.conditions', `cannot ${text}`);

function has(job: Job, type: string, status = 'True'): boolean {
  return (job.status?.conditions ?? []).some(
    (condition) => condition.type === type && condition.status === status,
  );
}

/**
 * Checks a change of a Job's status, which controllers other than the built-in one may write (KEP-4368).
 * Faults of the old status may stay: after a Job is scaled down, for example, it has too large indexes.
 */
export function jobStatusErrors(job: Job, old: Job): FieldError[] {
  if (deepEqual(job.status, old.status)) return [];
  const stateErrors = (state: Job) => allErrors(countErrors(state), endErrors(state), indexErrors(state));
  const textOf = ({ field, message }: FieldError) => `${field}: ${message}`;
  const errors = stateErrors(job);
  const kept = new Set(errors.length === 0 ? [] : stateErrors(old).map(textOf));
  return allErrors(
    errors.filter((error) => !kept.has(textOf(error))),
    transitionErrors(job, old),
  );
}

function countErrors({ status = {} }: Job): FieldError[] {
  const seen = new Set<string>();
  const uidErrors = (list: 'succeeded' | 'failed') =>
    errorsOfEach(status.uncountedTerminatedPods?.[list], (uid, at) => {
      const name = `uncountedTerminatedPods.${list}[${at}]`;
      if (uid === '') return [invalid(name, uid, 'must not be empty')];
      if (seen.has(uid)) return [fieldErrors.duplicate(`status.${name}`, uid)];
      seen.add(uid);
      return [];
    });
  const negative = counters.filter((name) => (status[name] ?? 0) < 0);
  return allErrors(
    negative.map((name) => invalid(name, status[name], 'must be greater than or equal to 0')),
    uidErrors('succeeded'),
    uidErrors('failed'),
  );
}

/** A Job ends with SuccessCriteriaMet and Complete, or with FailureTarget and Failed, and without pods. */
function endErrors(job: Job): FieldError[] {
  const {
    startTime,
    completionTime,
    active = 0,
    terminating = 0,
    ready,
    uncountedTerminatedPods,
  } = job.status ?? {};
  const { succeeded = [], failed = [] } = uncountedTerminatedPods ?? {};
  const [isComplete, isFailed] = [has(job, 'Complete'), has(job, 'Failed')];
  const [willComplete, willFail] = [has(job, 'SuccessCriteriaMet'), has(job, 'FailureTarget')];
  const isFinished = isComplete || isFailed;
  const neverStarts = job.spec?.suspend === true && job.spec.completions === 0;
  const wrongEnd = (text: string) => invalid('completionTime', completionTime, text);
  return broken([
    [isComplete && isFailed, cannot('set Complete=True and Failed=true conditions')],
    [isComplete && willFail, cannot('set Complete=True and FailureTarget=true conditions')],
    [
      !isComplete && completionTime !== undefined,
      wrongEnd('cannot set completionTime when there is no Complete=True condition'),
    ],
    [
      isComplete && completionTime === undefined,
      required('completionTime', 'completionTime is required for Complete jobs'),
    ],
    [
      completionTime !== undefined && completionTime < (startTime ?? ''),
      wrongEnd('must be equal to or after `startTime`'),
    ],
    [isFailed && !willFail, cannot('set Failed=True condition without the FailureTarget=true condition')],
    [
      isComplete && !willComplete,
      cannot('set Complete=True condition without the SuccessCriteriaMet=true condition'),
    ],
    [isFinished && active > 0, invalid('active', active, 'active>0 is invalid for finished job')],
    [
      isFinished && startTime === undefined && !neverStarts,
      required('startTime', 'startTime is required for finished job'),
    ],
    [
      isFinished && succeeded.length + failed.length > 0,
      invalid('uncountedTerminatedPods', uncountedTerminatedPods, 'must be empty for finished job'),
    ],
    [
      isFinished && terminating > 0,
      invalid('terminating', terminating, 'terminating>0 is invalid for finished job'),
    ],
    [
      ready !== undefined && ready > active,
      invalid('ready', ready, 'cannot set more ready pods than active'),
    ],
    [willComplete && isFailed, cannot('set SuccessCriteriaMet=True and Failed=true conditions')],
    [willComplete && willFail, cannot('set SuccessCriteriaMet=True and FailureTarget=true conditions')],
    [
      isComplete && !willComplete && job.spec?.successPolicy !== undefined,
      cannot('set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True'),
    ],
  ]);
}

function indexErrors({ spec, status = {} }: Job): FieldError[] {
  const { completedIndexes = '', failedIndexes } = status;
  const errors: FieldError[] = [];
  const intervalsOf = (name: 'completedIndexes' | 'failedIndexes') => {
    const text = status[name] ?? '';
    const parsed = text === '' || spec?.completions === undefined ? [] : parseIndexes(text, spec.completions);
    if (typeof parsed !== 'string') return parsed;
    errors.push(invalid(name, text, `error parsing ${name}: ${parsed}`));
    return [];
  };
  const shared = firstShared(intervalsOf('completedIndexes'), intervalsOf('failedIndexes'));
  const rules: Rule[] = [
    [
      completedIndexes !== '' && spec?.completionMode !== 'Indexed',
      invalid(
        'completedIndexes',
        completedIndexes,
        'cannot set non-empty completedIndexes when non-indexed completion mode',
      ),
    ],
    [
      failedIndexes !== undefined && spec?.backoffLimitPerIndex === undefined,
      invalid(
        'failedIndexes',
        failedIndexes,
        'cannot set non-null failedIndexes when backoffLimitPerIndex is null',
      ),
    ],
    [
      shared !== undefined,
      invalid(
        'failedIndexes',
        failedIndexes,
        `failedIndexes and completedIndexes overlap at index: ${shared}`,
      ),
    ],
  ];
  return allErrors(errors, broken(rules));
}

/** Returns the lowest index that both lists contain. The intervals within one list do not overlap. */
function firstShared(left: readonly Interval[], right: readonly Interval[]): number | undefined {
  const sorted = [...left, ...right].sort(([a], [b]) => a - b);
  return sorted.find(([from], at) => from <= (sorted[at - 1]?.[1] ?? -1))?.[0];
}

function transitionErrors(job: Job, old: Job): FieldError[] {
  const { spec, status = {} } = job;
  const { failed = 0, succeeded = 0, startTime, completionTime } = status;
  const before = old.status ?? {};
  const loses = (type: string) => has(old, type) && !has(job, type);
  const canShrink = spec?.completionMode === 'Indexed' && spec.completions === spec.parallelism;
  const canRestart = spec?.suspend === true || (has(old, 'Suspended') && has(job, 'Suspended', 'False'));
  return broken([
    ...['Failed', 'Complete', 'FailureTarget'].map(
      (type): Rule => [loses(type), cannot(`disable the terminal ${type}=True condition`)],
    ),
    [failed < (before.failed ?? 0), invalid('failed', failed, 'cannot decrease the failed counter')],
    [
      succeeded < (before.succeeded ?? 0) && !canShrink,
      invalid('succeeded', succeeded, 'cannot decrease the succeeded counter'),
    ],
    [
      completionTime !== undefined && completionTime !== (before.completionTime ?? completionTime),
      invalid('completionTime', completionTime, 'field is immutable'),
    ],
    [
      before.startTime !== undefined && startTime !== before.startTime && !canRestart,
      required('startTime', 'startTime cannot be removed for unsuspended job'),
    ],
    [loses('SuccessCriteriaMet'), cannot('disable the SuccessCriteriaMet=True condition')],
  ]);
}
