import { createSocket } from 'node:dgram';
import { once } from 'node:events';

/** The address of the bridge that connects the simulated Swarm machines (see isolate.sh). */
const bridgeAddress = '192.0.2.254';
/** DNS header flags (RFC 1035, 4.1.1): a response, recursion desired and available, no such name. */
const nxdomainFlags = 0x8183;

/**
 * Starts the DNS server of the machines' network, which always returns NXDOMAIN. Docker forwards queries to
 * this server when a service has no running task. Returns a function that stops the server.
 */
export async function startNameServer(): Promise<() => void> {
  const socket = createSocket('udp4', (message, sender) => {
    message.writeUInt16BE(nxdomainFlags, 2);
    socket.send(message, sender.port, sender.address);
  });
  await once(socket.bind(53, bridgeAddress), 'listening');
  return () => socket.close();
}
