// POSIX regular expressions. They are translated to RE2, whose matching takes linear time.
import { compilePattern } from '@kubelab/api';
import { translateBracket } from './brackets.js';
import { enforceLengthLimit, ProgramError, UnsupportedError } from './errors.js';
import { controlCharacters } from './escapes.js';
import { Scanner } from './scanner.js';

export type Regex = ReturnType<typeof compilePattern>;

export interface RegexSyntax {
  /** Determines which escape sequences are valid. Use `grep` for bash's `=~`. */
  readonly program: 'grep' | 'sed' | 'awk';
  readonly isExtended: boolean;
}

export interface TranslatedRegex {
  /** In the syntax of RE2. */
  readonly source: string;
  readonly groupCount: number;
  /** Whether implementations may disagree about which text a group captures. */
  readonly hasAmbiguousGroups: boolean;
}

const gnuClasses = new Map(Object.entries({ w: '\\w', W: '\\W', s: '[[:space:]]', S: '[^[:space:]]' }));

export const escapeRegex = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Compiles an expression in the syntax of RE2. Throws ProgramError. */
export function compileRe2(source: string, options: { readonly prefersLongest?: boolean } = {}): Regex {
  try {
    return compilePattern(source, options);
  } catch (error) {
    throw error instanceof SyntaxError ? new ProgramError(error.message, 2) : error;
  }
}

/** Compiles a translated expression. Of the matches that start first, POSIX chooses the longest. */
export function compilePosix(source: string, { ignoresCase = false } = {}): Regex {
  return compileRe2(`(?s${ignoresCase ? 'i' : ''})${source}`, { prefersLongest: true });
}

export function translateRegex(text: string, syntax: RegexSyntax): TranslatedRegex {
  return new Translator(text, syntax).translate();
}

/** Like Regex.replace(), but stops as soon as the replacements exceed the maximum text length. */
export function replaceMatches(
  regex: Regex,
  text: string,
  replacement: Parameters<Regex['replace']>[1],
): string {
  let insertedText = '';
  const result = regex.replace(text, (groups, index) => {
    const piece = replacement(groups, index);
    insertedText = enforceLengthLimit(insertedText + piece);
    return piece;
  });
  return enforceLengthLimit(result);
}

class Translator {
  readonly #scanner: Scanner;
  readonly #syntax: RegexSyntax;
  #output = '';
  /** The kind of the last token. `start` is the start of the expression, a group or an alternative. */
  #previousToken: 'start' | 'anchor' | 'character' | 'group' | 'repetition' = 'start';
  #openGroups = 0;
  #groupCount = 0;
  #hasAmbiguousGroups = false;
  #hasAnchorInGroup = false;

  constructor(text: string, syntax: RegexSyntax) {
    this.#scanner = new Scanner(text);
    this.#syntax = syntax;
  }

  translate(): TranslatedRegex {
    const scanner = this.#scanner;
    while (!scanner.isAtEnd) {
      const operator = scanner.take(this.#syntax.isExtended ? /[(){|+?]/y : /\\[(){|+?]/y)?.slice(-1);
      this.#output += operator === undefined ? this.#translateToken() : this.#translateOperator(operator);
    }
    if (this.#openGroups > 0) throw new ProgramError('unmatched ( in a regular expression', 2);
    if (this.#output !== '') this.#requireAlternative();
    return {
      source: this.#output,
      groupCount: this.#groupCount,
      hasAmbiguousGroups: this.#hasAmbiguousGroups,
    };
  }

  #translateOperator(operator: string): string {
    if (operator === '(') {
      this.#openGroups += 1;
      this.#groupCount += 1;
      this.#previousToken = 'start';
    } else if (operator === ')') {
      if (this.#openGroups === 0) throw unsupportedError('an unmatched )');
      this.#requireAlternative();
      this.#openGroups -= 1;
      this.#previousToken = 'group';
    } else if (operator === '|') {
      this.#requireAlternative();
      this.#previousToken = 'start';
    } else {
      return this.#translateRepetition(operator === '{' ? this.#translateInterval() : operator);
    }
    return operator;
  }

  #requireAlternative(): void {
    if (this.#previousToken === 'start') throw unsupportedError('an empty group or alternative');
  }

  #translateInterval(): string {
    const bounds = this.#scanner.take(/(0|[1-9]\d*)(,(0|[1-9]\d*)?)?/y);
    if (bounds === undefined || !this.#scanner.accept(this.#syntax.isExtended ? /\}/y : /\\\}/y)) {
      throw unsupportedError('a { that does not start {N}, {N,} or {N,M}');
    }
    return `{${bounds}}`;
  }

  #translateRepetition(operator: string): string {
    if (this.#previousToken !== 'character' && this.#previousToken !== 'group') {
      throw unsupportedError(`a ${operator} that does not follow a character or a group`);
    }
    if (this.#previousToken === 'group') {
      if (this.#hasAnchorInGroup) throw unsupportedError('repeating a group after an anchor inside a group');
      this.#hasAmbiguousGroups ||= operator !== '?';
    }
    this.#previousToken = 'repetition';
    return operator;
  }

  #translateToken(): string {
    const scanner = this.#scanner;
    const { isExtended } = this.#syntax;
    const character = scanner.next() ?? '';
    const isAtStart = this.#previousToken === 'start';
    if (character === '*' && (isExtended || !(isAtStart || this.#previousToken === 'anchor'))) {
      return this.#translateRepetition('*');
    }
    if (character === '^' || character === '$') {
      const isAtEdge =
        character === '^' ? isAtStart : scanner.lookingAt(isExtended ? /$|[|)]/y : /$|\\[|)]/y);
      if (isAtEdge) return this.#recordAnchor(character);
      if (isExtended) throw unsupportedError(`an unescaped ${character} in the middle`);
    }
    this.#previousToken = 'character';
    if (character === '\\') return this.#translateEscape();
    if (character === '[') return this.#translateBracket();
    return character === '.' ? '.' : escapeRegex(character);
  }

  #recordAnchor(source: string): string {
    this.#previousToken = 'anchor';
    this.#hasAnchorInGroup ||= this.#openGroups > 0;
    return source;
  }

  #translateEscape(): string {
    const { program } = this.#syntax;
    const followsWord = this.#scanner.lookingAt(/(?<=(?<!\\)\w\\)/y);
    const character = this.#scanner.next();
    if (character === undefined) throw unsupportedError('a trailing backslash');
    if (/[1-9]/.test(character)) throw unsupportedError(`the back-reference \\${character}`);
    if (program !== 'grep' && 'nrt'.includes(character)) return `\\${character}`;
    if (program !== 'awk') {
      const gnuClass = gnuClasses.get(character);
      if (gnuClass !== undefined) return gnuClass;
      // RE2 has only \b, which means the same as \< before a word character and as \> after one.
      const startsWord = character === '<' && this.#scanner.lookingAt(/\w(?![*?{]|\\[?{])/y);
      if (character === 'b' || startsWord || (character === '>' && followsWord))
        return this.#recordAnchor('\\b');
    }
    if (/[\dA-Za-z<>`']/.test(character)) throw unsupportedError(`the escape \\${character}`);
    return escapeRegex(character);
  }

  #translateBracket(): string {
    const { program } = this.#syntax;
    if (this.#scanner.lookingAt(/\^?:[^\]]*:\]/y))
      throw unsupportedError('[:class:] outside of a bracket expression');
    const takeEscape = (scanner: Scanner) => {
      if (program === 'grep') return undefined;
      // In sed, a backslash before punctuation is a member of the set.
      const character = scanner.take(program === 'sed' ? /\\[\\acdfnortvx]/y : /\\./sy)?.slice(1);
      if (character === undefined || !/\w/.test(character)) return character;
      if ('nrt'.includes(character)) return controlCharacters.get(character);
      throw unsupportedError(`the escape \\${character}`);
    };
    const source = translateBracket(this.#scanner, { negation: /\^/y, takeEscape });
    if (source === undefined) throw new ProgramError('unmatched [ in a regular expression', 2);
    return source;
  }
}

const unsupportedError = (feature: string) => new UnsupportedError(`${feature} in a regular expression`);
