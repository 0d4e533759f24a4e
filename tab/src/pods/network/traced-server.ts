import type { HopTrace } from '@kubelab/telemetry/connections';
import type { Timers } from '@kubelab/world';
import type { Server } from './contract.js';

/**
 * Wraps a simulated server, so that kube-proxy's connection trace records the request and response sizes and
 * ends after the response.
 */
export function createTracedServer(server: Server, trace: HopTrace, timers: Timers): Server {
  const { http, dns, redis } = server;
  // Simulated clients do not close connections. A client that sends a request does so immediately, so the
  // trace ends if no request arrives in this tick.
  const idleTimer = timers.setTimeout(() => trace.end('ok'), 0);
  const traceExchange = async <T>(
    sentBytes: number,
    handle: () => T | Promise<T>,
    sizeOf: (response: T) => number,
  ) => {
    idleTimer.cancel();
    trace.countBytes('sent', sentBytes);
    try {
      const response = await handle();
      trace.countBytes('received', sizeOf(response));
      trace.end('ok');
      return response;
    } catch (error) {
      trace.recordBackendFailure('reset the connection');
      throw error;
    }
  };
  const wrapper = { ...server };
  if (http !== undefined)
    wrapper.http = (request) =>
      traceExchange(
        httpHeadBytes(`${request.method} ${request.path}`, request.headers),
        () => http(request),
        ({ status, headers, body }) => httpHeadBytes(String(status), headers) + Buffer.byteLength(body),
      );
  if (dns !== undefined)
    wrapper.dns = (query) =>
      traceExchange(
        query.length,
        () => dns(query, trace.upstream),
        (response) => response?.length ?? 0,
      );
  if (redis !== undefined)
    wrapper.redis = (command) => {
      const response = redis(command);
      trace.countBytes('sent', command.join(' ').length);
      trace.countBytes('received', response.length);
      return response;
    };
  return wrapper;
}

function httpHeadBytes(firstLine: string, headers: Readonly<Record<string, string>> = {}): number {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
  return [`${firstLine} HTTP/1.1`, ...lines, '', ''].join('\r\n').length;
}
