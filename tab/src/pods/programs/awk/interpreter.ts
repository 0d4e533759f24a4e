import { enforceLengthLimit, ProgramError, UnsupportedError } from '../../system/errors.js';
import { applyFunction, applyOperator, substitute } from './functions.js';
import { AwkMemory, type Reference } from './memory.js';
import {
  type AssignmentTarget,
  type Expression,
  isAssignable,
  type Statement,
  wholeRecord,
} from './syntax.js';
import { compileRegex, isTrue, parseInputValue, splitText, toNumber, toText, type Value } from './values.js';

/**
 * The limit of steps for the whole run. A timeout cannot work, because simulated time does not advance while
 * awk computes.
 */
const stepsMax = 2_000_000;

/** A statement that leaves the normal flow. Undefined means that the next statement runs. */
export type Jump = 'next' | 'exit' | 'break' | 'continue' | undefined;

type ExpressionOf<Kind> = Extract<Expression, { kind: Kind }>;

/** Executes the syntax tree of an awk program for the simulated shell. */
export class AwkInterpreter {
  /** The program's variables, arrays and current input record. */
  readonly memory = new AwkMemory();
  exitCode = 0;
  readonly #write: (text: string) => void;
  #stepCount = 0;

  constructor(write: (text: string) => void) {
    this.#write = write;
  }

  evaluateCondition(condition: Expression): boolean {
    return isTrue(this.#evaluate(condition));
  }

  runAll(statements: readonly Statement[]): Jump {
    for (const statement of statements) {
      const jump = this.run(statement);
      if (jump !== undefined) return jump;
    }
    return undefined;
  }

  run(statement: Statement): Jump {
    this.#countStep();
    const { memory } = this;
    switch (statement.kind) {
      case 'block':
        return this.runAll(statement.statements);
      case 'expression':
        this.#evaluate(statement.expression);
        return undefined;
      case 'print':
        this.#write(
          memory.trackSize(this.#evaluateAndJoin(statement.args, 'OFS') + memory.variableText('ORS')),
        );
        return undefined;
      case 'printf':
        this.#write(
          memory.trackSize(this.#evaluateText({ kind: 'call', name: 'sprintf', args: statement.args })),
        );
        return undefined;
      case 'if':
        return this.run(this.evaluateCondition(statement.condition) ? statement.body : statement.elseBody);
      case 'while':
        while (this.evaluateCondition(statement.condition)) {
          const jump = this.run(statement.body);
          if (jump === 'break') break;
          if (jump === 'next' || jump === 'exit') return jump;
          this.run(statement.step);
        }
        return undefined;
      case 'forIn':
        for (const key of [...memory.array(statement.array).keys()]) {
          memory.variable(statement.variable).set(key);
          const jump = this.run(statement.body);
          if (jump === 'break') break;
          if (jump === 'next' || jump === 'exit') return jump;
        }
        return undefined;
      case 'delete':
        if (statement.subscripts.length === 0) memory.array(statement.array).clear();
        else memory.array(statement.array).delete(this.#evaluateAndJoin(statement.subscripts, 'SUBSEP'));
        return undefined;
      case 'exit':
        if (statement.code !== undefined) this.exitCode = toNumber(this.#evaluate(statement.code)) & 0xff;
        return 'exit';
      case 'next':
      case 'break':
      case 'continue':
        return statement.kind;
    }
  }

  #evaluate(expression: Expression): Value {
    this.#countStep();
    switch (expression.kind) {
      case 'constant':
        return expression.value;
      case 'variable':
      case 'element':
      case 'field':
        return this.#resolveTarget(expression).get();
      case 'regex':
        return Number(compileRegex(expression.text).test(this.#evaluateText(wholeRecord)));
      case 'group': {
        const [item, ...extraItems] = expression.items;
        if (item === undefined || extraItems.length > 0)
          throw new UnsupportedError('a list in parentheses as a value');
        return this.#evaluate(item);
      }
      case 'unary': {
        const operand = this.#evaluate(expression.operand);
        if (expression.operator === '!') return Number(!isTrue(operand));
        return expression.operator === '-' ? -toNumber(operand) : toNumber(operand);
      }
      case 'binary':
        return this.#evaluateBinary(expression);
      case 'in':
        return Number(
          this.memory.array(expression.array).has(this.#evaluateAndJoin(expression.subscripts, 'SUBSEP')),
        );
      case 'conditional':
        return this.#evaluate(
          this.evaluateCondition(expression.condition) ? expression.ifTrue : expression.ifFalse,
        );
      case 'assignment': {
        const { operator } = expression;
        const target = this.#resolveTarget(expression.target);
        const right = this.#evaluate(expression.value);
        const value = operator === '' ? right : applyOperator(operator, target.get(), right);
        target.set(value);
        return value;
      }
      case 'increment': {
        const target = this.#resolveTarget(expression.target);
        const oldValue = toNumber(target.get());
        target.set(oldValue + expression.step);
        return expression.isPrefix ? oldValue + expression.step : oldValue;
      }
      case 'call':
        return this.#evaluateCall(expression);
    }
  }

  #evaluateBinary({ operator, left, right }: ExpressionOf<'binary'>): Value {
    if (operator === '&&') return Number(this.evaluateCondition(left) && this.evaluateCondition(right));
    if (operator === '||') return Number(this.evaluateCondition(left) || this.evaluateCondition(right));
    if (!operator.endsWith('~')) return applyOperator(operator, this.#evaluate(left), this.#evaluate(right));
    const text = this.#evaluateText(left);
    return Number(compileRegex(this.#regexText(right)).test(text) === (operator === '~'));
  }

  #evaluateCall({ name, args }: ExpressionOf<'call'>): Value {
    const [first = wholeRecord, second = wholeRecord, third] = args;
    if (name === 'split') return this.#split(this.#evaluateText(first), second, third);
    if (name === 'sub' || name === 'gsub') {
      const target = third ?? wholeRecord;
      if (!isAssignable(target))
        throw new UnsupportedError(`${name}() on a value that cannot be assigned to`);
      const regex = compileRegex(this.#regexText(first));
      const replacement = this.#evaluateText(second);
      const reference = this.#resolveTarget(target);
      const { text, count } = substitute(toText(reference.get()), {
        regex,
        replacement,
        isGlobal: name === 'gsub',
      });
      if (count > 0) reference.set(text);
      return count;
    }
    if (name === 'length' && first.kind === 'variable' && this.memory.isArray(first.name)) {
      return this.memory.array(first.name).size;
    }
    return applyFunction(
      name,
      [first, ...args.slice(1)].map((argument) => this.#evaluate(argument)),
    );
  }

  #split(text: string, target: Expression, separator: Expression | undefined): number {
    if (target.kind !== 'variable')
      throw new ProgramError('the second argument of split() must be an array', 2);
    const items = splitText(
      this.memory.trackSize(text),
      separator === undefined ? this.memory.variableText('FS') : this.#regexText(separator),
      { isRegex: separator?.kind === 'regex' },
    );
    const array = this.memory.array(target.name);
    array.clear();
    for (const [index, item] of items.entries()) array.set(String(index + 1), parseInputValue(item));
    return items.length;
  }

  #resolveTarget(target: AssignmentTarget): Reference {
    switch (target.kind) {
      case 'variable':
        return this.memory.variable(target.name);
      case 'element':
        return this.memory.element(target.array, this.#evaluateAndJoin(target.subscripts, 'SUBSEP'));
      case 'field':
        return this.memory.field(this.#evaluate(target.index));
    }
  }

  #evaluateAndJoin(expressions: readonly Expression[], separatorName: 'OFS' | 'SUBSEP'): string {
    const texts = expressions.map((expression) => this.#evaluateText(expression));
    const separator = this.memory.variableText(separatorName);
    return texts.reduce((joinedText, text) => enforceLengthLimit(joinedText + separator + text));
  }

  #evaluateText(expression: Expression): string {
    return toText(this.#evaluate(expression));
  }

  /** Where a regular expression is expected, `/a/` is that expression and not a match against the record. */
  #regexText(expression: Expression): string {
    if (expression.kind === 'group' && expression.items[0]?.kind === 'regex') {
      throw new UnsupportedError('a regular expression in parentheses');
    }
    return expression.kind === 'regex' ? expression.text : this.#evaluateText(expression);
  }

  #countStep(): void {
    this.#stepCount += 1;
    if (this.#stepCount > stepsMax) throw new ProgramError(`a program may take at most ${stepsMax} steps`, 2);
  }
}
