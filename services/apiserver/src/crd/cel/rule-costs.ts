import { type FieldError, fieldErrors, type Schema } from '@kubelab/api';
import { requestBytesMax } from './schema-type.js';

/** Kubernetes' limits for the estimated cost of an expression, and of all expressions in a schema. */
const expressionCostMax = 10_000_000;
const schemaCostMax = 100_000_000;
/** Costs are capped at this value, because Kubernetes computes them as 64-bit unsigned integers. */
const saturationLimit = 2 ** 64;
/** Number of expensive rules that an error names. */
const reportedRulesMax = 4;

const advice =
  '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)';

function overBudgetMessage(subject: string, cost: number, limit: number): string {
  const factor = cost / limit;
  const factorText =
    factor > 100 ? 'more than 100x' : factor < 1.5 ? `${factor.toFixed(6)}x` : `${factor.toFixed(1)}x`;
  return `${subject} exceeds budget by factor of ${factorText} ${advice}`;
}

/**
 * Returns how often a schema's children can occur in an object, if its own values can occur `count` times.
 * Undefined if the schema sets no limit.
 */
export function childOccurrencesMax(schema: Schema, count: number | undefined): number | undefined {
  const childrenMax =
    schema.type === 'array'
      ? schema.maxItems
      : schema.type === 'object'
        ? schema.additionalProperties === undefined
          ? 1
          : schema.maxProperties
        : 0;
  return count === undefined || childrenMax === undefined
    ? undefined
    : Math.min(saturationLimit, count * childrenMax);
}

/**
 * Adds up the estimated costs of a CRD schema's CEL validation rules, and rejects rules that could take too
 * long.
 */
export class RuleCosts {
  readonly errors: FieldError[] = [];
  readonly #costlyRules: { readonly field: string; readonly cost: number }[] = [];
  #schemaCost = 0;

  /**
   * `count` is how often the rule can be evaluated for an object. If it is undefined, the bound is how many
   * values of the minimum size `bytesMin` fit into one request.
   */
  add(
    expressionField: 'rule' | 'messageExpression',
    {
      field,
      cost,
      count,
      bytesMin,
    }: {
      readonly field: string;
      readonly cost: number;
      readonly count: number | undefined;
      readonly bytesMin: number;
    },
  ): void {
    const evaluationsMax = count ?? Math.floor(requestBytesMax / (bytesMin + 1));
    const totalCost = Math.min(saturationLimit, cost * evaluationsMax);
    if (totalCost > expressionCostMax)
      this.errors.push(
        fieldErrors.forbidden(
          field,
          overBudgetMessage(`estimated ${expressionField} cost`, totalCost, expressionCostMax),
        ),
      );
    this.#schemaCost = Math.min(saturationLimit, this.#schemaCost + totalCost);
    if (totalCost >= schemaCostMax / 100) this.#costlyRules.push({ field, cost: totalCost });
  }

  /** Returns all errors, including an error if the schema's total cost exceeds its limit. */
  finish(field: string): FieldError[] {
    if (this.#schemaCost <= schemaCostMax) return this.errors;
    const why = 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
    const costliestRules = [...this.#costlyRules].sort((a, b) => b.cost - a.cost).slice(0, reportedRulesMax);
    const subject = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
    return [
      ...this.errors,
      ...costliestRules.map((rule) => fieldErrors.forbidden(rule.field, why)),
      fieldErrors.forbidden(field, overBudgetMessage(subject, this.#schemaCost, schemaCostMax)),
    ];
  }
}
