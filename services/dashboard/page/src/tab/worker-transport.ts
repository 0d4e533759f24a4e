import { propertiesOf } from '@kubelab/world/helpers';
import type { Socket, Transport, TransportRequest } from '../transport.js';
import type { Reply, ToWorker, WorkerCalls } from './protocol.js';

/** Carries the dashboard's requests, sockets and calls to the Web Worker that runs the in-browser cluster. */
export class WorkerTransport implements Transport {
  readonly post: (message: ToWorker) => void;
  readonly #replyHandlers = new Map<number, (reply: Reply) => void>();
  #lastId = 0;

  constructor(post: (message: ToWorker) => void) {
    this.post = post;
  }

  /** Registers the reply handler of a new call, request or socket, and returns its ID. */
  registerHandler(onReply: (reply: Reply) => void): number {
    this.#lastId += 1;
    this.#replyHandlers.set(this.#lastId, onReply);
    return this.#lastId;
  }

  receive(id: number, reply: Reply): void {
    this.#replyHandlers.get(id)?.(reply);
    if (reply.type === 'end') this.#replyHandlers.delete(id);
  }

  /** Fails all open calls, requests and sockets. Called on a rewind, when another worker takes over. */
  failAll(): void {
    for (const id of [...this.#replyHandlers.keys()])
      this.receive(id, { type: 'end', error: 'The cluster was rewound.' });
  }

  /** Returns a function that calls the worker's function of this name. */
  remoteMethod<Name extends keyof WorkerCalls>(name: Name) {
    return (...args: Parameters<WorkerCalls[Name]>) =>
      new Promise<Awaited<ReturnType<WorkerCalls[Name]>>>((resolve, reject) => {
        const id = this.registerHandler((reply) => {
          const { value, error } = propertiesOf(reply);
          if (error === undefined) resolve(value as Awaited<ReturnType<WorkerCalls[Name]>>);
          else reject(new Error(String(error)));
        });
        this.post({ type: 'call', id, name, args });
      });
  }

  fetch(url: string, { signal, ...request }: TransportRequest): Promise<Response> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      let bodyController: ReadableStreamDefaultController<Uint8Array> | undefined;
      const fail = (error: unknown) => {
        this.#replyHandlers.delete(id);
        this.post({ type: 'close', id });
        bodyController?.error(error);
        reject(error);
      };
      const abort = () => fail(signal?.reason);
      const start = (controller: ReadableStreamDefaultController<Uint8Array>) => {
        bodyController = controller;
      };
      const id = this.registerHandler((reply) => {
        if (reply.type === 'head')
          return resolve(new Response(new ReadableStream({ start, cancel: fail }), { status: reply.status }));
        if (reply.type === 'data') return bodyController?.enqueue(new TextEncoder().encode(reply.text));
        signal?.removeEventListener('abort', abort);
        return reply.error === undefined ? bodyController?.close() : fail(new TypeError(reply.error));
      });
      signal?.addEventListener('abort', abort);
      this.post({ type: 'request', id, request: { ...request, url } });
    });
  }

  openSocket(url: string): Socket {
    return new WorkerSocket(this, url);
  }
}

class WorkerSocket extends EventTarget implements Socket {
  binaryType: BinaryType = 'arraybuffer';
  readyState: Socket['readyState'] = WebSocket.CONNECTING;
  readonly #transport: WorkerTransport;
  readonly #id: number;

  constructor(transport: WorkerTransport, url: string) {
    super();
    this.#transport = transport;
    this.#id = transport.registerHandler((reply) => this.#receive(reply));
    transport.post({ type: 'socket', id: this.#id, url });
  }

  send(text: unknown): void {
    this.#transport.post({ type: 'send', id: this.#id, text: String(text) });
  }

  close(): void {
    if (this.readyState === WebSocket.CLOSED) return;
    this.readyState = WebSocket.CLOSING;
    this.#transport.post({ type: 'close', id: this.#id });
  }

  #receive(reply: Reply): void {
    if (reply.type === 'end') {
      this.readyState = WebSocket.CLOSED;
      this.dispatchEvent(new CloseEvent('close', { reason: reply.error ?? '' }));
    } else if (reply.type === 'data') {
      if (this.readyState === WebSocket.OPEN)
        this.dispatchEvent(new MessageEvent('message', { data: reply.text }));
    } else if (reply.status === 200 && this.readyState === WebSocket.CONNECTING) {
      this.readyState = WebSocket.OPEN;
      this.dispatchEvent(new Event('open'));
    }
  }
}
