import type { Socket as UdpSocket } from 'node:dgram';
import type { Socket } from 'node:net';

const lengthBytes = 2;

/**
 * Passes datagrams between a connected UDP socket and a stream, in which each datagram has a two-byte length
 * prefix, as for DNS over TCP. The stream is destroyed when it ends or the UDP socket fails. Datagrams are
 * dropped while the stream's write buffer is full.
 */
export function relayDatagrams(stream: Socket, udp: UdpSocket): void {
  let buffered: Buffer = Buffer.alloc(0);
  stream.on('data', (data: Buffer) => {
    buffered = Buffer.concat([buffered, data]);
    while (buffered.length >= lengthBytes && buffered.length >= lengthBytes + buffered.readUInt16BE()) {
      const datagramEnd = lengthBytes + buffered.readUInt16BE();
      udp.send(buffered.subarray(lengthBytes, datagramEnd));
      buffered = buffered.subarray(datagramEnd);
    }
  });
  udp.on('message', (message) => {
    if (stream.writableNeedDrain) return;
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt16BE(message.length);
    stream.write(Buffer.concat([length, message]));
  });
  // The other machine has refused a datagram.
  udp.on('error', () => stream.destroy());
  stream.once('end', () => stream.destroy());
}
