import {
  type ApiError,
  apiError,
  statusErrors,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
  type Validation,
} from '@kubelab/api';
import { type Budget, fromJson } from '@kubelab/api/cel';
import type {
  AdmissionObserver,
  AdmissionPlugin,
  PluginDependencies,
  ReviewedAttributes,
} from '../contract.js';
import { admissionPolicyBindingKind, admissionPolicyKind } from '../kinds.js';
import { BoundPolicies, type PolicyMatch } from './bound-policies.js';
import { checkExpressions } from './check-expressions.js';
import { asExpressionError, type CelVariables, ExpressionError } from './expressions.js';
import { checkParameterPermissions } from './parameter-permissions.js';
import {
  createPolicyBudget,
  evaluateExpression,
  meetsConditions,
  policyExpressions,
  withVariables,
} from './policy-expressions.js';
import { convertRequestObjects } from './review.js';

type Reason = 'Forbidden' | 'Invalid' | 'RequestEntityTooLarge' | 'Unauthorized';
const validReasons: readonly Reason[] = ['Forbidden', 'Invalid', 'RequestEntityTooLarge', 'Unauthorized'];
const statusCodes: Readonly<Record<Reason, number>> = {
  Forbidden: 403,
  Invalid: 422,
  RequestEntityTooLarge: 413,
  Unauthorized: 401,
};

interface Denial {
  readonly reason: Reason;
  readonly message: string;
  /** The position of the failed validation. */
  readonly expressionIndex?: number;
  /** A configuration error denies the request, whatever the binding's actions are. */
  readonly isConfigError?: true;
}

/** Receives the value of one of a policy's auditAnnotations. */
type PublishAnnotation = (key: string, value: string) => void;

const failureAnnotation = 'validation.policy.admission.k8s.io/validation_failure';
const messageLengthMax = 5 * 1024;
const annotationLengthMax = 10 * 1024;

/** ValidatingAdmissionPolicy (KEP-3488). Each binding evaluates its policy once per parameter object. */
export function validatingPolicies(dependencies: PluginDependencies): AdmissionPlugin {
  const policies = new PolicyValidator(dependencies);
  return {
    name: 'ValidatingAdmissionPolicy',
    configuredBy: admissionPolicyBindingKind,
    seesOriginalRequest: true,
    validate: async (attributes) => {
      if (attributes.kind.group === admissionPolicyKind.group) {
        if (attributes.operation === 'DELETE') return;
        checkExpressions(attributes);
        return checkParameterPermissions(dependencies, attributes);
      }
      await policies.validate(attributes);
    },
    connect: (attributes) => policies.validate(attributes),
  };
}

class PolicyValidator {
  readonly #policyMatcher: BoundPolicies<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>;
  readonly #observer: AdmissionObserver;

  constructor(dependencies: PluginDependencies) {
    this.#observer = dependencies.observer;
    this.#policyMatcher = new BoundPolicies(dependencies, admissionPolicyKind, admissionPolicyBindingKind);
  }

  async validate(attributes: ReviewedAttributes): Promise<void> {
    const { clock } = this.#observer;
    const annotations = new Map<string, Set<string>>();
    const auditedFailures: object[] = [];
    let firstDenial: ApiError | undefined;
    for (const match of await this.#policyMatcher.select(attributes)) {
      const { policy, binding } = match;
      const configurationError = this.#policyMatcher.configurationError(policy);
      if (configurationError !== undefined) {
        const text = `ValidatingAdmissionPolicy '${policy.metadata.name}' denied request: failed to configure policy: ${configurationError}`;
        if (policy.spec?.failurePolicy !== 'Ignore') firstDenial ??= denialError(attributes, 'Invalid', text);
        continue;
      }
      const description = `ValidatingAdmissionPolicy '${policy.metadata.name}' with binding '${binding.metadata.name}'`;
      const policyAndBinding = { policy: policy.metadata.name, binding: binding.metadata.name };
      const publishAnnotation: PublishAnnotation = (name, value) => {
        const key = `${policyAndBinding.policy}/${name}`;
        annotations.set(key, (annotations.get(key) ?? new Set<string>()).add(value));
      };
      const startedAtMs = clock.monotonicMs();
      const denials = await this.#evaluateBinding(attributes, match, publishAnnotation);
      const seconds = (clock.monotonicMs() - startedAtMs) / 1000;
      for (const { reason, message, expressionIndex = 0, isConfigError } of denials) {
        const validationActions = isConfigError ? ['Deny'] : (binding.spec?.validationActions ?? []);
        const labels = {
          policy: policyAndBinding.policy,
          policy_binding: policyAndBinding.binding,
          error_type: errorType(message),
        };
        for (const action of validationActions)
          this.#observer.recordPolicyFailure(
            { enforcement_action: action.toLowerCase(), ...labels },
            seconds,
          );
        if (validationActions.includes('Audit'))
          auditedFailures.push({ message, ...policyAndBinding, expressionIndex, validationActions });
        if (validationActions.includes('Warn'))
          attributes.scope.warn(`Validation failed for ${description}: ${message}`);
        // Only the first denial is reported, like in Kubernetes.
        if (validationActions.includes('Deny'))
          firstDenial ??= denialError(attributes, reason, `${description} denied request: ${message}`);
      }
    }
    const { annotate } = attributes.scope;
    for (const [key, values] of annotations) annotate?.(key, [...values].join(', '));
    if (auditedFailures.length > 0) annotate?.(failureAnnotation, JSON.stringify(auditedFailures));
    if (firstDenial !== undefined) throw firstDenial;
  }

  async #evaluateBinding(
    attributes: ReviewedAttributes,
    match: PolicyMatch<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>,
    publishAnnotation: PublishAnnotation,
  ): Promise<Denial[]> {
    const { policy, matchedKind } = match;
    const params = await this.#policyMatcher.resolveParams(attributes, match);
    // A string result is an error message.
    if (typeof params === 'string') {
      const message = `failed to configure binding: ${params}`;
      return policy.spec?.failurePolicy === 'Ignore'
        ? []
        : [{ reason: 'Invalid', message, isConfigError: true }];
    }
    const { object, oldObject } = await convertRequestObjects(attributes, matchedKind);
    const values = {
      ...(await this.#policyMatcher.celVariables(attributes, matchedKind)),
      object: fromJson(object),
      oldObject: fromJson(oldObject),
    };
    return params.flatMap((param) =>
      evaluatePolicy(policy, { ...values, params: fromJson(param) }, publishAnnotation),
    );
  }
}

/**
 * Evaluates a policy with one parameter object. `values` contains all CEL variables of policyExpressions
 * except `variables`.
 */
export function evaluatePolicy(
  { spec }: ValidatingAdmissionPolicy,
  values: CelVariables,
  publishAnnotation?: PublishAnnotation,
): Denial[] {
  const { matchConditions = [], validations = [], variables = [], failurePolicy } = spec ?? {};
  const denialsForError = ({ message }: ExpressionError): Denial[] =>
    failurePolicy === 'Ignore' ? [] : [{ reason: 'Invalid', message }];
  const createVariables = (budget: Budget) => withVariables(variables, values, budget);
  try {
    if (!meetsConditions(matchConditions, createVariables)) return [];
    const budget = createPolicyBudget();
    const celVariables = createVariables(budget);
    const denials = validations.flatMap((validation, expressionIndex) => {
      try {
        const isValid =
          evaluateExpression(policyExpressions, validation.expression.trim(), celVariables, budget) === true;
        return isValid ? [] : [{ expressionIndex, ...buildDenial(validation, celVariables, budget) }];
      } catch (error) {
        return denialsForError(asExpressionError(error)).map(
          (failure): Denial => ({ expressionIndex, ...failure }),
        );
      }
    });
    for (const { key, valueExpression } of spec?.auditAnnotations ?? []) {
      try {
        const value = evaluateExpression(policyExpressions, valueExpression, celVariables, budget);
        if (typeof value === 'string' && value.trim() !== '')
          publishAnnotation?.(key, value.trim().slice(0, annotationLengthMax));
      } catch (error) {
        for (const failure of denialsForError(asExpressionError(error)))
          denials.push({ isConfigError: true, ...failure });
      }
    }
    return denials;
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return denialsForError(error);
  }
}

function errorType(message: string): string {
  if (message.startsWith('compilation')) return 'compile_error';
  return message.includes('out of cost budget') ? 'out_of_budget' : 'invalid_error';
}

function buildDenial(
  { expression, message = '', messageExpression, reason }: Validation,
  values: CelVariables,
  budget: Budget,
): Denial {
  const validReason = validReasons.find((candidate) => candidate === reason) ?? 'Invalid';
  const fallbackMessage = message.trim() === '' ? `failed expression: ${expression.trim()}` : message.trim();
  return {
    reason: validReason,
    message: evaluateMessage(messageExpression, values, budget) ?? fallbackMessage,
  };
}

/**
 * Returns undefined if the expression fails or returns no valid message. The
 * policy's fixed message is used then.
 */
function evaluateMessage(
  expression: string | undefined,
  values: CelVariables,
  budget: Budget,
): string | undefined {
  if (expression === undefined || expression === '') return undefined;
  try {
    const text = policyExpressions.evaluate(expression, values, budget);
    const line = typeof text === 'string' ? text.trim() : '';
    return line === '' || line.includes('\n') || line.length > messageLengthMax ? undefined : line;
  } catch (error) {
    // Rethrows errors that do not concern this expression alone, such as an exhausted budget.
    asExpressionError(error);
    return undefined;
  }
}

/**
 * As in Kubernetes, the error has the message and details of a Forbidden error, but the validation's reason
 * and status code.
 */
function denialError({ scope, kind, object }: ReviewedAttributes, reason: Reason, message: string): ApiError {
  const name = scope.request?.verb === 'deletecollection' ? 'Unknown' : object.metadata.name;
  const { status } = statusErrors.forbidden(kind, name, message, [{ message }]);
  return apiError(reason, status.message ?? message, {
    ...(status.details === undefined ? {} : { details: status.details }),
    code: statusCodes[reason],
  });
}
