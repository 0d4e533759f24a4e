import { parseDurationNanos } from '@kubelab/world/duration';
import { jsonText } from '../json/exact-json.js';
import { getField, isObject } from '../json/json.js';
import { type Type, types } from './types.js';

/** A runtime value of a CEL expression. `bigint` is CEL's int, and `number` its double. */
export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint8Array
  | readonly Value[]
  | Uint
  | Timestamp
  | Duration
  | Optional
  | TypeValue
  | MapValue
  | Opaque;

export class Uint {
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
}

export class Timestamp {
  /** Nanoseconds since 1970. */
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class Duration {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class Optional {
  static readonly none = new Optional(undefined);
  readonly value: Value | undefined;
  constructor(value: Value | undefined) {
    this.value = value;
  }
}

/** A type as a value, such as `int` or the result of `type(x)`. */
export class TypeValue {
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
}

/** A value whose type is defined by a CEL library, such as a quantity. */
export abstract class Opaque {
  abstract readonly typeName: string;
  abstract equals(other: Opaque): boolean;
}

/**
 * An error while an expression is evaluated. `&&`, `||` and quantifiers ignore it if the
 * other operands decide the result.
 */
export class EvaluationError extends Error {
  override readonly name = 'EvaluationError';
}

export const noOverloadError = () => new EvaluationError('no such overload');

/** A map, or an object with known fields. */
export abstract class MapValue {
  abstract readonly size: number;
  abstract get(key: Value): Value | undefined;
  abstract keys(): Iterable<Value>;
  /** The name of an object's type. For a plain map it is `map`. */
  readonly typeName: string = 'map';
}

type Key = string | bigint | boolean;

/** Numbers of different types are the same key if they are equal. */
function normalizeKey(value: Value): Key | undefined {
  if (typeof value === 'string' || typeof value === 'bigint' || typeof value === 'boolean') return value;
  if (value instanceof Uint) return value.value;
  return typeof value === 'number' && Number.isInteger(value) ? BigInt(value) : undefined;
}

export class EntryMap extends MapValue {
  readonly #entries = new Map<Key, readonly [Value, Value]>();
  override readonly typeName: string;

  constructor(entries: Iterable<readonly [Value, Value]> = [], typeName = 'map') {
    super();
    this.typeName = typeName;
    for (const [key, value] of entries) this.set(key, value);
  }

  override get size(): number {
    return this.#entries.size;
  }

  override get(key: Value): Value | undefined {
    const normalizedKey = normalizeKey(key);
    return normalizedKey === undefined ? undefined : this.#entries.get(normalizedKey)?.[1];
  }

  override *keys(): Iterable<Value> {
    for (const [key] of this.#entries.values()) yield key;
  }

  /** Call this only while building the map, because CEL values are immutable. */
  set(key: Value, value: Value): void {
    const normalizedKey = normalizeKey(key);
    if (normalizedKey === undefined || typeof key === 'number')
      throw new EvaluationError(`unsupported key type: ${typeNameOf(key)}`);
    this.#entries.set(normalizedKey, [key, value]);
  }
}

/** A JSON object. Its values are converted when an expression reads them. */
class JsonMap extends MapValue {
  readonly #json: Readonly<Record<string, unknown>>;
  readonly #type: Type;
  readonly #cache = new Map<string, Value>();
  override readonly typeName: string;

  constructor(json: Readonly<Record<string, unknown>>, type: Type) {
    super();
    this.#json = json;
    this.#type = type;
    this.typeName = type.kind === 'struct' ? type.name : 'map';
  }

  property(name: string): unknown {
    return getField(this.#json, name) ?? null;
  }

  override get size(): number {
    return [...this.keys()].length;
  }

  override get(key: Value): Value | undefined {
    if (typeof key !== 'string') return undefined;
    const cachedValue = this.#cache.get(key);
    if (cachedValue !== undefined) return cachedValue;
    const { kind, fields, params } = this.#type;
    const field = fields?.get(key);
    if (kind === 'struct' && field === undefined) return undefined;
    const property = field?.property ?? key;
    const json = Object.hasOwn(this.#json, property) ? this.#json[property] : undefined;
    if (json === undefined) return undefined;
    const value = fromJson(json, field?.type ?? params[1] ?? types.dyn);
    this.#cache.set(key, value);
    return value;
  }

  override *keys(): Iterable<Value> {
    const { kind, fields } = this.#type;
    const fieldNames = kind === 'struct' ? (fields?.keys() ?? []) : Object.keys(this.#json);
    for (const name of fieldNames) if (this.get(name) !== undefined) yield name;
  }
}

/** A map whose values are made when an expression reads them. The functions may throw EvaluationError. */
export class LazyMap extends MapValue {
  readonly #factories: ReadonlyMap<string, () => Value>;

  constructor(factories: ReadonlyMap<string, () => Value>) {
    super();
    this.#factories = factories;
  }

  override get size(): number {
    return this.#factories.size;
  }

  override get(key: Value): Value | undefined {
    return typeof key === 'string' ? this.#factories.get(key)?.() : undefined;
  }

  override keys(): Iterable<Value> {
    return this.#factories.keys();
  }
}

/** The lists whose `x-kubernetes-list-type` is `set` or `map`, each with its list map keys. */
const unorderedLists = new WeakMap<readonly Value[], readonly string[]>();

/**
 * Returns a string that identifies a list item: by its whole value in a set, or by its key fields in a map
 * list.
 */
function identityOf(item: Value, keys: readonly string[]): string {
  countVisitedValues(1);
  if (isList(item)) return `[${item.map((inner) => identityOf(inner, []))}]`;
  if (item instanceof JsonMap && keys.length > 0) return jsonText(keys.map((key) => item.property(key)));
  if (!(item instanceof MapValue)) return jsonText(unwrapUint(item));
  return `{${[...item.keys()].map((key) => identityOf([key, item.get(key) ?? null], [])).sort()}}`;
}

/**
 * `a + b`. If `a` is a set or a map list, an item of `b` replaces the item of `a` that has the same identity.
 */
export function joinLists(a: readonly Value[], b: readonly Value[]): Value[] {
  const keys = unorderedLists.get(a);
  if (keys === undefined) return [...a, ...b];
  const joined = [...new Map([...a, ...b].map((item) => [identityOf(item, keys), item])).values()];
  unorderedLists.set(joined, keys);
  return joined;
}

/**
 * Converts a JSON value to a CEL value of the given type. Without a type, whole numbers are ints. Values that
 * do not fit their type are converted as dyn.
 */
export function fromJson(json: unknown, type: Type = types.dyn): Value {
  if (json === null || json === undefined) return null;
  if (typeof json === 'boolean') return json;
  if (typeof json === 'bigint') return type.kind === 'double' ? Number(json) : json;
  if (typeof json === 'number') return type.kind !== 'double' && Number.isInteger(json) ? BigInt(json) : json;
  if (typeof json === 'string') return fromJsonString(json, type);
  if (Array.isArray(json)) {
    const [item = types.dyn] = type.kind === 'list' ? type.params : [];
    const list = json.map((element) => fromJson(element, item));
    if (type.listKeys !== undefined) unorderedLists.set(list, type.listKeys);
    return list;
  }
  return isObject(json) ? new JsonMap(json, type) : String(json);
}

function fromJsonString(text: string, { kind }: Type): Value {
  switch (kind) {
    case 'bytes':
      return new Uint8Array(Buffer.from(text, 'base64'));
    case 'timestamp':
      return parseTimestamp(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00:00Z` : text);
    case 'duration':
      return parseLongDuration(text);
    default:
      return text;
  }
}

export function typeNameOf(value: Value): string {
  switch (typeof value) {
    case 'boolean':
      return 'bool';
    case 'bigint':
      return 'int';
    case 'number':
      return 'double';
    case 'string':
      return 'string';
    default:
      return objectTypeName(value);
  }
}

function objectTypeName(value: Exclude<Value, boolean | bigint | number | string>): string {
  if (value === null) return 'null_type';
  if (value instanceof Uint8Array) return 'bytes';
  if (value instanceof Uint) return 'uint';
  if (value instanceof Timestamp) return 'google.protobuf.Timestamp';
  if (value instanceof Duration) return 'google.protobuf.Duration';
  if (value instanceof Optional) return 'optional_type';
  if (value instanceof TypeValue) return 'type';
  if (value instanceof MapValue || value instanceof Opaque) return value.typeName;
  return 'list';
}

export function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

const unwrapUint = (value: Value) => (value instanceof Uint ? value.value : value);

/**
 * Lists that contain the same list twice double in size at each level, so a short expression can build an
 * exponentially large value. All functions that visit nested values count their visits against this limit.
 * Evaluations are synchronous, so they can share the counter.
 */
const visitedValuesMax = 5_000_000;
let visitsRemaining = visitedValuesMax;

/** Called when an evaluation begins. */
export function resetVisitedValues(): void {
  visitsRemaining = visitedValuesMax;
}

export function countVisitedValues(count: number): void {
  visitsRemaining -= count;
  if (visitsRemaining < 0) throw new EvaluationError(`values with more than ${visitedValuesMax} parts`);
}

/** Values of different types are unequal, except for numbers. */
export function isEqual(a: Value, b: Value): boolean {
  const [left, right] = [unwrapUint(a), unwrapUint(b)];
  if (typeof left === 'bigint' || typeof left === 'number')
    // biome-ignore lint/suspicious/noDoubleEquals: an int and a double are equal if their numbers are.
    return (typeof right === 'bigint' || typeof right === 'number') && left == right;
  if (a === b) return true;
  if (isList(a)) {
    if (!isList(b) || a.length !== b.length) return false;
    countVisitedValues(1);
    if (a.every((element, at) => isEqual(element, b[at] ?? null))) return true;
    const keys = unorderedLists.get(a);
    if (keys === undefined) return false;
    const byIdentity = new Map(a.map((item) => [identityOf(item, keys), item]));
    return b.every((item) => isEqual(byIdentity.get(identityOf(item, keys)) ?? null, item));
  }
  if (a instanceof MapValue) return b instanceof MapValue && isEqualMap(a, b);
  if (a instanceof Uint8Array) return b instanceof Uint8Array && Buffer.compare(a, b) === 0;
  if (a instanceof Timestamp) return b instanceof Timestamp && a.nanos === b.nanos;
  if (a instanceof Duration) return b instanceof Duration && a.nanos === b.nanos;
  if (a instanceof TypeValue) return b instanceof TypeValue && a.name === b.name;
  if (a instanceof Optional) {
    if (!(b instanceof Optional)) return false;
    return a.value === undefined || b.value === undefined ? a.value === b.value : isEqual(a.value, b.value);
  }
  return a instanceof Opaque && b instanceof Opaque && a.typeName === b.typeName && a.equals(b);
}

function isEqualMap(a: MapValue, b: MapValue): boolean {
  countVisitedValues(1);
  if (a.size !== b.size) return false;
  for (const key of a.keys()) {
    const [value, other] = [a.get(key), b.get(key)];
    if (value === undefined || other === undefined || !isEqual(value, other)) return false;
  }
  return true;
}

/** The number of characters, bytes or elements. Other values have the size 1. */
export function sizeOf(value: Value): number {
  if (typeof value === 'string') return countCodePoints(value);
  if (value instanceof Uint8Array) return value.length;
  if (value instanceof MapValue) return value.size;
  if (value instanceof Optional && value.value !== undefined) return sizeOf(value.value);
  return isList(value) ? value.length : 1;
}

/** Counts code points. */
export function countCodePoints(text: string): number {
  // Surrogate pairs are rare, so this avoids an array of all characters.
  const pairs = text.match(/[\ud800-\udbff][\udc00-\udfff]/g);
  return text.length - (pairs?.length ?? 0);
}

const nanosPerSecond = 1_000_000_000n;
/** Go's durations have 64 bits. */
const durationNanosMax = 2n ** 63n - 1n;

/** Parses Go's notation, such as `1h30m` or `-1.5s`. */
export function parseDuration(text: string): Duration {
  const nanos = parseDurationNanos(text);
  // The parser returns an error message if the text is invalid.
  if (typeof nanos === 'string') throw new EvaluationError(nanos);
  return new Duration(nanos);
}

const durationUnits: readonly (readonly [pattern: RegExp, nanos: bigint])[] = [
  [/^(ns|nano.*)$/, 1n],
  [/^(us|\u00b5s|micro.*)$/, 1_000n],
  [/^(ms|milli.*)$/, 1_000_000n],
  [/^(s|sec.*)$/, nanosPerSecond],
  [/^(m|min.*)$/, 60n * nanosPerSecond],
  [/^(h|hr|hour.*)$/, 3600n * nanosPerSecond],
  [/^(d|day.*)$/, 86_400n * nanosPerSecond],
  [/^(w|wk|week.*)$/, 604_800n * nanosPerSecond],
];

/** Strings with the OpenAPI format `duration` may also be written like `3 days`. */
function parseLongDuration(text: string): Duration {
  const parts = [...text.matchAll(/(?<!\d)(\d+)\s*([A-Za-z\u00b5]+)/g)].map(([, count = '0', unit = '']) => {
    const unitEntry = durationUnits.find(([pattern]) => pattern.test(unit.toLowerCase()));
    return unitEntry === undefined ? undefined : BigInt(count) * unitEntry[1];
  });
  const isLongFormat = parts.length > 0 && /^[\d\sA-Za-z\u00b5]+$/.test(text) && !parts.includes(undefined);
  return isLongFormat ? durationOf(parts.reduce<bigint>((a, b) => a + (b ?? 0n), 0n)) : parseDuration(text);
}

export function durationOf(nanos: bigint): Duration {
  if (nanos > durationNanosMax || nanos < -durationNanosMax - 1n)
    throw new EvaluationError('duration overflow');
  return new Duration(nanos);
}

/** Formats a duration in seconds, as `string(duration)` does. */
export function formatDuration({ nanos }: Duration): string {
  const absoluteNanos = nanos < 0n ? -nanos : nanos;
  const fraction = (absoluteNanos % nanosPerSecond).toString().padStart(9, '0').replace(/0+$/, '');
  return `${nanos < 0n ? '-' : ''}${absoluteNanos / nanosPerSecond}${fraction === '' ? '' : `.${fraction}`}s`;
}

const timestampMin = -62_135_596_800n * nanosPerSecond;
const timestampMax = 253_402_300_800n * nanosPerSecond;

export function timestampOf(nanos: bigint): Timestamp {
  if (nanos < timestampMin || nanos >= timestampMax) throw new EvaluationError('timestamp overflow');
  return new Timestamp(nanos);
}

/** Parses RFC 3339. */
export function parseTimestamp(text: string): Timestamp {
  const parts = /^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:\.(\d+))?([Zz]|[+-]\d\d:\d\d)$/.exec(text);
  const [, date = '', time = '', fraction = '', zone = ''] = parts ?? [];
  const ms = parts === null ? Number.NaN : Date.parse(`${date}T${time}${zone.toUpperCase()}`);
  const isValidDay = new Date(`${date}T00:00:00Z`).getUTCDate() === Number(date.slice(8));
  if (Number.isNaN(ms) || !isValidDay)
    throw new EvaluationError(`parsing time ${JSON.stringify(text)} as "2006-01-02T15:04:05Z07:00"`);
  return timestampOf(BigInt(ms) * 1_000_000n + BigInt(fraction.slice(0, 9).padEnd(9, '0')));
}

export function formatTimestamp({ nanos }: Timestamp): string {
  const fraction = (((nanos % nanosPerSecond) + nanosPerSecond) % nanosPerSecond)
    .toString()
    .padStart(9, '0')
    .replace(/0+$/, '');
  const truncatedMs = (nanos - (((nanos % nanosPerSecond) + nanosPerSecond) % nanosPerSecond)) / 1_000_000n;
  const text = new Date(Number(truncatedMs)).toISOString().replace('.000Z', '');
  return `${text}${fraction === '' ? '' : `.${fraction}`}Z`;
}
