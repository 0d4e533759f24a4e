import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { Scanner } from '../../system/scanner.js';
import { isFunctionName } from './syntax.js';

const depthMax = 64;
const keywords = /^(BEGIN|END|if|else|while|for|in|break|continue|next|exit|delete|printf?)$/;
/** The names that POSIX awk, mawk or gawk define, but that the simulated awk does not implement. */
const unsupportedNames: readonly (readonly [names: RegExp, kind: string])[] = [
  [/^(function|func|return|getline|do|nextfile|switch|BEGINFILE|ENDFILE)$/, 'keyword'],
  [/^(match|system|close|fflush|s?rand|sin|cos|atan2|exp|log|gensub|strftime|systime|mktime)$/, 'function'],
  [/^(RS|RT|RSTART|RLENGTH|CONVFMT|OFMT|ENVIRON|ARG[CV]|IGNORECASE|FPAT|FIELDWIDTHS|PROCINFO)$/, 'variable'],
];

/** Throws UnsupportedError if the name is an awk built-in that this interpreter lacks. */
export function requireSupportedName(name: string): void {
  const unsupportedEntry = unsupportedNames.find(([names]) => names.test(name));
  if (unsupportedEntry !== undefined) throw new UnsupportedError(`the ${unsupportedEntry[1]} ${name}`);
}

/** The text of an awk program, with the position and nesting depth of its parser. */
export class Source extends Scanner {
  #depth = 0;

  /** Skips blanks and a comment, then consumes and returns the next token if it matches. */
  takeToken(pattern: RegExp): string | undefined {
    this.accept(/([ \t\r]|\\\n)*(#.*)?/y);
    return this.take(pattern);
  }

  /** Consumes the next token if it matches, and returns whether it did. */
  acceptToken(pattern: RegExp): boolean {
    return this.takeToken(pattern) !== undefined;
  }

  expect(pattern: RegExp): string {
    const token = this.takeToken(pattern);
    if (token === undefined) throw this.syntaxError();
    return token;
  }

  skipNewlines(): void {
    this.accept(/(\s|\\\n|#.*)*/y);
  }

  /** Reads the name of a variable or an array. */
  readName(): string {
    const name = this.expect(/[A-Za-z_]\w*/y);
    requireSupportedName(name);
    if (!keywords.test(name) && !isFunctionName(name)) return name;
    this.position -= name.length;
    throw this.syntaxError();
  }

  parseNested<T>(parse: () => T): T {
    this.#depth += 1;
    if (this.#depth > depthMax) throw new ProgramError(`a program may be nested at most ${depthMax} deep`, 2);
    const parsed = parse();
    this.#depth -= 1;
    return parsed;
  }

  syntaxError(): ProgramError {
    if (this.lookingAt(/\|(?!\|)/y)) return new UnsupportedError('pipes');
    const rest = this.peek(/.{1,20}/y);
    return new ProgramError(
      `invalid or unsupported syntax at ${rest ? `'${rest}'` : 'the end of the line'}`,
      2,
    );
  }
}
