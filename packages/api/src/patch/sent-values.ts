import type { KubeObject } from '../contract.js';
import { getField, isObject, type JsonObject } from '../json/json.js';

/**
 * Server-side apply compares values exactly as the client sent them, but decoding drops nulls and normalizes
 * quantities, times and bytes. Returns the decoded object (`intent`) with the original values from `sent`
 * restored, except in its metadata.
 */
export function restoreSentValues(intent: KubeObject, sent: KubeObject | undefined): JsonObject {
  return sent === undefined ? intent : { ...restoreFields(intent, sent), metadata: intent.metadata };
}

function restoreFields(decoded: JsonObject, sent: JsonObject): JsonObject {
  return Object.fromEntries([
    ...Object.entries(sent).filter(([, value]) => value === null),
    ...Object.entries(decoded).map(([name, value]) => [name, restoreValue(value, getField(sent, name))]),
  ]);
}

function restoreValue(decoded: unknown, sent: unknown): unknown {
  if (Array.isArray(decoded) && Array.isArray(sent))
    return decoded.map((item, at) => restoreValue(item, sent[at]));
  return isObject(decoded) && isObject(sent) ? restoreFields(decoded, sent) : (sent ?? decoded);
}
