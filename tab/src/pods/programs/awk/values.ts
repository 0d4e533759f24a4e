// awk's types and the conversions between them.
import { generalNotation } from '../../system/decimals.js';
import { UnsupportedError } from '../../system/errors.js';
import { asciiCharacter, controlCharacters } from '../../system/escapes.js';
import { compilePosix, type Regex, translateRegex } from '../../system/regex.js';

/** Text from the input that looks like a number. It compares as a number, but prints as it was read. */
interface NumericString {
  readonly text: string;
  readonly number: number;
}

/** Undefined is a variable without a value, which equals both 0 and "". */
export type Value = string | number | NumericString | undefined;

const numberPrefix = /^[ \t\n]*[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?/i;

/** Returns the value of a field, of an element from split(), or of `-v`. */
export function parseInputValue(text: string): Value {
  const prefix = numberPrefix.exec(text)?.[0];
  const isNumeric = prefix !== undefined && /^[ \t]*$/.test(text.slice(prefix.length));
  // Text such as the hash 12e4567 would parse as Infinity, so it stays a string.
  return isNumeric && Number.isFinite(Number(prefix)) ? { text, number: Number(prefix) } : text;
}

export function toNumber(value: Value): number {
  if (typeof value === 'object') return value.number;
  if (typeof value !== 'string') return value ?? 0;
  if (/^\s*[-+]?0x[\da-f]/i.test(value)) throw new UnsupportedError(`the hexadecimal number ${value}`);
  return requireFinite(Number(numberPrefix.exec(value)?.[0] ?? 0));
}

export function toText(value: Value): string {
  if (typeof value === 'object') return value.text;
  if (typeof value !== 'number') return value ?? '';
  if (Number.isSafeInteger(value)) return String(value);
  if (Number.isInteger(value)) throw new UnsupportedError('printing integers above 2^53');
  return (value < 0 ? '-' : '') + generalNotation(Math.abs(value), 6);
}

export function isTrue(value: Value): boolean {
  return typeof value === 'string' ? value !== '' : toNumber(value) !== 0;
}

/** Returns a negative number, 0 or a positive number. Values compare as numbers unless one is a string. */
export function compare(left: Value, right: Value): number {
  if (typeof left !== 'string' && typeof right !== 'string') return toNumber(left) - toNumber(right);
  if (toText(left) === toText(right)) return 0;
  return toText(left) < toText(right) ? -1 : 1;
}

/**
 * Rejects Infinity and NaN, because awk implementations handle them differently: some print `inf`, and others
 * exit.
 */
export function requireFinite(value: number): number {
  if (!Number.isFinite(value))
    throw new UnsupportedError('division by zero, and other infinite or undefined results');
  return value;
}

export function unescapeString(text: string): string {
  return text.replace(/\\([0-7]{1,3}|.?)/gs, (sequence, code: string) => {
    if (/^[0-7]/.test(code)) return asciiCharacter(Number.parseInt(code, 8));
    const character = code === '"' || code === '\\' ? code : controlCharacters.get(code);
    if (character === undefined) throw new UnsupportedError(`the escape ${sequence} in a string`);
    return character;
  });
}

export function compileRegex(text: string): Regex {
  return compilePosix(translateRegex(text, { program: 'awk', isExtended: true }).source);
}

/** Splits at runs of blanks for " ", at a single character, or else at a regular expression. */
export function splitText(text: string, separator: string, { isRegex = false } = {}): string[] {
  if (separator === '') throw new UnsupportedError('an empty field separator');
  if (text === '') return [];
  if (separator.length === 1 && !isRegex)
    return separator === ' ' ? (text.match(/[^ \t\n]+/g) ?? []) : text.split(separator);
  const regex = compileRegex(separator);
  if (regex.test('')) throw new UnsupportedError('a field separator that matches empty text');
  if (text.includes('\0')) throw new UnsupportedError('splitting text that contains a null character');
  return regex.replace(text, () => '\0').split('\0');
}
