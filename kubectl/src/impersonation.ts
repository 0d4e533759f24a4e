import type { ApiRequest, ApiTransport } from '@kubelab/client';
import type { Arguments } from './arguments.js';
import { KubectlError } from './contract.js';

export function impersonationHeaders(args: Arguments): Record<string, string[]> {
  const [user = '', groups] = [args.text('as'), args.allValues('as-group')];
  if (user === '' && groups.length > 0)
    throw new KubectlError('--as-group needs --as, because groups cannot be impersonated without a user');
  if (/[^\x20-\x7e]/.test([user, ...groups].join()))
    throw new KubectlError('--as and --as-group take only printable ASCII characters');
  if (user === '') return {};
  return { 'impersonate-user': [user], ...(groups.length > 0 ? { 'impersonate-group': groups } : {}) };
}

export function withHeaders(transport: ApiTransport, headers: ApiRequest['headers']): ApiTransport {
  const addHeaders = (request: ApiRequest) => ({ ...request, headers: { ...request.headers, ...headers } });
  return {
    request: (request) => transport.request(addHeaders(request)),
    stream: (request) => transport.stream(addHeaders(request)),
    close: () => transport.close(),
  };
}
