import type { Socket } from 'node:dgram';
import { UdpServer } from '@kubelab/kube-proxy';
import type { Address, World } from '@kubelab/world';

/**
 * Forwards the datagrams of a socket that is bound outside to `target` inside, and their responses to the
 * clients, with the limits of kube-proxy (services/kube-proxy/README.md). Returns a function that closes the
 * socket and its flows.
 */
export function serveDatagramsOutside(world: World, socket: Socket, target: Address): () => void {
  // An error concerns a single datagram, for example one to a client that has gone away.
  socket.on('error', () => undefined);
  const inside = { ...target, name: `${target.host}:${target.port}` };
  const server = new UdpServer(socket, {
    world,
    // If nothing listens inside yet, the flow ends, and the client's next datagram starts another one.
    choose: (_client, refused) => (refused.length === 0 ? inside : undefined),
  });
  return () => server.close();
}
