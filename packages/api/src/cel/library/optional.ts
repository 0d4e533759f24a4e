import { declare, type Library } from '../functions.js';
import {
  Duration,
  type EntryMap,
  EvaluationError,
  isList,
  MapValue,
  noOverloadError,
  Optional,
  sizeOf,
  Timestamp,
  Uint,
  type Value,
} from '../values.js';

function elementAt(container: Value, key: Value): Value | undefined {
  if (container instanceof MapValue) return container.get(key);
  if (!isList(container)) throw noOverloadError();
  const index = key instanceof Uint ? key.value : key;
  if (typeof index !== 'bigint' && !Number.isInteger(index)) throw noOverloadError();
  const at = Number(index);
  return at < 0 ? undefined : container[at];
}

function elementOrError(container: Value, key: Value): Value {
  const item = elementAt(container, key);
  if (item !== undefined) return item;
  const keyText = key instanceof Uint ? String(key.value) : String(key);
  throw new EvaluationError(`${isList(container) ? 'index out of bounds' : 'no such key'}: ${keyText}`);
}

function optionalElement(container: Value, key: Value): Optional {
  const collection = container instanceof Optional ? container.value : container;
  const item = collection === undefined ? undefined : elementAt(collection, key);
  return item === undefined ? Optional.none : new Optional(item);
}

export function isZero(value: Value): boolean {
  if (value instanceof Uint) return value.value === 0n;
  if (value instanceof Duration || value instanceof Timestamp) return value.nanos === 0n;
  if (typeof value === 'string' || isList(value) || value instanceof MapValue || value instanceof Uint8Array)
    return sizeOf(value) === 0;
  return value === null || value === false || value === 0n || value === 0;
}

/**
 * CEL's index operators for lists and maps, and its functions for optional values (cel-go's OptionalTypes).
 */
export const optionalLibrary: Library = [
  ...['_[_](list<A>, int): A', '_[_](map<A, B>, A): B'].map((signature) =>
    declare(signature, elementOrError),
  ),
  ...['_[?_](list<A>, int): optional<A>', '_[?_](map<A, B>, A): optional<B>'].map((signature) =>
    declare(signature, optionalElement),
  ),
  ...[
    '_[_](optional<list<A>>, int): optional<A>',
    '_[_](optional<map<A, B>>, A): optional<B>',
    '_[?_](optional<list<A>>, int): optional<A>',
    '_[?_](optional<map<A, B>>, A): optional<B>',
  ].map((signature) => declare(signature, optionalElement)),
  declare('list<A>->first(): optional<A>', (list: Value[]) => optionalElement(list, 0n)),
  declare('list<A>->last(): optional<A>', (list: Value[]) => optionalElement(list, BigInt(list.length - 1))),
  declare('optional.none(): optional<A>', () => Optional.none),
  declare('optional.of(A): optional<A>', (value: Value) => new Optional(value)),
  declare('optional.ofNonZeroValue(A): optional<A>', (value: Value) =>
    isZero(value) ? Optional.none : new Optional(value),
  ),
  declare('optional.unwrap(list<optional<A>>): list<A>', unwrapAll),
  declare('list<optional<A>>->unwrapOpt(): list<A>', unwrapAll),
  declare('optional<A>->hasValue(): bool', ({ value }: Optional) => value !== undefined),
  declare('optional<A>->value(): A', ({ value }: Optional) => {
    if (value === undefined) throw new EvaluationError('optional.none() dereference');
    return value;
  }),
  declare('optional<A>->or(optional<A>): optional<A>', (a: Optional, b: Optional) =>
    a.value === undefined ? b : a,
  ),
  declare('optional<A>->orValue(A): A', ({ value }: Optional, fallback: Value) => value ?? fallback),
  // `mapInsert` mutates its map. That is safe, because only the transformMap and transformMapEntry macros
  // call it, on the map that they are still building.
  declare('cel.@mapInsert(map<A, B>, A, B): map<A, B>', (map: EntryMap, key: Value, value: Value) =>
    insertEntry(map, key, value),
  ),
  declare('cel.@mapInsert(map<A, B>, map<A, B>): map<A, B>', (map: EntryMap, entries: MapValue) => {
    for (const key of entries.keys()) insertEntry(map, key, entries.get(key) ?? null);
    return map;
  }),
];

function unwrapAll(list: Optional[]): Value[] {
  return list.flatMap(({ value }) => (value === undefined ? [] : [value]));
}

function insertEntry(map: EntryMap, key: Value, value: Value): EntryMap {
  if (map.get(key) !== undefined)
    throw new EvaluationError(`insert failed: key ${String(key)} already exists`);
  map.set(key, value);
  return map;
}
