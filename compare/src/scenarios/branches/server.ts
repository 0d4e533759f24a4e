import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { type AuthorityPem, createAuthority, issueCertificate } from '@kubelab/pki';

export type Handler = (body: string, response: ServerResponse, request: IncomingMessage) => void;

const validity = (nowMs: number) => ({ nowMs, days: 1, serialNumber: Uint8Array.of(1) });

export const newAuthority = (name: string) => createAuthority(name, validity(Date.now()));

export function certificateFor(
  authority: AuthorityPem,
  hosts: string[],
  nowMs = Date.now(),
): Promise<AuthorityPem> {
  return issueCertificate(authority, { commonName: 'hook', organizations: [], hosts }, validity(nowMs));
}

/** Returns the port. The server and its connections end with the process, and do not keep it alive. */
export async function listen(server: Server): Promise<number> {
  server.unref().on('connection', (socket) => socket.unref());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

export function serve({ certPem: cert, keyPem: key }: AuthorityPem, handle: Handler): Promise<number> {
  return listen(
    createServer({ cert, key, keepAliveTimeout: 0 }, async (request, response) =>
      handle(await text(request), response, request),
    ),
  );
}

/** A string is sent as it is. */
export function send(response: ServerResponse, body: unknown, code = 200, type = 'application/json'): void {
  response.writeHead(code, type === '' ? {} : { 'content-type': type });
  response.end(typeof body === 'string' ? body : JSON.stringify(body));
}
