import { requestJson } from './api.js';

/**
 * Calls `history.METHOD` of the history service (packages/history), which stores logs, traces and object
 * changes, as the signed-in user. Throws ApiError.
 */
export function queryHistory<Result>(
  method: string,
  body: object = {},
  signal?: AbortSignal,
): Promise<Result> {
  return requestJson(`/dashboard/past/${method}`, {
    method: 'POST',
    body,
    ...(signal === undefined ? {} : { signal }),
  });
}
