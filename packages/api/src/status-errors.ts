import {
  ApiError,
  type FieldError,
  type KindInfo,
  type Status,
  type StatusCause,
  type StatusReason,
} from './contract.js';
import { formatGoFloat, goQuote } from './go/scalars.js';
import { jsonText } from './json/exact-json.js';
import { qualifiedResource } from './kinds.js';

type Details = NonNullable<Status['details']>;
type Resource = Pick<KindInfo, 'group' | 'resource'>;

const httpCodeByReason: Readonly<Record<StatusReason, number>> = {
  '': 500,
  BadRequest: 400,
  Unauthorized: 401,
  Forbidden: 403,
  NotFound: 404,
  MethodNotAllowed: 405,
  NotAcceptable: 406,
  AlreadyExists: 409,
  Conflict: 409,
  Gone: 410,
  Expired: 410,
  RequestEntityTooLarge: 413,
  UnsupportedMediaType: 415,
  Invalid: 422,
  TooManyRequests: 429,
  InternalError: 500,
  ServerTimeout: 500,
  ServiceUnavailable: 503,
  Timeout: 504,
};

/** Creates an error with a Status. The default code is Kubernetes' code for the reason. */
export function apiError(
  reason: StatusReason,
  message: string,
  options: { details?: Details; code?: number; continue?: string } = {},
): ApiError {
  return new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: options.continue === undefined ? {} : { continue: options.continue },
    status: 'Failure',
    message,
    ...(reason === '' ? {} : { reason }),
    ...(options.details === undefined ? {} : { details: options.details }),
    code: options.code ?? httpCodeByReason[reason],
  });
}

function detailsOf(resource: Resource, name: string): Details {
  return {
    ...(name === '' ? {} : { name }),
    ...(resource.group === '' ? {} : { group: resource.group }),
    kind: resource.resource,
  };
}

/** Kubernetes' errors, with the same texts (k8s.io/apimachinery api/errors). */
export const statusErrors = {
  badRequest: (message: string) => apiError('BadRequest', message),
  unauthorized: () => apiError('Unauthorized', 'Unauthorized'),
  forbidden: (resource: Resource, name: string, detail: string, causes?: StatusCause[]) =>
    apiError(
      'Forbidden',
      `${qualifiedResource(resource)}${name === '' ? '' : ` "${name}"`} is forbidden: ${detail}`,
      {
        details: { ...detailsOf(resource, name), ...(causes === undefined ? {} : { causes }) },
      },
    ),
  notFound: (resource: Resource, name: string) =>
    apiError('NotFound', `${qualifiedResource(resource)} "${name}" not found`, {
      details: detailsOf(resource, name),
    }),
  alreadyExists: (resource: Resource, name: string) =>
    apiError('AlreadyExists', `${qualifiedResource(resource)} "${name}" already exists`, {
      details: detailsOf(resource, name),
    }),
  conflict: (resource: Resource, name: string, detail: string) =>
    apiError(
      'Conflict',
      `Operation cannot be fulfilled on ${qualifiedResource(resource)} "${name}": ${detail}`,
      { details: detailsOf(resource, name) },
    ),
  modified: (resource: Resource, name: string) =>
    statusErrors.conflict(
      resource,
      name,
      'the object has been modified; please apply your changes to the latest version and try again',
    ),
  invalid: (kind: Pick<KindInfo, 'group' | 'kind'>, name: string, errors: readonly FieldError[]) => {
    const messages = [...new Set(errors.map((error) => `${error.field}: ${error.message}`))];
    const text = messages.length === 1 ? (messages[0] ?? '') : `[${messages.join(', ')}]`;
    const qualifiedKind = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`;
    const causes = errors.map(({ reason, field, message }) => ({ reason, message, field }));
    return apiError('Invalid', `${qualifiedKind} "${name}" is invalid: ${text}`, {
      details: {
        ...(name === '' ? {} : { name }),
        ...(kind.group === '' ? {} : { group: kind.group }),
        ...(kind.kind === '' ? {} : { kind: kind.kind }),
        causes,
      },
    });
  },
  methodNotAllowed: (resource: Resource, verb: string) =>
    apiError(
      'MethodNotAllowed',
      `${verb} is not supported on resources of kind "${qualifiedResource(resource)}"`,
      {
        details: { ...(resource.group === '' ? {} : { group: resource.group }), kind: resource.resource },
      },
    ),
  notAcceptable: (mediaTypes: readonly string[]) =>
    apiError('NotAcceptable', `only the following media types are accepted: ${mediaTypes.join(', ')}`),
  unsupportedMediaType: (mediaTypes: readonly string[]) =>
    apiError(
      'UnsupportedMediaType',
      `the body of the request was in an unknown format - accepted media types include: ${mediaTypes.join(', ')}`,
    ),
  tooLarge: (limitBytes: number) =>
    apiError('RequestEntityTooLarge', `Request entity too large: limit is ${limitBytes}`),
  tooManyRequests: (message: string, retryAfterSeconds: number) =>
    apiError('TooManyRequests', message, { details: { retryAfterSeconds } }),
  expired: (message: string, continueToken?: string) =>
    apiError('Expired', message, continueToken === undefined ? {} : { continue: continueToken }),
  timeout: (message: string, retryAfterSeconds?: number) =>
    apiError(
      'Timeout',
      `Timeout: ${message}`,
      retryAfterSeconds === undefined ? {} : { details: { retryAfterSeconds } },
    ),
  tooLargeResourceVersion: (requestedVersion: number, currentVersion: number) =>
    apiError(
      'Timeout',
      `Timeout: Too large resource version: ${requestedVersion}, current: ${currentVersion}`,
      {
        details: {
          causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
          retryAfterSeconds: 1,
        },
      },
    ),
  serviceUnavailable: (message: string) => apiError('ServiceUnavailable', message),
  internal: (message: string) =>
    apiError('InternalError', `Internal error occurred: ${message}`, { details: { causes: [{ message }] } }),
} as const;

/** Pass this to `fieldErrors.invalid` in place of a value that is too long to print. */
export const omittedValue = Symbol('omitted');

/** Errors of validation, with the texts of Kubernetes' field errors. */
export const fieldErrors = {
  required: (field: string, detail = ''): FieldError => ({
    reason: 'FieldValueRequired',
    field,
    message: withDetail('Required value', detail),
  }),
  invalid: (field: string, value: unknown, detail: string): FieldError => ({
    reason: 'FieldValueInvalid',
    field,
    message: withDetail(
      value === omittedValue ? 'Invalid value' : `Invalid value: ${formatValue(value)}`,
      detail,
    ),
  }),
  notSupported: (field: string, value: unknown, supportedValues: readonly string[]): FieldError => ({
    reason: 'FieldValueNotSupported',
    field,
    message: `Unsupported value: ${formatValue(value)}: supported values: ${supportedValues.map((choice) => `"${choice}"`).join(', ')}`,
  }),
  duplicate: (field: string, value: unknown, detail = ''): FieldError => ({
    reason: 'FieldValueDuplicate',
    field,
    message: withDetail(`Duplicate value: ${formatValue(value)}`, detail),
  }),
  forbidden: (field: string, detail: string): FieldError => ({
    reason: 'FieldValueForbidden',
    field,
    message: `Forbidden: ${detail}`,
  }),
  internal: (field: string, detail: string): FieldError => ({
    reason: 'InternalError',
    field,
    message: `Internal error: ${detail}`,
  }),
  notFound: (field: string, value: unknown, detail = ''): FieldError => ({
    reason: 'FieldValueNotFound',
    field,
    message: withDetail(`Not found: ${formatValue(value)}`, detail),
  }),
  tooMany: (field: string, count: number, max: number): FieldError => ({
    reason: 'FieldValueTooMany',
    field,
    message: `Too many: ${count}: must have at most ${max} ${max === 1 ? 'item' : 'items'}`,
  }),
  tooLong: (field: string, max: number): FieldError => ({
    reason: 'FieldValueTooLong',
    field,
    message: `Too long: may not be more than ${max} bytes`,
  }),
} as const;

function formatValue(value: unknown): string {
  if (typeof value === 'string') return goQuote(value);
  if (typeof value === 'number') return formatGoFloat(value);
  return typeof value === 'object' ? escapeHtmlLikeGo(jsonText(value)) : jsonText(value);
}

/** Go's JSON escapes the special characters of HTML. */
export function escapeHtmlLikeGo(json: string): string {
  return json.replace(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`);
}

function withDetail(message: string, detail: string): string {
  return detail === '' ? message : `${message}: ${detail}`;
}
