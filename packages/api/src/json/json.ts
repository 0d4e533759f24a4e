// Helpers that parse JSON request bodies, and compare and copy JSON values.

import { isRecord as isObject } from '@kubelab/world/helpers';
import { decodeText } from '@kubelab/world/user-file';
import type { KubeObject } from '../contract.js';
import { statusErrors } from '../status-errors.js';
import { parseExact } from './exact-json.js';

export type JsonObject = Record<string, unknown>;

export const bodyBytesMax = 3 * 2 ** 20;
/** Maximum nesting of a body and of a patched object. */
export const depthMax = 100;

export { isObject };

export function isKubeObject(value: unknown): value is KubeObject {
  if (!isObject(value) || typeof value.apiVersion !== 'string' || typeof value.kind !== 'string')
    return false;
  return isObject(value.metadata);
}

/** Parses a request body. Throws ApiError 400 if the body is not valid JSON or not UTF-8. */
export function parseJson(bytes: Uint8Array): unknown {
  return parseBodyText(decodeBody(bytes));
}

/** Like parseJson, and also returns the paths of repeated keys. */
export function parseJsonStrictly(bytes: Uint8Array): { value: unknown; duplicates: string[] } {
  return parseTextStrictly(decodeBody(bytes));
}

/** Like parseJsonStrictly, for a body that is already decoded. */
export function parseTextStrictly(text: string): { value: unknown; duplicates: string[] } {
  const value = parseBodyText(text);
  // JSON.parse drops duplicate keys, so with duplicates the parsed value has fewer keys than the text.
  return { value, duplicates: countKeys(value) === countKeysInText(text) ? [] : duplicateFields(text) };
}

function countKeys(value: unknown): number {
  let keyCount = 0;
  if (Array.isArray(value)) for (const item of value) keyCount += countKeys(item);
  else if (isObject(value)) for (const key in value) keyCount += 1 + countKeys(value[key]);
  return keyCount;
}

const colonCode = 0x3a;
const quoteCode = 0x22;
const backslashCode = 0x5c;

/** Counts the colons outside of strings. `text` must be valid JSON. */
function countKeysInText(text: string): number {
  let keyCount = 0;
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    if (code === colonCode) keyCount += 1;
    else if (code === quoteCode) at = endOfString(text, at);
  }
  return keyCount;
}

/** Returns the position of the next quote that is not escaped. */
function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); ; end = text.indexOf('"', end + 1)) {
    let backslashCount = 0;
    while (text.charCodeAt(end - 1 - backslashCount) === backslashCode) backslashCount += 1;
    if (backslashCount % 2 === 0) return end;
  }
}

function decodeBody(bytes: Uint8Array): string {
  return decodeText(bytes, (reason) => statusErrors.badRequest(`error decoding JSON: ${reason}`));
}

function parseBodyText(text: string): unknown {
  const tooDeepError = () =>
    statusErrors.badRequest(`error decoding JSON: nested deeper than ${depthMax} levels`);
  try {
    const value = parseExact(text);
    if (isDeeperThan(value, depthMax)) throw tooDeepError();
    return value;
  } catch (error) {
    // Stack overflow: JSON with long integers is parsed recursively.
    if (error instanceof RangeError) throw tooDeepError();
    if (!(error instanceof SyntaxError)) throw error;
    throw statusErrors.badRequest(`error decoding JSON: ${error.message}`);
  }
}

export function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (levels <= 0) return true;
  if (Array.isArray(value)) for (const item of value) if (isDeeperThan(item, levels - 1)) return true;
  if (isObject(value)) for (const key in value) if (isDeeperThan(value[key], levels - 1)) return true;
  return false;
}

/** Returns the paths of repeated keys, which JSON.parse accepts. `text` must be valid JSON. */
export function duplicateFields(text: string): string[] {
  const paths = new Set<string>();
  for (const { path, isRepeated } of keysInText(text)) if (isRepeated) paths.add(path);
  return [...paths];
}

/** Yields the keys of valid JSON in their order. The text is read only once. */
export function* keysInText(text: string): Generator<{ path: string; depth: number; isRepeated: boolean }> {
  const scopes: {
    readonly seenKeys: Set<string> | undefined;
    readonly path: string;
    index: number;
    key: string;
  }[] = [];
  const stringPattern = /"(?:[^"\\]|\\.)*"/y;
  const colonPattern = /\s*:/y;
  for (let at = 0; at < text.length; at += 1) {
    const scope = scopes.at(-1);
    const childPath = () =>
      scope === undefined
        ? ''
        : scope.seenKeys === undefined
          ? `${scope.path}[${scope.index}]`
          : joinPath(scope.path, scope.key);
    switch (text[at]) {
      case '{':
        scopes.push({ seenKeys: new Set(), path: childPath(), index: 0, key: '' });
        break;
      case '[':
        scopes.push({ seenKeys: undefined, path: childPath(), index: 0, key: '' });
        break;
      case '}':
      case ']':
        scopes.pop();
        break;
      case ',':
        if (scope !== undefined) scope.index += 1;
        break;
      case '"': {
        stringPattern.lastIndex = at;
        const stringLiteral = stringPattern.exec(text)?.[0] ?? '""';
        at += stringLiteral.length - 1;
        colonPattern.lastIndex = at + 1;
        if (scope?.seenKeys === undefined || !colonPattern.test(text)) break;
        const key: unknown = JSON.parse(stringLiteral);
        scope.key = String(key);
        yield { path: childPath(), depth: scopes.length, isRepeated: scope.seenKeys.has(scope.key) };
        scope.seenKeys.add(scope.key);
        break;
      }
      default:
    }
  }
}

function joinPath(path: string, key: string): string {
  return path === '' ? key : `${path}.${key}`;
}

/** Compares JSON values regardless of the order of keys. Absent and undefined fields are equal. */
export function deepEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false;
    for (let at = 0; at < a.length; at += 1) if (!deepEqual(a[at], b[at])) return false;
    return true;
  }
  if (!isObject(a) || !isObject(b)) return false;
  for (const key in a) if (!deepEqual(a[key], b[key])) return false;
  for (const key in b) if (b[key] !== undefined && !Object.hasOwn(a, key)) return false;
  return true;
}

/**
 * Returns a canonical string: equal values get the same string, regardless of field order. Callers use it as
 * a Set or Map key to find duplicates in linear time.
 */
export function canonicalKey(value: unknown): string {
  const sortingReplacer = (_name: string, fieldValue: unknown) => {
    if (typeof fieldValue === 'bigint') return `${fieldValue}n`;
    if (!isObject(fieldValue)) return fieldValue;
    return Object.fromEntries(Object.entries(fieldValue).sort(([a], [b]) => (a < b ? -1 : 1)));
  };
  return JSON.stringify(value, sortingReplacer) ?? 'undefined';
}

/** Copies a JSON value. Spreading each object would take three times as long. */
export function deepClone<T>(value: T): T;
export function deepClone(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(deepClone);
  if (!isObject(value)) return value;
  const copy: JsonObject = {};
  for (const key in value) {
    const item = value[key];
    setField(copy, key, typeof item === 'object' ? deepClone(item) : item);
  }
  return copy;
}

/**
 * Sets a field whose name a client has chosen. A plain assignment to `__proto__` would change the object's
 * prototype.
 */
export function setField(object: JsonObject, name: string, value: unknown): void {
  if (name !== '__proto__') object[name] = value;
  else Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true });
}

/** Reads a field whose name a client has chosen. Ignores inherited properties, such as `constructor`. */
export function getField<T>(object: Readonly<Record<string, T>> | undefined, name: string): T | undefined {
  const value = object?.[name];
  // Fast path for labels: a string is never an inherited property, so it needs no further check.
  if (object === undefined || value === undefined || typeof value === 'string') return value;
  return Object.hasOwn(object, name) ? value : undefined;
}

/**
 * Returns a copy without the fields whose value is null, which `kubectl apply` also drops when it creates an
 * object.
 */
export function withoutNullFields<T>(value: T): T;
export function withoutNullFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNullFields);
  if (!isObject(value)) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(fields.map(([key, field]) => [key, withoutNullFields(field)]));
}
