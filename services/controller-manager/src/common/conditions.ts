import { type ConditionLike, withCondition } from '@kubelab/api';

export { type ConditionLike, withCondition };

/**
 * Returns a single condition for a strategic merge patch. Conditions are merged by type, so concurrent
 * changes by others (such as readiness gates) are kept.
 */
export function onlyCondition<T extends ConditionLike>(
  known: readonly T[] | undefined,
  wanted: T,
  nowMs: number,
): T[] {
  return withCondition(known, wanted, nowMs).filter(({ type }) => type === wanted.type);
}

export function isTrue(conditions: readonly ConditionLike[] | undefined, type: string): boolean {
  return conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;
}
