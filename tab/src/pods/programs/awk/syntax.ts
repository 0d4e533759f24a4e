/** The syntax tree of the subset of awk that docs/reference/browser-shell.md describes. */
export interface AwkProgram {
  readonly begin: readonly Statement[];
  readonly rules: readonly Rule[];
  readonly end: readonly Statement[];
}

export interface Rule {
  readonly pattern: Expression | undefined;
  /** The second pattern of a range. */
  readonly endPattern: Expression | undefined;
  readonly action: Statement;
}

export type Statement =
  | { readonly kind: 'block'; readonly statements: readonly Statement[] }
  | { readonly kind: 'expression'; readonly expression: Expression }
  | { readonly kind: 'print' | 'printf'; readonly args: readonly Expression[] }
  | {
      readonly kind: 'if';
      readonly condition: Expression;
      readonly body: Statement;
      readonly elseBody: Statement;
    }
  | {
      readonly kind: 'while';
      readonly condition: Expression;
      readonly body: Statement;
      readonly step: Statement;
    }
  | { readonly kind: 'forIn'; readonly variable: string; readonly array: string; readonly body: Statement }
  /** Without subscripts, it deletes the whole array. */
  | { readonly kind: 'delete'; readonly array: string; readonly subscripts: readonly Expression[] }
  | { readonly kind: 'exit'; readonly code: Expression | undefined }
  | { readonly kind: 'next' | 'break' | 'continue' };

/** An expression that can be assigned to. */
export type AssignmentTarget =
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'element'; readonly array: string; readonly subscripts: readonly Expression[] }
  | { readonly kind: 'field'; readonly index: Expression };

export type Expression =
  | AssignmentTarget
  | { readonly kind: 'constant'; readonly value: string | number }
  | { readonly kind: 'regex'; readonly text: string }
  /** Parentheses. They hold several expressions only in `print (a, b)` and `(a, b) in array`. */
  | { readonly kind: 'group'; readonly items: readonly Expression[] }
  | { readonly kind: 'unary'; readonly operator: string; readonly operand: Expression }
  /** The operator of concatenation is ''. */
  | {
      readonly kind: 'binary';
      readonly operator: string;
      readonly left: Expression;
      readonly right: Expression;
    }
  | { readonly kind: 'in'; readonly subscripts: readonly Expression[]; readonly array: string }
  | {
      readonly kind: 'conditional';
      readonly condition: Expression;
      readonly ifTrue: Expression;
      readonly ifFalse: Expression;
    }
  /** The operator is '' for `=`, and `+` for `+=`. */
  | {
      readonly kind: 'assignment';
      readonly operator: string;
      readonly target: AssignmentTarget;
      readonly value: Expression;
    }
  | {
      readonly kind: 'increment';
      readonly target: AssignmentTarget;
      readonly step: number;
      readonly isPrefix: boolean;
    }
  | { readonly kind: 'call'; readonly name: FunctionName; readonly args: readonly Expression[] };

/** The least and the greatest number of arguments of each function. */
export const argumentCounts = {
  length: [0, 1],
  substr: [2, 3],
  index: [2, 2],
  split: [2, 3],
  sub: [2, 3],
  gsub: [2, 3],
  sprintf: [1, Number.POSITIVE_INFINITY],
  tolower: [1, 1],
  toupper: [1, 1],
  int: [1, 1],
  sqrt: [1, 1],
} as const;

export type FunctionName = keyof typeof argumentCounts;

/** The expression `$0`. */
export const wholeRecord: AssignmentTarget = { kind: 'field', index: { kind: 'constant', value: 0 } };

export function isFunctionName(name: string): name is FunctionName {
  return Object.hasOwn(argumentCounts, name);
}

export function isAssignable(expression: Expression): expression is AssignmentTarget {
  return expression.kind === 'variable' || expression.kind === 'element' || expression.kind === 'field';
}
