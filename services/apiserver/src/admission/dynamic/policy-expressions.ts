import type { MatchCondition, Variable } from '@kubelab/api';
import { type Budget, budgetOf, EvaluationError, LazyMap, type Value } from '@kubelab/api/cel';
import { asExpressionError, type CelVariables, ExpressionError, Expressions } from './expressions.js';

/** The CEL variables that admission policy expressions may use. `params` is null without a paramKind. */
const variableNames = ['object', 'oldObject', 'request', 'params', 'namespaceObject', 'variables'];

export const policyExpressions = new Expressions(variableNames);
/** The environment for mutation expressions, which also has the `Object` and `JSONPatch` types. */
export const mutationExpressions = new Expressions(variableNames, { hasPatches: true });

/**
 * Kubernetes' cost limits. Each evaluation of a policy has one budget for its matchConditions, and one for
 * everything else. Each mutation has a separate budget.
 */
const conditionsCostMax = 2_500_000;
const policyCostMax = 10_000_000;

export const createPolicyBudget = (): Budget => budgetOf(policyCostMax);

/**
 * Returns the CEL variables for expressions that share a budget. Evaluating `variables` uses that budget too.
 */
export type VariablesFactory = (budget: Budget) => CelVariables;

/**
 * Adds `variables` to the CEL variables in `values`. A variable is evaluated when an expression first uses
 * it, and reduces `budget`.
 */
export function withVariables(
  variables: readonly Variable[],
  values: CelVariables,
  budget: Budget,
): CelVariables {
  const evaluators = new Map<string, () => Value>();
  for (const { name, expression } of variables) {
    // A variable can use only those that are declared before it.
    const visibleValues = { ...values, variables: new LazyMap(new Map(evaluators)) };
    evaluators.set(
      name,
      memoizeVariable(name, () => policyExpressions.evaluate(expression, visibleValues, budget)),
    );
  }
  return { ...values, variables: new LazyMap(evaluators) };
}

/**
 * The returned function caches the value or error, because a chain of variables that use each other twice
 * would take exponential time.
 */
function memoizeVariable(name: string, evaluate: () => Value): () => Value {
  let outcome: Value | EvaluationError | undefined;
  return () => {
    if (outcome === undefined) outcome = tryEvaluate(name, evaluate);
    if (outcome instanceof EvaluationError) throw outcome;
    return outcome;
  };
}

/**
 * Returns a variable's failure as an EvaluationError, so that operators such as `||` can ignore it if the
 * other operand decides the result, like in Kubernetes.
 */
function tryEvaluate(name: string, evaluate: () => Value): Value | EvaluationError {
  try {
    return evaluate();
  } catch (error) {
    const { message } = asExpressionError(error);
    return new EvaluationError(`composited variable ${JSON.stringify(name)} fails to evaluate: ${message}`);
  }
}

/** Evaluates an expression. An error names the expression, like in Kubernetes. */
export function evaluateExpression(
  expressions: Expressions,
  expression: string,
  values: CelVariables,
  budget: Budget,
): Value {
  try {
    return expressions.evaluate(expression, values, budget);
  } catch (error) {
    throw new ExpressionError(
      `expression '${expression}' resulted in error: ${asExpressionError(error).message}`,
    );
  }
}

/**
 * Returns whether all conditions of a policy or webhook are met. Throws ExpressionError if a condition cannot
 * be evaluated and no condition is false.
 */
export function meetsConditions(
  conditions: readonly MatchCondition[],
  createVariables: VariablesFactory,
  expressions = policyExpressions,
): boolean {
  const errors: string[] = [];
  const budget = budgetOf(conditionsCostMax);
  const values = createVariables(budget);
  for (const { expression } of conditions)
    try {
      if (evaluateExpression(expressions, expression, values, budget) === false) return false;
    } catch (error) {
      errors.push(asExpressionError(error).message);
    }
  if (errors.length > 0)
    throw new ExpressionError(errors.length === 1 ? errors.join('') : `[${errors.join(', ')}]`);
  return true;
}
