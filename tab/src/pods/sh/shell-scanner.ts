import { ProgramError, UnsupportedError } from '../system/errors.js';
import { Scanner } from '../system/scanner.js';

const depthMax = 32;

/** A syntax error that further lines could resolve. */
export class IncompleteInputError extends ProgramError {}

/** A pattern, and the name of the unsupported syntax that it matches. */
export type UnsupportedSyntax = readonly [pattern: RegExp, feature: string];

/** The text of a shell script, with the position and nesting depth of its parser. */
export class Source extends Scanner {
  #depth: number;

  constructor(text: string, depth = 0) {
    super(text);
    this.#depth = depth;
  }

  /** Returns a scanner for a text that is parsed separately, such as a here-document. */
  nestedScanner(text: string): Source {
    return this.parseNested(() => new Source(text, this.#depth));
  }

  parseNested<T>(parse: () => T): T {
    this.#depth += 1;
    if (this.#depth > depthMax) throw new ProgramError(`commands may be nested at most ${depthMax} deep`, 2);
    const parsed = parse();
    this.#depth -= 1;
    return parsed;
  }

  /** Also skips a comment. */
  skipBlanks(): void {
    this.accept(/([ \t\r]|\\\n)*(#[^\n]*)?/y);
  }

  takeToken(pattern: RegExp): string | undefined {
    this.skipBlanks();
    return this.take(pattern);
  }

  acceptToken(pattern: RegExp): boolean {
    return this.takeToken(pattern) !== undefined;
  }

  expect(text: string): void {
    if (!this.text.startsWith(text, this.position)) throw this.syntaxError(text);
    this.position += text.length;
  }

  rejectUnsupported(patterns: readonly UnsupportedSyntax[]): void {
    const match = patterns.find(([pattern]) => this.lookingAt(pattern));
    if (match !== undefined) throw new UnsupportedError(match[1]);
  }

  syntaxError(expected?: string): ProgramError {
    const token = this.peek(/\w{1,20}|./sy);
    const hint = expected === undefined ? '' : ` (expecting ${expected})`;
    if (token === undefined)
      return new IncompleteInputError(`syntax error: unexpected end of file${hint}`, 2);
    return new ProgramError(`syntax error: unexpected ${JSON.stringify(token)}${hint}`, 2);
  }
}
