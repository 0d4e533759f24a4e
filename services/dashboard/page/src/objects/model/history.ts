import { isObject, type JsonObject } from '@kubelab/api/json';
import { yamlText } from '@kubelab/api/yaml-text';
import { inOrder } from '@kubelab/history/change-order';
import type { Change, ObjectPlace } from '@kubelab/history/changes';
import { clockText } from '../../model/format.js';

/** Adds the changes of a poll to earlier ones, without duplicates and in order. Keeps the newest `max`. */
export function mergeChanges(old: readonly Change[], more: readonly Change[], max: number): Change[] {
  const keyOf = (change: Change) => `${change.revision} ${change.timeMs} ${changeKey(change)}`;
  const known = new Set(old.map(keyOf));
  const all = inOrder([...old, ...more.filter((change) => !known.has(keyOf(change)))]);
  return all.length > max ? all.slice(all.length - max) : all;
}

/** Returns the same key for all changes of an object. */
export function changeKey(of: ObjectPlace): string {
  const { group, resource, namespace, name } = of;
  return `${group}/${resource}/${namespace}/${name}`;
}

/** Removes managedFields, which are longer than most objects and rarely needed. */
export function withoutManagedFields(object: JsonObject): JsonObject {
  if (!isObject(object.metadata)) return object;
  const { managedFields: _fields, ...metadata } = object.metadata;
  return { ...object, metadata };
}

/** Removes managedFields and the resourceVersion, which changes every time. */
function withoutNoise(object: JsonObject): JsonObject {
  const { metadata, ...rest } = withoutManagedFields(object);
  if (!isObject(metadata)) return object;
  const { resourceVersion: _version, ...kept } = metadata;
  return { ...rest, metadata: kept };
}

/** Formats an object as YAML, or '' if it does not exist. */
export function historyText(object: JsonObject | undefined, all: boolean): string {
  return object === undefined ? '' : yamlText(all ? object : withoutNoise(object));
}

/** Neighbouring changes that share a bar above the slider. */
export interface Bar {
  readonly first: number;
  readonly created: number;
  readonly updated: number;
  readonly deleted: number;
}

/** Distributes all changes evenly over at most `max` bars. */
export function barsOf(changes: readonly Change[], max: number): Bar[] {
  const each = Math.max(1, Math.ceil(changes.length / max));
  const bars: Bar[] = [];
  for (let first = 0; first < changes.length; first += each) {
    const own = changes.slice(first, first + each);
    const count = (type: Change['type']) => own.filter((change) => change.type === type).length;
    bars.push({ first, created: count('created'), updated: count('updated'), deleted: count('deleted') });
  }
  return bars;
}

/** Returns the slider's position for a revision: the last change up to it. */
export function indexAt(changes: readonly Change[], revision: number): number {
  const exact = changes.findLastIndex((change) => change.revision === revision);
  return exact >= 0
    ? exact
    : Math.max(
        0,
        changes.findLastIndex((change) => change.revision < revision),
      );
}

/** Returns the local time of day, after the date unless that is the date of `nowMs`. */
export function momentText(timeMs: number, nowMs: number): string {
  const dayOf = (ms: number) => new Date(ms).toLocaleDateString('en', { month: 'short', day: 'numeric' });
  return `${dayOf(timeMs) === dayOf(nowMs) ? '' : `${dayOf(timeMs)}, `}${clockText(timeMs)}`;
}
