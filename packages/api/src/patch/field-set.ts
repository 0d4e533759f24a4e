import { jsonText, parseExact } from '../json/exact-json.js';
import { internString } from '../json/intern-string.js';
import { isObject, type JsonObject, setField } from '../json/json.js';
import { type Field, type FieldType, type ObjectType, objectType, schemalessType } from '../schema.js';
import { isAtomicItem } from './atomic.js';

/**
 * A set of paths in the format of managedFields (FieldsV1): nested objects whose keys are path elements.
 * `f:name` is a field, `k:{"name":"c"}` an item of a map list, `v:value` an item of a set, and `.` the node
 * itself. A leaf is `{}`. (structured-merge-diff, fieldpath;
 * https://kubernetes.io/docs/reference/using-api/server-side-apply/)
 */
export type FieldSet = { readonly [element: string]: FieldSet };

export const emptySet: FieldSet = {};
export const selfElement = '.';

/**
 * Top-level fields that managedFields does not track. Metadata is handled separately: it is partly tracked.
 */
export const untrackedFields: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);
/** The identity of an object, and fields that the server writes. */
export const untrackedMetadata: ReadonlySet<string> = new Set([
  'name',
  'namespace',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'managedFields',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'selfLink',
]);

/**
 * Which paths a field set includes. `all`, used for updates, includes the paths of objects, maps and lists
 * themselves. `applied`, used for server-side apply, includes only their fields, entries and items, plus
 * empty maps, which would otherwise have no owner.
 */
type PathSelection = 'all' | 'applied';

/** Returns the paths that an object sets. */
export function fieldsOf(typeName: string, object: JsonObject, selection: PathSelection = 'all'): FieldSet {
  const set = addObjectFields(typeName, omitFields(object, untrackedFields), selection, {});
  const metadata = isObject(object.metadata) ? omitFields(object.metadata, untrackedMetadata) : {};
  const metadataFields = addObjectFields(metadataType, metadata, selection, {});
  if (!isEmpty(metadataFields)) set['f:metadata'] = metadataFields;
  return set;
}

export const metadataType = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';

export function subtree(set: FieldSet, path: readonly string[]): FieldSet | undefined {
  return path.reduce<FieldSet | undefined>((childSet, element) => childSet?.[element], set);
}

interface NamedField {
  readonly element: string;
  readonly field: Field;
}

const elementsByType = new WeakMap<ObjectType, ReadonlyMap<string, NamedField>>();

/** Caches the path element of each field of a type, because a look-up is faster than concatenation. */
export function pathElementsOf(typeName: string): ReadonlyMap<string, NamedField> {
  const fields = objectType(typeName);
  const cachedElements = elementsByType.get(fields);
  if (cachedElements !== undefined) return cachedElements;
  const elements = new Map(
    [...fields].map(([name, field]) => [name, { element: internString(`f:${name}`), field }]),
  );
  elementsByType.set(fields, elements);
  return elements;
}

/** Adds the fields of an object to `set`. */
function addObjectFields(
  typeName: string,
  object: JsonObject,
  selection: PathSelection,
  set: Record<string, FieldSet>,
): Record<string, FieldSet> {
  const fields = pathElementsOf(typeName);
  for (const name in object) {
    const value = object[name];
    if (value === undefined) continue;
    const declaredField = fields.get(name);
    const childSet = fieldSetOf(
      declaredField?.field.type ?? schemalessType,
      declaredField?.field,
      value,
      selection,
    );
    if (childSet !== undefined) set[declaredField?.element ?? `f:${name}`] = childSet;
  }
  return set;
}

/**
 * Whether managedFields tracks the value as a whole, instead of tracking its parts. `field` is undefined for
 * items of lists and entries of maps.
 */
export function isLeaf(type: FieldType, field: Field | undefined, value: unknown): boolean {
  if (type.is === 'scalar' || field?.listType === 'atomic') return true;
  if (type.is === 'list') return field?.listType === undefined || !Array.isArray(value);
  return !isObject(value) || (field === undefined && isAtomicItem(type));
}

/**
 * Returns the field set of one value, or undefined if the value contributes no path, as for an applied `env:
 * []`.
 */
export function fieldSetOf(
  type: FieldType,
  field: Field | undefined,
  value: unknown,
  selection: PathSelection,
): FieldSet | undefined {
  if (isLeaf(type, field, value)) return emptySet;
  const includesSelf = selection === 'all' || field === undefined;
  const set: Record<string, FieldSet> = {};
  if (includesSelf) set[selfElement] = emptySet;
  if (type.is === 'list' && field !== undefined && Array.isArray(value)) {
    const itemType = field.listType === 'set' ? anyType : type.of;
    for (const item of value) {
      const element = pathElementOf(field, item);
      // Items with the same key are owned together.
      set[element] =
        set[element] !== undefined
          ? emptySet
          : (fieldSetOf(itemType, undefined, item, selection) ?? emptySet);
    }
  } else if (type.is === 'map' && isObject(value)) {
    for (const key in value)
      set[`f:${key}`] = fieldSetOf(type.of, undefined, value[key], selection) ?? emptySet;
  } else if (type.is === 'object' && isObject(value)) addObjectFields(type.name, value, selection, set);
  if (hasChildren(set)) return set;
  return includesSelf || (isObject(value) && Object.keys(value).length === 0) ? emptySet : undefined;
}

const anyType: FieldType = { is: 'scalar', scalar: 'any' };

function hasChildren(set: FieldSet): boolean {
  for (const element in set) if (element !== selfElement) return true;
  return false;
}

/** Returns the path element of an item of a map list or set. */
export function pathElementOf(field: Field, item: unknown): string {
  return field.listType === 'map' && isObject(item) ? itemKey(field, item) : `v:${jsonText(item)}`;
}

/** In built-in kinds, `protocol` is the only list map key that has a default. */
const protocolDefault = 'TCP';

/** Returns the default of a key that an item omits. Custom resources have defaults in their schema. */
function keyDefault({ type }: Field, key: string): unknown {
  if (type.is !== 'list' || type.of.is !== 'object') return undefined;
  const isBuiltIn = type.of.name.startsWith('io.k8s.');
  return isBuiltIn && key === 'protocol' ? protocolDefault : objectType(type.of.name).get(key)?.fallback;
}

/** Returns the path element of an item: `k:{"containerPort":80,"protocol":"TCP"}`. */
export function itemKey(field: Field, item: JsonObject): string {
  const singleKey = field.mapKeys.length === 1 ? field.mapKeys[0] : undefined;
  const keyValue = singleKey === undefined ? undefined : item[singleKey];
  // Fast path for the common case: a single string key, such as a name.
  if (typeof keyValue === 'string')
    return `k:{${singleKey === 'name' ? '"name"' : JSON.stringify(singleKey)}:${JSON.stringify(keyValue)}}`;
  const entries = [...field.mapKeys].sort().flatMap((key): [string, unknown][] => {
    const value = item[key] ?? keyDefault(field, key);
    return value === undefined ? [] : [[key, value]];
  });
  return `k:${jsonText(Object.fromEntries(entries))}`;
}

export function isEmpty(set: FieldSet): boolean {
  for (const _ in set) return false;
  return true;
}

/**
 * A node without children is a leaf and belongs to the set. An inner node belongs
 * to it only if it contains `.`.
 */
function isMember(set: FieldSet | undefined): boolean {
  return set !== undefined && (isEmpty(set) || set[selfElement] !== undefined);
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmpty(a)) return b;
  if (isEmpty(b)) return a;
  const result: Record<string, FieldSet> = { ...a };
  for (const [key, set] of Object.entries(b)) {
    const existingSet = result[key];
    if (existingSet === undefined) result[key] = set;
    else {
      const mergedSet = union(existingSet, set);
      result[key] =
        !isEmpty(mergedSet) &&
        key !== selfElement &&
        (isMember(existingSet) || isMember(set)) &&
        (isEmpty(existingSet) || isEmpty(set))
          ? { [selfElement]: emptySet, ...mergedSet }
          : mergedSet;
    }
  }
  return result;
}

/** Returns the members of `a` that are not members of `b`. */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmpty(b)) return a;
  const result: Record<string, FieldSet> = {};
  for (const [key, set] of Object.entries(a)) {
    const otherSet = b[key];
    if (otherSet === undefined) result[key] = set;
    else if (!isEmpty(set)) {
      // A leaf stands for the node itself, not for its content.
      const remainingFields = difference(set, isEmpty(otherSet) ? { [selfElement]: emptySet } : otherSet);
      if (!isEmpty(remainingFields)) result[key] = hasChildren(remainingFields) ? remainingFields : emptySet;
    } else if (!isMember(otherSet)) result[key] = set;
  }
  return result;
}

export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  const result: Record<string, FieldSet> = {};
  for (const [key, set] of Object.entries(a)) {
    const otherSet = b[key];
    if (otherSet === undefined) continue;
    if (isEmpty(set) || isEmpty(otherSet)) {
      if (isMember(set) && isMember(otherSet)) result[key] = emptySet;
    } else {
      const commonFields = intersection(set, otherSet);
      if (!isEmpty(commonFields)) result[key] = commonFields;
    }
  }
  return result;
}

/** Returns the paths of all members, such as [`f:spec`, `f:replicas`]. */
export function memberPaths(set: FieldSet, prefix: readonly string[] = []): string[][] {
  const collectedPaths: string[][] = [];
  const visit = (node: FieldSet, path: readonly string[]) => {
    for (const [key, childSet] of Object.entries(node))
      if (key === selfElement) collectedPaths.push([...path]);
      else if (isEmpty(childSet)) collectedPaths.push([...path, key]);
      else visit(childSet, [...path, key]);
  };
  visit(set, prefix);
  return collectedPaths;
}

/** Formats a path like in conflict errors: `.spec.template.spec.containers[name="c"].image`. */
export function pathText(path: readonly string[]): string {
  return path
    .map((element) => {
      if (element.startsWith('f:')) return `.${element.slice(2)}`;
      if (element.startsWith('v:')) return `[=${element.slice(2)}]`;
      const keys: unknown = parseExact(element.slice(2));
      return `[${Object.entries(isObject(keys) ? keys : {})
        .map(([key, value]) => `${key}=${jsonText(value)}`)
        .join(',')}]`;
    })
    .join('');
}

export function omitFields(object: JsonObject, omittedNames: ReadonlySet<string>): JsonObject {
  const remainingFields: JsonObject = {};
  for (const name in object) if (!omittedNames.has(name)) setField(remainingFields, name, object[name]);
  return remainingFields;
}

/** For each list, an index from path element to item. */
export type ItemCache = Map<readonly unknown[], ReadonlyMap<string, unknown>>;

/**
 * Returns the list item that a path element identifies. The first call for a list indexes all its items, to
 * avoid quadratic time. The index is not updated, so an item that is removed later is still returned.
 */
export function itemAt(
  list: readonly unknown[],
  element: string,
  field: Field | undefined,
  itemCache: ItemCache,
): unknown {
  const items = itemCache.get(list) ?? itemsByElement(list, element.startsWith('v:') ? undefined : field);
  itemCache.set(list, items);
  return items.get(element);
}

/** Indexes a list by path element. Pass `field` for a map list, and undefined for a set. */
function itemsByElement(list: readonly unknown[], field: Field | undefined): ReadonlyMap<string, unknown> {
  const items = new Map<string, unknown>();
  for (const item of list) {
    const element = field === undefined ? `v:${jsonText(item)}` : isObject(item) ? itemKey(field, item) : '';
    // If several items have the same key, the first item wins.
    if (!items.has(element)) items.set(element, item);
  }
  return items;
}
