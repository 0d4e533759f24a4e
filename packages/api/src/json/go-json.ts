/** Prints JSON values as Go programs do. */
import { isObject, type JsonObject, setField } from './json.js';

/** Like `json.Marshal`: keys are sorted, and `<`, `>` and `&` are escaped. */
export function goJson(value: unknown, indent = ''): string {
  const serialize = (item: unknown, margin: string): string => {
    const innerMargin = margin + indent;
    const joinMembers = (parts: string[]) =>
      parts.length === 0 ? '' : innerMargin + parts.join(`,${innerMargin}`) + margin;
    if (Array.isArray(item)) return `[${joinMembers(item.map((part) => serialize(part, innerMargin)))}]`;
    if (!isObject(item)) return typeof item === 'bigint' ? String(item) : JSON.stringify(item ?? null);
    const keys = Object.keys(item).filter((key) => item[key] !== undefined);
    const formatEntry = (key: string) =>
      `${JSON.stringify(key)}:${indent && ' '}${serialize(item[key], innerMargin)}`;
    return `{${joinMembers(keys.sort().map(formatEntry))}}`;
  };
  return escapeLikeGo(serialize(value, indent && '\n'));
}

/** Escapes the characters of a JSON text that Go escapes and JSON.stringify does not. */
export function escapeLikeGo(json: string): string {
  return json.replace(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Returns a copy with sorted keys, except that JavaScript always puts integer keys first. */
export function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (!isObject(value)) return value;
  const copy: JsonObject = {};
  for (const key of Object.keys(value).sort()) setField(copy, key, withSortedKeys(value[key]));
  return copy;
}

/** Like `fmt.Sprint`, which gives very large and very small fractions an exponent: `1e-05`. */
export function formatGoNumber(value: number): string {
  const magnitude = Math.abs(value);
  if (Number.isSafeInteger(value) || (magnitude >= 1e-4 && magnitude < 1e6)) return String(value);
  return value.toExponential().replace(/(?<=e[-+])\d$/, '0$&');
}
