import { statusErrors } from '@kubelab/api';
import type { ApiRequest, ApiResponse, ApiStream, ApiTransport } from './transport.js';

/**
 * The transport of one leadership term. It lets writes through only while the Lease is certainly held, so a
 * leader that was paused or disconnected does not repeat the work of its successor. Kubernetes' components
 * exit instead. A write that an apiserver has already received can still be executed.
 */
export class TermFence implements ApiTransport {
  readonly #transport: ApiTransport;
  readonly #holdsLease: () => boolean;
  readonly #pendingWrites = new Set<AbortController>();
  #isLost = false;

  constructor(transport: ApiTransport, holdsLease: () => boolean) {
    this.#transport = transport;
    this.#holdsLease = holdsLease;
  }

  async request(request: ApiRequest): Promise<ApiResponse> {
    if (request.method === 'GET') return await this.#transport.request(request);
    if (this.#isLost || !this.#holdsLease())
      throw statusErrors.serviceUnavailable('this instance has not renewed its leader Lease in time');
    const write = new AbortController();
    const signal =
      request.signal === undefined ? write.signal : AbortSignal.any([request.signal, write.signal]);
    this.#pendingWrites.add(write);
    try {
      return await this.#transport.request(Object.assign({}, request, { signal }));
    } finally {
      this.#pendingWrites.delete(write);
    }
  }

  stream(request: ApiRequest): Promise<ApiStream> {
    return this.#transport.stream(request);
  }

  /** Refuses all further writes, and cancels those that still wait for an apiserver. */
  async close(): Promise<void> {
    this.#isLost = true;
    for (const write of this.#pendingWrites) write.abort();
  }
}
