import { ProgramError, UnsupportedError } from '../../system/errors.js';
import type { Source } from './awk-scanner.js';
import {
  type AssignmentTarget,
  argumentCounts,
  type Expression,
  type FunctionName,
  isAssignable,
  isFunctionName,
} from './syntax.js';
import { compileRegex, unescapeString } from './values.js';

const regexLiteral = /\/(\\.|\[\^?\]?(\[:\w+:\]|\\.|[^\]\\\n])*\]|[^/\\\n[])*\//y;

const bareAssignmentError = (location: string) =>
  new UnsupportedError(`an assignment ${location} without parentheses`);

/**
 * A recursive-descent parser for awk expressions. Each method parses one level of precedence, from the lowest
 * to the highest.
 */
export class ExpressionParser {
  readonly #scanner: Source;
  /** After `print`, a `>` outside of parentheses is a redirection. */
  #isInPrintArguments = false;

  constructor(scanner: Source) {
    this.#scanner = scanner;
  }

  parsePrintArguments(): readonly Expression[] {
    const args = this.#parseList({ isPrinting: true });
    const [first] = args;
    return args.length === 1 && first?.kind === 'group' ? first.items : args;
  }

  /** Reads a list up to and including its closing bracket. */
  parseListUntil(closingBracket: RegExp): Expression[] {
    const items = this.#parseList({ isPrinting: false });
    this.#scanner.expect(closingBracket);
    return items;
  }

  #parseList({ isPrinting }: { readonly isPrinting: boolean }): Expression[] {
    const wasPrinting = this.#isInPrintArguments;
    this.#isInPrintArguments = isPrinting;
    const items = [this.parseExpression()];
    while (this.#scanner.acceptToken(/,/y)) {
      this.#scanner.skipNewlines();
      items.push(this.parseExpression());
    }
    this.#isInPrintArguments = wasPrinting;
    return items;
  }

  parseExpression(): Expression {
    return this.#scanner.parseNested(() => {
      const condition = this.#parseLogical(/\|\|/y, () =>
        this.#parseLogical(/&&/y, () => this.#parseMembership()),
      );
      if (!this.#scanner.acceptToken(/\?/y)) return condition;
      const ifTrue = this.parseExpression();
      this.#scanner.expect(/:/y);
      return { kind: 'conditional', condition, ifTrue, ifFalse: this.parseExpression() };
    });
  }

  #parseLogical(operators: RegExp, parseOperand: () => Expression): Expression {
    return this.#parseLeftAssociative(operators, () => {
      if (this.#scanner.lookingAt(/(?<=&&|\|\|)/y)) this.#scanner.skipNewlines();
      return parseOperand();
    });
  }

  #parseMembership(): Expression {
    const left = this.#parseLeftAssociative(/!?~/y, () => this.#parseComparison());
    if (left.kind === 'binary' && left.operator.endsWith('~') && left.right.kind === 'constant') {
      // Reports an unsupported expression before the program runs.
      compileRegex(String(left.right.value));
    }
    if (!this.#scanner.acceptToken(/in\b/y)) return left;
    return {
      kind: 'in',
      subscripts: left.kind === 'group' ? left.items : [left],
      array: this.#scanner.readName(),
    };
  }

  #parseComparison(): Expression {
    const left = this.#parseConcatenation();
    const operator = this.#scanner.takeToken(this.#isInPrintArguments ? /[<>=!]=|</y : /[<>=!]=|[<>]/y);
    return operator === undefined
      ? left
      : { kind: 'binary', operator, left, right: this.#parseConcatenation() };
  }

  #parseConcatenation(): Expression {
    const parseProduct = () => this.#parseLeftAssociative(/[*/%](?![=*])/y, () => this.#parseUnary());
    const parseSum = () => this.#parseLeftAssociative(/\+(?![=+])|-(?![=-])/y, parseProduct);
    let left = parseSum();
    while (this.#scanner.acceptToken(/(?!(in|else)\b)(?=[\w"$(.]|\+\+|--|![^=~])/y)) {
      const right = parseSum();
      if (right.kind === 'assignment') throw bareAssignmentError('in a concatenation');
      left = { kind: 'binary', operator: '', left, right };
    }
    return left;
  }

  #parseLeftAssociative(operators: RegExp, parseOperand: () => Expression): Expression {
    let left = parseOperand();
    for (;;) {
      const operator = this.#scanner.takeToken(operators);
      if (operator === undefined) return left;
      left = { kind: 'binary', operator, left, right: parseOperand() };
    }
  }

  #parseUnary(): Expression {
    const scanner = this.#scanner;
    const operator = scanner.takeToken(/!|\+(?!\+)|-(?!-)/y);
    if (operator !== undefined) {
      const operand = scanner.parseNested(() => this.#parseUnary());
      if (operand.kind === 'assignment') throw bareAssignmentError(`after a unary ${operator}`);
      return { kind: 'unary', operator, operand };
    }
    const left = this.#parseAssignment();
    if (scanner.acceptToken(/\*\*/y)) throw new UnsupportedError('the operator **; use ^');
    if (!scanner.acceptToken(/\^/y)) return left;
    return { kind: 'binary', operator: '^', left, right: scanner.parseNested(() => this.#parseUnary()) };
  }

  /** An assignment binds to the target directly before it, so `a && b = 1` assigns to `b`. */
  #parseAssignment(): Expression {
    const scanner = this.#scanner;
    const prefix = scanner.takeToken(/\+\+|--/y);
    // mawk increments the variable in `$i++`, but POSIX increments the field.
    if (scanner.acceptToken(/(?=\$[ \t]*[A-Za-z_]\w*[ \t]*(\+\+|--))/y)) {
      throw new UnsupportedError('++ and -- directly after $NAME; use parentheses');
    }
    const target = this.#parsePrimary();
    if (!isAssignable(target)) {
      if (prefix !== undefined) throw scanner.syntaxError();
      return target;
    }
    const increment = prefix ?? scanner.takeToken(/\+\+|--/y);
    if (increment !== undefined) {
      return { kind: 'increment', target, step: increment === '++' ? 1 : -1, isPrefix: prefix !== undefined };
    }
    const operator = scanner.takeToken(/[-+*/%^]?=(?!=)/y)?.slice(0, -1);
    return operator === undefined
      ? target
      : { kind: 'assignment', operator, target, value: this.parseExpression() };
  }

  #parsePrimary(): Expression {
    const scanner = this.#scanner;
    if (scanner.acceptToken(/\$/y)) return scanner.parseNested(() => this.#parseField());
    if (scanner.acceptToken(/\(/y)) return { kind: 'group', items: this.parseListUntil(/\)/y) };
    if (scanner.lookingAt(/0[xX\d]/y)) throw new UnsupportedError('octal and hexadecimal constants');
    const number = scanner.takeToken(/(\d+\.?\d*|\.\d+)(e[-+]?\d{1,2})?(?![\w.])/iy);
    if (number !== undefined) return { kind: 'constant', value: Number(number) };
    const string = scanner.takeToken(/"(\\.|[^"\\\n])*"/y);
    if (string !== undefined) return { kind: 'constant', value: unescapeString(string.slice(1, -1)) };
    const text = scanner.takeToken(regexLiteral)?.slice(1, -1);
    if (text !== undefined) {
      // Reports an unsupported expression before the program runs.
      compileRegex(text);
      return { kind: 'regex', text };
    }
    const word = scanner.peek(/\w+/y) ?? '';
    if (isFunctionName(word)) return this.#parseCall(word);
    const name = scanner.readName();
    if (scanner.lookingAt(/\(/y)) throw new UnsupportedError(`the function ${name}`);
    if (!scanner.acceptToken(/\[/y)) return { kind: 'variable', name };
    return { kind: 'element', array: name, subscripts: this.parseListUntil(/\]/y) };
  }

  #parseField(): AssignmentTarget {
    return {
      kind: 'field',
      index: this.#scanner.acceptToken(/(?=\+\+|--)/y) ? this.#parseAssignment() : this.#parsePrimary(),
    };
  }

  #parseCall(name: FunctionName): Expression {
    const scanner = this.#scanner;
    scanner.position += name.length;
    const args =
      scanner.acceptToken(/\( *\)/y) || !scanner.acceptToken(/\(/y) ? [] : this.parseListUntil(/\)/y);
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
