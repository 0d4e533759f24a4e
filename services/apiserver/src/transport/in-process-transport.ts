import type { ApiRequest, ApiResponse, ApiStream, ApiTransport } from '@kubelab/client';
import { childTraceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { collectBody } from '../request/body-streams.js';
import type { ApiCall, ApiHandler } from '../request/contract.js';
import { toCallHeaders } from '../request/headers.js';
import type { UserInfo } from '../request/scope.js';

const noBytes = new Uint8Array(0);
/**
 * Maximum number of bytes that a non-streaming request buffers from a streamed response, which may be
 * endless.
 */
const streamedBytesMax = 8 * 2 ** 20;

/** Calls the handler directly, for tests and for code in the apiserver's process. */
export function createInProcessTransport(world: World, handler: ApiHandler, user: UserInfo): ApiTransport {
  const toApiCall = (request: ApiRequest, signal: AbortSignal): ApiCall => ({
    method: request.method,
    path: request.path,
    query: Object.fromEntries(
      Object.entries(request.query ?? {}).flatMap(([name, value]): [string, string[]][] =>
        value === undefined ? [] : [[name, typeof value === 'string' ? [value] : [...value]]],
      ),
    ),
    ...toCallHeaders({ 'content-type': 'application/json', ...request.headers }),
    body: request.body ?? noBytes,
    user,
    trace: childTraceparent(request.trace, world.random),
    parent: request.trace,
    signal,
  });
  return {
    request: async (request) => {
      const { code, headers, body, isFiniteStream } = await handler(
        toApiCall(request, linkedAbortController(request.signal).signal),
      );
      if (body instanceof Uint8Array) return { code, headers, body } satisfies ApiResponse;
      return {
        code,
        headers,
        body: await collectBody(body, isFiniteStream === true ? undefined : streamedBytesMax),
      };
    },
    stream: async (request) => {
      const controller = linkedAbortController(request.signal);
      const { code, headers, body } = await handler(toApiCall(request, controller.signal));
      const iterateChunks =
        body instanceof Uint8Array
          ? async function* () {
              yield { bytes: body, trace: undefined };
            }
          : () => body[Symbol.asyncIterator]();
      const stream: ApiStream = {
        code,
        headers,
        cancel: () => controller.abort(),
        [Symbol.asyncIterator]: iterateChunks,
      };
      return stream;
    },
    close: async () => undefined,
  };
}

/** Aborts with the caller's signal, and can also be aborted separately. */
function linkedAbortController(signal: AbortSignal | undefined): AbortController {
  const controller = new AbortController();
  if (signal?.aborted === true) controller.abort();
  signal?.addEventListener('abort', () => controller.abort(), { once: true });
  return controller;
}
