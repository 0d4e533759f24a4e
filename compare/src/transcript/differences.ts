import { deepEqual, getField, isObject } from '@kubelab/api';

/** The masked responses of one control plane, by unique labels. */
export type Transcript = Readonly<Record<string, unknown>>;

/** The label of an error that ended the scenario. */
export const failureLabel = 'the scenario failed';
/** The value of a wait that reached its limit. */
export const timedOut = 'timed out';

export interface Difference {
  /** The label, then the fields below it. */
  readonly path: readonly string[];
  /** Undefined if the value is absent. */
  readonly expected: unknown;
  readonly actual: unknown;
}

export function differences(expected: unknown, actual: unknown, path: readonly string[] = []): Difference[] {
  if (deepEqual(expected, actual)) return [];
  if (isObject(expected) && isObject(actual)) {
    const names = new Set([...Object.keys(expected), ...Object.keys(actual)]);
    return [...names].flatMap((name) =>
      differences(getField(expected, name), getField(actual, name), [...path, name]),
    );
  }
  if (!Array.isArray(expected) || !Array.isArray(actual)) return [{ path, expected, actual }];
  if (expected.length === actual.length)
    return expected.flatMap((item, index) => differences(item, actual[index], [...path, String(index)]));
  return [
    {
      path: [...path, '(unmatched items)'],
      expected: without(expected, actual),
      actual: without(actual, expected),
    },
  ];
}

function without(items: readonly unknown[], others: readonly unknown[]): unknown[] {
  const rest = [...items];
  for (const other of others) {
    const index = rest.findIndex((item) => deepEqual(item, other));
    if (index >= 0) rest.splice(index, 1);
  }
  return rest;
}

/** A scenario that fails or times out on Kubernetes proves nothing, even if kubelab does the same. */
export function defectOf(transcript: Transcript): string | undefined {
  const defect = Object.entries(transcript).find(
    ([label, value]) => label === failureLabel || value === timedOut,
  );
  return defect?.join(': ');
}
