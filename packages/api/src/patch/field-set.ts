import { jsonText, parseExact } from '../json/exact-json.js';
import { deepEqual, getField, isObject, type JsonObject, setField } from '../json/json.js';
import { type Field, type FieldType, type ObjectType, objectType } from '../schema.js';

/**
 * A set of paths in the format of managedFields (FieldsV1): nested objects whose keys are path elements.
 * `f:name` is a field, `k:{"name":"c"}` an item of a map list, `v:value` an item of a set, and `.` the node
 * itself. A leaf is `{}`. (structured-merge-diff, fieldpath;
 * https://kubernetes.io/docs/reference/using-api/server-side-apply/)
 */
export type FieldSet = { readonly [element: string]: FieldSet };

export const emptySet: FieldSet = {};
const self = '.';

/** Fields without an owner, and the metadata, of which only a part has owners. */
const untracked: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);
/** The identity of an object, and fields that the server writes. */
const untrackedMetadata: ReadonlySet<string> = new Set([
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

/** Returns all paths that an object sets. */
export function fieldsOf(typeName: string, object: JsonObject): FieldSet {
  const set = objectSet(typeName, without(object, untracked));
  const { metadata } = object;
  if (!isObject(metadata)) return set;
  const owned = objectSet(typeName, { metadata: without(metadata, untrackedMetadata) })['f:metadata'];
  if (owned !== undefined && !isEmpty(owned)) set['f:metadata'] = owned;
  return withAtomicOwners(set);
}

const ownersPath = ['f:metadata', 'f:ownerReferences'] as const;

/**
 * Makes each of an object's ownerReferences a leaf, because it is owned as a whole. Entries of earlier
 * releases list its fields.
 */
export function withAtomicOwners(set: FieldSet): FieldSet {
  const owners = subtree(set, ownersPath);
  if (!isObject(owners) || Object.values(owners).every(isEmpty)) return set;
  const [metadata, references] = ownersPath;
  const leaves = Object.fromEntries(Object.keys(owners).map((element) => [element, emptySet]));
  return { ...set, [metadata]: { ...set[metadata], [references]: leaves } };
}

export function subtree(set: FieldSet, path: readonly string[]): FieldSet | undefined {
  return path.reduce<FieldSet | undefined>((inner, element) => inner?.[element], set);
}

interface NamedField {
  readonly element: string;
  readonly field: Field;
}

const elementsByType = new WeakMap<ObjectType, ReadonlyMap<string, NamedField>>();

/** The fields of a type with their path elements, because joining texts takes longer than a look-up. */
function elementsOf(typeName: string): ReadonlyMap<string, NamedField> {
  const fields = objectType(typeName);
  const known = elementsByType.get(fields);
  if (known !== undefined) return known;
  const elements = new Map([...fields].map(([name, field]) => [name, { element: `f:${name}`, field }]));
  elementsByType.set(fields, elements);
  return elements;
}

/** Adds the fields of an object to `set`. */
function objectSet(
  typeName: string,
  object: JsonObject,
  set: Record<string, FieldSet> = {},
): Record<string, FieldSet> {
  const fields = elementsOf(typeName);
  for (const name in object) {
    const known = fields.get(name);
    if (known === undefined) set[`f:${name}`] = emptySet;
    else {
      const { element, field } = known;
      const { type, listType } = field;
      set[element] =
        type.is === 'scalar' || listType === 'atomic' ? emptySet : valueSet(type, field, object[name]);
    }
  }
  return set;
}

function valueSet(type: FieldType, field: Field | undefined, value: unknown): FieldSet {
  switch (type.is) {
    case 'scalar':
      return emptySet;
    case 'object':
      return isObject(value) ? objectSet(type.name, value) : emptySet;
    case 'map': {
      if (!isObject(value)) return emptySet;
      const set: Record<string, FieldSet> = { [self]: emptySet };
      for (const key of Object.keys(value)) set[`f:${key}`] = valueSet(type.of, undefined, value[key]);
      return set;
    }
    case 'list':
      return Array.isArray(value) ? listSet(type.of, field, value) : emptySet;
    default:
      return type satisfies never;
  }
}

function listSet(of: FieldType, field: Field | undefined, list: readonly unknown[]): FieldSet {
  const set: Record<string, FieldSet> = { [self]: emptySet };
  if (field?.listType === 'set') {
    for (const item of list) set[`v:${jsonText(item)}`] = emptySet;
    return set;
  }
  if (field?.listType !== 'map' || of.is !== 'object') return emptySet;
  for (const item of list)
    if (isObject(item)) set[itemKey(field, item)] = objectSet(of.name, item, { [self]: emptySet });
  return set;
}

/** The only default for a key of a map list in the built-in kinds. */
const protocolDefault = 'TCP';

/** Returns the default of a key that an item omits. Custom resources have defaults in their schema. */
function keyDefault({ type }: Field, key: string): unknown {
  if (type.is !== 'list' || type.of.is !== 'object') return undefined;
  const isBuiltIn = type.of.name.startsWith('io.k8s.');
  return isBuiltIn && key === 'protocol' ? protocolDefault : objectType(type.of.name).get(key)?.fallback;
}

/** Returns the path element of an item: `k:{"containerPort":80,"protocol":"TCP"}`. */
export function itemKey(field: Field, item: JsonObject): string {
  const [only = '', second] = field.mapKeys;
  const text = second === undefined ? item[only] : undefined;
  // Most lists have one key, a name.
  if (typeof text === 'string') return `k:{${JSON.stringify(only)}:${JSON.stringify(text)}}`;
  const entries = [...field.mapKeys].sort().flatMap((key): [string, unknown][] => {
    const value = item[key] ?? keyDefault(field, key);
    return value === undefined ? [] : [[key, value]];
  });
  return `k:${jsonText(Object.fromEntries(entries))}`;
}

/**
 * Returns the paths that an apply owns: the fields and items in it, but not the maps and lists
 * around them. (An update that creates a map also owns the map.) Empty maps and lists are kept,
 * because nothing else could own them.
 */
export function withoutContainers(set: FieldSet, isItem = false): FieldSet {
  const inner = Object.entries(set).filter(([key]) => key !== self);
  const stripped = inner.map(
    ([key, value]) => [key, withoutContainers(value, key.startsWith('k:'))] as const,
  );
  return Object.fromEntries(isItem && !isEmpty(set) ? [[self, emptySet], ...stripped] : stripped);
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
  return set !== undefined && (isEmpty(set) || set[self] !== undefined);
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmpty(a)) return b;
  if (isEmpty(b)) return a;
  const result: Record<string, FieldSet> = { ...a };
  for (const [key, set] of Object.entries(b)) {
    const known = result[key];
    if (known === undefined) result[key] = set;
    else {
      const joined = union(known, set);
      result[key] =
        !isEmpty(joined) &&
        key !== self &&
        (isMember(known) || isMember(set)) &&
        (isEmpty(known) || isEmpty(set))
          ? { [self]: emptySet, ...joined }
          : joined;
    }
  }
  return result;
}

/** Returns the members of `a` that are not members of `b`. */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmpty(b)) return a;
  const result: Record<string, FieldSet> = {};
  for (const [key, set] of Object.entries(a)) {
    const other = b[key];
    if (other === undefined) result[key] = set;
    else if (!isEmpty(set)) {
      // A leaf stands for the node itself, not for its content.
      const rest = difference(set, isEmpty(other) ? { [self]: emptySet } : other);
      if (!isEmpty(rest)) result[key] = rest;
    } else if (!isMember(other)) result[key] = set;
  }
  return result;
}

export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  const result: Record<string, FieldSet> = {};
  for (const [key, set] of Object.entries(a)) {
    const other = b[key];
    if (other === undefined) continue;
    if (isEmpty(set) || isEmpty(other)) {
      if (isMember(set) && isMember(other)) result[key] = emptySet;
    } else {
      const common = intersection(set, other);
      if (!isEmpty(common)) result[key] = common;
    }
  }
  return result;
}

/** Returns the paths of all members, such as [`f:spec`, `f:replicas`]. */
export function paths(set: FieldSet, prefix: readonly string[] = []): string[][] {
  const found: string[][] = [];
  const visit = (node: FieldSet, path: readonly string[]) => {
    for (const [key, inner] of Object.entries(node))
      if (key === self) found.push([...path]);
      else if (isEmpty(inner)) found.push([...path, key]);
      else visit(inner, [...path, key]);
  };
  visit(set, prefix);
  return found;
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

/** Compares two objects. Returns the paths that were added or changed, and those that were removed. */
export function compareObjects(
  typeName: string,
  before: JsonObject,
  after: JsonObject,
): { changed: FieldSet; removed: FieldSet } {
  if (Object.keys(before).length === 0) {
    const absent = new Set(Object.keys(after).filter((name) => after[name] === undefined));
    return {
      changed: fieldsOf(typeName, absent.size === 0 ? after : without(after, absent)),
      removed: emptySet,
    };
  }
  // Most writes change only a part of an object, so equal top-level fields are skipped.
  const same = new Set(Object.keys(after).filter((name) => deepEqual(before[name], after[name])));
  const old = fieldsOf(typeName, without(before, same));
  const now = fieldsOf(typeName, without(after, same));
  const kept = intersection(now, old);
  const [was, is] = [valuesOf(typeName, before), valuesOf(typeName, after)];
  const differing = paths(kept).filter((path) => !deepEqual(was(path), is(path)));
  return { changed: union(difference(now, old), setOf(differing)), removed: difference(old, now) };
}

function without(object: JsonObject, names: ReadonlySet<string>): JsonObject {
  const rest: JsonObject = {};
  for (const name in object) if (!names.has(name)) setField(rest, name, object[name]);
  return rest;
}

/** Each path is a member. The set grows in place, because a union copies both sets. */
export function setOf(list: readonly (readonly string[])[]): FieldSet {
  type Growing = { [element: string]: Growing };
  const root: Growing = {};
  /**
   * Members without children yet. The first child makes them inner nodes, which are
   * members only if they contain `.`.
   */
  const leaves = new Set<Growing>();
  for (const path of list) {
    let node = root;
    for (const [at, element] of path.entries()) {
      if (leaves.delete(node)) node[self] = {};
      const isLast = at === path.length - 1;
      const known = Object.hasOwn(node, element) ? node[element] : undefined;
      const next = known ?? {};
      if (known === undefined) {
        node[element] = next;
        if (isLast) leaves.add(next);
      } else if (isLast && !leaves.has(next)) next[self] = {};
      node = next;
    }
  }
  return root;
}

/** The items of lists by their path elements. */
export type KnownItems = Map<readonly unknown[], ReadonlyMap<string, unknown>>;

/**
 * Returns a function that reads the value at a path. For an inner node, it returns only
 * whether the node exists, because its members have their own paths. The object must not
 * change as long as the function is used.
 */
export function valuesOf(typeName: string, object: JsonObject): (path: readonly string[]) => unknown {
  const known: KnownItems = new Map();
  return (path) => valueAt(typeName, object, path, known);
}

function valueAt(typeName: string, object: JsonObject, path: readonly string[], known: KnownItems): unknown {
  let value: unknown = object;
  let type: FieldType = { is: 'object', name: typeName };
  let field: Field | undefined;
  for (const element of path) {
    const step: Step = stepInto({ value, type, field }, element, known);
    ({ value, type, field } = step);
  }
  if (path.length > ownersPath.length && ownersPath.every((element, at) => path[at] === element))
    return value;
  const isLeaf =
    type.is === 'scalar' ||
    field === undefined ||
    field.listType === undefined ||
    field.listType === 'atomic';
  const isInner =
    (type.is === 'map' || type.is === 'object' || field?.listType === 'map' || field?.listType === 'set') &&
    // A field without a schema is merged if it contains a map, and replaced otherwise.
    (typeof value === 'object' || value === undefined) &&
    field?.listType !== 'atomic' &&
    !(type.is === 'map' && Array.isArray(value));
  return isInner && !(type.is === 'scalar') ? value !== undefined : isLeaf ? value : value !== undefined;
}

interface Step {
  readonly value: unknown;
  readonly type: FieldType;
  readonly field: Field | undefined;
}

function stepInto({ value, type, field }: Step, element: string, known: KnownItems): Step {
  const untyped: FieldType = { is: 'scalar', scalar: 'any' };
  if (element.startsWith('f:')) {
    const name = element.slice(2);
    const inner = isObject(value) ? getField(value, name) : undefined;
    if (type.is === 'map') return { value: inner, type: type.of, field: undefined };
    const next = type.is === 'object' ? objectType(type.name).get(name) : undefined;
    return { value: inner, type: next?.type ?? untyped, field: next };
  }
  const list = Array.isArray(value) ? value : [];
  const of = type.is === 'list' ? type.of : untyped;
  const item = itemAt(list, element, field, known);
  return { value: item, type: element.startsWith('v:') ? untyped : of, field: undefined };
}

/**
 * Returns the item of a path element. The elements of all items are computed at the first call
 * for a list, because a search for each element would take quadratic time. So items that are
 * removed later are still returned.
 */
export function itemAt(
  list: readonly unknown[],
  element: string,
  field: Field | undefined,
  known: KnownItems,
): unknown {
  const items = known.get(list) ?? itemsByElement(list, element.startsWith('v:') ? undefined : field);
  known.set(list, items);
  return items.get(element);
}

/** `field` is that of a map list, and undefined for a set. */
function itemsByElement(list: readonly unknown[], field: Field | undefined): ReadonlyMap<string, unknown> {
  const items = new Map<string, unknown>();
  for (const item of list) {
    const element = field === undefined ? `v:${jsonText(item)}` : isObject(item) ? itemKey(field, item) : '';
    // Of repeated items, the first counts.
    if (!items.has(element)) items.set(element, item);
  }
  return items;
}
