import type { ApiCall, ApiReply } from '../request/contract.js';
import { jsonForm, reply, textReply } from './negotiate.js';

/** The response for an unknown path: a Status below /api and /apis, and plain text elsewhere. */
export function notServed(call: ApiCall): ApiReply {
  const isResource = /^\/apis?\//.test(call.path);
  if (!isResource) return textReply(404, '404 page not found\n');
  const status = {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message: 'the server could not find the requested resource',
    reason: 'NotFound',
    details: {},
    code: 404,
  };
  return reply(call, 404, status, jsonForm);
}
