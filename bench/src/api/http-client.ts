import {
  connect,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';

export interface HttpResult {
  readonly code: number;
  readonly bytes: number;
  readonly body: Buffer;
}

interface Waiting {
  /** Called with the parts of a body, if they are wanted as they arrive. */
  readonly piece: ((piece: Buffer) => void) | undefined;
  /** Called when the response headers have arrived. */
  begun(): void;
  done(response: HttpResult): void;
  failed(error: Error): void;
}

const lineEnd = Buffer.from('\r\n');
const headEnd = Buffer.from('\r\n\r\n');

/**
 * A client for HTTP/1.1 over TLS with one request at a time on each connection. Node.js' own client needs
 * three times as much CPU time, which the measured servers would lack on a small machine.
 */
export class HttpClient {
  readonly #port: number;
  readonly #tls: SecureContext;
  #idle: Connection[] = [];
  readonly #all = new Set<Connection>();
  /** A TLS session to resume, which makes the next connection cheaper for both sides. */
  #session: Buffer | undefined;

  constructor(port: number, tls: SecureContextOptions) {
    this.#port = port;
    this.#tls = createSecureContext(tls);
  }

  async call(method: string, path: string, headers: string, body: string): Promise<HttpResult> {
    const connection = this.#idle.pop() ?? (await this.#connect());
    const length = body === '' ? '' : `content-length: ${Buffer.byteLength(body)}\r\n`;
    const response = await new Promise<HttpResult>((resolve, reject) => {
      const request = `${method} ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n${headers}${length}\r\n${body}`;
      connection.send(request, {
        piece: undefined,
        begun: () => undefined,
        done: resolve,
        failed: reject,
      });
    });
    this.#idle.push(connection);
    return response;
  }

  /** Calls `piece` with each part of the endless body. Resolves when the response starts. */
  async watch(path: string, piece: (piece: Buffer) => void, onClose = () => {}): Promise<() => void> {
    const connection = await this.#connect();
    await new Promise<void>((resolve, reject) => {
      const request = `GET ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n`;
      connection.send(request, { piece, begun: resolve, done: onClose, failed: reject });
    });
    return () => connection.close();
  }

  close(): void {
    for (const connection of this.#all) connection.close();
  }

  #connect(): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const resumed = this.#session === undefined ? {} : { session: this.#session };
      const socket = connect(
        { host: '127.0.0.1', port: this.#port, secureContext: this.#tls, ...resumed },
        () => {
          const connection = new Connection(socket);
          this.#all.add(connection);
          socket.on('close', () => {
            this.#all.delete(connection);
            this.#idle = this.#idle.filter((other) => other !== connection);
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

/** Reads responses with a Content-Length or in chunks. Servers of this benchmark send no others. */
class Connection {
  readonly #socket: TLSSocket;
  #waiting: Waiting | undefined;
  /** Bytes that arrived and are not read yet. */
  #rest: Buffer[] = [];
  #restBytes = 0;
  /** Bytes that the next step needs. */
  #needed = 0;
  #code = 0;
  /** The body's Content-Length, or undefined if the body comes in chunks. */
  #length: number | undefined;
  #inBody = false;
  #pieces: Buffer[] = [];

  constructor(socket: TLSSocket) {
    this.#socket = socket;
    socket.on('data', (data: Buffer) => this.#receive(data));
    socket.on('error', (error) => this.#waiting?.failed(error));
    socket.on('close', () => this.#waiting?.failed(new Error('the server closed the connection')));
  }

  send(request: string, waiting: Waiting): void {
    this.#waiting = waiting;
    this.#socket.write(request);
  }

  close(): void {
    this.#waiting = undefined;
    this.#socket.destroy();
  }

  #receive(data: Buffer): void {
    this.#rest.push(data);
    this.#restBytes += data.byteLength;
    if (this.#restBytes < this.#needed) return;
    let bytes = this.#rest.length === 1 ? data : Buffer.concat(this.#rest);
    for (;;) {
      this.#needed = 0;
      const used = this.#inBody ? this.#readBody(bytes) : this.#readHead(bytes);
      if (used === 0) break;
      bytes = bytes.subarray(used);
    }
    this.#rest = bytes.byteLength === 0 ? [] : [bytes];
    this.#restBytes = bytes.byteLength;
  }

  /** Like #readBody(), returns the number of bytes that it has read, or 0 if it needs more. */
  #readHead(bytes: Buffer): number {
    const end = bytes.indexOf(headEnd);
    if (end < 0) return 0;
    const head = bytes.toString('latin1', 0, end);
    this.#code = Number(head.slice(9, 12));
    const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
    this.#length = length === undefined ? undefined : Number(length);
    this.#inBody = true;
    this.#pieces = [];
    this.#waiting?.begun();
    if (this.#length === 0) this.#end();
    return end + headEnd.byteLength;
  }

  #readBody(bytes: Buffer): number {
    if (this.#length !== undefined) {
      this.#needed = this.#length;
      if (bytes.byteLength < this.#length) return 0;
      this.#take(bytes.subarray(0, this.#length));
      this.#end();
      return this.#length;
    }
    const line = bytes.indexOf(lineEnd);
    if (line < 0) return 0;
    const size = Number.parseInt(bytes.toString('latin1', 0, line), 16);
    const start = line + lineEnd.byteLength;
    const end = start + size + lineEnd.byteLength;
    this.#needed = end;
    if (bytes.byteLength < end) return 0;
    if (size === 0) this.#end();
    else this.#take(bytes.subarray(start, start + size));
    return end;
  }

  #take(piece: Buffer): void {
    if (this.#waiting?.piece !== undefined) this.#waiting.piece(piece);
    else this.#pieces.push(piece);
  }

  #end(): void {
    const [first = Buffer.alloc(0)] = this.#pieces;
    const body = this.#pieces.length > 1 ? Buffer.concat(this.#pieces) : first;
    this.#pieces = [];
    this.#inBody = false;
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.done({ code: this.#code, bytes: body.byteLength, body });
  }
}
