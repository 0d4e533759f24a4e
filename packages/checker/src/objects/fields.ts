// Flattens Kubernetes objects to paths and values, so that they can be compared field by field.

import { isObject } from '@kubelab/api';

export type Leaf = readonly [path: string, value: unknown];

/**
 * Returns the scalar values of an object with their paths. An item of a list is named by its `name` or `type`
 * (`.status.conditions[Ready].status`); items without one share a path (`.metadata.finalizers[]`). So the
 * order of a list does not count, and null, an empty list and an empty map equal an absent field.
 */
export function leavesOf(object: unknown, ignoredPaths: readonly RegExp[]): Leaf[] {
  const leaves: Leaf[] = [];
  const visit = (path: string, value: unknown): void => {
    if (value === null || value === undefined || ignoredPaths.some((pattern) => pattern.test(path))) return;
    if (Array.isArray(value)) for (const item of value) visit(`${path}[${itemName(item)}]`, item);
    else if (isObject(value))
      for (const [name, field] of Object.entries(value)) visit(`${path}.${name}`, field);
    else leaves.push([path, value]);
  };
  visit('', object);
  return leaves;
}

function itemName(item: unknown): string {
  const name = isObject(item) ? (item.name ?? item.type) : undefined;
  return typeof name === 'string' ? name : '';
}

/** Returns the paths whose values differ between two versions of an object. */
export function changedPaths(before: unknown, after: unknown, ignoredPaths: readonly RegExp[]): string[] {
  const [oldValues, newValues] = [
    valuesByPath(leavesOf(before, ignoredPaths)),
    valuesByPath(leavesOf(after, ignoredPaths)),
  ];
  return [...new Set([...oldValues.keys(), ...newValues.keys()])].filter(
    (path) => oldValues.get(path) !== newValues.get(path),
  );
}

/** Joins the values of each path as JSON: `"a", "b"`. */
export function valuesByPath(leaves: readonly Leaf[]): Map<string, string> {
  const values = new Map<string, string>();
  for (const [path, value] of leaves) {
    const earlier = values.get(path);
    values.set(path, `${earlier === undefined ? '' : `${earlier}, `}${JSON.stringify(value)}`);
  }
  return values;
}
