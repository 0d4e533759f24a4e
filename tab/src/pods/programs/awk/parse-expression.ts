import { ProgramError, UnsupportedError } from '../../system/errors.js';
import type { Source } from './source.js';
import {
  argumentCounts,
  type Expression,
  type FunctionName,
  isFunctionName,
  isTarget,
  type Target,
} from './syntax.js';
import { compileRegex, unescapeString } from './values.js';

const regexLiteral = /\/(\\.|\[\^?\]?(\[:\w+:\]|\\.|[^\]\\\n])*\]|[^/\\\n[])*\//y;

const bareAssignmentError = (place: string) =>
  new UnsupportedError(`an assignment ${place} without parentheses`);

/**
 * A recursive-descent parser for awk expressions. Each method parses one level of precedence, from the lowest
 * to the highest.
 */
export class ExpressionParser {
  readonly #source: Source;
  /** After `print`, a `>` outside of parentheses is a redirection. */
  #isInPrintArguments = false;

  constructor(source: Source) {
    this.#source = source;
  }

  parsePrintArguments(): readonly Expression[] {
    const args = this.#parseList({ isPrinting: true });
    const [first] = args;
    return args.length === 1 && first?.kind === 'group' ? first.items : args;
  }

  /** Reads a list up to and including its closing bracket. */
  parseListUntil(closingBracket: RegExp): Expression[] {
    const items = this.#parseList({ isPrinting: false });
    this.#source.expect(closingBracket);
    return items;
  }

  #parseList({ isPrinting }: { readonly isPrinting: boolean }): Expression[] {
    const wasPrinting = this.#isInPrintArguments;
    this.#isInPrintArguments = isPrinting;
    const items = [this.parseExpression()];
    while (this.#source.acceptToken(/,/y)) {
      this.#source.skipNewlines();
      items.push(this.parseExpression());
    }
    this.#isInPrintArguments = wasPrinting;
    return items;
  }

  parseExpression(): Expression {
    return this.#source.parseNested(() => {
      const condition = this.#parseLogical(/\|\|/y, () =>
        this.#parseLogical(/&&/y, () => this.#parseMembership()),
      );
      if (!this.#source.acceptToken(/\?/y)) return condition;
      const ifTrue = this.parseExpression();
      this.#source.expect(/:/y);
      return { kind: 'conditional', condition, ifTrue, ifFalse: this.parseExpression() };
    });
  }

  #parseLogical(operators: RegExp, parseOperand: () => Expression): Expression {
    return this.#parseLeftAssociative(operators, () => {
      if (this.#source.lookingAt(/(?<=&&|\|\|)/y)) this.#source.skipNewlines();
      return parseOperand();
    });
  }

  #parseMembership(): Expression {
    const left = this.#parseLeftAssociative(/!?~/y, () => this.#parseComparison());
    if (left.kind === 'binary' && left.operator.endsWith('~') && left.right.kind === 'constant') {
      // Reports an unsupported expression before the program runs.
      compileRegex(String(left.right.value));
    }
    if (!this.#source.acceptToken(/in\b/y)) return left;
    return {
      kind: 'in',
      subscripts: left.kind === 'group' ? left.items : [left],
      array: this.#source.readName(),
    };
  }

  #parseComparison(): Expression {
    const left = this.#parseConcatenation();
    const operator = this.#source.takeToken(this.#isInPrintArguments ? /[<>=!]=|</y : /[<>=!]=|[<>]/y);
    return operator === undefined
      ? left
      : { kind: 'binary', operator, left, right: this.#parseConcatenation() };
  }

  #parseConcatenation(): Expression {
    const parseProduct = () => this.#parseLeftAssociative(/[*/%](?![=*])/y, () => this.#parseUnary());
    const parseSum = () => this.#parseLeftAssociative(/\+(?![=+])|-(?![=-])/y, parseProduct);
    let left = parseSum();
    while (this.#source.acceptToken(/(?!(in|else)\b)(?=[\w"$(.]|\+\+|--|![^=~])/y)) {
      const right = parseSum();
      if (right.kind === 'assignment') throw bareAssignmentError('in a concatenation');
      left = { kind: 'binary', operator: '', left, right };
    }
    return left;
  }

  #parseLeftAssociative(operators: RegExp, parseOperand: () => Expression): Expression {
    let left = parseOperand();
    for (;;) {
      const operator = this.#source.takeToken(operators);
      if (operator === undefined) return left;
      left = { kind: 'binary', operator, left, right: parseOperand() };
    }
  }

  #parseUnary(): Expression {
    const source = this.#source;
    const operator = source.takeToken(/!|\+(?!\+)|-(?!-)/y);
    if (operator !== undefined) {
      const operand = source.parseNested(() => this.#parseUnary());
      if (operand.kind === 'assignment') throw bareAssignmentError(`after a unary ${operator}`);
      return { kind: 'unary', operator, operand };
    }
    const left = this.#parseAssignment();
    if (source.acceptToken(/\*\*/y)) throw new UnsupportedError('the operator **; use ^');
    if (!source.acceptToken(/\^/y)) return left;
    return { kind: 'binary', operator: '^', left, right: source.parseNested(() => this.#parseUnary()) };
  }

  /** An assignment binds to the target directly before it, so `a && b = 1` assigns to `b`. */
  #parseAssignment(): Expression {
    const source = this.#source;
    const prefix = source.takeToken(/\+\+|--/y);
    // mawk increments the variable in `$i++`, but POSIX increments the field.
    if (source.acceptToken(/(?=\$[ \t]*[A-Za-z_]\w*[ \t]*(\+\+|--))/y)) {
      throw new UnsupportedError('++ and -- directly after $NAME; use parentheses');
    }
    const target = this.#parsePrimary();
    if (!isTarget(target)) {
      if (prefix !== undefined) throw source.syntaxError();
      return target;
    }
    const increment = prefix ?? source.takeToken(/\+\+|--/y);
    if (increment !== undefined) {
      return { kind: 'increment', target, step: increment === '++' ? 1 : -1, isPrefix: prefix !== undefined };
    }
    const operator = source.takeToken(/[-+*/%^]?=(?!=)/y)?.slice(0, -1);
    return operator === undefined
      ? target
      : { kind: 'assignment', operator, target, value: this.parseExpression() };
  }

  #parsePrimary(): Expression {
    const source = this.#source;
    if (source.acceptToken(/\$/y)) return source.parseNested(() => this.#parseField());
    if (source.acceptToken(/\(/y)) return { kind: 'group', items: this.parseListUntil(/\)/y) };
    if (source.lookingAt(/0[xX\d]/y)) throw new UnsupportedError('octal and hexadecimal constants');
    const number = source.takeToken(/(\d+\.?\d*|\.\d+)(e[-+]?\d{1,2})?(?![\w.])/iy);
    if (number !== undefined) return { kind: 'constant', value: Number(number) };
    const string = source.takeToken(/"(\\.|[^"\\\n])*"/y);
    if (string !== undefined) return { kind: 'constant', value: unescapeString(string.slice(1, -1)) };
    const text = source.takeToken(regexLiteral)?.slice(1, -1);
    if (text !== undefined) {
      // Reports an unsupported expression before the program runs.
      compileRegex(text);
      return { kind: 'regex', text };
    }
    const word = source.peek(/\w+/y) ?? '';
    if (isFunctionName(word)) return this.#parseCall(word);
    const name = source.readName();
    if (source.lookingAt(/\(/y)) throw new UnsupportedError(`the function ${name}`);
    if (!source.acceptToken(/\[/y)) return { kind: 'variable', name };
    return { kind: 'element', array: name, subscripts: this.parseListUntil(/\]/y) };
  }

  #parseField(): Target {
    return {
      kind: 'field',
      index: this.#source.acceptToken(/(?=\+\+|--)/y) ? this.#parseAssignment() : this.#parsePrimary(),
    };
  }

  #parseCall(name: FunctionName): Expression {
    const source = this.#source;
    source.position += name.length;
    const args =
      source.acceptToken(/\( *\)/y) || !source.acceptToken(/\(/y) ? [] : this.parseListUntil(/\)/y);
    const [argsMin, argsMax] = argumentCounts[name];
    if (args.length < argsMin || args.length > argsMax) {
      throw new ProgramError(`wrong number of arguments for ${name}`, 2);
    }
    if (name === 'split' && args[1]?.kind !== 'variable') {
      throw new ProgramError('the second argument of split() must be an array', 2);
    }
    return { kind: 'call', name, args };
  }
}
