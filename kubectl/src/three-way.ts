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
 * The three versions of an object that a patch is computed from. The patch sets what differs between `live`
 * and `wanted`, and removes the fields that are in `earlier` but not in `wanted`.
 */
interface Versions<T = unknown> {
  readonly earlier: T;
  readonly wanted: T;
  readonly live: T;
}

/** Returns a strategic merge patch, or a merge patch for a custom kind. Undefined if nothing differs. */
export function threeWayPatch(kind: KindInfo, versions: Versions<JsonObject>) {
  const type = kind.schema === '' ? 'merge' : 'strategic';
  const patch = type === 'merge' ? jsonMergePatch(versions) : mapPatch(kind.schema, versions);
  return isEmpty(patch) ? undefined : ({ type, patch } as const);
}

const isEmpty = (patch: JsonObject) => Object.keys(patch).length === 0;
const mapOf = (value: unknown) => (isObject(value) ? value : {});
const keysOf = (map: JsonObject) => Object.keys(map).filter((key) => map[key] !== undefined);
const removedKeys = (from: JsonObject, to: JsonObject) =>
  keysOf(from).filter((key) => getField(to, key) === undefined);

function removals({ earlier, wanted }: Versions<JsonObject>): JsonObject {
  return Object.fromEntries(removedKeys(earlier, wanted).map((key) => [key, null]));
}

function fieldOf({ earlier, wanted, live }: Versions<JsonObject>, key: string): Versions {
  return { earlier: getField(earlier, key), wanted: getField(wanted, key), live: getField(live, key) };
}

function jsonMergePatch(versions: Versions<JsonObject>): JsonObject {
  const patch = removals(versions);
  for (const key of keysOf(versions.wanted)) {
    const { earlier, wanted, live } = fieldOf(versions, key);
    if (isObject(wanted) && (isObject(live) || !isEmpty(wanted))) {
      const inner = jsonMergePatch({ earlier: mapOf(earlier), wanted, live: mapOf(live) });
      if (!isEmpty(inner)) setField(patch, key, inner);
    } else if (wanted === null ? earlier !== null : !deepEqual(wanted, live)) setField(patch, key, wanted);
  }
  return patch;
}

function mapPatch(typeName: string, versions: Versions<JsonObject>): JsonObject {
  const patch = removals(versions);
  for (const key of keysOf(versions.wanted)) {
    const { earlier, wanted, live } = fieldOf(versions, key);
    const field = objectType(typeName).get(key);
    // Like kubectl, always send a field with the `replace` strategy. This is why applying a
    // PodDisruptionBudget never reports "unchanged".
    if (field?.strategies.includes('replace')) setField(patch, key, wanted);
    else if (isObject(wanted) && isObject(live)) {
      const inner = innerPatch(field, { earlier: mapOf(earlier), wanted, live });
      if (!isEmpty(inner)) setField(patch, key, inner);
    } else if (Array.isArray(wanted) && Array.isArray(live) && field?.strategies.includes('merge'))
      Object.assign(
        patch,
        listPatch(field, { earlier: Array.isArray(earlier) ? earlier : [], wanted, live }),
      );
    else if (!deepEqual(wanted, live)) setField(patch, key, wanted);
  }
  return patch;
}

/** Computes the patch for a nested map or a list item. `$retainKeys` clears the other members of a union. */
function innerPatch(field: Field | undefined, versions: Versions<JsonObject>): JsonObject {
  const type = field?.type.is === 'list' ? field.type.of : field?.type;
  const patch = mapPatch(type?.is === 'object' ? type.name : '', versions);
  const { wanted, live } = versions;
  const retained = keysOf(wanted).filter((key) => wanted[key] !== null);
  const differs = !isEmpty(patch) || removedKeys(live, wanted).length > 0;
  return field?.strategies.includes('retainKeys') && retained.length > 0 && differs
    ? { $retainKeys: retained.sort(), ...patch }
    : patch;
}

/**
 * Returns what a merged list adds to its parent's patch: the changed items, and directives such as
 * `$setElementOrder`.
 */
function listPatch(field: Field, versions: Versions<unknown[]>): JsonObject {
  const { name, mergeKey } = field;
  const [earlier, wanted, live] = [
    byKey(field, versions.earlier),
    byKey(field, versions.wanted),
    byKey(field, versions.live),
  ];
  const keyPart = (item: unknown) => (mergeKey === undefined ? {} : { [mergeKey]: mapOf(item)[mergeKey] });
  const changed = [...wanted].flatMap(([key, item]) => {
    if (!live.has(key)) return [item];
    const patch = innerPatch(field, {
      earlier: mapOf(earlier.get(key)),
      wanted: mapOf(item),
      live: mapOf(live.get(key)),
    });
    return isEmpty(patch) ? [] : [{ ...keyPart(item), ...patch }];
  });
  const removed = [...earlier.keys()]
    .filter((key) => !wanted.has(key))
    .sort()
    .map((key) => earlier.get(key));
  if (changed.length + removed.length === 0 && deepEqual([...wanted.keys()], [...live.keys()])) return {};
  const entries =
    mergeKey === undefined
      ? {
          [name]: changed,
          [`$deleteFromPrimitiveList/${name}`]: removed,
          [`$setElementOrder/${name}`]: versions.wanted,
        }
      : {
          [name]: [...changed, ...removed.map((item) => ({ ...keyPart(item), $patch: 'delete' }))],
          [`$setElementOrder/${name}`]: versions.wanted.map(keyPart),
        };
  return Object.fromEntries(Object.entries(entries).filter(([, list]) => list.length > 0));
}

/**
 * Indexes a list by merge key. Items with the same merge key, such as port 53 for UDP and TCP, are compared
 * in their order. A strategic patch cannot tell them apart, so a change to one of them needs `--server-side`
 * or `replace`.
 */
function byKey({ mergeKey }: Field, list: readonly unknown[]): Map<string, unknown> {
  const counts = new Map<unknown, number>();
  return new Map(
    list.map((item) => {
      const key = mergeKey === undefined ? item : mapOf(item)[mergeKey];
      if (key === undefined)
        throw new KubectlError(`map: ${goText(item)} does not contain declared merge key: ${mergeKey}`);
      counts.set(key, (counts.get(key) ?? 0) + 1);
      return [`${goText(key)} ${counts.get(key)}`, item];
    }),
  );
}
