// A fake extension apiserver for aggregation.test.ts. Like Kubernetes' sample-apiserver, it serves the kind
// "Flunder" in the group "wardle".

import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { ensurePki } from '@kubelab/pki';
import type { World } from '@kubelab/world';
import { WebSocketServer } from 'ws';

export interface ReceivedRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headersDistinct'];
  readonly body: string;
  /**
   * The common name of the client certificate, or undefined unless the front-proxy CA signed that
   * certificate.
   */
  readonly proxyCommonName: string | undefined;
}

export interface TestExtension {
  readonly port: number;
  /** The CA of the serving certificate, as base64 for an APIService's `spec.caBundle`. */
  readonly caBundle: string;
  readonly requests: ReceivedRequest[];
  /** How many responses to `/late` were closed. They start after 200 ms and never end by themselves. */
  closedLateResponses(): number;
  /** The HTTP status code for discovery requests. Other codes than 200 make the APIService unavailable. */
  discoveryCode: number;
  close(): Promise<void>;
}

const group = 'wardle.example.com';
const version = 'v1alpha1';
const versionPath = `/apis/${group}/${version}`;
const flunderResource = { name: 'flunders', singularName: 'flunder', namespaced: true, kind: 'Flunder' };
const schemaName = 'com.example.wardle.v1alpha1.Flunder';

const documentsByPath: Readonly<Record<string, object>> = {
  [versionPath]: {
    kind: 'APIResourceList',
    apiVersion: 'v1',
    groupVersion: `${group}/${version}`,
    resources: [
      { ...flunderResource, verbs: ['create', 'get', 'list', 'watch'], shortNames: ['fl'] },
      { ...flunderResource, name: 'flunders/status', singularName: '', verbs: ['get'] },
    ],
  },
  '/openapi/v2': {
    swagger: '2.0',
    paths: { [`${versionPath}/flunders`]: { get: {} }, '/version/': { get: {} } },
    definitions: { [schemaName]: { type: 'object' }, unused: { type: 'object' } },
  },
  [`/openapi/v3${versionPath}`]: { openapi: '3.0.0', info: {}, paths: { [`${versionPath}/flunders`]: {} } },
};
// Make one path refer to the Flunder schema. No path refers to the definition `unused`, so the apiserver must
// omit it.
Object.assign(documentsByPath['/openapi/v2'] ?? {}, {
  paths: {
    [`${versionPath}/flunders`]: {
      get: { responses: { 200: { description: 'OK', schema: { $ref: `#/definitions/${schemaName}` } } } },
    },
    '/version/': { get: {} },
  },
});

/**
 * Starts an extension server for the Service `default/wardle`. It trusts front-proxy client certificates that
 * are signed by `requestHeaderCa`.
 */
export async function startExtension(
  world: World,
  directory: string,
  requestHeaderCa: string,
): Promise<TestExtension> {
  const hosts = ['wardle.default.svc'];
  await ensurePki(world, directory, [{ name: 'wardle', hosts, commonName: 'wardle', organizations: [] }]);
  const readPem = (file: string) => readFileSync(join(directory, file), 'utf8');
  const requests: ReceivedRequest[] = [];
  const state = { discoveryCode: 200, lateClosed: 0 };
  const respond = async (request: IncomingMessage, response: ServerResponse) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk);
    const { socket, method = '', url = '', headersDistinct: headers } = request;
    const isTrusted = socket instanceof TLSSocket && socket.authorized;
    const proxyCommonName = isTrusted ? String(socket.getPeerCertificate().subject.CN) : undefined;
    requests.push({ method, url, headers, body: Buffer.concat(chunks).toString(), proxyCommonName });
    const [path = ''] = url.split('?');
    const document = documentsByPath[path];
    const code = path === versionPath ? state.discoveryCode : document === undefined ? 404 : 200;
    if (url.includes('watch=')) return serveWatch(response);
    if (path.endsWith('/moved')) return response.writeHead(302, { location: 'https://127.0.0.1/' }).end('x');
    if (path.endsWith('/late')) {
      response.on('close', () => {
        state.lateClosed += 1;
      });
      setTimeout(() => response.write('the first part'), 200);
      return;
    }
    const isFlunderRequest = path.includes('/flunders');
    response.writeHead(isFlunderRequest ? 201 : code, {
      'content-type': 'application/json',
      'x-flunder': 'yes',
    });
    response.end(JSON.stringify(isFlunderRequest ? { kind: 'Flunder' } : (document ?? {})));
  };
  const server = createServer(
    {
      key: readPem('wardle.key'),
      cert: readPem('wardle.crt'),
      ca: requestHeaderCa,
      requestCert: true,
      rejectUnauthorized: false,
    },
    (request, response) => void respond(request, response),
  );
  const echoServer = new WebSocketServer({ server });
  echoServer.on('connection', (ws, { headers }) =>
    ws.on('message', (data) => ws.send(`${headers['x-remote-user']}: ${String(data)}`)),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  return {
    port: typeof address === 'object' && address !== null ? address.port : 0,
    caBundle: Buffer.from(readPem('ca.crt')).toString('base64'),
    requests,
    closedLateResponses: () => state.lateClosed,
    get discoveryCode() {
      return state.discoveryCode;
    },
    set discoveryCode(code) {
      state.discoveryCode = code;
    },
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Sends an event immediately, and a second one after 200 ms. */
function serveWatch(response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'application/json' });
  response.write('{"type":"ADDED"}\n');
  setTimeout(() => response.write('{"type":"DELETED"}\n'), 200);
}
