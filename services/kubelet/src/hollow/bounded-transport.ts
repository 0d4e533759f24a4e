import type { ApiTransport } from '@kubelab/client';

/**
 * Limits a transport to `requestsMax` concurrent requests. Further requests wait in a FIFO queue, whose
 * length the callers must bound. Streams do not count. The apiserver rejects requests beyond its concurrency
 * limit, so without this bound, the pod updates of many hollow nodes could crowd out their lease renewals.
 */
export function boundedTransport(transport: ApiTransport, requestsMax: number): ApiTransport {
  const waiters: (() => void)[] = [];
  let activeRequests = 0;
  return {
    request: async (request) => {
      if (activeRequests >= requestsMax) await new Promise<void>((resolve) => waiters.push(resolve));
      else activeRequests += 1;
      try {
        return await transport.request(request);
      } finally {
        // Hand the slot to the next waiting request, or free it.
        const nextWaiter = waiters.shift();
        if (nextWaiter === undefined) activeRequests -= 1;
        else nextWaiter();
      }
    },
    stream: (request) => transport.stream(request),
    close: () => transport.close(),
  };
}
