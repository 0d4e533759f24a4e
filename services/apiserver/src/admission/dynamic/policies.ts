import {
  type ApiError,
  apiError,
  statusErrors,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
  type Validation,
} from '@kubelab/api';
import { type Budget, fromJson } from '@kubelab/api/cel';
import type { AdmissionPlugin, PluginParts, ReviewedAttributes } from '../contract.js';
import { admissionPolicyBindingKind, admissionPolicyKind } from '../kinds.js';
import { type Bound, BoundPolicies } from './bound-policies.js';
import { checkExpressions } from './check.js';
import { ExpressionError, errorOfOne, type Names } from './expressions.js';
import {
  evaluateNamed,
  meetsConditions,
  policyBudget,
  policyExpressions,
  withVariables,
} from './policy-expressions.js';
import { objectsOf } from './review.js';

type Reason = 'Forbidden' | 'Invalid' | 'RequestEntityTooLarge' | 'Unauthorized';
const reasons: readonly Reason[] = ['Forbidden', 'Invalid', 'RequestEntityTooLarge', 'Unauthorized'];
const codes: Readonly<Record<Reason, number>> = {
  Forbidden: 403,
  Invalid: 422,
  RequestEntityTooLarge: 413,
  Unauthorized: 401,
};

interface Denial {
  readonly reason: Reason;
  readonly message: string;
}

/** ValidatingAdmissionPolicy (KEP-3488). Each binding evaluates its policy once per parameter object. */
export function validatingPolicies(parts: PluginParts): AdmissionPlugin {
  const policies = new Policies(parts);
  return {
    name: 'ValidatingAdmissionPolicy',
    configuredBy: admissionPolicyBindingKind,
    seesRequests: true,
    validate: async (attributes) => {
      if (attributes.kind.group === admissionPolicyKind.group) {
        if (attributes.operation !== 'DELETE') checkExpressions(attributes);
        return;
      }
      await policies.validate(attributes);
    },
    connect: (attributes) => policies.validate(attributes),
  };
}

class Policies {
  readonly #bound: BoundPolicies<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>;

  constructor(parts: PluginParts) {
    this.#bound = new BoundPolicies(parts, admissionPolicyKind, admissionPolicyBindingKind);
  }

  async validate(attributes: ReviewedAttributes): Promise<void> {
    let denied: ApiError | undefined;
    for (const bound of await this.#bound.select(attributes)) {
      const { policy, binding } = bound;
      const named = `ValidatingAdmissionPolicy '${policy.metadata.name}' with binding '${binding.metadata.name}'`;
      const { validationActions = [] } = binding.spec ?? {};
      for (const { reason, message } of await this.#denials(attributes, bound)) {
        if (validationActions.includes('Warn'))
          attributes.scope.warn(`Validation failed for ${named}: ${message}`);
        // Only the first denial is reported, like in Kubernetes.
        if (validationActions.includes('Deny'))
          denied ??= refusal(attributes, reason, `${named} denied request: ${message}`);
      }
    }
    if (denied !== undefined) throw denied;
  }

  async #denials(
    attributes: ReviewedAttributes,
    bound: Bound<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>,
  ): Promise<Denial[]> {
    const { policy, as } = bound;
    const params = await this.#bound.params(attributes, bound);
    if (typeof params === 'string') {
      const message = `failed to configure binding: ${params}`;
      return policy.spec?.failurePolicy === 'Ignore' ? [] : [{ reason: 'Invalid', message }];
    }
    const { object, oldObject } = await objectsOf(attributes, as);
    const values = {
      ...(await this.#bound.values(attributes, as)),
      object: fromJson(object),
      oldObject: fromJson(oldObject),
    };
    return params.flatMap((param) => evaluatePolicy(policy, { ...values, params: fromJson(param) }));
  }
}

/**
 * Evaluates a policy with one parameter object. `values` contains all names of
 * policyExpressions except `variables`.
 */
export function evaluatePolicy({ spec }: ValidatingAdmissionPolicy, values: Names): Denial[] {
  const { matchConditions = [], validations = [], variables = [], failurePolicy } = spec ?? {};
  const failed = ({ message }: ExpressionError): Denial[] =>
    failurePolicy === 'Ignore' ? [] : [{ reason: 'Invalid', message }];
  const namesWithin = (budget: Budget) => withVariables(variables, values, budget);
  try {
    if (!meetsConditions(matchConditions, namesWithin)) return [];
    const budget = policyBudget();
    const all = namesWithin(budget);
    return validations.flatMap((validation) => {
      try {
        const isValid = evaluateNamed(policyExpressions, validation.expression.trim(), all, budget) === true;
        return isValid ? [] : [denial(validation, all, budget)];
      } catch (error) {
        return failed(errorOfOne(error));
      }
    });
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return failed(error);
  }
}

function denial(
  { expression, message = '', messageExpression, reason }: Validation,
  values: Names,
  budget: Budget,
): Denial {
  const known = reasons.find((candidate) => candidate === reason) ?? 'Invalid';
  const plain = message.trim() === '' ? `failed expression: ${expression.trim()}` : message.trim();
  return { reason: known, message: madeMessage(messageExpression, values, budget) ?? plain };
}

/**
 * Returns undefined if the expression fails or returns no valid message. The
 * policy's fixed message is used then.
 */
function madeMessage(expression: string | undefined, values: Names, budget: Budget): string | undefined {
  if (expression === undefined || expression === '') return undefined;
  try {
    const text = policyExpressions.evaluate(expression, values, budget);
    return typeof text === 'string' && text.trim() !== '' && !text.includes('\n') ? text.trim() : undefined;
  } catch (error) {
    errorOfOne(error);
    return undefined;
  }
}

/** Like in Kubernetes, this is a Forbidden error with another reason and code. */
function refusal({ kind, object }: ReviewedAttributes, reason: Reason, message: string): ApiError {
  const { status } = statusErrors.forbidden(kind, object.metadata.name, message, [{ message }]);
  return apiError(reason, status.message ?? message, {
    ...(status.details === undefined ? {} : { details: status.details }),
    code: codes[reason],
  });
}
