import type { Socket as UdpSocket } from 'node:dgram';
import type { Socket } from 'node:net';

const prefixBytes = 2;

/**
 * Passes datagrams between a connected UDP socket and a stream, in which each datagram has a two-byte length
 * prefix, as for DNS over TCP. The stream is destroyed when it ends or the UDP socket fails. Datagrams are
 * dropped while the stream's write buffer is full.
 */
export function relayDatagrams(stream: Socket, udpSocket: UdpSocket): void {
  let pendingBytes: Buffer = Buffer.alloc(0);
  stream.on('data', (data: Buffer) => {
    pendingBytes = Buffer.concat([pendingBytes, data]);
    while (
      pendingBytes.length >= prefixBytes &&
      pendingBytes.length >= prefixBytes + pendingBytes.readUInt16BE()
    ) {
      const datagramEnd = prefixBytes + pendingBytes.readUInt16BE();
      udpSocket.send(pendingBytes.subarray(prefixBytes, datagramEnd));
      pendingBytes = pendingBytes.subarray(datagramEnd);
    }
  });
  udpSocket.on('message', (message) => {
    if (stream.writableNeedDrain) return;
    const lengthPrefix = Buffer.alloc(prefixBytes);
    lengthPrefix.writeUInt16BE(message.length);
    stream.write(Buffer.concat([lengthPrefix, message]));
  });
  // A connected UDP socket emits an error when the remote host refuses a datagram.
  udpSocket.on('error', () => stream.destroy());
  stream.once('end', () => stream.destroy());
}
