// Generates random input files, regular expressions and printf formats for the scripts of
// shell-subset.test.ts. A choice is repeated to make it more likely.
import type { Chooser } from './chooser.js';

const inputCount = 6;

/**
 * Returns file contents by name. No generated word starts with a slash, so a script that uses a word as a
 * file name stays in the test folder.
 */
export function randomInputFiles(choose: Chooser): Record<string, string> {
  const word = () =>
    choose.oneWordOf('a b ab abc aab ba Abc c cab 0 1 2 10 1.1 1.10 -3 07 1e2 2.5 10m a.b a,b a:b:c a::1 x*');
  const line = () =>
    choose.maybe(' ') + choose.repeat(0, 4, word, choose.oneOf(' ', ' ', '  ', '\t', ':', ','));
  // The first file can be empty, and every third file has no final newline.
  const inputs = Array.from({ length: inputCount }, (_, index) => [
    `in${index}`,
    choose.repeat(index === 0 ? 0 : 2, 7, line, '\n') + (index % 3 === 0 ? '' : '\n'),
  ]);
  return {
    ...Object.fromEntries(inputs),
    'a.txt': 'a\n',
    'ab.txt': '',
    'b=c': 'b\n',
    '.hidden': '',
    out: '',
  };
}

export const randomInputName = (choose: Chooser): string => `in${choose.integer(0, inputCount - 1)}`;

export type RegexDialect = 'basic' | 'extended' | 'awk';

/** With `repeatsGroups: false`, the groups can be used in a replacement. */
export function randomRegex(choose: Chooser, dialect: RegexDialect, { repeatsGroups = true } = {}): string {
  const escapeOperator = (text: string) => (dialect === 'basic' ? text.replace(/[(){}|+?]/g, '\\$&') : text);
  // Before 2023, mawk had no intervals.
  const repetition = () =>
    escapeOperator(choose.oneWordOf(dialect === 'awk' ? '* + ?' : '* * + ? {2} {1,} {0,2}'));
  const character = () =>
    choose.oneOf(
      () => choose.oneWordOf('a a b b c 1 0 : , .'),
      () =>
        choose.oneWordOf(
          String.raw`. \. \* \t [ab] [^a] [a-c] [0-9] [^,:] []a] [a-] [[:alpha:]] [[:space:]] [^[:digit:]b]`,
        ),
      () =>
        dialect === 'awk'
          ? choose.oneOf(' ', '[ \\t]', '\\/')
          : choose.oneWordOf(String.raw`\w \s \S \W a b`),
    );
  const sequence = () => choose.repeat(1, 2, () => character() + choose.maybe(repetition()));
  const group = () =>
    escapeOperator('(') +
    choose.repeat(1, 2, sequence, escapeOperator('|')) +
    escapeOperator(')') +
    (repeatsGroups ? choose.maybe(repetition()) : '');
  const branch = () =>
    choose.oneOf('^', '', '', '') +
    choose.repeat(1, 2, () => choose.oneOf(sequence, sequence, group)) +
    choose.oneOf('$', '', '', '');
  return choose.oneOf(branch, branch, () => branch() + escapeOperator('|') + branch());
}

/** Returns a random printf conversion, such as `%-5d`, that ends with one of `letters`. */
export function randomConversion(choose: Chooser, letters: string): string {
  const letter = choose.oneOf(...letters);
  const flags = 'sbc'.includes(letter)
    ? choose.maybe('-')
    : choose.repeat(0, 2, () => choose.oneOf(...'-+ 0'));
  const precision = letter === 'c' ? '' : choose.maybe(`.${choose.integer(0, 7)}`);
  return `%${flags}${choose.oneOf('', String(choose.integer(1, 12)))}${precision}${letter}`;
}

export function randomDecimal(choose: Chooser): string {
  const digits = () => String(choose.integer(0, 10 ** choose.integer(1, 6)));
  return choose.oneOf(
    digits,
    () => `${digits()}.${digits()}`,
    () => choose.oneWordOf('0.5 1.5 2.5 0.125 2.675 99999.95 999999.5 1e-5 0.0001 1.25e3'),
  );
}
