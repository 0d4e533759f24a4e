import type { CheckedExpr } from './checker.js';
import { accepts, isStaticallyChecked, type Overload } from './functions.js';
import { accumulatorName } from './macros.js';
import type { Call, Expr, Fold, Select } from './syntax.js';
import {
  EntryMap,
  EvaluationError,
  isList,
  MapValue,
  noOverloadError,
  Opaque,
  Optional,
  TypeValue,
  typeNameOf,
  type Value,
} from './values.js';

/**
 * The cost limit was exceeded. `&&` and `||` can absorb other errors, but never this error. The message is
 * that of cel-go.
 */
export class BudgetError extends Error {
  override readonly name = 'BudgetError';
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

/** The state of one evaluation. */
export class Evaluation {
  readonly resolveVariable: (name: string) => Value | undefined;
  readonly locals: Value[] = [];
  readonly #costLimit: number;
  cost = 0;

  constructor(variables: (name: string) => Value | undefined, costLimit: number) {
    this.resolveVariable = variables;
    this.#costLimit = costLimit;
  }

  charge(units: number): void {
    this.cost += units;
    if (this.cost > this.#costLimit) throw new BudgetError();
  }
}

/** Evaluates one subexpression. */
export type Evaluator = (evaluation: Evaluation) => Value;

/** The costs that cel-go charges for creating a list, a map and a struct. */
const listCost = 10;
const mapCost = 30;
const structCost = 40;

/**
 * Compiles a type-checked CEL expression into nested functions, which evaluate it and count the cost in
 * cel-go's units. As in cel-go, this step is called planning.
 */
export function planEvaluator(checkedExpr: CheckedExpr): Evaluator {
  return new Planner(checkedExpr).evaluatorFor(checkedExpr.expr);
}

class Planner {
  readonly #checkedExpr: CheckedExpr;
  /** Variables of comprehensions, in the order of `Evaluation.locals`. */
  readonly #localNames: string[] = [];
  /**
   * Caches the subexpressions that a macro uses several times. The variables in scope are the same each time.
   */
  readonly #cache = new Map<Expr, Evaluator>();

  constructor(checkedExpr: CheckedExpr) {
    this.#checkedExpr = checkedExpr;
  }

  evaluatorFor(expr: Expr): Evaluator {
    const step = this.#cache.get(expr) ?? this.#plan(expr);
    this.#cache.set(expr, step);
    return step;
  }

  #plan(expr: Expr): Evaluator {
    switch (expr.node) {
      case 'const':
        return () => expr.value;
      case 'ident':
        return this.#planIdentifier(expr, expr.name);
      case 'select':
        return this.#planSelect(expr);
      case 'call':
        return this.#planCall(expr);
      case 'list':
        return this.#planList(expr);
      case 'map':
        return this.#planMap(expr);
      case 'struct':
        return this.#planStruct(expr);
      case 'fold':
        return this.#planFold(expr);
      default:
        return expr satisfies never;
    }
  }

  #planIdentifier(expr: Expr, sourceName: string): Evaluator {
    const slot = this.#localNames.lastIndexOf(sourceName);
    if (slot >= 0)
      return (evaluation) => {
        evaluation.charge(1);
        const value = evaluation.locals[slot] ?? null;
        if (value instanceof Failure) throw value.error;
        return value;
      };
    const name = this.#checkedExpr.nameOf(expr) ?? sourceName;
    if (!this.#checkedExpr.variables.has(name)) {
      const type = new TypeValue(name);
      return () => type;
    }
    return (evaluation) => {
      evaluation.charge(1);
      const value = evaluation.resolveVariable(name);
      if (value === undefined) throw new EvaluationError(`no such attribute(s): ${name}`);
      return value;
    };
  }

  #planSelect(expr: Select): Evaluator {
    const { operand, field, isPresenceTest } = expr;
    if (this.#checkedExpr.nameOf(expr) !== undefined) return this.#planIdentifier(expr, '');
    const evaluateOperand = this.evaluatorFor(operand);
    if (isPresenceTest)
      return (evaluation) => {
        const value = evaluateOperand(evaluation);
        const fieldValue = fieldOf(value, field);
        return value instanceof Optional
          ? fieldValue instanceof Optional && fieldValue.value !== undefined
          : fieldValue !== undefined;
      };
    return (evaluation) => {
      const value = evaluateOperand(evaluation);
      evaluation.charge(1);
      const fieldValue = fieldOf(value, field);
      if (fieldValue === undefined) throw new EvaluationError(`no such key: ${field}`);
      return fieldValue;
    };
  }

  #planCall(expr: Call): Evaluator {
    const { name, args, target } = expr;
    const item = name === '_+_' ? this.#planAppendedItem(args) : undefined;
    const evaluators = item === undefined ? args.map((arg) => this.evaluatorFor(arg)) : [];
    const [a, b, c] = evaluators;
    if (item !== undefined && args[0] !== undefined) return planAppend(this.evaluatorFor(args[0]), item);
    if (name === '@not_strictly_false' && a !== undefined) return planNotStrictlyFalse(a);
    if (target !== undefined && a !== undefined && (name === 'or' || name === 'orValue'))
      return planOptionalOr(this.evaluatorFor(target), a, name === 'orValue');
    if (a !== undefined && b !== undefined) {
      if (name === '_&&_') return planLogicalOperator(a, b, false);
      if (name === '_||_') return planLogicalOperator(a, b, true);
      if (name === '_?_:_' && c !== undefined) return planConditional(a, b, c);
      if (name === '_?._')
        return (evaluation) => selectOptionalField(evaluation, a(evaluation), b(evaluation));
    }
    const overloads = this.#checkedExpr.overloadsOf(expr);
    const isMember = target !== undefined && overloads[0]?.isMember === true;
    const operands = isMember ? [this.evaluatorFor(target), ...evaluators] : evaluators;
    const operandExprs = isMember ? [target, ...args] : args;
    const isOverloadResolved =
      overloads.length === 1 &&
      operandExprs.every((arg) => isStaticallyChecked(this.#checkedExpr.typeOf(arg)));
    // Any number can be an index, so only the list or map selects the overload of an index operator.
    return planOverloadCall(
      operands,
      overloads,
      isOverloadResolved ? 0 : name.startsWith('_[') ? 1 : operands.length,
    );
  }

  /**
   * For `accumulator + [x]`, returns x. The accumulator is private until the comprehension finishes, so the
   * list can grow in place.
   */
  #planAppendedItem([left, right]: readonly Expr[]): Evaluator | undefined {
    if (left?.node !== 'ident' || left.name !== accumulatorName || right?.node !== 'list') return undefined;
    const [item, ...otherItems] = right.items;
    return item === undefined || item.isOptional || otherItems.length > 0
      ? undefined
      : this.evaluatorFor(item.value);
  }

  #planList({ items }: Expr & { readonly node: 'list' }): Evaluator {
    const evaluators = items.map(({ value, isOptional }) => ({ step: this.evaluatorFor(value), isOptional }));
    const cost = items.every(({ value }) => value.node === 'const') ? 0 : listCost;
    return (evaluation) => {
      const values: Value[] = [];
      for (const { step, isOptional } of evaluators) {
        const value = step(evaluation);
        if (!isOptional) values.push(value);
        else if (unwrapOptional(value) !== undefined) values.push(unwrapOptional(value) ?? null);
      }
      evaluation.charge(cost);
      return values;
    };
  }

  #planMap({ entries }: Expr & { readonly node: 'map' }): Evaluator {
    const evaluators = entries.map(({ key, value, isOptional }) => ({
      key: this.evaluatorFor(key),
      step: this.evaluatorFor(value),
      isOptional,
    }));
    return (evaluation) => {
      const map = new EntryMap();
      for (const { key, step, isOptional } of evaluators) {
        const name = key(evaluation);
        const value = isOptional ? unwrapOptional(step(evaluation)) : step(evaluation);
        if (map.get(name) !== undefined)
          throw new EvaluationError(`Failed with repeated key: ${String(name)}`);
        if (value !== undefined) map.set(name, value);
      }
      evaluation.charge(mapCost);
      return map;
    };
  }

  #planStruct({ name, fields }: Expr & { readonly node: 'struct' }): Evaluator {
    const evaluators = fields.map(({ field, value, isOptional }) => ({
      field,
      step: this.evaluatorFor(value),
      isOptional,
    }));
    return (evaluation) => {
      const map = new EntryMap([], name);
      for (const { field, step, isOptional } of evaluators) {
        const value = isOptional ? unwrapOptional(step(evaluation)) : step(evaluation);
        if (value !== undefined) map.set(field, value);
      }
      evaluation.charge(structCost);
      return map;
    };
  }

  #planFold(fold: Fold): Evaluator {
    // A fold is a comprehension: the loop into which macros such as `all` and `map` expand.
    const { variable, variable2, accumulator } = fold;
    const range = this.evaluatorFor(fold.range);
    const init = this.evaluatorFor(fold.init);
    const slot = this.#localNames.push(accumulator) - 1;
    this.#localNames.push(variable);
    if (variable2 !== undefined) this.#localNames.push(variable2);
    const condition = this.evaluatorFor(fold.condition);
    const loopStep = this.evaluatorFor(fold.step);
    this.#localNames.length = slot + 1;
    const result = this.evaluatorFor(fold.result);
    this.#localNames.length = slot;
    return (evaluation) => {
      const elements = elementsOf(range(evaluation), variable2 !== undefined);
      const { locals } = evaluation;
      const initialValue = init(evaluation);
      // A list literal is recreated for each evaluation, so it can grow in place.
      locals[slot] = initialValue;
      for (const [element, element2] of elements) {
        locals[slot + 1] = element;
        if (variable2 !== undefined) locals[slot + 2] = element2;
        if (condition(evaluation) !== true) break;
        locals[slot] = deferErrors(() => loopStep(evaluation));
      }
      const value = locals[slot];
      if (value instanceof Failure) throw value.error;
      return result(evaluation);
    };
  }
}

/**
 * An evaluation error that is held as a value instead of thrown, because a later element may still decide the
 * result of `all` and `exists`.
 */
class Failure extends Opaque {
  override readonly typeName = 'error';
  readonly error: EvaluationError;
  constructor(error: EvaluationError) {
    super();
    this.error = error;
  }
  override equals(): boolean {
    return false;
  }
}

function deferErrors(step: () => Value): Value {
  try {
    return step();
  } catch (error) {
    if (error instanceof EvaluationError) return new Failure(error);
    throw error;
  }
}

/**
 * Plans a call to the first overload that accepts the arguments. Only the given number of leading arguments
 * is type-checked at run time.
 */
function planOverloadCall(
  operands: readonly Evaluator[],
  overloads: readonly Overload[],
  checkedArgCount: number,
): Evaluator {
  const [firstOverload] = overloads;
  return (evaluation) => {
    const values = operands.map((operand) => operand(evaluation));
    const chosenOverload =
      checkedArgCount === 0
        ? firstOverload
        : overloads.find((overload) => matchesOverload(overload, values, checkedArgCount));
    if (chosenOverload === undefined) throw noOverloadError();
    const result = chosenOverload.call(values);
    evaluation.charge(chosenOverload.cost.actual(values, result));
    return result;
  };
}

function matchesOverload({ args }: Overload, values: readonly Value[], checkedArgCount: number): boolean {
  return args.every((type, at) => at >= checkedArgCount || accepts(type, values[at] ?? null));
}

function planAppend(list: Evaluator, item: Evaluator): Evaluator {
  return (evaluation) => {
    const items = list(evaluation);
    const value = item(evaluation);
    evaluation.charge(listCost + 1);
    (items as Value[]).push(value);
    return items;
  };
}

/**
 * `false && error` and `error && false` are false. `shortCircuitValue` is the value that decides the result
 * alone.
 */
function planLogicalOperator(left: Evaluator, right: Evaluator, shortCircuitValue: boolean): Evaluator {
  return (evaluation) => {
    const leftValue = deferErrors(() => left(evaluation));
    if (leftValue === shortCircuitValue) return shortCircuitValue;
    const rightValue = right(evaluation);
    if (rightValue === shortCircuitValue) return shortCircuitValue;
    if (leftValue instanceof Failure) throw leftValue.error;
    if (typeof leftValue !== 'boolean' || typeof rightValue !== 'boolean') throw noOverloadError();
    return !shortCircuitValue;
  };
}

function planConditional(condition: Evaluator, whenTrue: Evaluator, whenFalse: Evaluator): Evaluator {
  return (evaluation) => {
    const value = condition(evaluation);
    if (typeof value !== 'boolean') throw noOverloadError();
    return value ? whenTrue(evaluation) : whenFalse(evaluation);
  };
}

/** Implements `or` and `orValue`. `fallback` is evaluated only if the optional is absent. */
function planOptionalOr(optional: Evaluator, fallback: Evaluator, shouldUnwrap: boolean): Evaluator {
  return (evaluation) => {
    const receiver = optional(evaluation);
    evaluation.charge(1);
    if (!(receiver instanceof Optional)) throw noOverloadError();
    if (receiver.value === undefined) return fallback(evaluation);
    return shouldUnwrap ? receiver.value : receiver;
  };
}

function planNotStrictlyFalse(operand: Evaluator): Evaluator {
  return (evaluation) => {
    const value = deferErrors(() => operand(evaluation));
    evaluation.charge(1);
    return value !== false;
  };
}

function unwrapOptional(value: Value): Value | undefined {
  if (!(value instanceof Optional)) throw noOverloadError();
  return value.value;
}

/** Returns undefined if the field is absent. Selecting from an optional returns an optional. */
function fieldOf(value: Value, field: string): Value | undefined {
  if (value instanceof MapValue) return value.get(field);
  if (!(value instanceof Optional)) throw noOverloadError();
  return value.value === undefined ? value : new Optional(fieldOf(value.value, field));
}

function selectOptionalField(evaluation: Evaluation, value: Value, field: Value): Value {
  evaluation.charge(1);
  if (value instanceof Optional && value.value === undefined) return value;
  const fieldValue = fieldOf(value instanceof Optional ? (value.value ?? null) : value, String(field));
  return fieldValue === undefined ? Optional.none : new Optional(fieldValue);
}

function* elementsOf(range: Value, hasTwoVariables: boolean): Iterable<readonly [Value, Value]> {
  if (isList(range)) {
    for (const [at, item] of range.entries()) yield hasTwoVariables ? [BigInt(at), item] : [item, null];
    return;
  }
  if (!(range instanceof MapValue))
    throw new EvaluationError(`got '${typeNameOf(range)}', expected iterable type`);
  for (const key of range.keys()) yield [key, hasTwoVariables ? (range.get(key) ?? null) : null];
}
