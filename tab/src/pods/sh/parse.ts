import { ProgramError, UnsupportedError } from '../system/errors.js';
import { parseCondition } from './parse-condition.js';
import { endOfWord, WordParser } from './parse-word.js';
import { IncompleteInputError, Source, type UnsupportedSyntax } from './shell-scanner.js';
import {
  type CaseBranch,
  type ChainLink,
  type Command,
  isAssignment,
  quotedText,
  type Redirect,
  type Word,
} from './syntax.js';

const keywordPattern = (words: string) => new RegExp(`(${words})(?![^\\s;&|()<>])`, 'y');
const endOfList = /$|\)|;[;&]|(esac|then|elif|else|fi|do|done|\})(?![^\s;&|()<>])/y;
const compoundKeyword = keywordPattern('if|while|until|for|case|\\{|\\[\\[');
const allArguments: Word = [{ kind: 'variable', name: '@', isQuoted: true, hasBraces: false }];
const emptyList: Command = { kind: 'list', commands: [] };

const unsupportedCommands: readonly UnsupportedSyntax[] = [
  [keywordPattern('select'), 'select'],
  [keywordPattern('coproc'), 'coproc'],
  [/time +([({]|(if|while|until|for|case) )/y, 'time before a compound command'],
];
const unsupportedAssignments: readonly UnsupportedSyntax[] = [
  [/[A-Za-z_]\w*\[/y, 'arrays'],
  [/[A-Za-z_]\w*\+=(?!\()/y, 'appending with +='],
];
const unsupportedArguments: readonly UnsupportedSyntax[] = [
  [/[A-Za-z_]\w*\+?=\(/y, 'arrays'],
  [/(\d{2,}|[3-9]|\{\w+\})[<>](?!\()|0>|[12]<(?!\()/y, 'file descriptors other than 0, 1 and 2'],
  [/0?<&/y, 'the redirection <&'],
  [/0?<>/y, 'the redirection <>'],
  [/[12]?>\|/y, 'the redirection >|'],
];

/**
 * Parses a script for the simulated shell. Throws ProgramError for a syntax error, and UnsupportedError for
 * valid bash that this interpreter lacks.
 */
export function parseScript(text: string): Command {
  return new Parser(new Source(text)).parseAll();
}

/** Whether further lines can complete the script. */
export function isIncomplete(text: string): boolean {
  try {
    parseScript(text);
    return text.endsWith('\\\n');
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    return error instanceof IncompleteInputError;
  }
}

class Parser {
  readonly #scanner: Source;
  readonly #wordParser: WordParser;
  /** Here-documents, whose texts begin after the current line. */
  #pendingHereDocuments: Redirect[] = [];

  constructor(scanner: Source) {
    this.#scanner = scanner;
    this.#wordParser = new WordParser(scanner, {
      parseSubstitution: () => this.#parseSubstitution(),
      parseScript: (inner) => new Parser(inner).parseAll(),
      parseHereDocument: (inner) => new Parser(inner).#wordParser.parseHereDocument(),
    });
  }

  parseAll(): Command {
    const command = this.#parseList();
    if (!this.#scanner.isAtEnd) throw this.#scanner.syntaxError();
    this.#readHereDocuments();
    return command;
  }

  #parseSubstitution(): Command {
    const outerDocuments = this.#pendingHereDocuments.splice(0);
    const command = this.#parseList();
    this.#scanner.expect(')');
    this.#pendingHereDocuments = [...outerDocuments, ...this.#pendingHereDocuments];
    if (command.commands.some((inner) => inner.kind === 'simple' && inner.words.length === 0)) {
      throw new UnsupportedError('$(<FILE); use $(cat FILE)');
    }
    return command;
  }

  #parseList(): Command & { readonly commands: readonly Command[] } {
    const scanner = this.#scanner;
    const commands: Command[] = [];
    for (this.#skipNewlines(); !scanner.lookingAt(endOfList); this.#skipNewlines()) {
      const start = scanner.position;
      const command = this.#parseChain();
      const text = scanner.text.slice(start, scanner.position).trim();
      const separator = scanner.takeToken(/;(?![;&])|&|(?=\n)/y);
      commands.push(separator === '&' ? { kind: 'background', command, text } : command);
      if (separator === undefined) break;
    }
    return { kind: 'list', commands };
  }

  #parseBody(): Command {
    const list = this.#parseList();
    if (list.commands.length === 0) throw this.#scanner.syntaxError();
    return list;
  }

  #parseBodyUntil(terminator: string): Command {
    const body = this.#parseBody();
    if (!this.#scanner.lookingAt(endOfList)) throw this.#scanner.syntaxError(terminator);
    this.#scanner.expect(terminator);
    return body;
  }

  #parseChain(): Command {
    const first = this.#parsePipeline();
    const rest: ChainLink[] = [];
    for (;;) {
      const operator = this.#scanner.takeToken(/&&|\|\|/y);
      if (operator === undefined) return rest.length === 0 ? first : { kind: 'chain', first, rest };
      this.#skipNewlines();
      rest.push({ operator, command: this.#parsePipeline() });
    }
  }

  #parsePipeline(): Command {
    const scanner = this.#scanner;
    if (scanner.acceptToken(keywordPattern('!')))
      return { kind: 'not', command: scanner.parseNested(() => this.#parsePipeline()) };
    const first = this.#parseCommand();
    const commands = [first];
    while (scanner.acceptToken(/\|(?!\|)/y)) {
      scanner.rejectUnsupported([[/&/y, 'the pipe |&; use 2>&1 |']]);
      this.#skipNewlines();
      commands.push(this.#parseCommand());
    }
    return commands.length === 1 ? first : { kind: 'pipeline', commands };
  }

  #parseCommand(): Command {
    const scanner = this.#scanner;
    scanner.skipBlanks();
    scanner.rejectUnsupported(unsupportedCommands);
    if (scanner.lookingAt(endOfList) || scanner.lookingAt(keywordPattern('in|!|\\]\\]')))
      throw scanner.syntaxError();
    const functionHeader = scanner.take(/function +[\w.:-]+( *\( *\))?|[\w.:-]+ *\( *\)/y);
    if (functionHeader !== undefined)
      return this.#parseFunction(functionHeader.replace(/^function |[ ()]/g, ''));
    return this.#parseRedirectedCompound() ?? this.#parseSimple();
  }

  #parseFunction(name: string): Command {
    this.#skipNewlines();
    const body = this.#parseRedirectedCompound();
    if (body === undefined) throw this.#scanner.syntaxError('{');
    return { kind: 'function', name, body };
  }

  #parseSimple(): Command {
    const scanner = this.#scanner;
    const words: Word[] = [];
    const redirects = this.#parseRedirects();
    let hasCommandName = false;
    while (!scanner.lookingAt(endOfWord)) {
      if (!hasCommandName) scanner.rejectUnsupported(unsupportedAssignments);
      const word = this.#wordParser.parseWord();
      hasCommandName ||= !isAssignment(word);
      words.push(word);
      redirects.push(...this.#parseRedirects());
    }
    scanner.rejectUnsupported([[/(?<=[?*+@!])\(/y, 'extended patterns such as @(a|b)']]);
    if (words.length + redirects.length === 0) throw scanner.syntaxError();
    return { kind: 'simple', words, redirects };
  }

  #parseRedirectedCompound(): Command | undefined {
    const command = this.#scanner.parseNested(() => this.#parseCompound());
    if (command === undefined) return undefined;
    const redirects = this.#parseRedirects();
    return redirects.length === 0 ? command : { kind: 'redirected', command, redirects };
  }

  #parseCompound(): Command | undefined {
    const scanner = this.#scanner;
    const openingToken = scanner.takeToken(/\(\(?/y) ?? scanner.takeToken(compoundKeyword);
    switch (openingToken) {
      case '((':
        return {
          kind: 'calculation',
          expression: this.#wordParser.parseArithmetic(this.#wordParser.readArithmeticText()),
        };
      case '[[':
        return { kind: 'test', condition: parseCondition(scanner, this.#wordParser) };
      case 'case':
        return this.#parseCase();
      case '(':
        return { kind: 'subshell', command: this.#parseBodyUntil(')') };
      case '{':
        return this.#parseBodyUntil('}');
      case 'if':
        return this.#parseIf();
      case 'while':
      case 'until':
        return {
          kind: openingToken,
          condition: this.#parseBodyUntil('do'),
          body: this.#parseBodyUntil('done'),
        };
      case 'for':
        return scanner.acceptToken(/\(\(/y) ? this.#parseCountingLoop() : this.#parseForLoop();
      default:
        return undefined;
    }
  }

  #parseCase(): Command {
    const scanner = this.#scanner;
    const word = this.#wordParser.parseWord();
    this.#expectKeyword('in');
    const branches: CaseBranch[] = [];
    for (this.#skipNewlines(); !scanner.acceptToken(keywordPattern('esac')); this.#skipNewlines()) {
      scanner.accept(/\(/y);
      const patterns = [this.#wordParser.parseWord()];
      while (scanner.acceptToken(/\|/y)) patterns.push(this.#wordParser.parseWord());
      scanner.expect(')');
      branches.push({ patterns, body: this.#parseList() });
      scanner.rejectUnsupported([[/;;?&/y, ';& and ;;& in case']]);
      if (!scanner.accept(/;;/y) && !scanner.lookingAt(keywordPattern('esac')))
        throw scanner.syntaxError(';;');
    }
    return { kind: 'case', word, branches };
  }

  #parseIf(): Command {
    const scanner = this.#scanner;
    const condition = this.#parseBodyUntil('then');
    const body = this.#parseBody();
    const nextKeyword = scanner.takeToken(keywordPattern('elif|else|fi'));
    if (nextKeyword === undefined) throw scanner.syntaxError('fi');
    if (nextKeyword === 'fi') return { kind: 'if', condition, body, elseBody: emptyList };
    const elseBody =
      nextKeyword === 'elif' ? scanner.parseNested(() => this.#parseIf()) : this.#parseBodyUntil('fi');
    return { kind: 'if', condition, body, elseBody };
  }

  #parseCountingLoop(): Command {
    const [start, condition, step, ...extraClauses] = this.#wordParser.readArithmeticText().split(';');
    if (start === undefined || condition === undefined || step === undefined || extraClauses.length > 0) {
      throw new ProgramError('syntax error: for ((...)) needs three expressions', 2);
    }
    return {
      kind: 'countingLoop',
      start: this.#wordParser.parseArithmetic(start),
      condition: this.#wordParser.parseArithmetic(condition.trim() || '1'),
      step: this.#wordParser.parseArithmetic(step),
      body: this.#parseLoopBody(),
    };
  }

  #parseForLoop(): Command {
    const scanner = this.#scanner;
    const name = scanner.takeToken(/[A-Za-z_]\w*/y);
    if (name === undefined) throw scanner.syntaxError('a variable name');
    this.#skipNewlines();
    if (!scanner.acceptToken(keywordPattern('in')))
      return { kind: 'for', name, words: [allArguments], body: this.#parseLoopBody() };
    const words: Word[] = [];
    while (!scanner.acceptToken(/(?=[;\n])/y)) words.push(this.#wordParser.parseWord());
    return { kind: 'for', name, words, body: this.#parseLoopBody() };
  }

  #parseLoopBody(): Command {
    this.#scanner.takeToken(/;/y);
    this.#skipNewlines();
    this.#scanner.rejectUnsupported([[keywordPattern('\\{'), 'a loop body in braces']]);
    this.#expectKeyword('do');
    return this.#parseBodyUntil('done');
  }

  #expectKeyword(word: string): void {
    this.#skipNewlines();
    if (!this.#scanner.acceptToken(keywordPattern(word))) throw this.#scanner.syntaxError(word);
  }

  #parseRedirects(): Redirect[] {
    const scanner = this.#scanner;
    const redirects: Redirect[] = [];
    for (;;) {
      scanner.skipBlanks();
      scanner.rejectUnsupported(unsupportedArguments);
      const operator = scanner.take(/0?(<<[-<]?|<(?!\())|[12]?>&|[12&]?>>?(?!\()/y)?.replace('0', '');
      if (operator === undefined) return redirects;
      const redirect = { operator, target: this.#wordParser.parseWord() };
      if (/^<<-?$/.test(operator)) this.#pendingHereDocuments.push(redirect);
      redirects.push(redirect);
    }
  }

  /** Replaces the delimiter of each here-document with its text. */
  #readHereDocuments(): void {
    const scanner = this.#scanner;
    for (const document of this.#pendingHereDocuments.splice(0)) {
      const delimiter = delimiterText(document.target);
      const isLiteral = document.target.some(({ isQuoted }) => isQuoted);
      let text = '';
      for (;;) {
        if (scanner.isAtEnd) throw scanner.syntaxError(delimiter);
        if (document.operator === '<<-') scanner.accept(/\t*/y);
        const line = scanner.take(isLiteral ? /[^\n]*\n?/y : /([^\n\\]+|\\.?)*\n?/sy) ?? '';
        if (line.replace(/\r?\n$/, '') === delimiter) break;
        text += line;
      }
      document.target = isLiteral
        ? [quotedText(text)]
        : new Parser(scanner.nestedScanner(text)).#wordParser.parseHereDocument();
    }
  }

  #skipNewlines(): void {
    while (this.#scanner.acceptToken(/\n/y)) this.#readHereDocuments();
  }
}

function delimiterText(word: Word): string {
  const texts = word.map((part) => {
    if (part.kind !== 'text') throw new UnsupportedError('an expansion in the delimiter of a here-document');
    return part.text;
  });
  return texts.join('');
}
