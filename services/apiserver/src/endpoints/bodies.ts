import {
  ApiError,
  apiError,
  decodeIntent,
  decodeObject,
  groupVersionOf,
  isKubeObject,
  isObject,
  jsonText,
  type KindInfo,
  type KubeObject,
  statusErrors,
  undeclaredText,
  untypedIntent,
} from '@kubelab/api';
import type { Patch } from '../objects/patches.js';
import type { ApiCall } from '../request/contract.js';
import { readBoolean } from '../request/request-info.js';
import type { RequestScope } from '../request/scope.js';
import { invalidPatch, patchStrictness, restoringText, wholeStrictness } from './field-validation.js';
import { assertBodyType, contentType, type ParsedBody, parseBody, patchTypes } from './negotiate.js';

/** A request whose body has this kind. */
interface BodyRequest {
  readonly call: ApiCall;
  readonly kind: KindInfo;
  readonly scope: RequestScope;
}

const shownBytesMax = 30;

/** The error quotes the beginning of the body: as text if it starts with `{`, else as hexadecimal digits. */
function unrecognized({ call, kind }: BodyRequest, why: string): ApiError {
  const bytes = Buffer.from(call.body);
  const shown = bytes.subarray(0, shownBytesMax).toString(bytes[0] === 0x7b ? 'utf8' : 'hex');
  const summary = bytes.length === 0 ? '<empty>' : bytes.length > shownBytesMax ? `${shown} ...` : shown;
  return statusErrors.badRequest(
    `the object provided is unrecognized (must be of type ${kind.kind}): ${why} (${summary})`,
  );
}

/** `refusal` makes the error for a body that is not valid JSON. */
function parseOrRefuse(call: ApiCall, refusal: (why: string) => ApiError): ParsedBody {
  try {
    return parseBody(call);
  } catch (error) {
    const [, why] = /^error decoding JSON: (.*)$/s.exec(error instanceof ApiError ? error.message : '') ?? [];
    throw why === undefined ? error : refusal(why.replace(/^Unexpected end/, 'unexpected end'));
  }
}

/** Unlike a built-in object, a custom one must name its kind and version. */
function checkCustomType(request: BodyRequest, value: unknown): void {
  if (request.kind.custom === undefined || !isObject(value)) return;
  const { kind = '', apiVersion = '' } = value;
  const expected = groupVersionOf(request.kind);
  if (kind === '') throw unrecognized(request, `Object 'Kind' is missing in '${jsonText(value)}'`);
  if (typeof apiVersion === 'string' && apiVersion !== expected)
    throw statusErrors.badRequest(
      `the API version in the data (${apiVersion}) does not match the expected API version (${expected})`,
    );
}

export function decodeBody(request: BodyRequest): KubeObject {
  const { call, kind, scope } = request;
  assertBodyType(call, kind);
  const { value, duplicates } = parseOrRefuse(call, (why) =>
    unrecognized(request, `couldn't get version/kind; json parse error: ${why}`),
  );
  checkCustomType(request, value);
  const { object, unknownFields } = decodeObject(kind, value);
  wholeStrictness(
    call,
    kind,
    [...duplicates, ...unknownFields.map((field) => `unknown field "${field}"`)],
    scope,
  );
  return object;
}

export function readPatch(request: BodyRequest): Patch {
  const { call, kind, scope } = request;
  const type = Object.entries(patchTypes).find(([name]) => name === contentType(call))?.[1];
  // Strategic merge patches exist for built-in kinds only, whose Go types define the merge strategies.
  const supported = Object.keys(patchTypes).filter(
    (name) => kind.custom === undefined || !name.includes('strategic'),
  );
  if (type === undefined && kind.custom === undefined)
    throw apiError('UnsupportedMediaType', '415: Unsupported Media Type', { details: {} });
  if (type === undefined || (type === 'strategic' && kind.custom !== undefined))
    throw statusErrors.unsupportedMediaType(supported);
  const { value, duplicates } = parseOrRefuse(call, (why) =>
    statusErrors.badRequest(`error decoding patch: ${why}`),
  );
  if (type === 'apply') {
    const hasNulls = kind.custom === undefined && isKubeObject(value) && jsonText(value).includes(':null');
    return {
      type,
      intent: decodeDeclared(kind, value),
      sent: hasNulls ? value : undefined,
      force: readBoolean(call.query, 'force'),
    };
  }
  checkPatchShape(type, value);
  const unknownFields = (fields: readonly string[], outcome: unknown) => {
    const findings = [...duplicates, ...fields.map((field) => `unknown field "${field}"`)];
    patchStrictness(call, findings, scope, () => (type === 'strategic' ? value : jsonText(outcome)));
  };
  const undecodable = (error: ApiError, outcome: unknown) =>
    type === 'strategic'
      ? invalidPatch(restoringText(error.message), value)
      : invalidPatch(error.message, jsonText(outcome));
  return { type, patch: value, unknownFields, undecodable };
}

/**
 * Rejects unknown fields in a server-side apply regardless of fieldValidation, because the applier becomes
 * their owner.
 */
function decodeDeclared(kind: KindInfo, intent: unknown): KubeObject {
  const { object, unknownFields } = decodeIntent(kind, intent);
  const { apiVersion = '', kind: named = '' } = isObject(intent) ? intent : object;
  if (!apiVersion || !named)
    throw statusErrors.badRequest(
      `invalid object type: ${String(apiVersion).includes('/') ? '' : '/'}${apiVersion}, Kind=${named}`,
    );
  const text = undeclaredText(kind, intent, unknownFields);
  if (text !== undefined) throw untypedIntent(kind, object, text);
  return object;
}

function checkPatchShape(type: Patch['type'], patch: unknown): void {
  if (type === 'json' ? Array.isArray(patch) : isObject(patch)) return;
  const given = Array.isArray(patch) ? 'array' : typeof patch;
  const wanted = type === 'json' ? '[]handlers.jsonPatchOp' : 'map[string]interface {}';
  const text = `json: cannot unmarshal ${given} into Go value of type ${wanted}`;
  throw statusErrors.badRequest(type === 'strategic' ? text : `error decoding patch: ${text}`);
}
