import type { ApiRequest, ApiTransport } from '@kubelab/client';
import type { KubectlContext, ServerConnection } from './contract.js';

const minLevels = { requests: 6, bodies: 8 };
const bodyBytesMax = 1_024;

/**
 * Implements kubectl's `-v` flag: wraps the transport so that it logs requests from level 6, and their bodies
 * from level 8.
 */
export function loggedTransport(
  { clock, terminal }: KubectlContext,
  { server, transport }: ServerConnection,
  level: number,
): ApiTransport {
  if (level < minLevels.requests) return transport;
  const log = (text: string) => {
    const time = new Date(clock.nowMs()).toISOString().slice(5, -1).replace('-', '').replace('T', ' ');
    terminal.progress(`I${time}] ${text}`);
  };
  const logBody = (title: string, body: Uint8Array | undefined) => {
    if (level >= minLevels.bodies && body !== undefined)
      log(`"${title} Body" body=${JSON.stringify(new TextDecoder().decode(body.subarray(0, bodyBytesMax)))}`);
  };
  const withLogging =
    <T extends { readonly code: number; readonly body?: Uint8Array }>(
      send: (request: ApiRequest) => Promise<T>,
    ) =>
    async (request: ApiRequest) => {
      const startedAtMs = clock.monotonicMs();
      const queryParams = Object.entries(request.query ?? {}).flatMap(([name, value]) =>
        value ? `${name}=${value}` : [],
      );
      const url = `${server}${request.path}${queryParams.length > 0 ? '?' : ''}${queryParams.join('&')}`;
      logBody('Request', request.body);
      const response = await send(request);
      const tookMs = Math.round(clock.monotonicMs() - startedAtMs);
      log(
        `"Response" verb="${request.method}" url="${url}" status="${response.code}" milliseconds=${tookMs}`,
      );
      logBody('Response', response.body);
      return response;
    };
  return {
    request: withLogging((request) => transport.request(request)),
    stream: withLogging((request) => transport.stream(request)),
    close: () => transport.close(),
  };
}
