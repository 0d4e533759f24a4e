// Decodes and checks the bodies of create, update and patch requests, with Kubernetes' error messages.

import {
  ApiError,
  apiError,
  decodeIntent,
  decodeObject,
  deepEqual,
  goText,
  groupVersionOf,
  intentSchemaError,
  isKubeObject,
  isObject,
  jsonText,
  type KindInfo,
  type KubeObject,
  statusErrors,
  undeclaredFieldsMessage,
  type Versioned,
} from '@kubelab/api';
import type { Patch } from '../objects/patches.js';
import type { ApiCall } from '../request/contract.js';
import { readBoolean } from '../request/request-info.js';
import type { RequestScope } from '../request/scope.js';
import {
  findingsInTextOrder,
  invalidPatchError,
  sortedFindings,
  strategicPatchErrorText,
  validateApplyFields,
  validateObjectFields,
  validatePatchFields,
} from './field-validation.js';
import {
  assertBodyType,
  contentTypeOf,
  jsonForm,
  type ParsedBody,
  parseBody,
  patchTypes,
  protobufType,
} from './negotiate.js';

/** A request, and the kind that its body must have. */
interface BodyRequest {
  readonly call: ApiCall;
  readonly kind: KindInfo;
  readonly scope: RequestScope;
}

const excerptBytesMax = 30;

/** The error quotes the beginning of the body: as text if it starts with `{`, else as hexadecimal digits. */
function unrecognizedBodyError({ call, kind }: BodyRequest, why: string): ApiError {
  const bytes = Buffer.from(call.body);
  const excerpt = bytes.subarray(0, excerptBytesMax).toString(bytes[0] === 0x7b ? 'utf8' : 'hex');
  const summary =
    bytes.length === 0 ? '<empty>' : bytes.length > excerptBytesMax ? `${excerpt} ...` : excerpt;
  return statusErrors.badRequest(
    `the object provided is unrecognized (must be of type ${kind.kind}): ${why} (${summary})`,
  );
}

/** `makeError` makes the error for a body that is not valid JSON. */
function parseOrThrow(call: ApiCall, makeError: (why: string) => ApiError): ParsedBody {
  try {
    return parseBody(call);
  } catch (error) {
    const [, why] = /^error decoding JSON: (.*)$/s.exec(error instanceof ApiError ? error.message : '') ?? [];
    throw why === undefined ? error : makeError(why.replace(/^Unexpected end/, 'unexpected end'));
  }
}

/** Unlike a built-in object, a custom one must name its kind and version. */
function checkCustomType(request: BodyRequest, value: unknown): void {
  if (request.kind.custom === undefined || !isObject(value)) return;
  const { kind = '', apiVersion = '' } = value;
  const expectedApiVersion = groupVersionOf(request.kind);
  if (kind === '') throw unrecognizedBodyError(request, `Object 'Kind' is missing in '${jsonText(value)}'`);
  if (typeof apiVersion === 'string' && apiVersion !== expectedApiVersion)
    throw statusErrors.badRequest(
      `the API version in the data (${apiVersion}) does not match the expected API version (${expectedApiVersion})`,
    );
}

export function decodeBody(request: BodyRequest): KubeObject {
  const { call, kind, scope } = request;
  assertBodyType(call, kind);
  const { value, duplicates } = parseOrThrow(call, (why) =>
    unrecognizedBodyError(request, `couldn't get version/kind; json parse error: ${why}`),
  );
  checkCustomType(request, value);
  // Unknown fields are never reported for protobuf. Fields from later Kubernetes versions are dropped
  // silently, like the fields of disabled features.
  const cluster = contentTypeOf(call) === protobufType ? undefined : scope.world;
  const { object, unknownFields } = decodeObject(kind, value, cluster);
  if (duplicates.length + unknownFields.length === 0) return object;
  const findings =
    kind.custom === undefined && contentTypeOf(call) === jsonForm.type
      ? findingsInTextOrder(call.body, unknownFields)
      : [...duplicates, ...sortedFindings(kind, unknownFields)];
  validateObjectFields(call, kind, findings, scope);
  return object;
}

/** `parentKind` is the kind of the object, if the patch is for a subresource with another kind. */
export function readPatch(request: BodyRequest, parentKind = request.kind): Patch {
  const { call, kind, scope } = request;
  const type = Object.entries(patchTypes).find(([name]) => name === contentTypeOf(call))?.[1];
  // Strategic merge patches exist for built-in kinds only, whose Go types define the merge strategies.
  const supportedTypes = Object.keys(patchTypes).filter(
    (name) => parentKind.custom === undefined || !name.includes('strategic'),
  );
  if (type === undefined && parentKind.custom === undefined)
    throw apiError('UnsupportedMediaType', '415: Unsupported Media Type', { details: {} });
  if (type === undefined || (type === 'strategic' && parentKind.custom !== undefined))
    throw statusErrors.unsupportedMediaType(supportedTypes);
  const { value, duplicates } = parseOrThrow(call, (why) =>
    statusErrors.badRequest(`error decoding patch: ${why}`),
  );
  if (type === 'apply') {
    // In server-side apply, the "intent" is the partial object that the client applies. `sent` is its
    // undecoded form, if that differs.
    const intent = decodeApplyPatch(kind, value, scope.world);
    const isChangedByDecoding = kind.custom === undefined && isKubeObject(value) && !deepEqual(value, intent);
    validateApplyFields(call, duplicates, scope);
    return {
      type,
      intent,
      sent: isChangedByDecoding ? value : undefined,
      force: readBoolean(call.query, 'force'),
    };
  }
  checkPatchShape(type, value);
  const bodyProblems = Array.isArray(value) ? jsonPatchFieldProblems(value, call.body) : duplicates;
  const onUnknownFields = (fields: readonly string[], patchedObject: unknown) => {
    const problems = [...bodyProblems, ...sortedFindings(kind, fields)];
    validatePatchFields(call, problems, scope, () =>
      type === 'strategic' ? value : jsonText(patchedObject),
    );
  };
  const decodeError = (error: ApiError, patchedObject: unknown) =>
    type === 'strategic'
      ? invalidPatchError(strategicPatchErrorText(error.message), value)
      : invalidPatchError(
          error.message.replace(/^.*? cannot be handled as a \w+: /, ''),
          jsonText(patchedObject),
        );
  return { type, patch: value, onUnknownFields, decodeError };
}

/**
 * Rejects unknown fields in a server-side apply regardless of fieldValidation, because the applier becomes
 * their owner.
 */
function decodeApplyPatch(kind: KindInfo, intent: unknown, cluster: Versioned): KubeObject {
  const expectedTypeMeta = { apiVersion: groupVersionOf(kind), kind: kind.kind };
  const { apiVersion = '', kind: sentKind = '' } = isObject(intent) ? intent : expectedTypeMeta;
  if (apiVersion !== expectedTypeMeta.apiVersion || sentKind !== expectedTypeMeta.kind)
    throw statusErrors.badRequest(
      `invalid object type: ${goText(apiVersion).includes('/') ? '' : '/'}${goText(apiVersion)}, Kind=${goText(sentKind)}`,
    );
  const { object, unknownFields } = decodeIntent(kind, intent, cluster);
  const text = undeclaredFieldsMessage(kind, intent, unknownFields, cluster);
  if (text !== undefined) throw intentSchemaError(kind, object, text);
  return object;
}

function checkPatchShape(type: Patch['type'], patch: unknown): void {
  if (type === 'json' ? Array.isArray(patch) : isObject(patch)) return;
  const expectedType = type === 'json' ? '[]handlers.jsonPatchOp' : 'map[string]interface {}';
  const text = `json: cannot unmarshal ${jsonKindOf(patch)} into Go value of type ${expectedType}`;
  throw statusErrors.badRequest(type === 'strategic' ? text : `error decoding patch: ${text}`);
}

function jsonKindOf(value: unknown): string {
  return Array.isArray(value) ? 'array' : (typeof value).replace('boolean', 'bool');
}

/** Returns the repeated and unknown fields in a JSON patch. Throws 400 for a field of a wrong type. */
function jsonPatchFieldProblems(operations: readonly unknown[], body: Uint8Array): string[] {
  const wrongTypeError = (value: unknown, target: string) =>
    statusErrors.badRequest(
      `error decoding patch: json: cannot unmarshal ${jsonKindOf(value)} into Go ${target}`,
    );
  const unknownFields = operations.flatMap((operation, index) => {
    if (operation === null) return [];
    if (!isObject(operation)) throw wrongTypeError(operation, 'value of type handlers.jsonPatchOp');
    return Object.entries(operation).flatMap(([name, value]) => {
      if (!['op', 'path', 'from', 'value'].includes(name)) return [`[${index}].${name}`];
      if (name === 'value' || value === null || typeof value === 'string') return [];
      throw wrongTypeError(value, `struct field jsonPatchOp.${name} of type string`);
    });
  });
  return findingsInTextOrder(body, unknownFields).map((problem) => `json patch ${problem}`);
}
