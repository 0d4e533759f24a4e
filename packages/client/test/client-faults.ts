import { statusErrors } from '@kubelab/api';
import type { ApiRequest, ApiTransport } from '../src/transport.js';

/** Faults between a client and the apiserver, for tests of controllers. */
export class ClientFaults {
  readonly #stalls = new Map<string, Promise<void>>();
  #failure: { readonly pattern: RegExp; readonly isExecuted: boolean; readonly error: Error } | undefined;

  /** Holds back the watch events of a resource, such as `pods`, until the returned function is called. */
  stallWatch(resource: string): () => void {
    let resume = () => {};
    this.#stalls.set(
      resource,
      new Promise((resolve) => {
        resume = resolve;
      }),
    );
    return resume;
  }

  /** The next request whose `METHOD PATH` matches is executed, but fails. */
  loseResponse(pattern: RegExp, error: Error = statusErrors.timeout('no response')): void {
    this.#failure = { pattern, isExecuted: true, error };
  }

  /** The next request whose `METHOD PATH` matches times out without being executed. */
  loseRequest(pattern: RegExp): void {
    this.#failure = { pattern, isExecuted: false, error: statusErrors.timeout('no response') };
  }

  wrap(transport: ApiTransport): ApiTransport {
    const stalls = this.#stalls;
    return {
      ...transport,
      request: (request) => this.#request(transport, request),
      stream: async (request) => {
        const stream = await transport.stream(request);
        const resource = request.path.split('/').at(-1) ?? '';
        async function* chunks() {
          for await (const chunk of stream) {
            await stalls.get(resource);
            yield chunk;
          }
        }
        return { ...stream, [Symbol.asyncIterator]: chunks };
      },
    };
  }

  async #request(transport: ApiTransport, request: ApiRequest) {
    const failure = this.#failure;
    if (failure?.pattern.test(`${request.method} ${request.path}`) !== true)
      return transport.request(request);
    this.#failure = undefined;
    if (failure.isExecuted) await transport.request(request);
    throw failure.error;
  }
}
