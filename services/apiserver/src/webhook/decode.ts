// Decodes the responses of admission and conversion webhooks, with the same error messages as Kubernetes' Go
// decoder.

import {
  base64ErrorMessage,
  isObject,
  type JsonObject,
  jsonSyntaxErrorMessage,
  jsonTypeOf,
  parseExact,
} from '@kubelab/api';

/** The fields of a webhook's response with their Go types, by struct. `V` stands for the review's version. */
const goStructs: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'V.AdmissionReview': { response: 'V.AdmissionResponse' },
  'V.AdmissionResponse': {
    uid: 'types.UID',
    allowed: 'bool',
    status: 'v1.Status',
    patch: '[]uint8',
    patchType: 'V.PatchType',
    auditAnnotations: 'map[string]string',
    warnings: '[]string',
  },
  'V.ConversionReview': { response: 'V.ConversionResponse' },
  'V.ConversionResponse': {
    uid: 'types.UID',
    convertedObjects: '[]runtime.RawExtension',
    result: 'v1.Status',
  },
  'v1.Status': {
    status: 'string',
    message: 'string',
    reason: 'v1.StatusReason',
    details: 'v1.StatusDetails',
    code: 'int32',
  },
  'v1.StatusDetails': {
    name: 'string',
    group: 'string',
    kind: 'string',
    uid: 'types.UID',
    causes: '[]v1.StatusCause',
    retryAfterSeconds: 'int32',
  },
  'v1.StatusCause': { reason: 'v1.CauseType', message: 'string', field: 'string' },
};

const typeMetaGoType =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }';

export interface ReviewType {
  readonly group: string;
  readonly version: string;
  readonly kind: 'AdmissionReview' | 'ConversionReview';
}

export interface DecodedReview {
  /** Set if the response lacks its apiVersion or kind, which only v1beta1 may leave out. */
  readonly typeMetaError: string | undefined;
  /** Has only known fields, with the right types and without nulls. */
  readonly response: JsonObject | undefined;
}

/** Throws an Error with client-go's message if the text is not a review of this type. */
export function decodeReview(text: string, { group, version, kind }: ReviewType): DecodedReview {
  const body = parseBody(text);
  const apiVersion = `${group}/${version}`;
  const [sentVersion, sentKind] = [String(body.apiVersion || apiVersion), body.kind || kind];
  const isReview = sentKind === kind && [`${group}/v1`, `${group}/v1beta1`].includes(sentVersion);
  if (!isReview && sentKind !== 'Status')
    throw new Error(
      `no kind "${sentKind}" is registered for version "${sentVersion}" in scheme "pkg/util/webhook/client.go:71"`,
    );
  if (!isReview || sentVersion !== apiVersion)
    throw new Error(
      `converting (${sentVersion.split('/').at(-1)}.${sentKind}) to (${version}.${kind}): unknown conversion`,
    );
  const { response } = decodeStruct(body, `V.${kind}`, { version, struct: '', path: '' });
  const hasRequiredTypeMeta = version !== 'v1' || (body.apiVersion && body.kind);
  return {
    typeMetaError: hasRequiredTypeMeta
      ? undefined
      : `expected webhook response of ${apiVersion}, Kind=${kind}, got ${body.apiVersion || '/'}, Kind=${body.kind ?? ''}`,
    response: isObject(response) ? response : undefined,
  };
}

function parseBody(text: string): JsonObject {
  const parseError = (reason: string) => new Error(`couldn't get version/kind; json parse error: ${reason}`);
  let body: unknown;
  try {
    body = parseExact(text) ?? {};
  } catch {
    if (text.trimStart().startsWith('{')) throw parseError(jsonSyntaxErrorMessage(text));
    body = text; // Kubernetes tries YAML, in which most texts are a string.
  }
  if (isObject(body)) return body;
  throw parseError(`json: cannot unmarshal ${jsonTypeOf(body)} into Go value of type ${typeMetaGoType}`);
}

interface FieldLocation {
  readonly version: string;
  readonly struct: string;
  readonly path: string;
}

function decodeStruct(value: JsonObject, type: string, { version, path }: FieldLocation): JsonObject {
  const struct = type.slice(type.indexOf('.') + 1);
  const decodedFields: JsonObject = {};
  for (const [name, fieldType] of Object.entries(goStructs[type] ?? {}))
    if (value[name] !== undefined && value[name] !== null)
      decodedFields[name] = decodeValue(value[name], fieldType, { version, struct, path: `${path}.${name}` });
  return decodedFields;
}

/** Checks a value against its Go type. Byte slices are returned as UTF-8 strings. */
function decodeValue(value: unknown, type: string, location: FieldLocation): unknown {
  if (type === 'runtime.RawExtension') return value;
  if (type === '[]uint8' && typeof value === 'string') return fromBase64(value);
  if (
    jsonTypeOf(value) !== jsonTypeOfGoType(type) ||
    (typeof value === 'number' && !Number.isInteger(value))
  ) {
    const field = `${location.struct}${location.path} of type ${type.replace(/^V/, location.version)}`;
    throw new Error(`json: cannot unmarshal ${jsonTypeOf(value)} into Go struct field ${field}`);
  }
  if (isObject(value)) return type in goStructs ? decodeStruct(value, type, location) : value;
  if (!Array.isArray(value)) return value;
  const items = value
    .filter((item) => item !== null)
    .map((item) => decodeValue(item, type.slice(2), location));
  return type === '[]uint8' ? Buffer.from(items.map(Number)).toString() : items;
}

function jsonTypeOfGoType(type: string): string {
  if (type.startsWith('[]')) return 'array';
  if (type.startsWith('map') || type in goStructs) return 'object';
  if (type === 'int32' || type === 'uint8') return 'number';
  return type === 'bool' ? type : 'string';
}

function fromBase64(text: string): string {
  const singleLine = text.replace(/[\r\n]/g, '');
  if (singleLine.length % 4 !== 0 || !/^[A-Za-z\d+/]*={0,2}$/.test(singleLine))
    throw new Error(base64ErrorMessage(text));
  return Buffer.from(singleLine, 'base64').toString();
}
