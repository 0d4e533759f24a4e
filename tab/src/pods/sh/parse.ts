import { ProgramError, UnsupportedError } from '../system/errors.js';
import { parseCondition } from './parse-condition.js';
import { endOfWord, WordParser } from './parse-word.js';
import { EarlyEnd, Source, type UnsupportedSyntax } from './source.js';
import {
  type Branch,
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
    return error instanceof EarlyEnd;
  }
}

class Parser {
  readonly #source: Source;
  readonly #wordParser: WordParser;
  /** Here-documents, whose texts begin after the current line. */
  #hereDocuments: Redirect[] = [];

  constructor(source: Source) {
    this.#source = source;
    this.#wordParser = new WordParser(source, {
      parseSubstitution: () => this.#parseSubstitution(),
      parseScript: (inner) => new Parser(inner).parseAll(),
      parseHereDocument: (inner) => new Parser(inner).#wordParser.parseHereDocument(),
    });
  }

  parseAll(): Command {
    const command = this.#parseList();
    if (!this.#source.isAtEnd) throw this.#source.syntaxError();
    this.#readHereDocuments();
    return command;
  }

  #parseSubstitution(): Command {
    const outerDocuments = this.#hereDocuments.splice(0);
    const command = this.#parseList();
    this.#source.expect(')');
    this.#hereDocuments = [...outerDocuments, ...this.#hereDocuments];
    if (command.commands.some((inner) => inner.kind === 'simple' && inner.words.length === 0)) {
      throw new UnsupportedError('$(<FILE); use $(cat FILE)');
    }
    return command;
  }

  #parseList(): Command & { readonly commands: readonly Command[] } {
    const source = this.#source;
    const commands: Command[] = [];
    for (this.#skipNewlines(); !source.lookingAt(endOfList); this.#skipNewlines()) {
      const start = source.position;
      const command = this.#parseChain();
      const text = source.text.slice(start, source.position).trim();
      const separator = source.takeToken(/;(?![;&])|&|(?=\n)/y);
      commands.push(separator === '&' ? { kind: 'background', command, text } : command);
      if (separator === undefined) break;
    }
    return { kind: 'list', commands };
  }

  #parseBody(): Command {
    const list = this.#parseList();
    if (list.commands.length === 0) throw this.#source.syntaxError();
    return list;
  }

  #parseBodyUntil(terminator: string): Command {
    const body = this.#parseBody();
    if (!this.#source.lookingAt(endOfList)) throw this.#source.syntaxError(terminator);
    this.#source.expect(terminator);
    return body;
  }

  #parseChain(): Command {
    const first = this.#parsePipeline();
    const rest: ChainLink[] = [];
    for (;;) {
      const operator = this.#source.takeToken(/&&|\|\|/y);
      if (operator === undefined) return rest.length === 0 ? first : { kind: 'chain', first, rest };
      this.#skipNewlines();
      rest.push({ operator, command: this.#parsePipeline() });
    }
  }

  #parsePipeline(): Command {
    const source = this.#source;
    if (source.acceptToken(keywordPattern('!')))
      return { kind: 'not', command: source.parseNested(() => this.#parsePipeline()) };
    const first = this.#parseCommand();
    const commands = [first];
    while (source.acceptToken(/\|(?!\|)/y)) {
      source.rejectUnsupported([[/&/y, 'the pipe |&; use 2>&1 |']]);
      this.#skipNewlines();
      commands.push(this.#parseCommand());
    }
    return commands.length === 1 ? first : { kind: 'pipeline', commands };
  }

  #parseCommand(): Command {
    const source = this.#source;
    source.skipBlanks();
    source.rejectUnsupported(unsupportedCommands);
    if (source.lookingAt(endOfList) || source.lookingAt(keywordPattern('in|!|\\]\\]')))
      throw source.syntaxError();
    const functionHeader = source.take(/function +[\w.:-]+( *\( *\))?|[\w.:-]+ *\( *\)/y);
    if (functionHeader !== undefined)
      return this.#parseFunction(functionHeader.replace(/^function |[ ()]/g, ''));
    return this.#parseRedirectedCompound() ?? this.#parseSimple();
  }

  #parseFunction(name: string): Command {
    this.#skipNewlines();
    const body = this.#parseRedirectedCompound();
    if (body === undefined) throw this.#source.syntaxError('{');
    return { kind: 'function', name, body };
  }

  #parseSimple(): Command {
    const source = this.#source;
    const words: Word[] = [];
    const redirects = this.#parseRedirects();
    let hasCommandName = false;
    while (!source.lookingAt(endOfWord)) {
      if (!hasCommandName) source.rejectUnsupported(unsupportedAssignments);
      const word = this.#wordParser.parseWord();
      hasCommandName ||= !isAssignment(word);
      words.push(word);
      redirects.push(...this.#parseRedirects());
    }
    source.rejectUnsupported([[/(?<=[?*+@!])\(/y, 'extended patterns such as @(a|b)']]);
    if (words.length + redirects.length === 0) throw source.syntaxError();
    return { kind: 'simple', words, redirects };
  }

  #parseRedirectedCompound(): Command | undefined {
    const command = this.#source.parseNested(() => this.#parseCompound());
    if (command === undefined) return undefined;
    const redirects = this.#parseRedirects();
    return redirects.length === 0 ? command : { kind: 'redirected', command, redirects };
  }

  #parseCompound(): Command | undefined {
    const source = this.#source;
    const openingToken = source.takeToken(/\(\(?/y) ?? source.takeToken(compoundKeyword);
    switch (openingToken) {
      case '((':
        return {
          kind: 'calculation',
          expression: this.#wordParser.parseArithmetic(this.#wordParser.readArithmeticText()),
        };
      case '[[':
        return { kind: 'test', condition: parseCondition(source, this.#wordParser) };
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
        return source.acceptToken(/\(\(/y) ? this.#parseCountingLoop() : this.#parseForLoop();
      default:
        return undefined;
    }
  }

  #parseCase(): Command {
    const source = this.#source;
    const word = this.#wordParser.parseWord();
    this.#expectKeyword('in');
    const branches: Branch[] = [];
    for (this.#skipNewlines(); !source.acceptToken(keywordPattern('esac')); this.#skipNewlines()) {
      source.accept(/\(/y);
      const patterns = [this.#wordParser.parseWord()];
      while (source.acceptToken(/\|/y)) patterns.push(this.#wordParser.parseWord());
      source.expect(')');
      branches.push({ patterns, body: this.#parseList() });
      source.rejectUnsupported([[/;;?&/y, ';& and ;;& in case']]);
      if (!source.accept(/;;/y) && !source.lookingAt(keywordPattern('esac'))) throw source.syntaxError(';;');
    }
    return { kind: 'case', word, branches };
  }

  #parseIf(): Command {
    const source = this.#source;
    const condition = this.#parseBodyUntil('then');
    const body = this.#parseBody();
    const nextKeyword = source.takeToken(keywordPattern('elif|else|fi'));
    if (nextKeyword === undefined) throw source.syntaxError('fi');
    if (nextKeyword === 'fi') return { kind: 'if', condition, body, otherwise: emptyList };
    const otherwise =
      nextKeyword === 'elif' ? source.parseNested(() => this.#parseIf()) : this.#parseBodyUntil('fi');
    return { kind: 'if', condition, body, otherwise };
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
    const source = this.#source;
    const name = source.takeToken(/[A-Za-z_]\w*/y);
    if (name === undefined) throw source.syntaxError('a variable name');
    this.#skipNewlines();
    if (!source.acceptToken(keywordPattern('in')))
      return { kind: 'for', name, words: [allArguments], body: this.#parseLoopBody() };
    const words: Word[] = [];
    while (!source.acceptToken(/(?=[;\n])/y)) words.push(this.#wordParser.parseWord());
    return { kind: 'for', name, words, body: this.#parseLoopBody() };
  }

  #parseLoopBody(): Command {
    this.#source.takeToken(/;/y);
    this.#skipNewlines();
    this.#source.rejectUnsupported([[keywordPattern('\\{'), 'a loop body in braces']]);
    this.#expectKeyword('do');
    return this.#parseBodyUntil('done');
  }

  #expectKeyword(word: string): void {
    this.#skipNewlines();
    if (!this.#source.acceptToken(keywordPattern(word))) throw this.#source.syntaxError(word);
  }

  #parseRedirects(): Redirect[] {
    const source = this.#source;
    const redirects: Redirect[] = [];
    for (;;) {
      source.skipBlanks();
      source.rejectUnsupported(unsupportedArguments);
      const operator = source.take(/0?(<<[-<]?|<(?!\())|[12]?>&|[12&]?>>?(?!\()/y)?.replace('0', '');
      if (operator === undefined) return redirects;
      const redirect = { operator, target: this.#wordParser.parseWord() };
      if (/^<<-?$/.test(operator)) this.#hereDocuments.push(redirect);
      redirects.push(redirect);
    }
  }

  /** Replaces the delimiter of each here-document with its text. */
  #readHereDocuments(): void {
    const source = this.#source;
    for (const document of this.#hereDocuments.splice(0)) {
      const delimiter = delimiterText(document.target);
      const isLiteral = document.target.some(({ isQuoted }) => isQuoted);
      let text = '';
      for (;;) {
        if (source.isAtEnd) throw source.syntaxError(delimiter);
        if (document.operator === '<<-') source.accept(/\t*/y);
        const line = source.take(isLiteral ? /[^\n]*\n?/y : /([^\n\\]+|\\.?)*\n?/sy) ?? '';
        if (line.replace(/\r?\n$/, '') === delimiter) break;
        text += line;
      }
      document.target = isLiteral
        ? [quotedText(text)]
        : new Parser(source.nestedSource(text)).#wordParser.parseHereDocument();
    }
  }

  #skipNewlines(): void {
    while (this.#source.acceptToken(/\n/y)) this.#readHereDocuments();
  }
}

function delimiterText(word: Word): string {
  const texts = word.map((part) => {
    if (part.kind !== 'text') throw new UnsupportedError('an expansion in the delimiter of a here-document');
    return part.text;
  });
  return texts.join('');
}
