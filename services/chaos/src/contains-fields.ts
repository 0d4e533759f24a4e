import { propertiesOf } from '@kubelab/world/helpers';

/**
 * Returns whether the actual value contains all expected fields. Extra fields are allowed, because the
 * apiserver adds defaults.
 */
export function containsFields(actualValue: unknown, expectedValue: unknown): boolean {
  if (Array.isArray(expectedValue))
    return (
      Array.isArray(actualValue) &&
      actualValue.length === expectedValue.length &&
      expectedValue.every((item, index) => containsFields(actualValue[index], item))
    );
  if (typeof expectedValue !== 'object' || expectedValue === null) return actualValue === expectedValue;
  if (typeof actualValue !== 'object' || actualValue === null) return false;
  return Object.entries(expectedValue).every(([field, value]) =>
    containsFields(propertiesOf(actualValue)[field], value),
  );
}
