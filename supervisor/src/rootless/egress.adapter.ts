import { createSocket } from 'node:dgram';
import { rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, isIPv4, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { containsIp, parseCidr, parseIp } from '@kubelab/api';
import { tryPort } from '@kubelab/cloud-controller-manager';
import { type Address, headersDeadline, ignoreAcceptErrors } from '@kubelab/world';
import { addressAttemptTimeoutMs } from '@kubelab/world/helpers';
import { relayDatagrams } from './datagram-tunnel.adapter.js';
import { pipeSockets } from './pipe-sockets.adapter.js';

/** Limit of concurrent connections. Further ones are closed. */
const connectionsMax = 256;
const dnsPort = 53;
const requestBytesMax = 4_096;
const requestTimeoutMs = 10_000;
const connectTimeoutMs = 20_000;
/** A connection without traffic for this long is closed. */
const idleTimeoutMs = 5 * 60_000;

export interface EgressProxy {
  close(): Promise<void>;
}

/**
 * Lets the components of a cluster in its own network namespace use the host's network: an HTTP proxy at a
 * Unix socket, which only this user can open. Names are resolved here, with the machine's own resolver.
 *
 * - `CONNECT HOST:PORT` opens a TCP connection (RFC 9110, section 9.3.6). With the header `Kubelab-Protocol:
 *   UDP` it carries datagrams instead (datagram-tunnel.adapter.ts).
 * - `GET /try-port/PROTOCOL/ADDRESS:PORT` responds with the reason why this user cannot listen at a loopback
 *   address of the machine (a PortProblem of the cloud-controller-manager), or with an empty body.
 *
 * Addresses in `clusterRanges` belong to the cluster, so they are refused.
 */
export async function serveEgress(
  socketPath: string,
  clusterRanges: readonly string[] = [],
): Promise<EgressProxy> {
  const server = createServer({
    maxHeaderSize: requestBytesMax,
    ...headersDeadline(requestTimeoutMs),
    requestTimeout: requestTimeoutMs,
    keepAlive: false,
  });
  server.maxConnections = connectionsMax;
  const sockets = new Set<Duplex>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  server.on('request', (request, response) => void handlePortCheck(request, response));
  server.on('connect', (request, client: Socket, head) =>
    handleConnect(request, client, head, clusterRanges),
  );
  await rm(socketPath, { force: true });
  // The umask makes the socket private from the start, because listen() creates it synchronously.
  const previousUmask = process.umask(0o177);
  const listenResult = new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(socketPath, resolve);
  });
  process.umask(previousUmask);
  await listenResult;
  ignoreAcceptErrors(server);
  return {
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise<void>((resolve) => void server.close(() => resolve()));
      await rm(socketPath, { force: true });
    },
  };
}

/** Parses HOST:PORT or [IPv6]:PORT. Pure. */
export function parseAuthority(authority: string): Address | undefined {
  const [, ipv6Host, hostname, portText] =
    /^(?:\[([0-9a-fA-F:.]+)\]|([\w.-]+)):(\d{1,5})$/.exec(authority) ?? [];
  const host = ipv6Host ?? hostname;
  const port = Number(portText);
  return host === undefined || port < 1 || port > 65_535 ? undefined : { host, port };
}

async function handlePortCheck(
  { method, url = '' }: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const [, protocol, authority = ''] = /^\/try-port\/(TCP|UDP)\/(127\..*)$/.exec(url) ?? [];
  const target = parseAuthority(authority);
  const respond = (status: number, text: string) =>
    void response.writeHead(status, { allow: 'CONNECT', connection: 'close' }).end(text);
  if (method !== 'GET' || target === undefined || !isIPv4(target.host))
    return respond(405, 'only CONNECT and GET /try-port are supported\n');
  try {
    respond(200, (await tryPort(target.host, target.port, protocol === 'UDP' ? 'UDP' : 'TCP')) ?? '');
  } catch (error) {
    respond(500, String(error));
  }
}

/**
 * Whether the address is in the cluster's ranges. Port 53 is exempt, because the host's DNS server may be in
 * those ranges, as when kubelab runs in a pod.
 */
function isInCluster({ host, port }: Address, clusterRanges: readonly string[]): boolean {
  const ip = parseIp(host);
  if (ip === undefined || port === dnsPort) return false;
  return clusterRanges.map(parseCidr).some((range) => range !== undefined && containsIp(range, ip));
}

function handleConnect(
  request: IncomingMessage,
  client: Socket,
  head: Buffer,
  clusterRanges: readonly string[],
): void {
  client.on('error', () => client.destroy());
  const target = parseAuthority(request.url ?? '');
  if (target === undefined) {
    client.end(errorResponse('400 Bad Request'));
    return;
  }
  if (head.length > 0) client.unshift(head);
  if (isInCluster(target, clusterRanges)) client.end(errorResponse('502 EHOSTUNREACH'));
  else if (request.headers['kubelab-protocol'] === 'UDP') openUdpTunnel(client, target);
  else openTcpTunnel(client, target);
}

const establishedResponse = 'HTTP/1.1 200 Connection established\r\n\r\n';
/** Proxy-Status (RFC 9209) repeats the reason phrase, which undici does not expose. */
const errorResponse = (status: string) =>
  `HTTP/1.1 ${status}\r\nproxy-status: kubelab; details="${status.slice(4)}"\r\nconnection: close\r\n\r\n`;
const statusForError = ({ code = '' }: NodeJS.ErrnoException) =>
  `502 ${/^[A-Z_]+$/.test(code) ? code : 'Bad Gateway'}`;

function openUdpTunnel(client: Socket, { host, port }: Address): void {
  const udp = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  const onError = (error: Error) => void client.end(errorResponse(statusForError(error))).resume();
  client.once('close', () => udp.close());
  client.setTimeout(idleTimeoutMs, () => client.destroy());
  udp.once('error', onError);
  udp.once('connect', () => {
    udp.off('error', onError);
    client.write(establishedResponse);
    relayDatagrams(client, udp);
  });
  udp.connect(port, host);
}

function openTcpTunnel(client: Socket, target: Address): void {
  const upstream = connect({
    ...target,
    allowHalfOpen: true,
    autoSelectFamilyAttemptTimeout: addressAttemptTimeoutMs,
  });
  const refuse = (status: string) => {
    upstream.destroy();
    client.end(errorResponse(status));
  };
  const onError = (error: Error) => refuse(statusForError(error));
  const onClientClose = () => upstream.destroy();
  upstream.setTimeout(connectTimeoutMs, () => refuse('504 Gateway Timeout'));
  upstream.once('error', onError);
  client.once('close', onClientClose);
  upstream.once('connect', () => {
    upstream.off('error', onError);
    client.off('close', onClientClose);
    upstream.setTimeout(0);
    upstream.removeAllListeners('timeout');
    upstream.setTimeout(idleTimeoutMs, () => upstream.destroy());
    client.write(establishedResponse);
    pipeSockets(client, upstream);
  });
}
