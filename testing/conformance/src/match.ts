import { propertiesOf } from '@kubelab/world/helpers';

/** Stands for a field that must be missing. */
export const absent = Symbol('absent');

/**
 * Compares a value with a pattern and returns the first difference, or undefined. An object pattern checks
 * only the fields that it lists, an array must match item by item, a regular expression is tested against a
 * string, and a function is used as a predicate.
 *
 * @example findMismatch({ a: 1, b: [2] }, { b: [3] }) // 'b.0 is 2, not 3'
 */
export function findMismatch(value: unknown, pattern: unknown, path = ''): string | undefined {
  const subject = path === '' ? 'the answer' : path;
  if (pattern === absent)
    return value === undefined || value === null ? undefined : `${subject} is there: ${formatValue(value)}`;
  if (typeof pattern === 'function')
    return pattern(value) === true
      ? undefined
      : `${subject} is ${formatValue(value)}, which the check rejects`;
  if (pattern instanceof RegExp)
    return typeof value === 'string' && pattern.test(value)
      ? undefined
      : `${subject} is ${formatValue(value)}, not like ${pattern}`;
  if (typeof pattern !== 'object' || pattern === null)
    return value === pattern ? undefined : `${subject} is ${formatValue(value)}, not ${formatValue(pattern)}`;
  if (typeof value !== 'object' || value === null)
    return `${subject} is ${formatValue(value)}, not ${formatValue(pattern)}`;
  if (Array.isArray(pattern) && (!Array.isArray(value) || value.length !== pattern.length))
    return `${subject} is ${formatValue(value)}, not ${formatValue(pattern)}`;
  for (const [key, subpattern] of Object.entries(pattern)) {
    const mismatch = findMismatch(propertiesOf(value)[key], subpattern, path === '' ? key : `${path}.${key}`);
    if (mismatch !== undefined) return mismatch;
  }
  return undefined;
}

/** Throws with the first difference between `value` and `pattern`. */
export function expect(value: unknown, pattern: unknown, label = ''): void {
  const mismatch = findMismatch(value, pattern);
  if (mismatch !== undefined) throw new Error(label === '' ? mismatch : `${label}: ${mismatch}`);
}

/** Matches a list that has an item like `pattern`. */
export function including(pattern: unknown): (value: unknown) => boolean {
  return (value) => Array.isArray(value) && value.some((item) => findMismatch(item, pattern) === undefined);
}

/** Returns the value at a dotted path, for example `spec.containers.0.image`. */
export function fieldAt(value: unknown, path: string): unknown {
  return path.split('.').reduce((inner, key) => propertiesOf(inner)[key], value);
}

export function formatValue(value: unknown): string {
  const text = value === undefined ? 'missing' : (JSON.stringify(value) ?? String(value));
  return text.length > 160 ? `${text.slice(0, 160)}...` : text;
}

/**
 * Matches an address record in the output of nslookup. The `Name:` line is required, because nslookup also
 * prints an `Address:` line for the DNS server, even if the query fails.
 */
export const nslookupAddressPattern = /^Name:.*\nAddress/m;
