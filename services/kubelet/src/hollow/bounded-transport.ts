import type { ApiTransport } from '@kubelab/client';

/**
 * Limits a transport to `callsMax` concurrent requests. Further ones wait in order; the callers limit their
 * number. Streams do not count. The apiserver rejects requests beyond its limit of concurrent ones, so
 * requests for the pods of a thousand nodes must leave room for the renewal of the nodes' leases.
 */
export function boundedTransport(transport: ApiTransport, callsMax: number): ApiTransport {
  const waiting: (() => void)[] = [];
  let running = 0;
  return {
    request: async (request) => {
      if (running >= callsMax) await new Promise<void>((resolve) => waiting.push(resolve));
      else running += 1;
      try {
        return await transport.request(request);
      } finally {
        // Hand the slot to the next waiting request, or free it.
        const next = waiting.shift();
        if (next === undefined) running -= 1;
        else next();
      }
    },
    stream: (request) => transport.stream(request),
    close: () => transport.close(),
  };
}
