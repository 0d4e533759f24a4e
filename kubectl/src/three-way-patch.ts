/** Computes patches, as `kubectl apply`, `edit` and `set` do. */
import {
  deepEqual,
  type Field,
  getField,
  goText,
  isObject,
  type JsonObject,
  type KindInfo,
  objectType,
  setField,
} from '@kubelab/api';
import { KubectlError } from './contract.js';

/**
 * The three versions of an object that a patch is computed from. The patch sets the fields in which `desired`
 * differs from `live`, and removes the fields that are in `original` but not in `desired`.
 */
interface Versions<T = unknown> {
  readonly original: T;
  readonly desired: T;
  readonly live: T;
}

/** Returns a strategic merge patch, or a merge patch for a custom kind. Undefined if nothing differs. */
export function threeWayPatch(kind: KindInfo, versions: Versions<JsonObject>) {
  // Custom resources have no built-in schema, so they do not support strategic merge patches.
  const type = kind.schema === '' ? 'merge' : 'strategic';
  const patch = type === 'merge' ? jsonMergePatch(versions) : diffMaps(kind.schema, versions);
  return isEmpty(patch) ? undefined : ({ type, patch } as const);
}

const isEmpty = (patch: JsonObject) => Object.keys(patch).length === 0;
const asMap = (value: unknown) => (isObject(value) ? value : {});
const definedKeysOf = (map: JsonObject) => Object.keys(map).filter((key) => map[key] !== undefined);
const removedKeys = (from: JsonObject, to: JsonObject) =>
  definedKeysOf(from).filter((key) => getField(to, key) === undefined);

function deletionPatch({ original, desired }: Versions<JsonObject>): JsonObject {
  return Object.fromEntries(removedKeys(original, desired).map((key) => [key, null]));
}

function fieldVersionsOf({ original, desired, live }: Versions<JsonObject>, key: string): Versions {
  return { original: getField(original, key), desired: getField(desired, key), live: getField(live, key) };
}

function jsonMergePatch(versions: Versions<JsonObject>): JsonObject {
  const patch = deletionPatch(versions);
  for (const key of definedKeysOf(versions.desired)) {
    const { original, desired, live } = fieldVersionsOf(versions, key);
    if (isObject(desired) && (isObject(live) || !isEmpty(desired))) {
      const nestedPatch = jsonMergePatch({ original: asMap(original), desired, live: asMap(live) });
      if (!isEmpty(nestedPatch)) setField(patch, key, nestedPatch);
    } else if (desired === null ? original !== null : !deepEqual(desired, live))
      setField(patch, key, desired);
  }
  return patch;
}

function diffMaps(typeName: string, versions: Versions<JsonObject>): JsonObject {
  const patch = deletionPatch(versions);
  for (const key of definedKeysOf(versions.desired)) {
    const { original, desired, live } = fieldVersionsOf(versions, key);
    const field = objectType(typeName).get(key);
    // Like kubectl, always send a field with the `replace` strategy. This is why applying a
    // PodDisruptionBudget never reports "unchanged".
    if (field?.strategies.includes('replace')) setField(patch, key, desired);
    else if (isObject(desired) && isObject(live)) {
      const nestedPatch = diffNestedMap(field, { original: asMap(original), desired, live });
      if (!isEmpty(nestedPatch)) setField(patch, key, nestedPatch);
    } else if (Array.isArray(desired) && Array.isArray(live) && field?.strategies.includes('merge'))
      Object.assign(
        patch,
        diffLists(field, { original: Array.isArray(original) ? original : [], desired, live }),
      );
    else if (!deepEqual(desired, live)) setField(patch, key, desired);
  }
  return patch;
}

/** Computes the patch for a nested map or a list item. `$retainKeys` clears the other members of a union. */
function diffNestedMap(field: Field | undefined, versions: Versions<JsonObject>): JsonObject {
  const type = field?.type.is === 'list' ? field.type.of : field?.type;
  const patch = diffMaps(type?.is === 'object' ? type.name : '', versions);
  const { desired, live } = versions;
  const retainedKeys = definedKeysOf(desired).filter((key) => desired[key] !== null);
  const hasChanges = !isEmpty(patch) || removedKeys(live, desired).length > 0;
  return field?.strategies.includes('retainKeys') && retainedKeys.length > 0 && hasChanges
    ? { $retainKeys: retainedKeys.sort(), ...patch }
    : patch;
}

/**
 * Returns what a merged list adds to its parent's patch: the changed items, and directives such as
 * `$setElementOrder`.
 */
function diffLists(field: Field, versions: Versions<unknown[]>): JsonObject {
  const { name, mergeKey } = field;
  const [originalByKey, desiredByKey, live] = [
    indexByMergeKey(field, versions.original),
    indexByMergeKey(field, versions.desired),
    indexByMergeKey(field, versions.live),
  ];
  const pickMergeKey = (item: unknown) =>
    mergeKey === undefined ? {} : { [mergeKey]: asMap(item)[mergeKey] };
  const changedItems = [...desiredByKey].flatMap(([key, item]) => {
    if (!live.has(key)) return [item];
    const patch = diffNestedMap(field, {
      original: asMap(originalByKey.get(key)),
      desired: asMap(item),
      live: asMap(live.get(key)),
    });
    return isEmpty(patch) ? [] : [{ ...pickMergeKey(item), ...patch }];
  });
  const removedItems = [...originalByKey.keys()]
    .filter((key) => !desiredByKey.has(key))
    .sort()
    .map((key) => originalByKey.get(key));
  if (
    changedItems.length + removedItems.length === 0 &&
    deepEqual([...desiredByKey.keys()], [...live.keys()])
  )
    return {};
  const entries =
    mergeKey === undefined
      ? {
          [name]: changedItems,
          [`$deleteFromPrimitiveList/${name}`]: removedItems,
          [`$setElementOrder/${name}`]: versions.desired,
        }
      : {
          [name]: [
            ...changedItems,
            ...removedItems.map((item) => ({ ...pickMergeKey(item), $patch: 'delete' })),
          ],
          [`$setElementOrder/${name}`]: versions.desired.map(pickMergeKey),
        };
  return Object.fromEntries(Object.entries(entries).filter(([, list]) => list.length > 0));
}

/**
 * Indexes a list by merge key. Items with the same merge key, such as port 53 for UDP and TCP, are compared
 * in their order. A strategic patch cannot tell them apart, so a change to one of them needs `--server-side`
 * or `replace`.
 */
function indexByMergeKey({ mergeKey }: Field, list: readonly unknown[]): Map<string, unknown> {
  const keyCounts = new Map<unknown, number>();
  return new Map(
    list.map((item) => {
      const key = mergeKey === undefined ? item : asMap(item)[mergeKey];
      if (key === undefined)
        throw new KubectlError(`map: ${goText(item)} does not contain declared merge key: ${mergeKey}`);
      keyCounts.set(key, (keyCounts.get(key) ?? 0) + 1);
      return [`${goText(key)} ${keyCounts.get(key)}`, item];
    }),
  );
}
