import type { Value } from './values.js';

/**
 * A node of the CEL syntax tree, after macro expansion. `at` is its offset in the source, to which errors
 * refer.
 */
export type Expr =
  | { readonly node: 'const'; readonly at: number; readonly value: Value }
  | { readonly node: 'ident'; readonly at: number; readonly name: string }
  | Select
  | Call
  | { readonly node: 'list'; readonly at: number; readonly items: readonly Item[] }
  | { readonly node: 'map'; readonly at: number; readonly entries: readonly Entry[] }
  | {
      readonly node: 'struct';
      readonly at: number;
      readonly name: string;
      readonly fields: readonly FieldInitializer[];
    }
  | Fold;

export interface Select {
  readonly node: 'select';
  readonly at: number;
  readonly operand: Expr;
  readonly field: string;
  /** Whether this only tests if the field is present: `has(operand.field)`. */
  readonly isPresenceTest: boolean;
}

export interface Call {
  readonly node: 'call';
  readonly at: number;
  /** Operators have the names of cel-go, such as `_==_`. */
  readonly name: string;
  readonly target: Expr | undefined;
  readonly args: readonly Expr[];
}

export interface Item {
  readonly value: Expr;
  /** `[?value]` leaves out an optional value that is absent. */
  readonly isOptional: boolean;
}

export interface Entry extends Item {
  readonly key: Expr;
}

export interface FieldInitializer extends Item {
  readonly field: string;
  readonly at: number;
}

/**
 * A comprehension (a loop). For each element of `range`, it evaluates `step` and assigns the value to
 * `accumulator`. The loop stops early when `condition` is false, and then evaluates to `result`.
 */
export interface Fold {
  readonly node: 'fold';
  readonly at: number;
  readonly range: Expr;
  readonly variable: string;
  /** If set, `variable` is the index or key, and `variable2` is the element. */
  readonly variable2: string | undefined;
  readonly accumulator: string;
  readonly init: Expr;
  readonly condition: Expr;
  readonly step: Expr;
  readonly result: Expr;
}

export interface Problem {
  readonly at: number;
  readonly message: string;
}

/**
 * Errors in an expression's text, formatted like those of cel-go, with line, column and a copy of the line.
 */
export class CompileError extends Error {
  override readonly name = 'CompileError';
  constructor(source: string, problems: readonly Problem[]) {
    const sorted = [...problems].sort((a, b) => a.at - b.at);
    super(sorted.map((problem) => formatProblem(source, problem)).join('\n'));
  }
}

const snippetLengthMax = 16_384;

function formatProblem(source: string, { at, message }: Problem): string {
  const linesUpToError = source.slice(0, at).split('\n');
  const column = [...(linesUpToError.at(-1) ?? '')].length;
  const header = `ERROR: <input>:${linesUpToError.length}:${column + 1}: ${message}`;
  const line = (source.split('\n')[linesUpToError.length - 1] ?? '').replaceAll('\t', ' ');
  if (line.length > snippetLengthMax) return header;
  const isWide = (character: string) => (character.codePointAt(0) ?? 0) > 127;
  const characters = [...line];
  const dots = characters.slice(0, column).map((character) => (isWide(character) ? '\uff0e' : '.'));
  const caret = isWide(characters[column] ?? '') ? '\uff3e' : '^';
  return `${header}\n | ${line}\n | ${dots.join('')}${caret}`;
}
