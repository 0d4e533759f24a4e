// Helpers for tests that create ServiceAccount tokens and authenticate with them.

import { request } from 'node:https';
import { pick, type TestServer } from '../harness.js';

interface HttpsResponse {
  readonly code: number;
  /** Returns the value at a dotted path of the JSON body, such as "status.userInfo". */
  at(path: string): unknown;
}

/**
 * Sends a request over HTTPS without a client certificate, so that only the bearer token identifies the user.
 */
export function sendRequest(
  server: TestServer,
  path: string,
  options: { token?: string; method?: string; body?: object; headers?: Record<string, string> } = {},
): Promise<HttpsResponse> {
  const { token, method = 'GET', body, headers = {} } = options;
  const { port } = server.apiserver.secureAddress;
  return new Promise((resolve, reject) => {
    const httpRequest = request(
      {
        host: '127.0.0.1',
        port,
        path,
        method,
        ca: server.caPem,
        agent: false,
        headers: {
          ...headers,
          ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
          ...(body === undefined ? {} : { 'content-type': 'application/json' }),
        },
      },
      async (response) => {
        const chunks: Buffer[] = [];
        for await (const chunk of response) chunks.push(chunk);
        const text = Buffer.concat(chunks).toString();
        const isJson = text.startsWith('{');
        resolve({
          code: response.statusCode ?? 0,
          at: (fieldPath) => pick(isJson ? JSON.parse(text) : {}, fieldPath),
        });
      },
    );
    httpRequest.on('error', reject);
    httpRequest.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

export const whoamiPath = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
/**
 * Creates a SelfSubjectReview with the token. The status is 201 if the token is accepted, and 401 if it is
 * invalid.
 */
export const whoami = (server: TestServer, token?: string) =>
  sendRequest(server, whoamiPath, { method: 'POST', body: {}, ...(token === undefined ? {} : { token }) });
export const serviceAccountsPath = '/api/v1/namespaces/default/serviceaccounts';

/** Returns the uid of the new ServiceAccount. */
export async function createServiceAccount(server: TestServer, name: string): Promise<string> {
  const response = await server.call('POST', serviceAccountsPath, { body: { metadata: { name } } });
  return String(response.at('metadata.uid'));
}

export async function requestToken(server: TestServer, name: string, spec: object = {}): Promise<string> {
  const response = await server.call('POST', `${serviceAccountsPath}/${name}/token`, { body: { spec } });
  if (response.code !== 201) throw new Error(response.text);
  return String(response.at('status.token'));
}
