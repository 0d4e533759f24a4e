import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { Server } from 'node:net';
import type { CertificateKeyPair } from '@kubelab/pki';
import { listeningPort } from '@kubelab/world/helpers';

export type Handler = (body: string, response: ServerResponse, request: IncomingMessage) => void;

export interface HttpsServer {
  readonly port: number;
  stop(): void;
}

/** The server closes the connection if a request body is larger. */
const bodyBytesMax = 10_000_000;

/**
 * Listens on a free port of 127.0.0.1, and returns the port. The server and its connections do not keep the
 * process alive.
 */
export async function listen(server: Server): Promise<number> {
  server.unref().on('connection', (socket) => socket.unref());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return listeningPort(server);
}

/** Serves the webhooks and aggregated APIs for compare and conformance. */
export async function serveHttps(
  { certPem: cert, keyPem: key }: CertificateKeyPair,
  handle: Handler,
): Promise<HttpsServer> {
  const server = createServer({ cert, key, keepAliveTimeout: 0 }, async (request, response) => {
    const chunks: Buffer[] = [];
    let bodyBytes = 0;
    for await (const chunk of request) {
      bodyBytes += chunk.length;
      if (bodyBytes > bodyBytesMax) return void request.destroy();
      chunks.push(chunk);
    }
    handle(Buffer.concat(chunks).toString(), response, request);
  });
  return { port: await listen(server), stop: () => server.close().closeAllConnections() };
}

/** Sends a string body unchanged, and any other body as JSON. */
export function sendResponse(
  response: ServerResponse,
  body: unknown,
  code = 200,
  contentType = 'application/json',
): void {
  response.writeHead(code, contentType === '' ? {} : { 'content-type': contentType });
  response.end(typeof body === 'string' ? body : JSON.stringify(body));
}
