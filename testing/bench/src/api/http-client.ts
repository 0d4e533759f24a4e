import {
  connect,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';

export interface HttpResult {
  readonly code: number;
  readonly bodyBytes: number;
  readonly body: Buffer;
}

interface ResponseHandler {
  /** If set, receives each body chunk as it arrives. Otherwise the body is buffered. */
  readonly onChunk: ((chunk: Buffer) => void) | undefined;
  /** Called when the response headers have arrived. */
  onHeaders(): void;
  onEnd(response: HttpResult): void;
  onError(error: Error): void;
}

const lineEnd = Buffer.from('\r\n');
const headEnd = Buffer.from('\r\n\r\n');

/**
 * A client for HTTP/1.1 over TLS with one request at a time on each connection. Node.js' own client needs
 * three times as much CPU time, and on a small machine it would take that time away from the servers being
 * measured.
 */
export class HttpClient {
  readonly #port: number;
  readonly #tls: SecureContext;
  #idleConnections: Connection[] = [];
  readonly #connections = new Set<Connection>();
  /** A TLS session to resume, which makes the next connection cheaper for both sides. */
  #session: Buffer | undefined;

  constructor(port: number, tls: SecureContextOptions) {
    this.#port = port;
    this.#tls = createSecureContext(tls);
  }

  async call(method: string, path: string, headers: string, body: string): Promise<HttpResult> {
    const connection = this.#idleConnections.pop() ?? (await this.#connect());
    const lengthHeader = body === '' ? '' : `content-length: ${Buffer.byteLength(body)}\r\n`;
    const response = await new Promise<HttpResult>((resolve, reject) => {
      const request = `${method} ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n${headers}${lengthHeader}\r\n${body}`;
      connection.send(request, {
        onChunk: undefined,
        onHeaders: () => undefined,
        onEnd: resolve,
        onError: reject,
      });
    });
    this.#idleConnections.push(connection);
    return response;
  }

  /**
   * Streams the chunks of a watch response to the callback. Resolves when the headers arrive, with a function
   * that closes the watch.
   */
  async watch(path: string, onChunk: (chunk: Buffer) => void, onClose = () => {}): Promise<() => void> {
    const connection = await this.#connect();
    await new Promise<void>((resolve, reject) => {
      const request = `GET ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n`;
      connection.send(request, { onChunk, onHeaders: resolve, onEnd: onClose, onError: reject });
    });
    return () => connection.close();
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  #connect(): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const sessionOption = this.#session === undefined ? {} : { session: this.#session };
      const socket = connect(
        { host: '127.0.0.1', port: this.#port, secureContext: this.#tls, ...sessionOption },
        () => {
          const connection = new Connection(socket);
          this.#connections.add(connection);
          socket.on('close', () => {
            this.#connections.delete(connection);
            this.#idleConnections = this.#idleConnections.filter((other) => other !== connection);
          });
          resolve(connection);
        },
      );
      socket.setNoDelay(true);
      socket.on('error', reject);
      socket.on('session', (session) => {
        this.#session = session;
      });
    });
  }
}

/**
 * Parses responses that have a Content-Length or chunked encoding. The benchmarked servers always use one of
 * the two.
 */
class Connection {
  readonly #socket: TLSSocket;
  #handler: ResponseHandler | undefined;
  /** Bytes that arrived and are not read yet. */
  #unreadChunks: Buffer[] = [];
  #unreadBytes = 0;
  /** How many bytes must be buffered before parsing can continue. */
  #neededBytes = 0;
  #statusCode = 0;
  /** The body's Content-Length, or undefined if the body comes in chunks. */
  #contentLength: number | undefined;
  #inBody = false;
  #bodyChunks: Buffer[] = [];

  constructor(socket: TLSSocket) {
    this.#socket = socket;
    socket.on('data', (data: Buffer) => this.#receive(data));
    socket.on('error', (error) => this.#handler?.onError(error));
    socket.on('close', () => this.#handler?.onError(new Error('the server closed the connection')));
  }

  send(request: string, handler: ResponseHandler): void {
    this.#handler = handler;
    this.#socket.write(request);
  }

  close(): void {
    this.#handler = undefined;
    this.#socket.destroy();
  }

  #receive(data: Buffer): void {
    this.#unreadChunks.push(data);
    this.#unreadBytes += data.byteLength;
    if (this.#unreadBytes < this.#neededBytes) return;
    let bytes = this.#unreadChunks.length === 1 ? data : Buffer.concat(this.#unreadChunks);
    for (;;) {
      this.#neededBytes = 0;
      const consumedBytes = this.#inBody ? this.#readBody(bytes) : this.#readHead(bytes);
      if (consumedBytes === 0) break;
      bytes = bytes.subarray(consumedBytes);
    }
    this.#unreadChunks = bytes.byteLength === 0 ? [] : [bytes];
    this.#unreadBytes = bytes.byteLength;
  }

  /** Like #readBody(), returns the number of bytes that it has read, or 0 if it needs more. */
  #readHead(bytes: Buffer): number {
    const end = bytes.indexOf(headEnd);
    if (end < 0) return 0;
    const head = bytes.toString('latin1', 0, end);
    // The three digits of the status code follow "HTTP/1.1 ".
    this.#statusCode = Number(head.slice(9, 12));
    const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
    this.#contentLength = length === undefined ? undefined : Number(length);
    this.#inBody = true;
    this.#bodyChunks = [];
    this.#handler?.onHeaders();
    if (this.#contentLength === 0) this.#finishResponse();
    return end + headEnd.byteLength;
  }

  #readBody(bytes: Buffer): number {
    if (this.#contentLength !== undefined) {
      this.#neededBytes = this.#contentLength;
      if (bytes.byteLength < this.#contentLength) return 0;
      this.#addBodyChunk(bytes.subarray(0, this.#contentLength));
      this.#finishResponse();
      return this.#contentLength;
    }
    const sizeLineEnd = bytes.indexOf(lineEnd);
    if (sizeLineEnd < 0) return 0;
    const chunkSize = Number.parseInt(bytes.toString('latin1', 0, sizeLineEnd), 16);
    const start = sizeLineEnd + lineEnd.byteLength;
    const end = start + chunkSize + lineEnd.byteLength;
    this.#neededBytes = end;
    if (bytes.byteLength < end) return 0;
    if (chunkSize === 0) this.#finishResponse();
    else this.#addBodyChunk(bytes.subarray(start, start + chunkSize));
    return end;
  }

  #addBodyChunk(chunk: Buffer): void {
    if (this.#handler?.onChunk !== undefined) this.#handler.onChunk(chunk);
    else this.#bodyChunks.push(chunk);
  }

  #finishResponse(): void {
    const [firstChunk = Buffer.alloc(0)] = this.#bodyChunks;
    const body = this.#bodyChunks.length > 1 ? Buffer.concat(this.#bodyChunks) : firstChunk;
    this.#bodyChunks = [];
    this.#inBody = false;
    const handler = this.#handler;
    this.#handler = undefined;
    handler?.onEnd({ code: this.#statusCode, bodyBytes: body.byteLength, body });
  }
}
