import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { ExpressionParser } from './parse-expression.js';
import { Source } from './source.js';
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
  readonly #source: Source;
  readonly #expressionParser: ExpressionParser;
  #loopDepth = 0;
  #isInRule = false;

  constructor(text: string) {
    this.#source = new Source(text);
    this.#expressionParser = new ExpressionParser(this.#source);
  }

  parseProgram(): AwkProgram {
    const source = this.#source;
    const begin: Statement[] = [];
    const rules: Rule[] = [];
    const end: Statement[] = [];
    for (source.skipNewlines(); !source.isAtEnd; source.skipNewlines()) {
      const phase = source.takeToken(/(BEGIN|END)\b/y);
      this.#isInRule = phase === undefined;
      if (phase === undefined) rules.push(this.#parseRule());
      else (phase === 'BEGIN' ? begin : end).push(this.#parseBlock());
      source.takeToken(/;/y);
    }
    return { begin, rules, end };
  }

  #parseRule(): Rule {
    const source = this.#source;
    const pattern = source.acceptToken(/(?=\{)/y) ? undefined : this.#expressionParser.parseExpression();
    const endPattern = source.acceptToken(/,\s*/y) ? this.#expressionParser.parseExpression() : undefined;
    if (source.acceptToken(/(?=\{)/y)) return { pattern, endPattern, action: this.#parseBlock() };
    source.expect(/(?=$|[;\n])/y);
    return { pattern, endPattern, action: printRecord };
  }

  #parseBlock(): Statement {
    const source = this.#source;
    const statements: Statement[] = [];
    source.expect(/\{/y);
    for (source.skipNewlines(); !source.acceptToken(/\}/y); source.skipNewlines())
      statements.push(this.#parseStatement());
    return { kind: 'block', statements };
  }

  /** Consumes the semicolon after a simple statement too. */
  #parseStatement(): Statement {
    const source = this.#source;
    return source.parseNested(() => {
      source.skipNewlines();
      if (source.acceptToken(/;/y)) return emptyStatement;
      if (source.acceptToken(/(?=\{)/y)) return this.#parseBlock();
      if (source.acceptToken(/if\b/y)) return this.#parseIf();
      if (source.acceptToken(/for\b/y)) return this.#parseFor();
      if (source.acceptToken(/while\b/y)) {
        return {
          kind: 'while',
          condition: this.#parseCondition(),
          body: this.#parseLoopBody(),
          step: emptyStatement,
        };
      }
      const statement = this.#parseSimpleStatement();
      source.expect(/;|(?=[}\n])/y);
      return statement;
    });
  }

  #parseSimpleStatement(): Statement {
    const source = this.#source;
    const keyword = source.takeToken(/(printf?|next|exit|break|continue|delete)\b/y);
    switch (keyword) {
      case 'print':
      case 'printf': {
        const args = source.acceptToken(/(?=$|[;}\n>|])/y)
          ? []
          : this.#expressionParser.parsePrintArguments();
        if (source.acceptToken(/>/y)) throw new UnsupportedError('output redirection');
        if (args.length > 0) return { kind: keyword, args };
        if (keyword === 'printf') throw source.syntaxError();
        return printRecord;
      }
      case 'exit':
        return {
          kind: 'exit',
          code: source.acceptToken(endOfStatement) ? undefined : this.#expressionParser.parseExpression(),
        };
      case 'delete': {
        const array = source.readName();
        return {
          kind: 'delete',
          array,
          subscripts: source.acceptToken(/\[/y) ? this.#expressionParser.parseListUntil(/\]/y) : [],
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
    this.#source.expect(/\(/y);
    const condition = this.#expressionParser.parseExpression();
    this.#source.expect(/\)/y);
    return condition;
  }

  #parseIf(): Statement {
    const source = this.#source;
    const condition = this.#parseCondition();
    const body = this.#parseStatement();
    source.skipNewlines();
    return {
      kind: 'if',
      condition,
      body,
      otherwise: source.acceptToken(/else\b/y) ? this.#parseStatement() : emptyStatement,
    };
  }

  #parseFor(): Statement {
    const source = this.#source;
    source.expect(/\(/y);
    if (source.acceptToken(/(?=\w+ +in +\w+ *\))/y)) {
      const variable = source.readName();
      source.expect(/in/y);
      const array = source.readName();
      source.expect(/\)/y);
      return { kind: 'forIn', variable, array, body: this.#parseLoopBody() };
    }
    const parseClause = (terminator: RegExp): Expression => {
      if (source.acceptToken(terminator)) return { kind: 'constant', value: 1 };
      const expression = this.#expressionParser.parseExpression();
      source.expect(terminator);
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
