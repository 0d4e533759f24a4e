import { connect, Server, type Socket } from 'node:net';
import { type Address, ignoreAcceptErrors, resetSocket, type World } from '@kubelab/world';
import type { HostSocket } from './channel.adapter.js';
import { pipeSockets } from './pipe-sockets.adapter.js';
import { forwardDatagrams } from './udp-gateway.adapter.js';

/** Limit of concurrent connections per port. Further ones are closed. */
const connectionsMax = 4_096;
const connectTimeoutMs = 5_000;

/**
 * Forwards the connections or datagrams of a socket on the host network to `target` in the cluster's network
 * namespace. Returns a function that closes the socket. Open TCP connections stay open, as they do in
 * Kubernetes when a Service is deleted.
 */
export function forwardHostSocket(world: World, socket: HostSocket, target: Address): () => void {
  return socket instanceof Server
    ? serveConnections(socket, target)
    : forwardDatagrams(world, socket, target);
}

function serveConnections(server: Server, target: Address): () => void {
  server.maxConnections = connectionsMax;
  ignoreAcceptErrors(server);
  // A server that is passed over IPC loses allowHalfOpen. Without that option, clients that close their side
  // first would lose the response.
  Reflect.set(server, 'allowHalfOpen', true);
  server.on('connection', (client: Socket) => forwardConnection(client, target));
  return () => void server.close();
}

function forwardConnection(client: Socket, { host, port }: Address): void {
  // A client may reset its connection before the connection to the target is open.
  client.on('error', () => client.destroy());
  client.pause();
  const upstream = connect({ host, port, allowHalfOpen: true });
  const isUpstreamOpen = () => !upstream.connecting && !upstream.destroyed;
  upstream.setTimeout(connectTimeoutMs, () => {
    if (!isUpstreamOpen()) upstream.destroy(new Error('no response'));
  });
  client.once('close', () => {
    if (!isUpstreamOpen()) upstream.destroy();
  });
  // If nothing listens at the target, reset the client's connection, which is the closest thing to a refusal.
  const onRefused = () => resetSocket(client);
  upstream.once('error', onRefused);
  upstream.once('connect', () => {
    upstream.off('error', onRefused);
    upstream.setTimeout(0);
    if (client.destroyed) upstream.destroy();
    else pipeSockets(client, upstream);
  });
}
