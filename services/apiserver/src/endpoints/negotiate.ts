// Content negotiation: parses request bodies, and encodes responses in a format that the client accepts.

import { createHash } from 'node:crypto';
import {
  apiError,
  bodyBytesMax,
  decodeYamlBody,
  isObject,
  jsonText,
  type KindInfo,
  parseJsonStrictly,
  parseYaml,
  statusErrors,
  yamlText,
} from '@kubelab/api';
import { ProtobufError } from '@kubelab/wire/protobuf';
import type { MetaVersion } from '../printers/partial.js';
import { decodeProtobuf } from '../protobuf/decode.js';
import { encodeProtobuf } from '../protobuf/encode.js';
import type { ApiCall, ApiReply } from '../request/contract.js';
import { readBoolean } from '../request/request-info.js';
import { objectText } from '../storage/raw-json.js';
import type { LazyObject } from '../storage/stored-json.js';
import { servedForm } from '../storage/stored-object.js';

const encoder = new TextEncoder();
const jsonType = 'application/json';
const yamlType = 'application/yaml';
/** Parsing YAML blocks all other requests, so it is limited to etcd's maximum object size. */
const yamlLengthMax = 1.5 * 2 ** 20;
export const protobufType = 'application/vnd.kubernetes.protobuf';
const textMediaTypes = [jsonType, yamlType];
export const patchTypes = {
  'application/json-patch+json': 'json',
  'application/merge-patch+json': 'merge',
  'application/strategic-merge-patch+json': 'strategic',
  'application/apply-patch+yaml': 'apply',
} as const;

/** The response format that was negotiated from the Accept header. */
export interface AcceptedForm {
  /** Whether the client wants the full object, a Table, or only PartialObjectMetadata. */
  readonly representation: 'object' | 'table' | 'partial';
  readonly type: typeof jsonType | typeof yamlType | typeof protobufType;
  /** Version of Table and PartialObjectMetadata. */
  readonly version: MetaVersion;
  /** Whether the client has requested the metadata of an object or of a list. */
  readonly partialOf?: 'object' | 'list';
}

/**
 * Returns the first preference of the Accept header that can be served, or throws 406. Protobuf is available
 * for built-in kinds and for the metadata of all kinds, but not for tables. Without `kind`, the form is for a
 * Status. `hasTable` is false for resources that have no table.
 */
export function negotiateForm(accept: string | undefined, kind?: KindInfo, hasTable = true): AcceptedForm {
  if (accept === jsonType) return jsonForm;
  const acceptedRanges = parseAccept(accept);
  if (acceptedRanges.length === 0) return jsonForm;
  for (const { type, parameters } of acceptedRanges) {
    const { as = '', v = 'v1', g } = parameters;
    if (type === '*/*' || type === 'application/*') return jsonForm;
    if (type === yamlType && as === '') return { ...jsonForm, type: yamlType };
    if (type !== jsonType && type !== protobufType) continue;
    if (as === '' && type === protobufType && kind?.custom !== undefined) continue;
    if (as === '') return { ...jsonForm, type };
    if (g !== 'meta.k8s.io' || (v !== 'v1' && v !== 'v1beta1')) continue;
    if (as === 'Table' && type === jsonType && hasTable) return { representation: 'table', type, version: v };
    if (as === 'PartialObjectMetadata' || as === 'PartialObjectMetadataList')
      return {
        representation: 'partial',
        type,
        version: v,
        partialOf: as.endsWith('List') ? 'list' : 'object',
      };
  }
  if (kind?.custom !== undefined) throw statusErrors.notAcceptable(textMediaTypes);
  const types = [...textMediaTypes, protobufType];
  if (acceptedRanges.some(({ type }) => types.includes(type))) throw statusErrors.notAcceptable(types);
  throw apiError('NotAcceptable', `406: Not Acceptable\n\nAvailable representations: ${types.join(', ')}`, {
    details: {},
  });
}

/** Throws 406 if the client wants the metadata of a list and the response is an object, or the reverse. */
export function checkPartialForm(
  { partialOf }: AcceptedForm,
  kind: KindInfo,
  responseKind: 'object' | 'list',
): void {
  if (partialOf === undefined || partialOf === responseKind) return;
  const goType = kind.custom
    ? 'unstructured.Unstructured'
    : `${kind.group.split('.')[0] || 'core'}.${kind.kind}`;
  throw apiError(
    'NotAcceptable',
    responseKind === 'list'
      ? `you requested PartialObjectMetadata, but the requested object is a list (*${goType}List)`
      : `you requested PartialObjectMetadataList, but the requested object is not a list (*${goType})`,
  );
}

/** The form of an error's Status. It falls back to JSON if no accepted form can be served. */
export function errorForm(accept: string | undefined): AcceptedForm {
  try {
    return { ...negotiateForm(accept), representation: 'object' };
  } catch {
    return jsonForm;
  }
}

interface Preference {
  readonly type: string;
  readonly quality: number;
  /** Parameters of the media type. */
  readonly parameters: Readonly<Record<string, string>>;
}

/** Parses an Accept header and sorts it by quality. */
export function parseAccept(accept = ''): Preference[] {
  return accept
    .split(',')
    .map((range) => range.trim())
    .filter((range) => range !== '')
    .map(parsePreference)
    .filter(({ quality }) => quality > 0)
    .sort((a, b) => b.quality - a.quality);
}

function parsePreference(text: string): Preference {
  const [type = '', ...parameterTexts] = text.split(';').map((part) => part.trim());
  const values = Object.fromEntries(
    parameterTexts.map((parameter) => {
      const [name = '', value = ''] = parameter.split('=', 2);
      return [name.trim(), value.trim()] as const;
    }),
  );
  const quality = Number(values.q ?? 1);
  return { type, parameters: values, quality: Number.isNaN(quality) ? 1 : quality };
}

/**
 * Reads the `includeObject` parameter: how much of the object each table row includes. Throws 400 for an
 * invalid value.
 */
export function includeObjectOf(call: ApiCall): string {
  const includeObject = call.query.includeObject?.[0] ?? '';
  if (includeObject === '') return 'Metadata';
  if (['None', 'Metadata', 'Object'].includes(includeObject)) return includeObject;
  const detail = "must be 'Metadata', 'Object', 'None', or empty";
  throw statusErrors.badRequest(
    `Unable to convert to Table as requested: includeObject: Invalid value: ${JSON.stringify(includeObject)}: ${detail}`,
  );
}

/** The media type of a body, without parameters. */
export function contentTypeOf(call: ApiCall): string {
  const header = call.headers['content-type'] ?? jsonType;
  return header === jsonType ? jsonType : (header.split(';')[0]?.trim() ?? jsonType);
}

export interface ParsedBody {
  readonly value: unknown;
  /** Findings about repeated keys: `duplicate field "spec.replicas"`. */
  readonly duplicates: readonly string[];
}

export function parseBody(call: ApiCall): ParsedBody {
  const type = contentTypeOf(call);
  if (call.body.byteLength > bodyBytesMax) throw statusErrors.tooLarge(bodyBytesMax);
  if (type === yamlType || type === 'application/apply-patch+yaml') {
    const duplicates: string[] = [];
    return { value: parseYaml(decodeYamlBody(call.body), yamlLengthMax, duplicates), duplicates };
  }
  if (type === protobufType) return { value: fromProtobuf(call.body), duplicates: [] };
  if (type !== jsonType && !Object.hasOwn(patchTypes, type))
    throw statusErrors.unsupportedMediaType([...textMediaTypes, protobufType]);
  const { value, duplicates } = parseJsonStrictly(call.body);
  return { value, duplicates: duplicates.map((field) => `duplicate field "${field}"`) };
}

function fromProtobuf(body: Uint8Array): unknown {
  try {
    return decodeProtobuf(body);
  } catch (error) {
    if (error instanceof ProtobufError) throw statusErrors.badRequest(error.message);
    throw error;
  }
}

/** A response with one object. */
export function reply(
  call: ApiCall,
  code: number,
  value: object,
  form: AcceptedForm,
  headers: Readonly<Record<string, string>> = {},
): ApiReply & { readonly body: Uint8Array } {
  if (form.type === protobufType)
    return {
      code,
      headers: { 'content-type': form.type, ...headers },
      body: encodeProtobuf(value),
      value: () => value,
    };
  const pretty = wantsPretty(call);
  const text = form.type === yamlType ? yamlText(value) : `${jsonText(value, pretty ? 2 : undefined)}\n`;
  return {
    code,
    headers: { 'content-type': form.type, ...headers },
    body: encoder.encode(text),
    value: () => value,
  };
}

/** Like reply(), for an object of a stored kind. Reuses the object's already encoded JSON if possible. */
export function kindReply(
  call: ApiCall,
  code: number,
  { kind, read }: { readonly kind: KindInfo; readonly read: LazyObject },
  form: AcceptedForm,
): ApiReply {
  if (form.type === protobufType) return reply(call, code, read.object(), form);
  const value = () => servedForm(kind, read.object());
  if (form.type === yamlType || wantsPretty(call)) return reply(call, code, value(), form);
  const body = read.line() ?? encoder.encode(`${objectText(kind, value())}\n`);
  return { code, headers: { 'content-type': form.type }, body, value };
}

/** Whether to indent JSON: if `?pretty` is set, or for user agents that people use directly. */
export function wantsPretty(call: ApiCall): boolean {
  if (call.query.pretty !== undefined) return readBoolean(call.query, 'pretty');
  return /^(curl|Wget|Mozilla\/5\.0)/.test(call.headers['user-agent'] ?? '');
}

/** Adds the hash of the body as its ETag, and returns 304 if the client already has this version. */
export function withEtag(
  call: ApiCall,
  response: ApiReply & { readonly body: Uint8Array },
  hash = createHash('sha512').update(response.body).digest('hex').toUpperCase(),
): ApiReply {
  const etag = `"${hash}"`;
  const headers: Record<string, string> = { 'cache-control': 'public', ...response.headers, etag };
  const clientEtags = (call.headers['if-none-match'] ?? '')
    .split(',')
    .map((tag) => tag.trim().replace(/^W\//, ''));
  if (!clientEtags.includes(etag)) return { ...response, headers };
  const { 'content-type': _contentType, ...rest } = headers;
  return { code: 304, headers: rest, body: new Uint8Array(0) };
}

export function textReply(
  code: number,
  text: string,
  headers: Readonly<Record<string, string>> = {},
): ApiReply {
  return {
    code,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff', ...headers },
    body: encoder.encode(text),
  };
}

export const jsonForm: AcceptedForm = { representation: 'object', type: jsonType, version: 'v1' };

/** Rejects protobuf bodies for custom kinds, because they have no protobuf message. */
export function assertBodyType(call: ApiCall, kind: KindInfo): void {
  if (kind.custom !== undefined && contentTypeOf(call) === protobufType)
    throw statusErrors.unsupportedMediaType(textMediaTypes);
}

/** Parses the body, such as DeleteOptions. Returns an empty object if there is none. */
export function parseOptionalBody(call: ApiCall): Record<string, unknown> {
  if (call.body.byteLength === 0) return {};
  const { value } = parseBody(call);
  if (!isObject(value)) throw statusErrors.badRequest('the body must be an object');
  return value;
}
