import { Agent, request as requestPlain } from 'node:http';
import { request as requestSecure, Agent as SecureAgent } from 'node:https';
import { propertiesOf } from '@kubelab/world/helpers';

/** The timeout is long because the load benchmark deliberately overloads the machine's CPUs. */
const responseTimeoutMs = 60_000;

/** URL and credentials of an administrator, as in a kubeconfig. */
export interface AdminCredentials {
  readonly url: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export function isAdminCredentials(value: unknown): value is AdminCredentials {
  return (
    typeof value === 'object' &&
    value !== null &&
    ['url', 'ca', 'cert', 'key'].every((field) => typeof propertiesOf(value)[field] === 'string')
  );
}

/**
 * A minimal JSON client for the Kubernetes API. `call` rejects if the status is not 2xx or no response
 * arrives in time.
 */
export class JsonApiClient {
  readonly #credentials: AdminCredentials;
  readonly #agent: SecureAgent;

  constructor(credentials: AdminCredentials) {
    this.#credentials = credentials;
    const { ca, cert, key } = credentials;
    this.#agent = new SecureAgent({ keepAlive: true, ca, cert, key });
  }

  call(method: string, path: string, body?: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const headers = { 'content-type': 'application/json' };
      const options = { method, agent: this.#agent, headers, timeout: responseTimeoutMs };
      const request = requestSecure(`${this.#credentials.url}${path}`, options, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('error', reject);
        response.on('end', () => {
          const text = Buffer.concat(chunks).toString();
          const code = response.statusCode ?? 0;
          if (code >= 200 && code < 300) resolve(JSON.parse(text));
          else reject(new Error(`${method} ${path} answered ${code}: ${text.slice(0, 300)}`));
        });
      });
      request.on('timeout', () => request.destroy(new Error(`${method} ${path} got no answer`)));
      request.on('error', reject);
      request.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}

/** Sends a GET request on a new connection, so that a Service can choose another pod each time. */
export function getOnNewConnection(url: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { agent: new Agent({ keepAlive: false }), timeout: responseTimeoutMs };
    const request = requestPlain(url, options, (response) => {
      response.on('error', reject).resume();
      response.on('end', () =>
        response.statusCode === 200 ? resolve() : reject(new Error(`${url} answered ${response.statusCode}`)),
      );
    });
    request.on('timeout', () => request.destroy(new Error(`${url} did not answer`)));
    request.on('error', reject);
    request.end();
  });
}
