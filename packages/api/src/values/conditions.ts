import { timestamp } from './names-and-times.js';

export interface ConditionLike {
  type?: string;
  status?: string;
  reason?: string;
  message?: string;
  lastTransitionTime?: string;
}

/**
 * Returns a copy of the status conditions with `newCondition` added or updated. The condition's
 * lastTransitionTime changes only if its status changes.
 */
export function withCondition<T extends ConditionLike>(
  conditions: readonly T[] | undefined,
  newCondition: T,
  nowMs: number,
): T[] {
  const oldCondition = (conditions ?? []).find((condition) => condition.type === newCondition.type);
  const lastTransitionTime =
    oldCondition?.status === newCondition.status
      ? (oldCondition?.lastTransitionTime ?? timestamp(nowMs))
      : timestamp(nowMs);
  const mergedCondition = { ...oldCondition, ...newCondition, lastTransitionTime };
  return oldCondition === undefined
    ? [...(conditions ?? []), mergedCondition]
    : (conditions ?? []).map((condition) =>
        condition.type === newCondition.type ? mergedCondition : condition,
      );
}

/**
 * Returns the fields of a strategic merge patch that set one condition. `$setElementOrder` puts a new
 * condition last; without that directive, the merge would put the condition first.
 */
export function conditionPatch<T extends ConditionLike>(
  oldConditions: readonly T[] | undefined,
  newCondition: T,
  nowMs: number,
) {
  const newConditions = withCondition(oldConditions, newCondition, nowMs);
  return {
    conditions: newConditions.filter(({ type }) => type === newCondition.type),
    '$setElementOrder/conditions': newConditions.map(({ type }) => ({ type })),
  };
}
