import {
  ApiError,
  atomicFields,
  decodeObject,
  duplicateItemMessage,
  groupVersionOf,
  isObject,
  jsonPatch,
  type KindInfo,
  type KubeObject,
  type Mutation,
  mergeIntent,
  statusErrors,
  undeclaredFieldsMessage,
} from '@kubelab/api';
import { EvaluationError, findTypeNameErrors, toJson, type Value } from '@kubelab/api/cel';
import { ExpressionError, type ResultType } from './expressions.js';
import {
  createPolicyBudget,
  evaluateExpression,
  mutationExpressions,
  type VariablesFactory,
} from './policy-expressions.js';

/**
 * Applies one mutation of a MutatingAdmissionPolicy, and returns the changed object. `kind` is the version in
 * which the policy sees the object. Throws ExpressionError if the mutation fails, so that the failurePolicy
 * decides, and ApiError if the result is not a valid object of the kind. The messages are those of
 * Kubernetes.
 */
export function applyMutation(
  { patchType, applyConfiguration, jsonPatch: patch }: Mutation,
  kind: KindInfo,
  object: KubeObject,
  createVariables: VariablesFactory,
): KubeObject {
  const mutatedObject =
    patchType === 'JSONPatch'
      ? applyJsonPatch(object, evaluateMutation(patch?.expression, 'list(JSONPatch)', createVariables))
      : mergeApplyConfiguration(
          kind,
          object,
          evaluateMutation(applyConfiguration?.expression, 'Object', createVariables),
        );
  return decodeResult(kind, mutatedObject);
}

function evaluateMutation(expression = '', resultType: ResultType, createVariables: VariablesFactory): Value {
  mutationExpressions.check(expression, resultType);
  const budget = createPolicyBudget();
  return evaluateExpression(mutationExpressions, expression, createVariables(budget), budget);
}

function decodeResult(kind: KindInfo, value: unknown): KubeObject {
  const { object, unknownFields } = decodeOrThrow(kind, value, (message) => statusErrors.internal(message));
  // Unknown fields of custom resources are pruned.
  if (unknownFields.length === 0 || kind.custom !== undefined) return object;
  const fields = unknownFields.map((field) => `unknown field "${field}"`).join(', ');
  throw statusErrors.internal(`strict decoding error: ${fields}`);
}

function decodeOrThrow(kind: KindInfo, value: unknown, createError: (message: string) => Error) {
  try {
    return decodeObject(kind, value);
  } catch (error) {
    throw error instanceof ApiError ? createError(error.message) : error;
  }
}

/**
 * Merges an `Object{...}` into the object like a server-side apply, except that it may not
 * replace lists and objects as a whole.
 */
function mergeApplyConfiguration(kind: KindInfo, object: KubeObject, result: Value): unknown {
  const patchError = (why: string) => new ExpressionError(`error applying patch: ${why}`);
  const conversionError = (why: string) =>
    patchError(`failed to convert patch object to typed object: ${why}`);
  const json = celToJson(result);
  const applyConfiguration = {
    ...(isObject(json) ? json : {}),
    apiVersion: groupVersionOf(kind),
    kind: kind.kind,
  };
  const { object: decodedPatch } = decodeOrThrow(kind, applyConfiguration, conversionError);
  const problem =
    undeclaredFieldsMessage(kind, applyConfiguration) ?? duplicateItemMessage(kind.schema, decodedPatch);
  if (problem !== undefined) throw conversionError(problem);
  const atomicPaths = atomicFields(kind.schema, decodedPatch);
  if (atomicPaths.length > 0)
    throw patchError(
      `invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomicPaths.join(', ')}`,
    );
  // Decoding sets a missing metadata.name to an empty string, which must not replace the object's name.
  const metadata = { ...decodedPatch.metadata, name: object.metadata.name };
  return mergeIntent(kind.schema, object, { ...decodedPatch, metadata });
}

function celToJson(value: Value): unknown {
  try {
    const typeMismatches = findTypeNameErrors(value);
    if (typeMismatches.length > 0) throw new ExpressionError(`type mismatch: ${typeMismatches.join('\n')}`);
    return toJson(value);
  } catch (error) {
    throw error instanceof EvaluationError ? new ExpressionError(error.message) : error;
  }
}

/** The whole patch has no effect if one of its JSON Patch `test` operations fails. */
class TestFailed extends Error {
  override readonly name = 'TestFailed';
}

function applyJsonPatch(object: KubeObject, result: Value): unknown {
  const json = celToJson(result);
  const patch = (Array.isArray(json) ? json : []).map((operation) => ({ op: '', path: '', ...operation }));
  try {
    return jsonPatch(object, patch, ({ message, isFailedTest }) =>
      isFailedTest ? new TestFailed() : new ExpressionError(`JSON Patch: ${message}`),
    );
  } catch (error) {
    if (error instanceof TestFailed) return object;
    throw error instanceof ApiError ? new ExpressionError(`JSON Patch: ${error.message}`) : error;
  }
}
