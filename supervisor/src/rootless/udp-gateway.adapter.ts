import type { Socket } from 'node:dgram';
import { UdpServer } from '@kubelab/kube-proxy';
import type { Address, World } from '@kubelab/world';

/**
 * Forwards the datagrams of a host socket to `target` in the cluster's network namespace, and returns the
 * responses to the clients. The UDP flow limits of kube-proxy apply (services/kube-proxy/README.md). Returns
 * a function that closes the socket and its flows.
 */
export function forwardDatagrams(world: World, socket: Socket, target: Address): () => void {
  // An error concerns a single datagram, for example one to a client that has gone away.
  socket.on('error', () => undefined);
  const backend = { ...target, name: `${target.host}:${target.port}` };
  const server = new UdpServer(socket, { world, chooseBackend: () => backend });
  return () => server.close();
}
