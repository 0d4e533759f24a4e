import { deepEqual, getField, isObject } from '@kubelab/api';

/**
 * The responses that a scenario recorded on one control plane, keyed by label, with random parts replaced by
 * placeholders.
 */
export type Transcript = Readonly<Record<string, unknown>>;

/** The label of an error that ended the scenario. */
export const failureLabel = 'the scenario failed';
/** The value that is recorded when a wait times out. */
export const timeoutMarker = 'timed out';

export interface Difference {
  /** The record's label, followed by the field path within the record. */
  readonly path: readonly string[];
  /** Undefined if the value is absent. */
  readonly expected: unknown;
  readonly actual: unknown;
}

export function findDifferences(
  expected: unknown,
  actual: unknown,
  path: readonly string[] = [],
): Difference[] {
  if (deepEqual(expected, actual)) return [];
  if (isObject(expected) && isObject(actual)) {
    const fieldNames = new Set([...Object.keys(expected), ...Object.keys(actual)]);
    return [...fieldNames].flatMap((name) =>
      findDifferences(getField(expected, name), getField(actual, name), [...path, name]),
    );
  }
  if (!Array.isArray(expected) || !Array.isArray(actual)) return [{ path, expected, actual }];
  if (expected.length === actual.length)
    return expected.flatMap((item, index) => findDifferences(item, actual[index], [...path, String(index)]));
  return [
    {
      path: [...path, '(unmatched items)'],
      expected: subtract(expected, actual),
      actual: subtract(actual, expected),
    },
  ];
}

function subtract(items: readonly unknown[], itemsToRemove: readonly unknown[]): unknown[] {
  const remainingItems = [...items];
  for (const other of itemsToRemove) {
    const index = remainingItems.findIndex((item) => deepEqual(item, other));
    if (index >= 0) remainingItems.splice(index, 1);
  }
  return remainingItems;
}

/**
 * Returns the first error or timeout in a transcript. A scenario that fails or times out on Kubernetes proves
 * nothing, even if kubelab does the same.
 */
export function findFailure(transcript: Transcript): string | undefined {
  const failedEntry = Object.entries(transcript).find(
    ([label, value]) => label === failureLabel || value === timeoutMarker,
  );
  return failedEntry?.join(': ');
}
