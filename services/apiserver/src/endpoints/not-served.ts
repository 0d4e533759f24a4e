import { type ApiError, apiError, groupVersions, type Versioned } from '@kubelab/api';
import type { ApiCall, ApiReply } from '../request/contract.js';
import { jsonForm, reply, textReply } from './negotiate.js';

/** The response for an unknown path: a Status below /api and built-in groups, and plain text elsewhere. */
export function notFoundReply(cluster: Versioned, call: ApiCall): ApiReply {
  const [, root, groupName] = call.path.split('/');
  const isBuiltInApiPath =
    root === 'api' || (root === 'apis' && groupVersions(cluster).some(({ group }) => group === groupName));
  if (!isBuiltInApiPath) return textReply(404, '404 page not found\n');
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

export function methodNotAllowed(): ApiError {
  const text = 'the server does not allow this method on the requested resource';
  return apiError('MethodNotAllowed', text, { details: {} });
}
