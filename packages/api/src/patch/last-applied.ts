import type { KubeObject } from '../contract.js';
import { jsonText, parseExact } from '../json/exact-json.js';
import { isObject } from '../json/json.js';
import { compareObjects } from './compare.js';
import { difference, type FieldSet, fieldsOf, union } from './field-set.js';

/**
 * Supports kubectl's users in the transition from client-side to server-side apply (KEP-555, "Upgrading from
 * client-side apply"). kubectl's annotation contains the configuration that was applied last. Fields that
 * still have these values cause no conflict for the manager `kubectl`. If the annotation exists, server-side
 * apply updates it, so that users can return to client-side apply.
 */
export const kubectlManager = 'kubectl';
const lastAppliedKey = 'kubectl.kubernetes.io/last-applied-configuration';
/** Limit for all annotations of an object. The annotation is omitted if it would be longer. */
const annotationBytesMax = 256 * 1024;

function lastAppliedText(object: KubeObject): string | undefined {
  return object.metadata.annotations?.[lastAppliedKey];
}

/** Returns the fields whose live value is still the one in the annotation. */
export function lastAppliedFields(schema: string, liveObject: KubeObject): FieldSet {
  const appliedObject = parseAnnotation(lastAppliedText(liveObject));
  if (appliedObject === undefined) return {};
  const { changed, removed } = compareObjects(schema, appliedObject, liveObject);
  return difference(fieldsOf(schema, appliedObject, 'applied'), union(changed, removed));
}

/** Ignores annotations that are not a JSON object, because kubectl did not write them. */
function parseAnnotation(text: string | undefined): Record<string, unknown> | undefined {
  if (text === undefined) return undefined;
  try {
    const value: unknown = parseExact(text);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Rewrites the annotation of `result`, if it has one, from `intent`: the partial object that the client sent
 * with server-side apply.
 */
export function updateLastApplied(result: KubeObject, intent: KubeObject): void {
  const { annotations } = result.metadata;
  if (annotations === undefined || lastAppliedText(result) === undefined) return;
  const { managedFields: _fields, annotations: intentAnnotations, ...metadata } = intent.metadata;
  const { [lastAppliedKey]: _lastApplied, ...otherAnnotations } = intentAnnotations ?? {};
  const retainedAnnotations = Object.keys(otherAnnotations).length === 0 ? undefined : otherAnnotations;
  const text = `${jsonText({ ...intent, metadata: { annotations: retainedAnnotations, ...metadata } })}\n`;
  if (text.length > annotationBytesMax) delete annotations[lastAppliedKey];
  else annotations[lastAppliedKey] = text;
}
