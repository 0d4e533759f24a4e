import { createServer, type Server } from 'node:http';
import type { Logger } from '@kubelab/telemetry';
import { headersDeadline, serveHttpSafely, type World } from '@kubelab/world';
import type { HealthCheck } from '../rules/health-checks.js';
import { Binding } from './binding.js';

const requestTimeoutMs = 5_000;
const connectionsMax = 256;

interface HealthListener {
  check: HealthCheck;
  binding?: Binding;
  server?: Server;
}

/**
 * Serves the health checks of load balancers at the healthCheckNodePort of Services: 200 if this node has
 * ready endpoints, otherwise 503. The headers and body match Kubernetes
 * (pkg/proxy/healthcheck/service_health.go).
 */
export class HealthCheckServer {
  readonly #options: { readonly world: World; readonly log: Logger; readonly host: string };
  readonly #listeners = new Map<number, HealthListener>();

  constructor(options: { readonly world: World; readonly log: Logger; readonly host: string }) {
    this.#options = options;
  }

  apply(checks: readonly HealthCheck[]): void {
    const desiredChecks = new Map(checks.map((check) => [check.port, check]));
    for (const [port, listener] of this.#listeners) {
      if (desiredChecks.has(port)) continue;
      this.#listeners.delete(port);
      closeListener(listener);
    }
    for (const [port, check] of desiredChecks) {
      const existingListener = this.#listeners.get(port);
      if (existingListener !== undefined) existingListener.check = check;
      else this.#listeners.set(port, this.#open(check));
    }
  }

  /** Resolves when binding has been tried once for every port. */
  async whenBindAttempted(): Promise<void> {
    await Promise.all([...this.#listeners.values()].map(({ binding }) => binding?.firstAttempt));
  }

  stop(): void {
    this.apply([]);
  }

  #open(check: HealthCheck): HealthListener {
    const { world, log, host } = this.#options;
    const listener: HealthListener = { check };
    const address = host.includes(':') ? `[${host}]:${check.port}` : `${host}:${check.port}`;
    listener.binding = new Binding({
      world,
      log,
      address,
      service: `${check.namespace}/${check.name}`,
      listen: () =>
        new Promise((resolve, reject) => {
          const server = createServer({
            requestTimeout: requestTimeoutMs,
            ...headersDeadline(requestTimeoutMs),
          });
          server.maxConnections = connectionsMax;
          serveHttpSafely(server, {
            request: (_request, response) => {
              const { localEndpoints } = listener.check;
              response.writeHead(localEndpoints > 0 ? 200 : 503, {
                'content-type': 'application/json',
                'x-content-type-options': 'nosniff',
                'x-load-balancing-endpoint-weight': String(localEndpoints),
              });
              response.end(healthText(listener.check));
            },
            onError: reject,
          });
          server.listen({ host, port: check.port, ipv6Only: true }, () => {
            if (this.#listeners.get(check.port) === listener) listener.server = server;
            else server.close();
            resolve();
          });
        }),
    });
    return listener;
  }
}

function closeListener({ binding, server }: HealthListener): void {
  binding?.close();
  server?.close();
  server?.closeAllConnections();
}

/** Returns the JSON response body, indented with tabs as in Kubernetes. */
function healthText({ namespace, name, localEndpoints }: HealthCheck): string {
  const service = { namespace, name };
  return JSON.stringify({ service, localEndpoints, serviceProxyHealthy: true }, undefined, '\t');
}
