import { randomBytes } from 'node:crypto';
import { type HttpsServer, sendResponse, serveHttps } from '@kubelab/e2e/https-server';
import { createAuthority, issueCertificate } from '@kubelab/pki';

/** Maps the JSON body of a request to the JSON body of its response. */
export type Handler = (body: unknown) => unknown | Promise<unknown>;

/** For `clientConfig` of a webhook. */
export interface ClientConfig {
  readonly url: string;
  readonly caBundle: string;
}

/**
 * Returns a server's certificate and key, and the caBundle of the newly created CA that signed the
 * certificate.
 */
export async function createCredentials(host: string) {
  const makeValidity = () => ({ nowMs: Date.now(), days: 1, serialNumber: randomBytes(16) });
  const authority = await createAuthority('conformance', makeValidity());
  const subject = { commonName: 'server', organizations: [], hosts: [host] };
  const { certPem, keyPem } = await issueCertificate(authority, subject, makeValidity());
  return { certPem, keyPem, caBundle: btoa(authority.certPem) };
}

/** An HTTPS server on 127.0.0.1 for the webhooks of all checks, each at a path of its own. */
export class WebhookServer {
  readonly #handlers = new Map<string, Handler>();
  readonly #server: HttpsServer;
  readonly #baseConfig: ClientConfig;

  private constructor(server: HttpsServer, handlers: Map<string, Handler>, baseConfig: ClientConfig) {
    this.#server = server;
    this.#handlers = handlers;
    this.#baseConfig = baseConfig;
  }

  static async start(): Promise<WebhookServer> {
    const { caBundle, ...credentials } = await createCredentials('127.0.0.1');
    const handlers = new Map<string, Handler>();
    const server = await serveHttps(credentials, async (body, response, request) => {
      const handler = handlers.get(new URL(request.url ?? '/', 'https://127.0.0.1').pathname);
      const reply = await handler?.(JSON.parse(body));
      sendResponse(response, reply, reply === undefined ? 404 : 200);
    });
    return new WebhookServer(server, handlers, { url: `https://127.0.0.1:${server.port}`, caBundle });
  }

  /** Serves a webhook until the conformance check that `lab` belongs to finishes. */
  serve(
    lab: { readonly id: string; onTeardown(cleanUp: () => Promise<unknown>): void },
    name: string,
    handler: Handler,
  ): ClientConfig {
    const path = `/${lab.id}/${name}`;
    this.#handlers.set(path, handler);
    lab.onTeardown(async () => this.#handlers.delete(path));
    return { ...this.#baseConfig, url: this.#baseConfig.url + path };
  }

  stop(): void {
    this.#server.stop();
  }
}
