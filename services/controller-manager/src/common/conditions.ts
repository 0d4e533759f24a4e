import { type ConditionLike, withCondition } from '@kubelab/api';

export { type ConditionLike, withCondition };

export function isTrue(conditions: readonly ConditionLike[] | undefined, type: string): boolean {
  return conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;
}
