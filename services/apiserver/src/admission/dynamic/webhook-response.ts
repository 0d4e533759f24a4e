import {
  ApiError,
  isObject,
  jsonSyntaxErrorMessage,
  jsonTypeOf,
  parseExact,
  type Status,
} from '@kubelab/api';
import type { DecodedReview } from '../../webhook/decode.js';

/** An AdmissionResponse, as decodeReview returns it. */
interface AdmissionResponse {
  readonly uid?: string;
  readonly allowed?: boolean;
  readonly status?: Partial<Status>;
  readonly warnings?: readonly string[];
  readonly auditAnnotations?: Readonly<Record<string, unknown>>;
  readonly patch?: string;
  readonly patchType?: string;
}

export interface ReviewResponse extends Omit<AdmissionResponse, 'patch'> {
  readonly allowed: boolean;
  /** The operations of a JSON patch. Undefined if there are none. */
  readonly patch: readonly unknown[] | undefined;
}

interface ReviewRequest {
  readonly uid: string;
  readonly version: string;
  readonly isMutating: boolean;
}

/**
 * Validates an admission webhook's response and decodes its patch. Throws an Error if the response is
 * invalid. Most checks apply only to v1 responses, not to v1beta1.
 */
export function verifyResponse(review: DecodedReview, request: ReviewRequest): ReviewResponse {
  const invalidResponseError = (why: string) => new Error(`received invalid webhook response: ${why}`);
  if (review.response === undefined) throw invalidResponseError('webhook response was absent');
  const response: AdmissionResponse = review.response;
  const { uid = '', allowed = false, patchType } = response;
  const isStrict = request.version === 'v1';
  if (isStrict && uid !== request.uid)
    throw invalidResponseError(`expected response.uid="${request.uid}", got "${uid}"`);
  const problem = isStrict ? (review.typeMetaError ?? checkPatchFields(response, request)) : undefined;
  if (problem !== undefined) throw invalidResponseError(problem);
  const patch = allowed && request.isMutating && response.patch ? decodePatch(response.patch) : undefined;
  if (isStrict && patch && patchType !== 'JSONPatch')
    throw new Error(`unsupported patch type "${patchType}"`);
  return { ...response, allowed, patch };
}

function checkPatchFields(
  { patch, patchType }: AdmissionResponse,
  { isMutating }: ReviewRequest,
): string | undefined {
  if (!patch && patchType === undefined) return undefined;
  if (!isMutating) return `validating webhook may not return response.${patch ? 'patch' : 'patchType'}`;
  if (patchType === undefined) return 'webhook returned response.patch but not response.patchType';
  if (!patch) return 'webhook returned response.patchType but not response.patch';
  return patchType === '' ? 'webhook returned invalid response.patchType of ""' : undefined;
}

function decodePatch(text: string): unknown[] | undefined {
  const decodeError = (why: string) => new Error(`received undecodable patch in webhook response: ${why}`);
  const wrongTypeError = (value: unknown, type: string) =>
    decodeError(`json: cannot unmarshal ${jsonTypeOf(value)} into Go value of type jsonpatch.${type}`);
  let patch: unknown;
  try {
    patch = parseExact(text) ?? [];
  } catch {
    throw decodeError(jsonSyntaxErrorMessage(text));
  }
  if (!Array.isArray(patch)) throw wrongTypeError(patch, 'Patch');
  for (const operation of patch) if (!isObject(operation ?? {})) throw wrongTypeError(operation, 'Operation');
  return patch.length === 0 ? undefined : patch;
}

/**
 * Turns a webhook's denial into the error for the client. Status codes below 400 become 400, because they
 * would not indicate an error.
 */
export function webhookDenial(
  webhookName: string,
  { status, code = 0, message, reason, details }: Partial<Status> = {},
): ApiError {
  const why = message || reason;
  return new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: status && status !== 'Success' ? status : 'Failure',
    message: `admission webhook "${webhookName}" denied the request${why ? `: ${why}` : ' without explanation'}`,
    ...(reason ? { reason } : {}),
    ...(details === undefined ? {} : { details }),
    // HTTP/2 does not allow status codes above 599.
    code: code > 599 ? 500 : Math.max(400, code),
  });
}
