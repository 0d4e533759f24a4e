/**
 * Encodes and decodes the netlink messages of sock_diag(7), with which the kernel lists sockets. The offsets
 * are those of `linux/inet_diag.h` and `linux/tcp.h`.
 */

export interface SocketEnd {
  readonly address: string;
  readonly port: number;
}

export interface SocketPair {
  readonly local: SocketEnd;
  readonly remote: SocketEnd;
}

/**
 * A socket as the kernel reports it. The counters are 0 for UDP sockets. IPv4-mapped addresses appear as IPv4
 * addresses.
 */
export interface KernelSocket extends SocketPair {
  /** A UDP socket without a peer is `listening`. */
  readonly state: 'listening' | 'connecting' | 'connected' | 'closed';
  /** Set in the state CLOSE_WAIT. */
  readonly hasPeerClosed?: true;
  /** Identifies the socket for its lifetime. */
  readonly cookie: number;
  /** 0 if no process holds the socket: it is not accepted yet, or already closed. */
  readonly inode: number;
  /** Consecutive retransmissions or probes without a response. */
  readonly retries: number;
  readonly sinceAckMs: number;
  readonly sinceDataMs: number;
  readonly retransmits: number;
  /** Includes one byte for the SYN of a client, and one for a FIN. */
  readonly ackedBytes: number;
  readonly receivedBytes: number;
  readonly sentDataSegments: number;
}

export const netlinkHeaderBytes = 16;
/** With more lookups in one request, the responses could overflow the buffer of a netlink socket. */
export const lookupsPerRequestMax = 64;

const AF = { INET: 2, INET6: 10 };
const IPPROTO = { TCP: 6, UDP: 17 };
const TCPDIAG_GETSOCK = 18;
const SOCK_DIAG_BY_FAMILY = 20;
const NLM_F = { REQUEST: 1, DUMP: 0x300 };
const INET_DIAG_INFO = 2;
const TCP = {
  ESTABLISHED: 1,
  SYN_SENT: 2,
  FIN_WAIT1: 4,
  FIN_WAIT2: 5,
  TIME_WAIT: 6,
  CLOSE: 7,
  CLOSE_WAIT: 8,
  LISTEN: 10,
};
const stateNames: Readonly<Record<number, KernelSocket['state']>> = {
  [TCP.SYN_SENT]: 'connecting',
  [TCP.TIME_WAIT]: 'closed',
  [TCP.CLOSE]: 'listening',
  [TCP.LISTEN]: 'listening',
};
const diagMessageBytes = 72;
const emptyTcpInfo = Buffer.alloc(160);

const maskOf = (bits: readonly number[]) => bits.reduce((mask, bit) => mask | (1 << bit), 0);

/**
 * Requests open TCP sockets. The legacy request type TCPDIAG_GETSOCK covers both IP families in one pass over
 * the kernel's hash table, and that pass is most of the cost.
 */
export function tcpSocketsRequest(scope: 'all' | 'listening'): Buffer {
  const body = Buffer.alloc(60);
  body[3] = maskOf([INET_DIAG_INFO - 1]);
  const states = [TCP.ESTABLISHED, TCP.SYN_SENT, TCP.FIN_WAIT1, TCP.FIN_WAIT2, TCP.CLOSE_WAIT, TCP.LISTEN];
  body.writeUInt32LE(maskOf(scope === 'all' ? states : [TCP.LISTEN]), 52);
  return netlinkMessage(TCPDIAG_GETSOCK, NLM_F.REQUEST | NLM_F.DUMP, body);
}

/** Requests the UDP sockets that have no peer. */
export function udpListenersRequest(family: keyof typeof AF): Buffer {
  const body = Buffer.alloc(56);
  body.set([AF[family], IPPROTO.UDP]);
  body.writeUInt32LE(maskOf([TCP.CLOSE]), 4);
  return netlinkMessage(SOCK_DIAG_BY_FAMILY, NLM_F.REQUEST | NLM_F.DUMP, body);
}

/** Requests one TCP socket. If it is gone, the kernel returns the listener of its port, or ENOENT. */
export function tcpLookupRequest({ local, remote }: SocketPair): Buffer {
  const body = Buffer.alloc(56);
  body.set([local.address.includes(':') ? AF.INET6 : AF.INET, IPPROTO.TCP, maskOf([INET_DIAG_INFO - 1])]);
  body.writeUInt16BE(local.port, 8);
  body.writeUInt16BE(remote.port, 10);
  body.set(addressBytes(local.address), 12);
  body.set(addressBytes(remote.address), 28);
  // INET_DIAG_NOCOOKIE
  body.fill(0xff, 48);
  return netlinkMessage(SOCK_DIAG_BY_FAMILY, NLM_F.REQUEST, body);
}

/** Decodes an `inet_diag_msg` with its attributes. */
export function decodeSocket(body: Buffer): KernelSocket {
  const addressAt = body[0] === AF.INET ? ipv4At : ipv6At;
  const tcpInfo = tcpInfoOf(body);
  // The kernel counts the peer's FIN as one received byte.
  const finBytes = body[1] === TCP.CLOSE_WAIT ? 1 : 0;
  return {
    local: { address: addressAt(body, 8), port: body.readUInt16BE(4) },
    remote: { address: addressAt(body, 24), port: body.readUInt16BE(6) },
    state: stateNames[body.readUInt8(1)] ?? 'connected',
    cookie: body.readUIntLE(44, 6),
    inode: body.readUInt32LE(68),
    retries: Math.max(tcpInfo.readUInt8(2), tcpInfo.readUInt8(3)),
    sinceDataMs: tcpInfo.readUInt32LE(52),
    sinceAckMs: tcpInfo.readUInt32LE(56),
    retransmits: tcpInfo.readUInt32LE(100),
    ackedBytes: tcpInfo.readUIntLE(120, 6),
    receivedBytes: tcpInfo.readUIntLE(128, 6) - finBytes,
    sentDataSegments: tcpInfo.readUInt32LE(156),
    ...(finBytes > 0 && { hasPeerClosed: true }),
  };
}

function tcpInfoOf(body: Buffer): Buffer {
  for (let offset = diagMessageBytes; offset + 4 + emptyTcpInfo.length <= body.length; ) {
    if (body.readUInt16LE(offset + 2) === INET_DIAG_INFO) return body.subarray(offset + 4);
    offset += Math.max(4, (body.readUInt16LE(offset) + 3) & ~3);
  }
  return emptyTcpInfo;
}

function netlinkMessage(type: number, flags: number, body: Buffer): Buffer {
  const header = Buffer.alloc(netlinkHeaderBytes);
  header.writeUInt32LE(header.length + body.length);
  header.writeUInt16LE(type, 4);
  header.writeUInt16LE(flags, 6);
  return Buffer.concat([header, body]);
}

/** Uses the URL parser to convert an IPv6 address to its shortest form, with hexadecimal groups only. */
const canonicalIpv6 = (address: string) => new URL(`tcp://[${address}]`).hostname.slice(1, -1);

function addressBytes(address: string): Uint8Array {
  if (!address.includes(':')) return Uint8Array.from(address.split('.'), Number);
  const [leadingHex = '', trailingHex = ''] = canonicalIpv6(address.replace(/%.*/, ''))
    .split('::')
    .map((part) => part.replace(/(\w+):?/g, (_, group: string) => group.padStart(4, '0')));
  return Buffer.from(leadingHex + trailingHex.padStart(32 - leadingHex.length, '0'), 'hex');
}

function ipv4At(bytes: Buffer, offset: number): string {
  return `${bytes[offset]}.${bytes[offset + 1]}.${bytes[offset + 2]}.${bytes[offset + 3]}`;
}

function ipv6At(bytes: Buffer, offset: number): string {
  const hex = bytes.toString('hex', offset, offset + 16);
  if (/^0{20}ffff/.test(hex)) return ipv4At(bytes, offset + 12);
  return canonicalIpv6(hex.replace(/.{4}(?!$)/g, '$&:'));
}
