import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { Address } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import type { EtcdServer } from '../etcd-server.js';
import type { GatewayOptions, GrpcServer } from './gateway.adapter.js';

export interface Gateway {
  /** The bound address, with the actual port. */
  readonly address: Address;
  /** Ends all calls with `etcdserver: server stopped`, then closes all connections. */
  close(): Promise<void>;
}

/**
 * Listens for gRPC clients such as etcdctl. Most members never get such a client, so the gRPC library is
 * loaded lazily on the first connection.
 */
export async function serveGateway(server: EtcdServer, options: GatewayOptions): Promise<Gateway> {
  const { host, port } = options.address;
  const { log } = options.telemetry;
  const sockets = new Set<Socket>();
  let grpcServer: Promise<GrpcServer> | undefined;
  const listener = createServer({ pauseOnConnect: true, noDelay: true }, async (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    socket.on('error', (error) => log.debug({ error }, 'a gRPC connection failed'));
    grpcServer ??= import('./gateway.adapter.js').then(({ createGrpcServer }) =>
      createGrpcServer(server, options),
    );
    (await grpcServer).accept(socket);
  });
  await once(listener.listen({ host, port }), 'listening').catch((cause: unknown) => {
    const target = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    throw new Error(`cannot serve etcd's gRPC at ${target}: ${messageOf(cause)}`, { cause });
  });
  const boundAddress = listener.address();
  return {
    address: {
      host,
      port: typeof boundAddress === 'object' && boundAddress !== null ? boundAddress.port : port,
    },
    close: async () => {
      listener.close();
      await (await grpcServer)?.close();
      // The gRPC server does not close connections that are still in the TLS handshake.
      for (const socket of sockets) socket.destroy();
    },
  };
}
