import { deepEqual, isObject, type KubeObject } from '@kubelab/api';
import { type Mask, sortedByContent } from './mask.js';

/** An EndpointSlice's generation depends on how many pod changes the controller handles in one reconcile. */
const alwaysIgnoredPaths = ['EndpointSlice.metadata.generation'];
/** These fields of Warning Events are ignored, because the number of repeats depends on timing. */
const repeatCountFields = ['count', 'series', 'metadata.managedFields.fieldsV1.f:series'];
/** Matches timing-dependent Warning Events, which are ignored: update conflicts and aggregated Events. */
const transientWarning = /the object has been modified|^\(combined from similar events\)/;

/**
 * Returns the objects in a form that can be compared between clusters: keyed by `Kind/name`, with random
 * parts masked. Objects with the same key are sorted by content and numbered. An exclusion is a kind, an
 * Event reason (`Event:Scheduled`) or a field (`Pod.spec.nodeName`).
 */
export function buildSnapshot(
  objects: readonly KubeObject[],
  mask: Mask,
  exclusions: readonly string[],
): Record<string, unknown> {
  const objectsByKey = new Map<string, unknown[]>();
  for (const object of objects) {
    const { kind } = object;
    const isWarning = kind === 'Event' && object.type === 'Warning';
    if (exclusions.includes(kind) || exclusions.includes(`${kind}:${object.reason}`)) continue;
    if (isWarning && transientWarning.test(String(object.message))) continue;
    const ignoredPaths = [...alwaysIgnoredPaths, ...exclusions]
      .filter((path) => path.startsWith(`${kind}.`))
      .map((path) => path.slice(kind.length + 1));
    const copy = structuredClone(object);
    for (const path of isWarning ? [...ignoredPaths, ...repeatCountFields] : ignoredPaths)
      removeField(copy, path);
    const maskedObject = mask.maskValue(copy);
    const key = mask.maskText(keyOf(object));
    const group = objectsByKey.get(key) ?? [];
    if (!isWarning || !group.some((other) => deepEqual(other, maskedObject)))
      objectsByKey.set(key, [...group, maskedObject]);
  }
  const entries = [...objectsByKey].flatMap(([key, group]) =>
    sortedByContent(group).map((value, index): [string, unknown] => [
      index === 0 ? key : `${key} (${index + 1})`,
      value,
    ]),
  );
  return Object.fromEntries(entries.sort(([a], [b]) => a.localeCompare(b)));
}

function keyOf({ kind, metadata, involvedObject, reason, message }: KubeObject): string {
  if (kind !== 'Event' || !isObject(involvedObject)) return `${kind}/${metadata.name}`;
  return `Event/${involvedObject.kind}/${involvedObject.name} ${reason}: ${message}`;
}

/** Deletes the field at a dotted path. A key in the path may itself contain dots, as annotation keys do. */
function removeField(value: unknown, path: string): void {
  if (Array.isArray(value)) for (const item of value) removeField(item, path);
  if (!isObject(value)) return;
  delete value[path];
  for (const [name, inner] of Object.entries(value))
    if (path.startsWith(`${name}.`)) removeField(inner, path.slice(name.length + 1));
}
