import { ApiError, isObject, type Status } from '@kubelab/api';
import { KubectlError } from './contract.js';

const decoder = new TextDecoder();

export function isStatus(value: unknown): value is Status {
  return isObject(value) && (value.status === 'Failure' || value.status === 'Success');
}

/** Returns the error of a response with a code of 400 or more. */
export function refusal(code: number, body: Uint8Array): ApiError {
  const message = decoder.decode(body).trim();
  const status: unknown = /^\{.*\}$/s.test(message) ? JSON.parse(message) : undefined;
  if (isStatus(status)) return new ApiError(status);
  const failure = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code } as const;
  return new ApiError(
    code === 404
      ? { ...failure, reason: 'NotFound', message: 'the server could not find the requested resource' }
      : { ...failure, message },
  );
}

/** Formats an error as kubectl does. `during` precedes the server's message. Rethrows unexpected errors. */
export function worded(error: unknown, during = ''): KubectlError {
  if (error instanceof KubectlError) return error;
  if (!(error instanceof ApiError)) throw error;
  if (error.reason !== 'Invalid') {
    const reason = error.reason === '' ? '' : ` (${error.reason})`;
    return new KubectlError(`${during}${error.message}`, { prefix: `Error from server${reason}: ` });
  }
  const { kind, name = '', causes = [] } = error.status.details ?? {};
  const lines = causes.map(({ field, message }) => `${field}: ${message}`);
  const why = lines.length > 1 ? lines.map((line) => `\n* ${line}`).join('') : (lines[0] ?? error.message);
  return new KubectlError(why, { prefix: `The ${kind ? `${kind} "${name}"` : 'request'} is invalid: ` });
}

/** Returns a handler for `catch` that rethrows an ApiError as `error: failed to WORDS MESSAGE`. */
export function failedTo(words: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof ApiError ? new KubectlError(`failed to ${words} ${error.message}`) : error;
  };
}

/** A handler for `catch` that turns NotFound into undefined. */
export function ifMissing(error: unknown): undefined {
  if (error instanceof ApiError && error.reason === 'NotFound') return undefined;
  throw error;
}
