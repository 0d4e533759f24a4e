import { isObject, setField } from '../json/json.js';
import type { FieldSet } from './field-set.js';

/**
 * Returns the set in the order in which Kubernetes writes it, because Go clients see FieldsV1 as bytes. With
 * `comparesValues`, list items are sorted by their keys' values, so that port 80 precedes port 443.
 * Otherwise they are sorted as text, as in a custom resource. Parts that are already sorted are not copied.
 */
export function sortFieldSet(set: FieldSet, comparesValues: boolean): FieldSet {
  const compare = comparesValues ? compareElements : compareText;
  let result = set;
  let previous: string | undefined;
  let isSorted = true;
  for (const element in set) {
    if (isSorted && previous !== undefined) isSorted = compare(previous, element) <= 0;
    previous = element;
    const child = set[element];
    const sortedChild = isObject(child) ? sortFieldSet(child, comparesValues) : child;
    if (sortedChild === child) continue;
    if (result === set) result = { ...set };
    setField(result, element, sortedChild);
  }
  if (isSorted) return result;
  const sorted = {};
  for (const element of Object.keys(result).sort(compare)) setField(sorted, element, result[element]);
  return sorted;
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

/** The strings and integers in a path element such as `k:{"containerPort":80,"protocol":"TCP"}`. */
const scalarPattern = /"(?:[^"\\]|\\.)*"|-?\d+/g;

function compareElements(a: string, b: string): number {
  if (a[0] === 'f' || a[0] !== b[0]) return compareText(a, b);
  const otherScalars = b.match(scalarPattern) ?? [];
  for (const [index, scalar] of (a.match(scalarPattern) ?? []).entries()) {
    const other = otherScalars[index] ?? '';
    if (scalar === other) continue;
    return Number(scalar) - Number(other) || compareText(scalar.slice(0, -1), other.slice(0, -1));
  }
  return compareText(a, b);
}
