// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the messages quote shell syntax
import { UnsupportedError } from '../system/errors.js';
import { resolveEscapes } from '../system/escapes.js';
import { IncompleteInputError, type Source, type UnsupportedSyntax } from './shell-scanner.js';
import {
  type Command,
  joinTexts,
  type Modifier,
  quotedText,
  unquotedText,
  type Word,
  type WordPart,
} from './syntax.js';

export const endOfWord = /$|[ \t\r\n;&|()]|[<>](?!\()/y;

const unsupportedInWords: readonly UnsupportedSyntax[] = [
  [/>\(/y, 'process substitution with >(...)'],
  [/\\$/y, 'a backslash at the end of a script'],
  [/\$"/y, 'translated strings, $"..."'],
];
const unsupportedExpansions: readonly UnsupportedSyntax[] = [
  [/\$\[/y, 'arithmetic with $[...]'],
  [/\$\\\n/y, 'a line continuation after $'],
  [/\$\{[#!]?\w+\[/y, 'arrays'],
  [/\$\{![^}]/y, 'indirect expansion, ${!NAME}'],
  [/\$\{\w+[,^~]/y, 'case conversion, ${NAME^} and ${NAME,}'],
  [/\$\{\w+@/y, 'transformations, ${NAME@OPERATOR}'],
  [/\$\{(#[^}\w]|[@*?$!-][^}])/y, 'operators on special parameters such as $@'],
];

/** Parses the commands inside a word. */
export interface CommandParsers {
  /** Parses commands up to and including the closing parenthesis. */
  readonly parseSubstitution: () => Command;
  readonly parseScript: (scanner: Source) => Command;
  readonly parseHereDocument: (scanner: Source) => Word;
}

/** Parses the words of a shell script, including their quotes and expansions. */
export class WordParser {
  readonly #scanner: Source;
  readonly #commandParsers: CommandParsers;

  constructor(scanner: Source, commandParsers: CommandParsers) {
    this.#scanner = scanner;
    this.#commandParsers = commandParsers;
  }

  parseWord(): Word {
    this.#scanner.skipBlanks();
    const word = this.parseUntil(endOfWord);
    if (word.length === 0) throw this.#scanner.syntaxError();
    return word;
  }

  /** Reads up to the first match of `end` that is outside of quotes and expansions. */
  parseUntil(end: RegExp): Word {
    const parts: WordPart[][] = [];
    while (!this.#scanner.isAtEnd && !this.#scanner.lookingAt(end)) parts.push(this.#parseUnquotedParts());
    return joinTexts(parts.flat());
  }

  /** Reads the rest of the source like a here-document, in which quotes have no meaning. */
  parseHereDocument(): Word {
    return this.#parseQuotedParts(/$/y, /\\[$`\\\n]/y);
  }

  /** Reads up to and including the `))` that closes an arithmetic expression, and returns its text. */
  readArithmeticText(): string {
    const scanner = this.#scanner;
    const start = scanner.position;
    for (let openParentheses = 2; openParentheses > 1; ) {
      const piece = scanner.take(/[^()]*[()]/y);
      if (piece === undefined)
        throw new IncompleteInputError('syntax error: unexpected end of file (expecting "))")', 2);
      openParentheses += piece.endsWith('(') ? 1 : -1;
    }
    if (!scanner.accept(/\)/y))
      throw new UnsupportedError('a subshell directly after "("; separate them with a space');
    return scanner.text.slice(start, scanner.position - 2);
  }

  parseArithmetic(text: string): Word {
    return this.#commandParsers.parseHereDocument(this.#scanner.nestedScanner(text));
  }

  #parseUnquotedParts(): WordPart[] {
    const scanner = this.#scanner;
    scanner.rejectUnsupported(unsupportedInWords);
    if (scanner.accept(/\$'/y)) {
      const text = resolveEscapes(this.#readQuotedText(/(\\.|[^'\\])*'/sy));
      if (text.includes('\0')) throw new UnsupportedError("a null character in $'...'");
      return [quotedText(text)];
    }
    if (scanner.accept(/<\(/y))
      return [{ kind: 'outputFile', isQuoted: true, command: this.#parseSubstitution() }];
    if (scanner.accept(/"/y)) return this.#parseDoubleQuoted();
    if (scanner.accept(/'/y)) return [quotedText(this.#readQuotedText(/[^']*'/y))];
    if (scanner.accept(/\\\n/y)) return [];
    const escapedText = scanner.take(/\\./suy);
    if (escapedText !== undefined) return [quotedText(escapedText.slice(1))];
    return [this.#parseExpansion(false) ?? unquotedText(scanner.take(/\w+|./suy) ?? '')];
  }

  #parseDoubleQuoted(): WordPart[] {
    const parts = this.#parseQuotedParts(/"/y, /\\[$`\\\n"]/y);
    this.#scanner.expect('"');
    // Quotes make a field even if they are empty, except for "$@" without arguments.
    const hasArguments = parts.some((part) => part.kind === 'variable' && part.name === '@');
    return hasArguments ? parts : [quotedText(''), ...parts];
  }

  #parseQuotedParts(end: RegExp, escapes: RegExp): WordPart[] {
    const scanner = this.#scanner;
    const parts: WordPart[] = [];
    while (!scanner.isAtEnd && !scanner.lookingAt(end)) {
      const escapedText = scanner.take(escapes)?.slice(1);
      if (escapedText === undefined)
        parts.push(this.#parseExpansion(true) ?? quotedText(scanner.take(/.[^"':}`$\\]*/sy) ?? ''));
      else if (escapedText !== '\n') parts.push(quotedText(escapedText));
    }
    return parts;
  }

  #parseExpansion(isQuoted: boolean): WordPart | undefined {
    const scanner = this.#scanner;
    if (!scanner.lookingAt(/[`$]/y)) return undefined;
    scanner.rejectUnsupported(unsupportedExpansions);
    const openingToken = scanner.take(/`|\$(\(\(?|\{|[A-Za-z_]\w*|[\d?#@*$!-])/y);
    switch (openingToken) {
      case undefined:
        return undefined;
      case '`': {
        const escapes = isQuoted ? /\\([$`\\"])/g : /\\([$`\\])/g;
        const script = this.#readQuotedText(/(\\.|[^`\\])*`/sy).replace(escapes, '$1');
        return {
          kind: 'output',
          isQuoted,
          command: this.#commandParsers.parseScript(scanner.nestedScanner(script)),
        };
      }
      case '$(':
        return { kind: 'output', isQuoted, command: this.#parseSubstitution() };
      case '$((':
        return { kind: 'arithmetic', isQuoted, expression: this.parseArithmetic(this.readArithmeticText()) };
      case '${':
        return scanner.parseNested(() => this.#parseBracedVariable(isQuoted));
      default:
        return { kind: 'variable', isQuoted, name: openingToken.slice(1), hasBraces: false };
    }
  }

  #parseSubstitution(): Command {
    return this.#scanner.parseNested(this.#commandParsers.parseSubstitution);
  }

  #parseBracedVariable(isQuoted: boolean): WordPart {
    const scanner = this.#scanner;
    const isLength = scanner.accept(/#(?=\w)/y);
    const name = scanner.take(/[A-Za-z_]\w*|\d+|[?#@*$!-]/y);
    if (name === undefined) throw this.#badSubstitutionError();
    const modifier: Modifier | undefined = isLength ? { kind: 'length' } : this.#parseModifier(isQuoted);
    if (!scanner.accept(/\}/y)) throw this.#badSubstitutionError();
    return { kind: 'variable', isQuoted, name, hasBraces: true, ...(modifier && { modifier }) };
  }

  #badSubstitutionError(): Error {
    const rest = this.#scanner.peek(/.{1,20}/sy);
    return rest === undefined ? this.#scanner.syntaxError('}') : new UnsupportedError(`'${rest}' in \${...}`);
  }

  #parseModifier(isQuoted: boolean): Modifier | undefined {
    const scanner = this.#scanner;
    const operator = scanner.take(/:?[-+=?]|##?|%%?|\/\/?|:(?!\})/y);
    if (operator === undefined) return undefined;
    if (operator === ':') {
      // bash takes the ? of $? for the start of a conditional expression.
      scanner.rejectUnsupported([[/[^:}]*\$\?:/y, '$? as the offset in ${NAME:OFFSET:LENGTH}']]);
      const offset = this.#parseQuotedParts(/["':}]|\\[^\n]/y, /\\\n/y);
      return {
        kind: 'substring',
        offset,
        length: scanner.accept(/:/y) ? this.#parseQuotedParts(/["'}]|\\[^\n]/y, /\\\n/y) : undefined,
      };
    }
    if (/^[#%]/.test(operator)) return { kind: 'trim', operator, pattern: this.parseUntil(/\}/y) };
    if (operator.startsWith('/')) {
      // After `//`, a third slash belongs to the pattern.
      const slash = scanner.accept(/\//y) ? [quotedText('/')] : [];
      const pattern = [...slash, ...this.parseUntil(/[/}]/y)];
      const replacement = scanner.accept(/\//y) ? this.parseUntil(/\}/y) : [];
      return { kind: 'replace', isGlobal: operator === '//', pattern, replacement };
    }
    return {
      kind: 'fallback',
      operator,
      word: isQuoted ? this.#parseQuotedFallback() : this.parseUntil(/\}/y),
    };
  }

  /** Reads the word of `"${NAME:-word}"`. Shells disagree about single quotes and most backslashes there. */
  #parseQuotedFallback(): Word {
    const scanner = this.#scanner;
    const parts: WordPart[] = [];
    let isInInnerQuotes = false;
    for (;;) {
      parts.push(
        ...this.#parseQuotedParts(isInInnerQuotes ? /\$?"|\\[^$`\\"]/y : /\$?["']|\}/y, /\\[$`\\\n"}]/y),
      );
      if (scanner.isAtEnd || scanner.lookingAt(/\}/y)) return parts;
      if (!scanner.accept(/"/y))
        throw new UnsupportedError(`${scanner.peek(/\\.|\$?./sy)} inside "\${NAME:-...}"`);
      isInInnerQuotes = !isInInnerQuotes;
    }
  }

  /** Consumes a match that ends with the closing quote, and returns it without that quote. */
  #readQuotedText(pattern: RegExp): string {
    const text = this.#scanner.take(pattern);
    if (text === undefined) throw new IncompleteInputError('syntax error: unterminated quoted string', 2);
    return text.slice(0, -1);
  }
}
