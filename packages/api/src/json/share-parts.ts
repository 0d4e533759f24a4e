import type { KubeObject } from '../contract.js';
import { isObject, type JsonObject } from './json.js';

/**
 * Saves memory in caches: replaces each part of `object` with the equal part at the same path in `reference`.
 * The versions of an object and the replicas of a workload differ in only a few fields, so a cached pod then
 * needs only a fraction of the memory.
 *
 * `object` must be newly decoded, because it is changed in place. Its JSON stays the same, including the
 * order of the keys. Afterwards, neither object may be changed.
 */
export function shareParts(object: KubeObject, reference: KubeObject | undefined): void {
  if (reference !== undefined) shareFields(object, reference);
}

/** Returns whether the values are equal. If they are not, their equal parts are shared. */
function shareIfEqual(value: unknown, reference: unknown): boolean {
  if (typeof value !== 'object' || value === null) return Object.is(value, reference);
  if (Array.isArray(value)) return Array.isArray(reference) && shareItems(value, reference);
  return isObject(value) && isObject(reference) && shareFields(value, reference);
}

function shareItems(items: unknown[], reference: readonly unknown[]): boolean {
  let isEqual = items.length === reference.length;
  for (let at = 0; at < items.length && at < reference.length; at += 1) {
    if (shareIfEqual(items[at], reference[at])) items[at] = reference[at];
    else isEqual = false;
  }
  return isEqual;
}

function shareFields(fields: JsonObject, reference: JsonObject): boolean {
  const referenceKeys = Object.keys(reference);
  let isEqual = true;
  let keyCount = 0;
  for (const key in fields) {
    const isInOrder = key === referenceKeys[keyCount];
    keyCount += 1;
    const isShared =
      (isInOrder || Object.hasOwn(reference, key)) && shareIfEqual(fields[key], reference[key]);
    if (isShared) fields[key] = reference[key];
    isEqual &&= isShared && isInOrder;
  }
  return isEqual && keyCount === referenceKeys.length;
}
