import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { Source } from './awk-scanner.js';
import { ExpressionParser } from './parse-expression.js';
import { type AwkProgram, type Expression, type Rule, type Statement, wholeRecord } from './syntax.js';

const programLengthMax = 4_096;
const emptyStatement: Statement = { kind: 'block', statements: [] };
const printRecord: Statement = { kind: 'print', args: [wholeRecord] };
const endOfStatement = /(?=$|[;}\n])/y;

/**
 * Parses a program for the simulated shell's awk. Throws ProgramError for a syntax error, and
 * UnsupportedError for valid awk that this interpreter lacks.
 */
export function parseAwk(text: string): AwkProgram {
  if (text.length > programLengthMax)
    throw new ProgramError(`a program may have at most ${programLengthMax} characters`, 2);
  return new Parser(text).parseProgram();
}

class Parser {
  readonly #scanner: Source;
  readonly #expressionParser: ExpressionParser;
  #loopDepth = 0;
  #isInRule = false;

  constructor(text: string) {
    this.#scanner = new Source(text);
    this.#expressionParser = new ExpressionParser(this.#scanner);
  }

  parseProgram(): AwkProgram {
    const scanner = this.#scanner;
    const begin: Statement[] = [];
    const rules: Rule[] = [];
    const end: Statement[] = [];
    for (scanner.skipNewlines(); !scanner.isAtEnd; scanner.skipNewlines()) {
      const phase = scanner.takeToken(/(BEGIN|END)\b/y);
      this.#isInRule = phase === undefined;
      if (phase === undefined) rules.push(this.#parseRule());
      else (phase === 'BEGIN' ? begin : end).push(this.#parseBlock());
      scanner.takeToken(/;/y);
    }
    return { begin, rules, end };
  }

  #parseRule(): Rule {
    const scanner = this.#scanner;
    const pattern = scanner.acceptToken(/(?=\{)/y) ? undefined : this.#expressionParser.parseExpression();
    const endPattern = scanner.acceptToken(/,\s*/y) ? this.#expressionParser.parseExpression() : undefined;
    if (scanner.acceptToken(/(?=\{)/y)) return { pattern, endPattern, action: this.#parseBlock() };
    scanner.expect(/(?=$|[;\n])/y);
    return { pattern, endPattern, action: printRecord };
  }

  #parseBlock(): Statement {
    const scanner = this.#scanner;
    const statements: Statement[] = [];
    scanner.expect(/\{/y);
    for (scanner.skipNewlines(); !scanner.acceptToken(/\}/y); scanner.skipNewlines())
      statements.push(this.#parseStatement());
    return { kind: 'block', statements };
  }

  /** Consumes the semicolon after a simple statement too. */
  #parseStatement(): Statement {
    const scanner = this.#scanner;
    return scanner.parseNested(() => {
      scanner.skipNewlines();
      if (scanner.acceptToken(/;/y)) return emptyStatement;
      if (scanner.acceptToken(/(?=\{)/y)) return this.#parseBlock();
      if (scanner.acceptToken(/if\b/y)) return this.#parseIf();
      if (scanner.acceptToken(/for\b/y)) return this.#parseFor();
      if (scanner.acceptToken(/while\b/y)) {
        return {
          kind: 'while',
          condition: this.#parseCondition(),
          body: this.#parseLoopBody(),
          step: emptyStatement,
        };
      }
      const statement = this.#parseSimpleStatement();
      scanner.expect(/;|(?=[}\n])/y);
      return statement;
    });
  }

  #parseSimpleStatement(): Statement {
    const scanner = this.#scanner;
    const keyword = scanner.takeToken(/(printf?|next|exit|break|continue|delete)\b/y);
    switch (keyword) {
      case 'print':
      case 'printf': {
        const args = scanner.acceptToken(/(?=$|[;}\n>|])/y)
          ? []
          : this.#expressionParser.parsePrintArguments();
        if (scanner.acceptToken(/>/y)) throw new UnsupportedError('output redirection');
        if (args.length > 0) return { kind: keyword, args };
        if (keyword === 'printf') throw scanner.syntaxError();
        return printRecord;
      }
      case 'exit':
        return {
          kind: 'exit',
          code: scanner.acceptToken(endOfStatement) ? undefined : this.#expressionParser.parseExpression(),
        };
      case 'delete': {
        const array = scanner.readName();
        return {
          kind: 'delete',
          array,
          subscripts: scanner.acceptToken(/\[/y) ? this.#expressionParser.parseListUntil(/\]/y) : [],
        };
      }
      case 'next':
        if (!this.#isInRule) throw new ProgramError('next cannot be used in BEGIN or END', 2);
        return { kind: keyword };
      case 'break':
      case 'continue':
        if (this.#loopDepth === 0) throw new ProgramError(`${keyword} cannot be used outside of a loop`, 2);
        return { kind: keyword };
      default:
        return { kind: 'expression', expression: this.#expressionParser.parseExpression() };
    }
  }

  #parseCondition(): Expression {
    this.#scanner.expect(/\(/y);
    const condition = this.#expressionParser.parseExpression();
    this.#scanner.expect(/\)/y);
    return condition;
  }

  #parseIf(): Statement {
    const scanner = this.#scanner;
    const condition = this.#parseCondition();
    const body = this.#parseStatement();
    scanner.skipNewlines();
    return {
      kind: 'if',
      condition,
      body,
      elseBody: scanner.acceptToken(/else\b/y) ? this.#parseStatement() : emptyStatement,
    };
  }

  #parseFor(): Statement {
    const scanner = this.#scanner;
    scanner.expect(/\(/y);
    if (scanner.acceptToken(/(?=\w+ +in +\w+ *\))/y)) {
      const variable = scanner.readName();
      scanner.expect(/in/y);
      const array = scanner.readName();
      scanner.expect(/\)/y);
      return { kind: 'forIn', variable, array, body: this.#parseLoopBody() };
    }
    const parseClause = (terminator: RegExp): Expression => {
      if (scanner.acceptToken(terminator)) return { kind: 'constant', value: 1 };
      const expression = this.#expressionParser.parseExpression();
      scanner.expect(terminator);
      return expression;
    };
    const initializer: Statement = { kind: 'expression', expression: parseClause(/;/y) };
    const condition = parseClause(/;/y);
    const step: Statement = { kind: 'expression', expression: parseClause(/\)/y) };
    return {
      kind: 'block',
      statements: [initializer, { kind: 'while', condition, body: this.#parseLoopBody(), step }],
    };
  }

  #parseLoopBody(): Statement {
    this.#loopDepth += 1;
    const body = this.#parseStatement();
    this.#loopDepth -= 1;
    return body;
  }
}
