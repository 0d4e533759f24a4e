import type { Method } from '@kubelab/store/etcd';
import type { Caller } from '../etcd-server.js';

/**
 * The handler of a gRPC method, which maps request bytes to response bytes. Handlers do no network I/O, so
 * they can be tested without a server.
 */
export type GrpcHandler = UnaryGrpcHandler | StreamGrpcHandler;

export interface UnaryGrpcHandler {
  readonly type: 'unary';
  readonly path: string;
  handle(request: Uint8Array, caller: Caller): Promise<Buffer>;
}

export interface StreamGrpcHandler {
  readonly type: 'stream';
  readonly path: string;
  /**
   * Resolves when the stream is complete; a rejection becomes the stream's status. `input` ends
   * when the client closes its side.
   */
  serve(input: AsyncIterable<Uint8Array>, output: ByteOutput, caller: Caller): Promise<void>;
}

/** Sends messages to the client. */
export interface ByteOutput {
  /** Queues the message without a limit. Callers that send a lot of data should check `writable` first. */
  send(message: Buffer): void;
  /** False while too much data is waiting to be sent. */
  readonly writable: boolean;
  /** Resolves when the stream is writable again, or has ended. */
  drained(): Promise<void>;
}

/**
 * Creates the handler of a unary method. The handler decodes the request and encodes the result of `handle`.
 */
export function unary<Request, RequestInput, Response, ResponseInput>(
  method: Method<Request, RequestInput, Response, ResponseInput>,
  handle: (request: Request, caller: Caller) => Promise<ResponseInput>,
): UnaryGrpcHandler {
  return {
    type: 'unary',
    path: method.path,
    handle: async (bytes, caller) =>
      method.response.encode(await handle(method.request.decode(bytes), caller)),
  };
}

export interface MessageOutput<Response> {
  send(message: Response): void;
  readonly writable: boolean;
  drained(): Promise<void>;
}

/**
 * Creates the handler of a bidirectional streaming method. The handler decodes and encodes the messages for
 * `serve`.
 */
export function stream<Request, RequestInput, Response, ResponseInput>(
  method: Method<Request, RequestInput, Response, ResponseInput>,
  serve: (
    input: AsyncIterable<Request>,
    output: MessageOutput<ResponseInput>,
    caller: Caller,
  ) => Promise<void>,
): StreamGrpcHandler {
  return {
    type: 'stream',
    path: method.path,
    serve: (input, output, caller) =>
      serve(
        decodeEach(input, (bytes) => method.request.decode(bytes)),
        {
          send: (message) => output.send(method.response.encode(message)),
          get writable() {
            return output.writable;
          },
          drained: () => output.drained(),
        },
        caller,
      ),
  };
}

async function* decodeEach<T>(input: AsyncIterable<Uint8Array>, decode: (bytes: Uint8Array) => T) {
  for await (const bytes of input) yield decode(bytes);
}

/** Creates the handler of a method with one request and a stream of responses. */
export function serverStream<Request, RequestInput, Response, ResponseInput>(
  method: Method<Request, RequestInput, Response, ResponseInput>,
  serve: (request: Request, output: MessageOutput<ResponseInput>, caller: Caller) => Promise<void>,
): StreamGrpcHandler {
  return stream(method, async (input, output, caller) => {
    const firstRequest = await input[Symbol.asyncIterator]().next();
    if (firstRequest.done !== true) await serve(firstRequest.value, output, caller);
  });
}
