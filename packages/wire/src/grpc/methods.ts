import { messageOf } from '@kubelab/world/helpers';
import { type Calls, type GrpcClient, GrpcError, type GrpcHandlers, grpcCode } from './contract.js';

/** Handles an encoded request to the method at `path`. Rejects with GrpcError. */
export type Exchange = (path: string, request: Uint8Array) => Promise<Uint8Array>;

/**
 * Builds the server side of a gRPC service: a function that decodes a request, runs its handler and encodes
 * the response.
 */
export function exchangeOf<C extends Calls>(calls: C, handlers: GrpcHandlers<C>): Exchange {
  const byPath = new Map(Object.entries(calls).map(([name, call]) => [call.path, { name, ...call }]));
  return async (path, request) => {
    const call = byPath.get(path);
    const handler: unknown = call && handlers[call.name];
    if (call === undefined || typeof handler !== 'function')
      throw new GrpcError(grpcCode.unimplemented, `unknown method ${path}`);
    try {
      return call.response.encode(await handler(call.request.decode(request)));
    } catch (error) {
      if (error instanceof GrpcError) throw error;
      throw new GrpcError(grpcCode.unknown, messageOf(error));
    }
  };
}

/** Builds a typed gRPC client whose methods send their encoded requests through `exchange`. */
export function clientOf<C extends Calls>(calls: C, exchange: Exchange): GrpcClient<C>;
export function clientOf(calls: Calls, exchange: Exchange): GrpcClient<Calls> {
  const methods = Object.entries(calls).map(([name, { path, request, response }]) => [
    name,
    async (value: unknown) => response.decode(await exchange(path, request.encode(value))),
  ]);
  return Object.fromEntries(methods);
}
