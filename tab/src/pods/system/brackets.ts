import { UnsupportedError } from './errors.js';
import type { Scanner } from './scanner.js';

const characterClass = /^\[:(alnum|alpha|blank|cntrl|digit|graph|lower|print|punct|space|upper|xdigit):\]$/;

export interface BracketSyntax {
  /** Matches the character that negates the set. */
  readonly negation: RegExp;
  /** Consumes an escape sequence and returns its character. Returns undefined if there is none. */
  readonly takeEscape: (scanner: Scanner) => string | undefined;
}

/**
 * Translates a bracket expression such as `[^a-z[:digit:]]` to RE2. The scanner is after the `[`. Returns
 * undefined, and consumes nothing, if the `]` is missing.
 */
export function translateBracket(scanner: Scanner, syntax: BracketSyntax): string | undefined {
  const start = scanner.position;
  const negation = scanner.accept(syntax.negation) ? '^' : '';
  let members = '';
  while (!scanner.isAtEnd) {
    if (members !== '' && scanner.accept(/\]/y)) return `[${negation}${members}]`;
    members += translateMember(scanner, syntax);
  }
  scanner.position = start;
  return undefined;
}

function translateMember(scanner: Scanner, { takeEscape }: BracketSyntax): string {
  const takeCodePoint = () => (takeEscape(scanner) ?? scanner.next())?.codePointAt(0) ?? 0;
  const rangeDash = /-(?=[^\]])/y;
  const className = scanner.take(/\[[:.=](\w*[:.=]\])?/y);
  if (className !== undefined) {
    if (characterClass.test(className) && !scanner.lookingAt(rangeDash)) return className;
    throw new UnsupportedError(`${className} in a bracket expression`);
  }
  const rangeStart = takeCodePoint();
  if (!scanner.accept(rangeDash)) return hexEscape(rangeStart);
  const endsWithClass = scanner.lookingAt(/\[[:.=]/y);
  const rangeEnd = takeCodePoint();
  if (rangeEnd < rangeStart || endsWithClass || scanner.lookingAt(rangeDash)) {
    throw new UnsupportedError('a reversed or chained range in a bracket expression');
  }
  return `${hexEscape(rangeStart)}-${hexEscape(rangeEnd)}`;
}

const hexEscape = (codePoint: number): string => `\\x{${codePoint.toString(16)}}`;
