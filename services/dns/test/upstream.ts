import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Address } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';
import { decode, encode } from 'dns-packet';
import { encodeFrame, FrameDecoder } from '../src/wire/frames.js';

interface Test {
  teardown(after: () => unknown): void;
}

interface UpstreamFaults {
  /** Sends a forged response, with a wrong id and address, before the real response. */
  readonly sendForgedFirst?: boolean;
  /** Responds to every query with this status. */
  readonly rcode?: number;
  /** Responds with SSHFP records that are too short. */
  readonly sendDamagedRecords?: boolean;
}

const sshfpType = 44;
/** The length of an A record without its name. */
const recordBytes = 14;

/**
 * Starts a fake upstream DNS server on 127.0.0.1. `addressesByName` maps names to IPv4 addresses. The result
 * lists the received queries.
 */
export async function startUpstream(
  t: Test,
  addressesByName: Readonly<Record<string, string>>,
  { sendForgedFirst = false, rcode, sendDamagedRecords = false }: UpstreamFaults = {},
): Promise<{ readonly address: Address; readonly queries: readonly string[] }> {
  const queries: string[] = [];
  const buildResponse = (message: Buffer, forgery: { id?: number; address?: string } = {}): Buffer => {
    const { id = 0, questions = [] } = decode(message);
    const name = questions[0]?.name ?? '';
    const data = forgery.address ?? addressesByName[name.toLowerCase()];
    // An unknown name gets rcode 3 (NXDOMAIN). A forged response adds `forgery.id` to the query's id.
    const bytes = encode({
      type: 'response',
      id: (id + (forgery.id ?? 0)) % 65_536,
      questions,
      flags: rcode ?? (data === undefined ? 3 : 0),
      answers: data === undefined ? [] : [{ type: 'A', name, ttl: 60, data }],
    });
    if (sendDamagedRecords) bytes.writeUInt16BE(sshfpType, bytes.length - recordBytes);
    return bytes;
  };
  const recordQuery = (message: Buffer) => {
    const [question] = decode(message).questions ?? [];
    queries.push(`${question?.name.toLowerCase()} ${question?.type}`);
  };
  const { udp, tcp, port } = await listenOnUdpAndTcp();
  udp.on('message', (message, { port, address }) => {
    recordQuery(message);
    if (sendForgedFirst) udp.send(buildResponse(message, { id: 1, address: '192.0.2.66' }), port, address);
    udp.send(buildResponse(message), port, address);
  });
  tcp.on('connection', (socket) => {
    const decoder = new FrameDecoder((message) => {
      recordQuery(message);
      socket.end(encodeFrame(buildResponse(message)));
    });
    socket.on('error', () => socket.destroy());
    socket.on('data', (data) => decoder.add(data));
  });
  t.teardown(() => {
    udp.close();
    tcp.close();
  });
  return { address: { host: '127.0.0.1', port }, queries };
}

/**
 * Retries until a port is free for both protocols. A free UDP port may be in use for TCP, for example by a
 * connection of another test.
 */
async function listenOnUdpAndTcp() {
  for (;;) {
    const udp = createSocket('udp4').bind(0, '127.0.0.1');
    await once(udp, 'listening');
    const { port } = udp.address();
    const tcp = createServer().listen(port, '127.0.0.1');
    try {
      await once(tcp, 'listening');
      return { udp, tcp, port };
    } catch (error) {
      udp.close();
      if (codeOf(error) !== 'EADDRINUSE') throw error;
    }
  }
}
