// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the messages quote shell syntax
import { UnsupportedError } from '../system/errors.js';
import { resolveEscapes } from '../system/escapes.js';
import { EarlyEnd, type Source, type UnsupportedSyntax } from './source.js';
import {
  type Command,
  joinTexts,
  type Modifier,
  type Part,
  quotedText,
  unquotedText,
  type Word,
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
  readonly parseScript: (source: Source) => Command;
  readonly parseHereDocument: (source: Source) => Word;
}

/** Parses the words of a shell script, including their quotes and expansions. */
export class WordParser {
  readonly #source: Source;
  readonly #commandParsers: CommandParsers;

  constructor(source: Source, commandParsers: CommandParsers) {
    this.#source = source;
    this.#commandParsers = commandParsers;
  }

  parseWord(): Word {
    this.#source.skipBlanks();
    const word = this.parseUntil(endOfWord);
    if (word.length === 0) throw this.#source.syntaxError();
    return word;
  }

  /** Reads up to the first match of `end` that is outside of quotes and expansions. */
  parseUntil(end: RegExp): Word {
    const parts: Part[][] = [];
    while (!this.#source.isAtEnd && !this.#source.lookingAt(end)) parts.push(this.#parseUnquotedParts());
    return joinTexts(parts.flat());
  }

  /** Reads the rest of the source like a here-document, in which quotes have no meaning. */
  parseHereDocument(): Word {
    return this.#parseQuotedParts(/$/y, /\\[$`\\\n]/y);
  }

  /** Reads up to and including the `))` that closes an arithmetic expression, and returns its text. */
  readArithmeticText(): string {
    const source = this.#source;
    const start = source.position;
    for (let openParentheses = 2; openParentheses > 1; ) {
      const piece = source.take(/[^()]*[()]/y);
      if (piece === undefined) throw new EarlyEnd('syntax error: unexpected end of file (expecting "))")', 2);
      openParentheses += piece.endsWith('(') ? 1 : -1;
    }
    if (!source.accept(/\)/y))
      throw new UnsupportedError('a subshell directly after "("; separate them with a space');
    return source.text.slice(start, source.position - 2);
  }

  parseArithmetic(text: string): Word {
    return this.#commandParsers.parseHereDocument(this.#source.nestedSource(text));
  }

  #parseUnquotedParts(): Part[] {
    const source = this.#source;
    source.rejectUnsupported(unsupportedInWords);
    if (source.accept(/\$'/y)) {
      const text = resolveEscapes(this.#readQuotedText(/(\\.|[^'\\])*'/sy));
      if (text.includes('\0')) throw new UnsupportedError("a null character in $'...'");
      return [quotedText(text)];
    }
    if (source.accept(/<\(/y))
      return [{ kind: 'outputFile', isQuoted: true, command: this.#parseSubstitution() }];
    if (source.accept(/"/y)) return this.#parseDoubleQuoted();
    if (source.accept(/'/y)) return [quotedText(this.#readQuotedText(/[^']*'/y))];
    if (source.accept(/\\\n/y)) return [];
    const escapedText = source.take(/\\./suy);
    if (escapedText !== undefined) return [quotedText(escapedText.slice(1))];
    return [this.#parseExpansion(false) ?? unquotedText(source.take(/\w+|./suy) ?? '')];
  }

  #parseDoubleQuoted(): Part[] {
    const parts = this.#parseQuotedParts(/"/y, /\\[$`\\\n"]/y);
    this.#source.expect('"');
    // Quotes make a field even if they are empty, except for "$@" without arguments.
    const hasArguments = parts.some((part) => part.kind === 'variable' && part.name === '@');
    return hasArguments ? parts : [quotedText(''), ...parts];
  }

  #parseQuotedParts(end: RegExp, escapes: RegExp): Part[] {
    const source = this.#source;
    const parts: Part[] = [];
    while (!source.isAtEnd && !source.lookingAt(end)) {
      const escapedText = source.take(escapes)?.slice(1);
      if (escapedText === undefined)
        parts.push(this.#parseExpansion(true) ?? quotedText(source.take(/.[^"':}`$\\]*/sy) ?? ''));
      else if (escapedText !== '\n') parts.push(quotedText(escapedText));
    }
    return parts;
  }

  #parseExpansion(isQuoted: boolean): Part | undefined {
    const source = this.#source;
    if (!source.lookingAt(/[`$]/y)) return undefined;
    source.rejectUnsupported(unsupportedExpansions);
    const openingToken = source.take(/`|\$(\(\(?|\{|[A-Za-z_]\w*|[\d?#@*$!-])/y);
    switch (openingToken) {
      case undefined:
        return undefined;
      case '`': {
        const escapes = isQuoted ? /\\([$`\\"])/g : /\\([$`\\])/g;
        const script = this.#readQuotedText(/(\\.|[^`\\])*`/sy).replace(escapes, '$1');
        return {
          kind: 'output',
          isQuoted,
          command: this.#commandParsers.parseScript(source.nestedSource(script)),
        };
      }
      case '$(':
        return { kind: 'output', isQuoted, command: this.#parseSubstitution() };
      case '$((':
        return { kind: 'arithmetic', isQuoted, expression: this.parseArithmetic(this.readArithmeticText()) };
      case '${':
        return source.parseNested(() => this.#parseBracedVariable(isQuoted));
      default:
        return { kind: 'variable', isQuoted, name: openingToken.slice(1), hasBraces: false };
    }
  }

  #parseSubstitution(): Command {
    return this.#source.parseNested(this.#commandParsers.parseSubstitution);
  }

  #parseBracedVariable(isQuoted: boolean): Part {
    const source = this.#source;
    const isLength = source.accept(/#(?=\w)/y);
    const name = source.take(/[A-Za-z_]\w*|\d+|[?#@*$!-]/y);
    if (name === undefined) throw this.#badSubstitutionError();
    const modifier: Modifier | undefined = isLength ? { kind: 'length' } : this.#parseModifier(isQuoted);
    if (!source.accept(/\}/y)) throw this.#badSubstitutionError();
    return { kind: 'variable', isQuoted, name, hasBraces: true, ...(modifier && { modifier }) };
  }

  #badSubstitutionError(): Error {
    const rest = this.#source.peek(/.{1,20}/sy);
    return rest === undefined ? this.#source.syntaxError('}') : new UnsupportedError(`'${rest}' in \${...}`);
  }

  #parseModifier(isQuoted: boolean): Modifier | undefined {
    const source = this.#source;
    const operator = source.take(/:?[-+=?]|##?|%%?|\/\/?|:(?!\})/y);
    if (operator === undefined) return undefined;
    if (operator === ':') {
      // bash takes the ? of $? for the start of a conditional expression.
      source.rejectUnsupported([[/[^:}]*\$\?:/y, '$? as the offset in ${NAME:OFFSET:LENGTH}']]);
      const offset = this.#parseQuotedParts(/["':}]|\\[^\n]/y, /\\\n/y);
      return {
        kind: 'substring',
        offset,
        length: source.accept(/:/y) ? this.#parseQuotedParts(/["'}]|\\[^\n]/y, /\\\n/y) : undefined,
      };
    }
    if (/^[#%]/.test(operator)) return { kind: 'trim', operator, pattern: this.parseUntil(/\}/y) };
    if (operator.startsWith('/')) {
      // After `//`, a third slash belongs to the pattern.
      const slash = source.accept(/\//y) ? [quotedText('/')] : [];
      const pattern = [...slash, ...this.parseUntil(/[/}]/y)];
      const replacement = source.accept(/\//y) ? this.parseUntil(/\}/y) : [];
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
    const source = this.#source;
    const parts: Part[] = [];
    let isInInnerQuotes = false;
    for (;;) {
      parts.push(
        ...this.#parseQuotedParts(isInInnerQuotes ? /\$?"|\\[^$`\\"]/y : /\$?["']|\}/y, /\\[$`\\\n"}]/y),
      );
      if (source.isAtEnd || source.lookingAt(/\}/y)) return parts;
      if (!source.accept(/"/y))
        throw new UnsupportedError(`${source.peek(/\\.|\$?./sy)} inside "\${NAME:-...}"`);
      isInInnerQuotes = !isInInnerQuotes;
    }
  }

  /** Consumes a match that ends with the closing quote, and returns it without that quote. */
  #readQuotedText(pattern: RegExp): string {
    const text = this.#source.take(pattern);
    if (text === undefined) throw new EarlyEnd('syntax error: unterminated quoted string', 2);
    return text.slice(0, -1);
  }
}
