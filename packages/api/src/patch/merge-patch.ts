import { isObject, type JsonObject } from '../json/json.js';

/**
 * Applies a merge patch (RFC 7396): null deletes, objects are merged, other values are replaced. The target
 * is not changed. As in Kubernetes, null fields are also removed from the objects in a list that the patch
 * supplies.
 */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (Array.isArray(patch) && !isObject(target)) return patch.map((item) => mergePatch(undefined, item));
  if (!isObject(patch)) return patch;
  const result: JsonObject = isObject(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (key === '__proto__') continue;
    if (value === null) delete result[key];
    else result[key] = mergePatch(result[key], value);
  }
  return result;
}
