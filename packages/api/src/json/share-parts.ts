import type { KubeObject } from '../contract.js';
import { isObject, type JsonObject } from './json.js';

/**
 * Saves memory in caches: replaces each part of `object` with the equal part at the same path in `similar`.
 * The versions of an object and the replicas of a workload differ in only a few fields, so a cached pod then
 * needs only a fraction of the memory.
 *
 * `object` must be newly decoded, because it is changed in place. Its JSON stays the same, including the
 * order of the keys. Afterwards, neither object may be changed.
 */
export function shareParts(object: KubeObject, similar: KubeObject | undefined): void {
  if (similar !== undefined) shareFields(object, similar);
}

/** Returns whether the values are equal. If they are not, their equal parts are shared. */
function share(value: unknown, similar: unknown): boolean {
  if (typeof value !== 'object' || value === null) return Object.is(value, similar);
  if (Array.isArray(value)) return Array.isArray(similar) && shareItems(value, similar);
  return isObject(value) && isObject(similar) && shareFields(value, similar);
}

function shareItems(items: unknown[], similar: readonly unknown[]): boolean {
  let isEqual = items.length === similar.length;
  for (let at = 0; at < items.length && at < similar.length; at += 1) {
    if (share(items[at], similar[at])) items[at] = similar[at];
    else isEqual = false;
  }
  return isEqual;
}

function shareFields(fields: JsonObject, similar: JsonObject): boolean {
  const similarKeys = Object.keys(similar);
  let isEqual = true;
  let keyCount = 0;
  for (const key in fields) {
    const isInOrder = key === similarKeys[keyCount];
    keyCount += 1;
    const isShared = (isInOrder || Object.hasOwn(similar, key)) && share(fields[key], similar[key]);
    if (isShared) fields[key] = similar[key];
    isEqual &&= isShared && isInOrder;
  }
  return isEqual && keyCount === similarKeys.length;
}
