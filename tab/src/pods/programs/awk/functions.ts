// The binary operators and built-in functions of awk that need no interpreter state. The empty operator is
// concatenation.
import { enforceLengthLimit, UnsupportedError } from '../../system/errors.js';
import { asciiCharacter } from '../../system/escapes.js';
import { applyFormat } from '../../system/format.js';
import { type Regex, replaceMatches } from '../../system/regex.js';
import type { FunctionName } from './syntax.js';
import { compare, requireFinite, toNumber, toText, type Value } from './values.js';

const binaryOperators = new Map(
  Object.entries<(left: Value, right: Value) => string | number | boolean>({
    '': (left, right) => enforceLengthLimit(toText(left) + toText(right)),
    '+': (left, right) => toNumber(left) + toNumber(right),
    '-': (left, right) => toNumber(left) - toNumber(right),
    '*': (left, right) => toNumber(left) * toNumber(right),
    '/': (left, right) => toNumber(left) / toNumber(right),
    '%': (left, right) => toNumber(left) % toNumber(right),
    '^': (left, right) => toNumber(left) ** toNumber(right),
    '==': (left, right) => compare(left, right) === 0,
    '!=': (left, right) => compare(left, right) !== 0,
    '<': (left, right) => compare(left, right) < 0,
    '<=': (left, right) => compare(left, right) <= 0,
    '>': (left, right) => compare(left, right) > 0,
    '>=': (left, right) => compare(left, right) >= 0,
  }),
);

export function applyOperator(operator: string, left: Value, right: Value): Value {
  const operation = binaryOperators.get(operator);
  if (operation === undefined) throw new Error(`expected a binary operator, got ${operator}`);
  const result = operation(left, right);
  return typeof result === 'string' ? result : requireFinite(Number(result));
}

export function applyFunction(
  name: Exclude<FunctionName, 'split' | 'sub' | 'gsub'>,
  args: readonly Value[],
): Value {
  const [first, second] = args;
  switch (name) {
    case 'length':
      return [...toText(first)].length;
    case 'int':
      return Math.trunc(toNumber(first));
    case 'sqrt':
      return requireFinite(Math.sqrt(toNumber(first)));
    case 'tolower':
      return toText(first).toLowerCase();
    case 'toupper':
      return toText(first).toUpperCase();
    case 'index':
      return index(toText(first), toText(second));
    case 'substr':
      return substring(toText(first), args.slice(1).map(toNumber));
    case 'sprintf':
      return sprintf(toText(first), args.slice(1));
  }
}

function index(text: string, part: string): number {
  if (part === '') throw new UnsupportedError('index() of an empty string');
  const position = text.indexOf(part);
  return position < 0 ? 0 : [...text.slice(0, position)].length + 1;
}

/**
 * Implements substr(). Rejects fractions, and a length with a start below 1, because awk implementations
 * differ in these cases.
 */
function substring(text: string, bounds: readonly number[]): string {
  const [start = 1, length] = bounds;
  if (!bounds.every(Number.isInteger)) throw new UnsupportedError('substr() with a fraction');
  if (start < 1 && length !== undefined) throw new UnsupportedError('substr() with a start below 1');
  const rest = [...text].slice(Math.max(start, 1) - 1);
  return rest.slice(0, Math.max(0, length ?? rest.length)).join('');
}

function sprintf(format: string, values: Value[]): string {
  const nextArgument = (): Value => {
    if (values.length === 0) throw new UnsupportedError('a format with more conversions than arguments');
    return values.shift();
  };
  return applyFormat(format, {
    convertLiteral: (text) => text,
    nextFloat: () => toNumber(nextArgument()),
    nextText: (letter) => {
      if (letter === 'b') throw new UnsupportedError('the conversion %b');
      const value = nextArgument();
      if (letter === 's') return toText(value);
      const text = typeof value === 'string' ? value : asciiCharacter(Math.max(0, toNumber(value)));
      if (text === '' || text === '\0')
        throw new UnsupportedError('%c for an empty string or a code below 1');
      return text;
    },
    nextInteger: (letter) => {
      const number = toNumber(nextArgument());
      const isValid = Number.isSafeInteger(Math.trunc(number)) && (number >= 0 || 'di'.includes(letter));
      if (!isValid) throw new UnsupportedError(`${number} for %${letter}`);
      return BigInt(Math.trunc(number));
    },
  });
}

interface Substitution {
  readonly regex: Regex;
  /** `&` stands for the match, and `\&` for an ampersand. */
  readonly replacement: string;
  readonly isGlobal: boolean;
}

/** Implements sub() and gsub(). */
export function substitute(
  text: string,
  { regex, replacement, isGlobal }: Substitution,
): { text: string; count: number } {
  if (replacement.includes('\\\\'))
    throw new UnsupportedError('two backslashes in the replacement of sub() or gsub()');
  const [leadingPart = '', ...partsAfterAmpersand] = replacement
    .split(/(?<!\\)&/)
    .map((part) => part.replaceAll('\\&', '&'));
  let count = 0;
  const result = replaceMatches(regex, text, ([match = ''], position) => {
    if (position > 0 && !isGlobal) return match;
    count += 1;
    return partsAfterAmpersand.reduce(
      (output, part) => enforceLengthLimit(output + match + part),
      leadingPart,
    );
  });
  return { text: result, count };
}
