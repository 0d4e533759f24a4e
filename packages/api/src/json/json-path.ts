import { goText } from '../patch/go-text.js';
import { formatGoNumber, goJson } from './go-json.js';
import { isObject } from './json.js';
import { fail, JsonPathError, type Path, parseTemplate, type Step } from './json-path-syntax.js';

/** A compiled JSONPath expression. Returns all values that it selects. */
export type JsonPath = (value: unknown) => unknown[];

/** Steps such as `..a..a` and `[0,0]` multiply their results. A search fails after this many values. */
const pathValuesMax = 200_000;
const templateValuesMax = 20_000_000;
const rangeDepthMax = 100;

/**
 * Parses a template: text with `{PATH}`, `{"literal"}` and `{range PATH}...{end}`. The returned function
 * gives the values of each of these parts. Parsing and evaluation can both throw JsonPathError.
 */
export function parseJsonPathTemplate(text: string): (value: unknown) => unknown[][] {
  const paths = parseTemplate(text, false);
  return (value) => new PathEvaluator(false, templateValuesMax).evaluateTemplate(paths, value, 0);
}

/**
 * Parses one path without its braces. Returns undefined if it is invalid. The returned function never throws.
 * After an evaluation error, the `kubernetes` dialect returns no values, while the `forgiving` dialect, which
 * kubelab's scenario files use, skips only the value that caused the error.
 */
export function parseJsonPath(
  text: string,
  dialect: 'kubernetes' | 'forgiving' = 'forgiving',
): JsonPath | undefined {
  const isForgiving = dialect === 'forgiving';
  const [path] = emptyOnError(() => parseTemplate(`{${text}}`, isForgiving));
  if (path === undefined || path.some(({ is }) => is === 'word' || (isForgiving && is === 'constant')))
    return undefined;
  return (value) =>
    emptyOnError(() => new PathEvaluator(isForgiving, pathValuesMax).evaluatePath(path, [value]));
}

/** Prints a result as `kubectl get -o jsonpath` does. */
export function jsonPathText(value: unknown): string {
  if (typeof value === 'number') return formatGoNumber(value);
  return typeof value === 'string' ? value : goJson(value);
}

function emptyOnError<T>(operation: () => T[]): T[] {
  try {
    return operation();
  } catch (error) {
    if (error instanceof JsonPathError) return [];
    throw error;
  }
}

const keywordOf = ([first]: Path) => (first?.is === 'word' ? first.name : undefined);

/** Returns the position of the `{end}` of the range at `start`, or -1. */
function rangeEndIndex(paths: readonly Path[], start: number): number {
  let openRanges = 0;
  return paths.findIndex((path, at) => {
    if (at >= start) openRanges += Number(keywordOf(path) === 'range') - Number(keywordOf(path) === 'end');
    return at > start && openRanges === 0;
  });
}

class PathEvaluator {
  readonly #isForgiving: boolean;
  #valuesLeft: number;

  constructor(isForgiving: boolean, valuesMax: number) {
    this.#isForgiving = isForgiving;
    this.#valuesLeft = valuesMax;
  }

  evaluateTemplate(paths: readonly Path[], value: unknown, depth: number): unknown[][] {
    if (depth > rangeDepthMax) fail(`ranges are nested deeper than ${rangeDepthMax} levels`);
    let end = -1;
    return this.#countTowardLimit(paths).flatMap((path, at) => {
      if (at <= end) return [];
      if (keywordOf(path) !== 'range') return [this.evaluatePath(path, [value])];
      // Without an {end}, the rest is printed for each item, and once more for the value itself.
      end = rangeEndIndex(paths, at);
      const body = paths.slice(at + 1, end < 0 ? undefined : end);
      return this.evaluatePath(path.slice(1), [value]).flatMap((item) =>
        this.evaluateTemplate(body, item, depth + 1),
      );
    });
  }

  evaluatePath(path: Path, start: unknown[]): unknown[] {
    return path.reduce((values, step) => this.#applyStep(step, values), start);
  }

  #countTowardLimit<T>(values: readonly T[]): readonly T[] {
    this.#valuesLeft -= values.length;
    return this.#valuesLeft < 0 ? fail('the path leads to too many values') : values;
  }

  #applyStep(step: Step, values: unknown[]): unknown[] {
    const flatMapValues = (select: (value: unknown) => unknown[], inputs = values) =>
      inputs.flatMap((value) =>
        this.#countTowardLimit(this.#isForgiving ? emptyOnError(() => select(value)) : select(value)),
      );
    switch (step.is) {
      case 'word':
        return fail(
          step.name === 'end' ? 'not in range, nothing to end' : `unrecognized identifier ${step.name}`,
        );
      case 'constant':
        return typeof step.value === 'string' ? [step.value] : flatMapValues(() => [step.value]);
      case 'field':
        return flatMapValues((value) =>
          isObject(value) && Object.hasOwn(value, step.name) ? [value[step.name]] : [],
        );
      case 'children':
        return flatMapValues((value) =>
          typeof value === 'string' && !this.#isForgiving
            ? [...new TextEncoder().encode(value)]
            : childrenOf(value),
        );
      case 'descendants':
        return flatMapValues(descendantsOf, this.#isForgiving ? [...new Set(values)] : values);
      case 'index':
      case 'slice': {
        // Kubernetes stops at the first list from which the slice takes nothing.
        const stopIndex = this.#isForgiving
          ? -1
          : values.findIndex((value) => value !== null && slice(step, value).length === 0);
        return flatMapValues(
          (value) => (value === null ? [] : slice(step, value)),
          stopIndex < 0 ? values : values.slice(0, stopIndex),
        );
      }
      case 'union':
        return step.paths.flatMap((path) => this.evaluatePath(path, values));
      case 'filter':
        return flatMapValues((value) =>
          Array.isArray(value)
            ? this.#countTowardLimit(value).filter((item) => this.#matchesFilter(step, item))
            : fail(`${goText(value)} is not array or slice and cannot be filtered`),
        );
      default:
        return step satisfies never;
    }
  }

  #matchesFilter({ left, operator, right }: Step & { is: 'filter' }, item: unknown): boolean {
    if (operator === '') {
      // In Kubernetes, a path that fails counts as present.
      const [isPresent = true] = emptyOnError(() => [this.evaluatePath(left, [item]).length > 0]);
      return isPresent;
    }
    const a = this.#evaluateOperand(left, item);
    const b = a && this.#evaluateOperand(right, item);
    if (a === undefined || b === undefined) return false;
    const signs = signsByOperator.get(operator) ?? fail(`unrecognized filter operator ${operator}`);
    const error = comparisonErrorMessage(a.type, b.type, operator);
    if (error === undefined) return signs.includes(compareValues(a.value, b.value));
    return this.#isForgiving ? operator === '!=' : fail(error);
  }

  #evaluateOperand(path: Path, item: unknown): { value: unknown; type: string } | undefined {
    const [value, ...extraValues] = this.evaluatePath(path, [item]);
    if (extraValues.length > 0) fail('can only compare one element at a time');
    const lastStep = path.at(-1);
    const isFloat =
      (lastStep?.is === 'constant' && lastStep.isFloat) || (this.#isForgiving && typeof value === 'number');
    return value === undefined ? undefined : { value, type: isFloat ? 'float64' : goTypeOf(value) };
  }
}

/** For each comparison operator, the results of `compareValues` that satisfy it. */
const signsByOperator = new Map(
  Object.entries({ '<': [-1], '<=': [-1, 0], '==': [0], '!=': [-1, 1], '>=': [0, 1], '>': [1] }),
);

function comparisonErrorMessage(a: string, b: string, operator: string): string | undefined {
  const invalidTypeMessage = 'invalid type for comparison';
  if (`${a}${b}`.includes('interface')) return invalidTypeMessage;
  if (a !== b) return 'incompatible types for comparison';
  return a === 'bool' && /[<>]/.test(operator) ? invalidTypeMessage : undefined;
}

function compareValues(a: unknown, b: unknown): number {
  const toComparable = (value: unknown) =>
    typeof value === 'string' || typeof value === 'bigint' ? value : Number(value);
  return Number(toComparable(a) > toComparable(b)) - Number(toComparable(a) < toComparable(b));
}

function goTypeOf(value: unknown): string {
  if (typeof value === 'object') return 'map[string]interface {}';
  if (typeof value === 'bigint' || Number.isSafeInteger(value)) return 'int64';
  return typeof value === 'number' ? 'float64' : typeof value === 'boolean' ? 'bool' : 'string';
}

function childrenOf(value: unknown): unknown[] {
  return typeof value === 'object' && value !== null ? Object.values(value) : [];
}

/** Returns the value and its descendants, limited to non-empty objects, lists and strings. */
function descendantsOf(value: unknown): unknown[] {
  const childValues = childrenOf(value);
  return childValues.length > 0 || (typeof value === 'string' && value !== '')
    ? [value, ...childValues.flatMap(descendantsOf)]
    : [];
}

function slice(step: Step & { is: 'index' | 'slice' }, list: unknown): unknown[] {
  if (!Array.isArray(list)) fail(`${goTypeOf(list)} is not array or slice`);
  const { length } = list;
  const resolveIndex = (at: number) => (at < 0 ? at + length : at);
  const [from, to, stride] =
    step.is === 'index'
      ? [resolveIndex(step.at), resolveIndex(step.at) + 1, 1]
      : [resolveIndex(step.from), resolveIndex(step.to ?? length), step.stride];
  if (from === to) return [];
  if (from < 0 || from >= length) fail(`array index out of bounds: index ${from}, length ${length}`);
  if (to < 0 || to > length) fail(`array index out of bounds: index ${to - 1}, length ${length}`);
  if (from > to) fail(`starting index ${from} is greater than ending index ${to}`);
  if (stride <= 0) fail('step must be > 0');
  return list.slice(from, to).filter((_, at) => at % stride === 0);
}
