import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { controlCharacters } from '../../system/escapes.js';
import { compilePosix, translateRegex } from '../../system/regex.js';
import { Scanner } from '../../system/scanner.js';
import type { Action, Address, Command, EndAddress, Pattern, Substitution } from './syntax.js';

const depthMax = 32;
/** The commands of GNU sed that the simulated sed does not implement. */
const unsupportedCommand = /[hHgGxbtT:yDPrRwWlzeFQv]/;
/** A bracket expression may contain the delimiter, as in `s/[^/]+//`. */
const bracketExpression = /\[\^?\]?(\[:\w+:\]|[^\]\n])*\]/y;

/**
 * Parses a sed script. Throws ProgramError for a syntax error, and UnsupportedError for valid sed that is not
 * implemented.
 */
export function parseSed(script: string, { isExtended }: { readonly isExtended: boolean }): Command[] {
  if (/^#n(\n|$)/.test(script)) throw new UnsupportedError('#n on the first line; use -n');
  return new Parser(script, isExtended).parseCommands(0);
}

class Parser {
  readonly #scanner: Scanner;
  readonly #isExtended: boolean;

  constructor(script: string, isExtended: boolean) {
    this.#scanner = new Scanner(script);
    this.#isExtended = isExtended;
  }

  /** Reads to the end of the script, or of the current block. */
  parseCommands(depth: number): Command[] {
    if (depth > depthMax) throw new ProgramError(`blocks may be nested at most ${depthMax} deep`);
    const scanner = this.#scanner;
    const commands: Command[] = [];
    for (;;) {
      scanner.accept(/([\s;]|#.*)*/y);
      if (scanner.isAtEnd && depth > 0) throw new ProgramError("unmatched '{'");
      if (scanner.isAtEnd || (depth > 0 && scanner.accept(/\}/y))) return commands;
      commands.push(this.#parseCommand(depth));
    }
  }

  #parseCommand(depth: number): Command {
    const scanner = this.#scanner;
    const startAddress = this.#parseAddress();
    const endAddress =
      startAddress !== undefined && scanner.accept(/[ \t]*,[ \t]*/y) ? this.#parseEndAddress() : undefined;
    if (startAddress?.kind === 'line' && startAddress.number === 0 && endAddress?.kind !== 'match') {
      throw new ProgramError('invalid usage of line address 0');
    }
    const isNegated = scanner.accept(/[ \t]*!/y);
    scanner.accept(/[ \t]*/y);
    const action = this.#parseAction(depth);
    if (action.kind === 'q' && endAddress !== undefined) throw new ProgramError('q accepts only one address');
    if (!scanner.accept(/[ \t]*(?=$|[;\n}#])/y)) throw new ProgramError('extra characters after command');
    return { startAddress, endAddress, isNegated, action };
  }

  #parseAddress(): Address | undefined {
    const scanner = this.#scanner;
    if (scanner.lookingAt(/\d* *~/y)) throw new UnsupportedError('addresses with ~');
    if (scanner.lookingAt(/\\/y)) throw new UnsupportedError('addresses with a custom delimiter, \\%REGEX%');
    if (scanner.lookingAt(/\+/y)) throw new UnsupportedError('+N as the first address');
    if (scanner.accept(/\$/y)) return { kind: 'lastLine' };
    const digits = scanner.take(/\d+/y);
    if (digits !== undefined) return { kind: 'line', number: Number(digits) };
    if (!scanner.accept(/\//y)) return undefined;
    const text = this.#readRegexUntil('/');
    if (scanner.lookingAt(/[ \tI]*M/y)) throw new UnsupportedError('the address flag M');
    return { kind: 'match', pattern: this.#compile(text, scanner.accept(/([ \t]*I)+/y)) };
  }

  #parseEndAddress(): EndAddress {
    const offset = this.#scanner.take(/\+[ \t]*\d*/y);
    if (offset !== undefined) return { kind: 'offset', count: Number(offset.slice(1)) };
    const address = this.#parseAddress();
    if (address === undefined) throw new ProgramError("unexpected ','");
    return address;
  }

  #parseAction(depth: number): Action {
    const letter = this.#scanner.next();
    switch (letter) {
      case undefined:
        throw new ProgramError('missing command');
      case '#':
        throw new UnsupportedError('a comment after an address');
      case '{':
        return { kind: 'block', commands: this.parseCommands(depth + 1) };
      case 's':
        return this.#parseSubstitution();
      case 'a':
      case 'i':
      case 'c':
        return { kind: letter, text: this.#parseText(letter) };
      case 'q':
        if (this.#scanner.lookingAt(/[ \t]*\d/y)) throw new UnsupportedError('q with an exit code');
        return { kind: letter };
      case 'd':
      case 'p':
      case 'n':
      case 'N':
      case '=':
        return { kind: letter };
      default:
        if (unsupportedCommand.test(letter)) throw new UnsupportedError(`the command ${letter}`);
        throw new ProgramError(`unknown command: '${letter}'`);
    }
  }

  /** Reads the text of `a TEXT`, `a\TEXT`, or `a\` with the text on the next line. */
  #parseText(letter: string): string {
    const scanner = this.#scanner;
    scanner.accept(/[ \t]*(\\\n?)?/y);
    if (scanner.lookingAt(/$|\n|(?<=\\)\\/y))
      throw new UnsupportedError(`${letter} without a text, or with \\\\ before it`);
    const text = scanner.take(/(\\.?|[^\\\n])*/sy) ?? '';
    return text.replace(/\\(.?)/gs, (_sequence, character: string) => decodeEscape(character));
  }

  #parseSubstitution(): Substitution {
    const scanner = this.#scanner;
    const delimiter = scanner.next();
    if (delimiter === undefined) throw unterminatedError();
    if (/[\w\\\n[\]&]|[^ -~]/.test(delimiter) && delimiter !== '_') {
      throw new UnsupportedError(`the delimiter ${JSON.stringify(delimiter)} in s`);
    }
    const text = this.#readRegexUntil(delimiter);
    const replacement = this.#readReplacementUntil(delimiter);
    const flags: string[] = scanner.take(/[gpiI\d \t]*/y)?.match(/\d+|\S/g) ?? [];
    const unsupportedFlag = scanner.peek(/[wemM]/y);
    if (unsupportedFlag !== undefined) throw new UnsupportedError(`the flag ${unsupportedFlag} of s`);
    const occurrences = flags.filter((flag) => /\d/.test(flag)).map(Number);
    const isRepeated = (flag: string) => flags.indexOf(flag) !== flags.lastIndexOf(flag);
    if (occurrences.length > 1 || occurrences[0] === 0 || isRepeated('g') || isRepeated('p')) {
      throw new ProgramError(`invalid flags for s: ${flags.join('')}`);
    }
    const pattern = this.#compile(text, flags.includes('i') || flags.includes('I'));
    if (pattern !== undefined) checkReferences(replacement, pattern);
    return {
      kind: 's',
      pattern,
      replacement,
      occurrence: occurrences[0] ?? 1,
      isGlobal: flags.includes('g'),
      printsResult: flags.includes('p'),
    };
  }

  #readRegexUntil(delimiter: string): string {
    const scanner = this.#scanner;
    let text = '';
    for (;;) {
      const token = scanner.take(bracketExpression) ?? scanner.take(/\\.|[^\n]/suy);
      if (token === undefined) throw unterminatedError();
      if (token === delimiter) return text;
      const isEscapedDelimiter = token === `\\${delimiter}`;
      // Versions of sed disagree about whether such an escaped delimiter is a literal or a regex operator.
      if (isEscapedDelimiter && (this.#isExtended ? /[.*^$|+?(){}]/ : /[.*^$]/).test(delimiter)) {
        throw new UnsupportedError(`${token} in a regular expression that is delimited by ${delimiter}`);
      }
      text += isEscapedDelimiter ? delimiter : token;
    }
  }

  #readReplacementUntil(delimiter: string): (string | number)[] {
    const parts: (string | number)[] = [];
    for (;;) {
      const token = this.#scanner.take(/\\.|[^\n]/suy);
      if (token === undefined) throw unterminatedError();
      if (token === delimiter) return parts;
      if (token === '&') parts.push(0);
      else if (/^\\\d/.test(token)) parts.push(Number(token.slice(1)));
      else parts.push(token.startsWith('\\') ? decodeEscape(token.slice(1)) : token);
    }
  }

  #compile(text: string, ignoresCase: boolean): Pattern | undefined {
    if (text === '' && ignoresCase) throw new ProgramError('an empty regular expression cannot have flags');
    if (text === '') return undefined;
    const { source, ...groups } = translateRegex(text, { program: 'sed', isExtended: this.#isExtended });
    return { regex: compilePosix(source, { ignoresCase }), ...groups };
  }
}

function checkReferences(replacement: Substitution['replacement'], pattern: Pattern): void {
  for (const part of replacement) {
    if (typeof part === 'string' || part === 0) continue;
    if (part > pattern.groupCount) throw new ProgramError(`invalid reference \\${part} in the replacement`);
    if (pattern.hasAmbiguousGroups)
      throw new UnsupportedError(`\\${part} for a regular expression that repeats a group`);
  }
}

function decodeEscape(character: string): string {
  if (character === '') throw new UnsupportedError('a trailing backslash');
  if (!/[\dA-Za-z]/.test(character)) return character;
  const control = 'nrt'.includes(character) ? controlCharacters.get(character) : undefined;
  if (control === undefined) throw new UnsupportedError(`the escape \\${character}`);
  return control;
}

const unterminatedError = () => new ProgramError('unterminated regular expression or replacement');
