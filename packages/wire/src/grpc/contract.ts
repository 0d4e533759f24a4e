import type { MessageType } from '../protobuf/index.js';

/*
 * A minimal implementation of unary gRPC, without TLS. Container runtimes, storage drivers and the health
 * services of pods speak it. Nothing is retried, and a call that timed out may still take effect.
 */

/** The status codes that kubelab sends or distinguishes. */
export const grpcCode = {
  ok: 0,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
};

/** The server refused a call or could not be reached. */
export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** The names of all codes in Go, in the order of their numbers. */
const codeNames =
  `OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied
  ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable DataLoss
  Unauthenticated`.split(/\s+/);

/** Formats an error as Kubernetes' Events show it. */
export function grpcErrorText({ code, message }: GrpcError): string {
  return `rpc error: code = ${codeNames[code] ?? code} desc = ${message}`;
}

/** What a client needs to call a gRPC method. */
export interface Call<RequestIn, Response> {
  readonly path: string;
  readonly request: { encode(value: RequestIn): Buffer };
  readonly response: { decode(bytes: Uint8Array): Response };
}

type Codec = Pick<MessageType<unknown>, 'decode' | 'encode'>;
/** A service definition: the path and the codecs of each method, by name. */
export type ServiceDefinition = Readonly<
  Record<string, { readonly path: string; readonly request: Codec; readonly response: Codec }>
>;
type EncodeInput<C extends Codec> = Parameters<C['encode']>[0];
type DecodeOutput<C extends Codec> = ReturnType<C['decode']>;

/** The typed client for a service definition. Each method rejects with GrpcError. */
export type GrpcClient<C extends ServiceDefinition> = {
  readonly [Name in keyof C]: (
    request: EncodeInput<C[Name]['request']>,
  ) => Promise<DecodeOutput<C[Name]['response']>>;
};

type MaybePromise<T> = T | Promise<T>;
/** An absent method is answered with `unimplemented`, and an error other than GrpcError with `unknown`. */
export type GrpcHandlers<C extends ServiceDefinition> = {
  readonly [Name in keyof C]?: (
    request: DecodeOutput<C[Name]['request']>,
  ) => MaybePromise<EncodeInput<C[Name]['response']>>;
};

/** The maximum size of a request or response. Kubernetes' gRPC clients use the same limit for responses. */
export const messageBytesMax = 16 * 1024 * 1024;
/** A message begins with one byte for the compression flag, and four for its length. */
export const frameHeaderBytes = 5;

export function frameMessage(encoded: Uint8Array): Buffer {
  const header = Buffer.alloc(frameHeaderBytes);
  header.writeUInt32BE(encoded.byteLength, 1);
  return Buffer.concat([header, encoded]);
}

/** Throws `invalidArgument` if one of these fields of a request is absent or empty. */
export function requireFields(fields: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(fields))
    if (value === undefined || value === '' || (Array.isArray(value) && value.length === 0))
      throw new GrpcError(grpcCode.invalidArgument, `${name} is required`);
}
