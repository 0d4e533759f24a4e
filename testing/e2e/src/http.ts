import { type ClientRequest, request } from 'node:http';
import { propertiesOf } from '@kubelab/world/helpers';

export interface HttpResponse {
  readonly code: number;
  readonly body: string;
}

/**
 * Sends one GET request on a new connection, like `curl`. Connections are not reused, so that a Service can
 * choose another pod for each request.
 */
export function curl(url: string, timeoutMs = 2_000): Promise<HttpResponse> {
  return readResponse(
    request(url, { agent: false, timeout: timeoutMs }).end(),
    `${url} within ${timeoutMs} ms`,
  );
}

/** Reads the whole response. `source` names the server in the timeout error. */
export function readResponse(clientRequest: ClientRequest, source: string): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    clientRequest.on('response', (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () =>
        resolve({ code: response.statusCode ?? 0, body: Buffer.concat(chunks).toString() }),
      );
      response.on('error', reject);
    });
    clientRequest.on('timeout', () => clientRequest.destroy(new Error(`no answer from ${source}`)));
    clientRequest.on('error', reject);
  });
}

/** Sends `count` requests to kubelab/echo and returns the names of the pods that responded. */
export async function findRespondingPods(url: string, count: number): Promise<Set<string>> {
  const podNames = new Set<string>();
  for (let index = 0; index < count; index += 1) {
    const { body } = await curl(url);
    const reply: unknown = JSON.parse(body);
    podNames.add(String(typeof reply === 'object' && reply !== null ? propertiesOf(reply).pod : body));
  }
  return podNames;
}
