import { UnsupportedError } from './errors.js';

/** The control characters that C writes as a backslash and a letter. */
export const controlCharacters: ReadonlyMap<string, string> = new Map(
  Object.entries({ a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }),
);

/** bash has three sets of escapes. They differ in the form of octal numbers and in `\"`, `\'` and `\?`. */
const escapeSyntaxes = {
  /** A format of printf, and `$'...'` */
  format: /\\([0-7]{1,3}|x[\da-fA-F]{1,2}|[abcefnrtuvEU\\"'?])/g,
  /** `echo -e` */
  echo: /\\(0[0-7]{0,3}|x[\da-fA-F]{1,2}|[abcefnrtuvEU\\])/g,
  /** An argument for `%b` */
  argument: /\\(0?[0-7]{1,3}|x[\da-fA-F]{1,2}|[abcefnrtuvEU\\])/g,
};

/** Resolves escapes such as `\n` and `\033`. An unknown escape keeps its backslash. */
export function resolveEscapes(text: string, syntax: keyof typeof escapeSyntaxes = 'format'): string {
  return text.replace(escapeSyntaxes[syntax], (sequence, code: string) => {
    if (/^[cuU]/.test(code)) throw new UnsupportedError(`the escape ${sequence}`);
    if (/^\d/.test(code)) return asciiCharacter(Number.parseInt(code, 8));
    if (code.startsWith('x')) return asciiCharacter(Number.parseInt(code.slice(1), 16));
    if (code === 'e' || code === 'E') return '\x1b';
    return controlCharacters.get(code) ?? code;
  });
}

/** Rejects codes above 127, because simulated files and pipes hold strings, not raw bytes. */
export function asciiCharacter(code: number): string {
  if (code > 127) throw new UnsupportedError('character codes above 127');
  return String.fromCharCode(code);
}
