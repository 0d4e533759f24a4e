import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { formatIp } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import { type RelayPorts, slotMask } from './fault-tables.js';
import type { Transfer } from './shaper.js';

/**
 * The broadcast address of the loopback interface. For an ordinary local address, the kernel would look for
 * another VXLAN device and never send the datagram.
 */
export const relayAddress = '127.255.255.255';
const loopback = '127.0.0.1';
/**
 * The requested size of the UDP receive buffer. The system may allow less (net.core.rmem_max). Packets that
 * do not fit are lost.
 */
const receiveBufferBytes = 8 * 2 ** 20;
/*
 * A datagram has VXLAN's header (RFC 7348) and an Ethernet frame. With the Group Based Policy extension,
 * bytes 2 and 3 of the header are the lower half of the packet's mark.
 */
const markOffset = 2;
const standardVxlanFlags = 0x0800_0000;
const sourceMacEnd = 19;
const ipOffset = 22;

export interface PacketRelay {
  readonly ports: RelayPorts;
  close(): void;
}

/**
 * Opens the UDP relay for injected network delays. It passes each packet from the VXLAN device to `onPacket`,
 * and returns the packet to the device when that callback calls `send`.
 */
export async function openPacketRelay(
  log: Logger,
  onPacket: (packet: Transfer & { readonly slot: number }, send: () => void) => void,
): Promise<PacketRelay> {
  // Finds a free port for the device. The relay binds its port on all addresses, so that no other program can
  // send from it.
  const probe = await bindFreePort();
  const devicePort = probe.address().port;
  const socket = await bindFreePort().finally(() => probe.close());
  let isClosed = false;
  socket.on('error', (error) => log.warn({ error }, 'a delayed packet was lost'));
  socket.on('message', (data, { address }) => {
    if (address !== loopback || data.byteLength <= sourceMacEnd) return;
    // The slot is a number in the packet's mark that identifies the sending pod.
    const slot = data.readUInt16BE(markOffset) & slotMask;
    data.writeUInt32BE(standardVxlanFlags);
    // Change the source MAC address, because the device drops frames that come from its own address.
    data.writeUInt8(data.readUInt8(sourceMacEnd) ^ 1, sourceMacEnd);
    onPacket(
      { slot, ...transferOf(data.subarray(ipOffset)) },
      () => isClosed || socket.send(data, devicePort, loopback),
    );
  });
  return {
    ports: { device: devicePort, relay: socket.address().port },
    close: () => {
      isClosed = true;
      socket.close();
    },
  };
}

/** Reads an IP packet's source and destination addresses from their fixed offsets in the header. */
function transferOf(packet: Buffer): Transfer {
  const bytes = packet.byteLength;
  const ipv4At = (offset: number) => packet.subarray(offset, offset + 4).join('.');
  const ipv6At = (offset: number) =>
    formatIp({ version: 6, bits: BigInt(`0x0${packet.toString('hex', offset, offset + 16)}`) });
  return (packet[0] ?? 0) >> 4 === 6
    ? { source: ipv6At(8), target: ipv6At(24), bytes }
    : { source: ipv4At(12), target: ipv4At(16), bytes };
}

async function bindFreePort(): Promise<Socket> {
  const socket = createSocket({ type: 'udp4', recvBufferSize: receiveBufferBytes });
  socket.bind({ port: 0, exclusive: true });
  await once(socket, 'listening');
  return socket;
}
