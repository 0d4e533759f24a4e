// The state of a Job in the words of `kubectl get jobs`, which the dashboard shows too.

import type { Job } from '../generated/types.js';

export function jobStatus({ metadata, status }: Job): string {
  const hasCondition = (type: string) =>
    (status?.conditions ?? []).some((condition) => condition.type === type && condition.status === 'True');
  if (hasCondition('Complete')) return 'Complete';
  if (hasCondition('Failed')) return 'Failed';
  if (metadata.deletionTimestamp !== undefined) return 'Terminating';
  return ['Suspended', 'FailureTarget', 'SuccessCriteriaMet'].find(hasCondition) ?? 'Running';
}

/** Completions such as `1/3`, or `0/1 of 4` for a parallel job without `completions`. */
export function jobCompletions({ spec, status }: Job): string {
  const succeededCount = status?.succeeded ?? 0;
  if (spec?.completions !== undefined) return `${succeededCount}/${spec.completions}`;
  const parallelism = spec?.parallelism ?? 0;
  return parallelism > 1 ? `${succeededCount}/1 of ${parallelism}` : `${succeededCount}/1`;
}
