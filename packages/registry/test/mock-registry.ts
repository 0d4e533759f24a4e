import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';

export const digestOf = (data: Buffer | string) =>
  `sha256:${createHash('sha256').update(data).digest('hex')}`;
export const manifestType = 'application/vnd.oci.image.manifest.v1+json';
const indexType = 'application/vnd.oci.image.index.v1+json';

/**
 * Prevents a test cluster from contacting Docker Hub, unless its data directory has a hosts.toml for
 * docker.io. Pulls go to a closed port of this machine.
 */
export function blockDockerHub(dataDirectory: string): void {
  const folder = `${dataDirectory}/certs.d/docker.io`;
  if (existsSync(`${folder}/hosts.toml`)) return;
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/hosts.toml`, 'server = "http://127.0.0.1:1"\n');
}

interface Document {
  readonly type: string;
  readonly bytes: Buffer;
}

/**
 * A registry on a free port of 127.0.0.1 that holds its images in memory, for tests of image pulls. Tests
 * inject faults through `intercept`.
 */
export class MockRegistry {
  readonly blobs = new Map<string, Buffer>();
  /** Manifests and indexes, keyed by `REPOSITORY:TAG` and `REPOSITORY@DIGEST`. */
  readonly #documents = new Map<string, Document>();
  /** The received requests as `METHOD PATH`, oldest first. */
  readonly requests: string[] = [];
  readonly headers: IncomingMessage['headers'][] = [];
  /**
   * A hook that sees each request first. It returns true if it has handled the request, and the registry then
   * skips its normal response.
   */
  intercept: (request: IncomingMessage, response: ServerResponse) => boolean = () => false;
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(tls?: { readonly cert: string; readonly key: string }): Promise<MockRegistry> {
    const server = tls === undefined ? createServer() : createSecureServer(tls);
    const registry = new MockRegistry(server);
    server.on('request', (request, response) => registry.#respond(request, response));
    await new Promise<void>((done) => void server.listen(0, '127.0.0.1', done));
    return registry;
  }

  get host(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  countRequests(pattern: RegExp): number {
    return this.requests.filter((request) => pattern.test(request)).length;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((done) => void this.#server.close(done));
  }

  addBlob(data: Buffer, mediaType: string) {
    this.blobs.set(digestOf(data), data);
    return { mediaType, digest: digestOf(data), size: data.length };
  }

  addDocument(repository: string, tag: string | undefined, type: string, content: object) {
    const bytes = Buffer.from(JSON.stringify(content));
    const digest = digestOf(bytes);
    this.#documents.set(`${repository}@${digest}`, { type, bytes });
    if (tag !== undefined) this.#documents.set(`${repository}:${tag}`, { type, bytes });
    return { mediaType: type, digest, size: bytes.length };
  }

  /** Adds an image and returns the descriptor of its manifest. */
  addImage(repository: string, tag: string | undefined, layers: readonly Buffer[], config: object = {}) {
    const layerType = 'application/vnd.oci.image.layer.v1.tar+gzip';
    return this.addDocument(repository, tag, manifestType, {
      schemaVersion: 2,
      config: this.addBlob(Buffer.from(JSON.stringify(config)), 'application/vnd.oci.image.config.v1+json'),
      layers: layers.map((layer) => this.addBlob(layer, layerType)),
    });
  }

  addIndex(repository: string, tag: string, manifests: readonly object[]) {
    return this.addDocument(repository, tag, indexType, { schemaVersion: 2, manifests });
  }

  #respond(request: IncomingMessage, response: ServerResponse): void {
    this.requests.push(`${request.method} ${request.url}`);
    this.headers.push(request.headers);
    if (this.intercept(request, response)) return;
    const [, repository = '', kind, name = ''] =
      /^\/v2\/(.+)\/(manifests|blobs)\/([^?]+)/.exec(request.url ?? '') ?? [];
    const separator = name.includes(':') ? '@' : ':';
    const resource =
      kind === 'blobs'
        ? { type: 'application/octet-stream', bytes: this.blobs.get(name) }
        : this.#documents.get(`${repository}${separator}${name}`);
    if (resource?.bytes === undefined) {
      response
        .writeHead(404)
        .end(JSON.stringify({ errors: [{ code: 'UNKNOWN', message: 'there is none' }] }));
      return;
    }
    const [, rangeStart] = /^bytes=(\d+)-$/.exec(request.headers.range ?? '') ?? [];
    const { bytes, type } = resource;
    const body = bytes.subarray(Number(rangeStart ?? 0));
    response.writeHead(rangeStart === undefined ? 200 : 206, {
      'content-type': type,
      'content-length': body.length,
      'docker-content-digest': digestOf(bytes),
      ...(rangeStart === undefined
        ? {}
        : { 'content-range': `bytes ${rangeStart}-${bytes.length - 1}/${bytes.length}` }),
    });
    response.end(request.method === 'HEAD' ? undefined : body);
  }
}
