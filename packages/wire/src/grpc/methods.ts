import { messageOf } from '@kubelab/world/helpers';
import {
  type GrpcClient,
  GrpcError,
  type GrpcHandlers,
  grpcCode,
  type ServiceDefinition,
} from './contract.js';

/** Handles an encoded request to the method at `path`. Rejects with GrpcError. */
export type GrpcTransport = (path: string, request: Uint8Array) => Promise<Uint8Array>;

/**
 * Builds the server side of a gRPC service: a function that decodes a request, runs its handler and encodes
 * the response.
 */
export function createDispatcher<C extends ServiceDefinition>(
  service: C,
  handlers: GrpcHandlers<C>,
): GrpcTransport {
  const methodsByPath = new Map(
    Object.entries(service).map(([name, method]) => [method.path, { name, ...method }]),
  );
  return async (path, request) => {
    const method = methodsByPath.get(path);
    const handler: unknown = method && handlers[method.name];
    if (method === undefined || typeof handler !== 'function')
      throw new GrpcError(grpcCode.unimplemented, `unknown method ${path}`);
    try {
      return method.response.encode(await handler(method.request.decode(request)));
    } catch (error) {
      if (error instanceof GrpcError) throw error;
      throw new GrpcError(grpcCode.unknown, messageOf(error));
    }
  };
}

/** Builds a typed gRPC client whose methods send their encoded requests through `transport`. */
export function createGrpcClient<C extends ServiceDefinition>(
  service: C,
  transport: GrpcTransport,
): GrpcClient<C>;
export function createGrpcClient(
  service: ServiceDefinition,
  transport: GrpcTransport,
): GrpcClient<ServiceDefinition> {
  const methods = Object.entries(service).map(([name, { path, request, response }]) => [
    name,
    async (value: unknown) => response.decode(await transport(path, request.encode(value))),
  ]);
  return Object.fromEntries(methods);
}
