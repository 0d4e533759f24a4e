import type { ApiRequest, ApiTransport } from '@kubelab/client';
import type { Timers } from '@kubelab/world';
import { durationMs } from '@kubelab/world/duration';
import { ConnectionError, KubectlError, UnsupportedUsageError } from './contract.js';

/** Timers cannot wait longer than 2^31 ms. */
export const timeoutMsMax = 2 ** 31 - 1;

/** Implements `--request-timeout`: a request fails after this time, and the server ends a watch. */
export function withTimeout(transport: ApiTransport, timers: Timers, timeoutText = '0'): ApiTransport {
  const timeoutMs = durationMs(timeoutText.replace(/^\d+$/, '$&s'));
  if (timeoutMs === undefined)
    throw new KubectlError(
      'Invalid timeout value. Timeout must be a single integer in seconds, or an integer followed by a corresponding time unit (e.g. 1s | 2m | 3h)',
    );
  if (timeoutMs <= 0) return transport;
  const sendWithTimeout = <T>(request: ApiRequest, send: (request: ApiRequest) => Promise<T>) =>
    new Promise<T>((resolve, reject) => {
      const controller = new AbortController();
      const onTimeout = () => {
        reject(new ConnectionError('Unable to connect to the server: context deadline exceeded'));
        controller.abort();
      };
      const timer = timers.setTimeout(onTimeout, Math.min(timeoutMs, timeoutMsMax));
      send({ ...request, signal: request.signal ?? controller.signal })
        .finally(() => timer.cancel())
        .then(resolve, reject);
    });
  return {
    request: (request) => sendWithTimeout(request, (timedRequest) => transport.request(timedRequest)),
    stream: async (request) => {
      if (request.query?.follow) throw new UnsupportedUsageError('--request-timeout for following a log');
      const timeoutSeconds = request.query?.watch && String(Math.ceil(timeoutMs / 1000));
      return sendWithTimeout({ ...request, query: { ...request.query, timeoutSeconds } }, (timedRequest) =>
        transport.stream(timedRequest),
      );
    },
    close: () => transport.close(),
  };
}
