import { readFileSync } from 'node:fs';
import { type RequestOptions, request } from 'node:https';
import type { HttpResponse } from './http.js';
import { readResponse } from './http.js';

export interface Credentials {
  readonly server: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Reads a kubeconfig with one cluster and one user, as kubelab writes it. */
export function readCredentials(kubeconfigPath: string): Credentials {
  const text = readFileSync(kubeconfigPath, 'utf8');
  const readField = (name: string) => new RegExp(`^\\s*${name}: (.*)$`, 'm').exec(text)?.[1] ?? '';
  const readPem = (name: string) => Buffer.from(readField(name), 'base64').toString();
  return {
    server: readField('server'),
    ca: readPem('certificate-authority-data'),
    cert: readPem('client-certificate-data'),
    key: readPem('client-key-data'),
  };
}

/**
 * Sends one HTTPS request on a new connection with these credentials: like kubectl,
 * but without starting a process.
 */
export function sendRequest(
  { ca, cert, key }: Credentials,
  url: string,
  options: Pick<RequestOptions, 'method' | 'servername'> & { readonly json?: object } = {},
): Promise<HttpResponse> {
  const { json, ...requestOptions } = options;
  const headers = { 'content-type': 'application/json' };
  const clientRequest = request(url, {
    ca,
    cert,
    key,
    agent: false,
    timeout: 5_000,
    headers,
    ...requestOptions,
  });
  return readResponse(clientRequest.end(json === undefined ? undefined : JSON.stringify(json)), url);
}
