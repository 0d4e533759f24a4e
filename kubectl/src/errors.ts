import { ApiError, isObject, JsonPathError, type Status } from '@kubelab/api';
import { KubectlError } from './contract.js';

const decoder = new TextDecoder();

export function isStatus(value: unknown): value is Status {
  return isObject(value) && (value.status === 'Failure' || value.status === 'Success');
}

/** Returns the error of a response with a code of 400 or more. */
export function responseError(code: number, body: Uint8Array): ApiError {
  const message = decoder.decode(body).trim();
  const status: unknown = /^\{.*\}$/s.test(message) ? JSON.parse(message) : undefined;
  if (isStatus(status)) return new ApiError(status);
  const failureStatus = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code } as const;
  return new ApiError(
    code === 404
      ? { ...failureStatus, reason: 'NotFound', message: 'the server could not find the requested resource' }
      : { ...failureStatus, message },
  );
}

/**
 * Like `responseError`, for exec and attach. A plain-text body is the kubelet's reason, which kubectl prints.
 */
export function upgradeError(code: number, body: Uint8Array): Error {
  const message = decoder.decode(body).trim();
  if (message === '' || message.startsWith('{')) return responseError(code, body);
  return new KubectlError(`unable to upgrade connection: ${message}`);
}

/**
 * Formats an error as kubectl does. `messagePrefix` precedes the server's message. Rethrows unexpected
 * errors.
 */
export function toKubectlError(error: unknown, messagePrefix = ''): KubectlError {
  if (error instanceof KubectlError) return error;
  if (error instanceof JsonPathError) return new KubectlError(error.message);
  if (!(error instanceof ApiError)) throw error;
  const reasonSuffix = error.reason === '' ? '' : ` (${error.reason})`;
  const plainError = new KubectlError(`${messagePrefix}${error.message}`, {
    prefix: `Error from server${reasonSuffix}: `,
  });
  if (error.reason !== 'Invalid') return plainError;
  const { kind, name = '', causes = [] } = error.status.details ?? {};
  const causeLines = [...new Set(causes.map(({ field = '', message }) => `${field}: ${message}`))];
  const causeText =
    causeLines.length > 1
      ? causeLines.map((line) => `\n* ${line}`).join('')
      : (causeLines[0] ?? error.message);
  const prefix = `The ${kind ? `${kind} "${name}"` : 'request'} is invalid: `;
  // If the command reports several errors, kubectl prints the plain form (`amongOthers`) instead.
  return new KubectlError(causeText, { prefix, amongOthers: plainError.text });
}

/** Returns a handler for `catch` that adds `error when ACTION "FILE"` to the server's message. */
export function rethrowWithFile(action: string, file: string | undefined): (error: unknown) => never {
  return (error) => {
    throw toKubectlError(error, file === undefined ? '' : `error when ${action} "${file}": `);
  };
}

/** Joins messages as Go prints a list of errors. */
export function joinErrors(messages: readonly string[]): string {
  return messages.length === 1 ? messages.join() : `[${messages.join(', ')}]`;
}

/** Returns a handler for `catch` that rethrows an ApiError as `error: failed to ACTION MESSAGE`. */
export function rethrowAsFailure(action: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof ApiError ? new KubectlError(`failed to ${action} ${error.message}`) : error;
  };
}

/** A handler for `catch` that turns NotFound into undefined. */
export function ignoreNotFound(error: unknown): undefined {
  if (error instanceof ApiError && error.reason === 'NotFound') return undefined;
  throw error;
}
