import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { ByteTransport } from '@kubelab/wire/spdy';
import type { World } from '@kubelab/world';
import type { ApiReply, Upgrade } from '../request/contract.js';
import { relayCommandOverSpdy } from './spdy/command.js';
import { portForwardOverSpdy } from './spdy/port-forward.js';
import {
  acceptWebSocket,
  commandOverWebSocket,
  commandProtocols,
  offeredProtocols,
  webSocketTransport,
} from './websocket.adapter.js';
import { portForwardOverWebSocket } from './websocket-ports.adapter.js';

/** An HTTP upgrade request for exec, attach, port-forward or a proxy subresource. */
export interface UpgradeRequest {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
  /** `other` is supported only when the connection is passed through to a proxied server. */
  readonly protocol: 'websocket' | 'spdy' | 'other';
}

/** Time that a client has to close its side after the server has closed the connection. */
const lingerMs = 5_000;

/** Returns the protocol that the client requests. */
export function upgradeProtocol(request: IncomingMessage): UpgradeRequest['protocol'] {
  const upgradeHeader = (request.headers.upgrade ?? '').toLowerCase();
  return upgradeHeader === 'websocket' ? 'websocket' : upgradeHeader === 'spdy/3.1' ? 'spdy' : 'other';
}

/**
 * Upgrades the connection, or returns an error response. `upgrade` is the backend side: the kubelet's stream
 * or the proxied server's connection. It is closed at the end in either case.
 */
export async function serveUpgrade(
  world: World,
  client: UpgradeRequest,
  upgrade: Upgrade,
): Promise<ApiReply | undefined> {
  // The socket of a client that has disconnected emits no further event, so nothing else would close the
  // upgrade.
  if (client.socket.destroyed) {
    upgrade.close();
    return undefined;
  }
  if (upgrade.type === 'connection') {
    pipeConnections(client, upgrade);
    return undefined;
  }
  const protocol = chooseProtocol(client, upgrade);
  if (protocol === undefined) {
    upgrade.close();
    return negotiationFailure(client);
  }
  const { request, socket, head } = client;
  // An error closes only this client's connection and must not crash the server.
  const runDetached = (work: Promise<void>) => void work.catch(() => socket.destroy());
  if (client.protocol === 'spdy') {
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: ${protocol}\r\n\r\n`,
    );
    runDetached(serveOverSpdy(world, socketTransport(world, socket, head), upgrade));
    return undefined;
  }
  const onHandshakeFailed = () => upgrade.close();
  socket.once('close', onHandshakeFailed);
  acceptWebSocket(request, socket, head, protocol, (ws) => {
    socket.off('close', onHandshakeFailed);
    if (upgrade.type === 'portForward' && protocol === tunnelProtocol)
      runDetached(portForwardOverSpdy(webSocketTransport(ws), upgrade));
    else if (upgrade.type === 'portForward') runDetached(portForwardOverWebSocket(ws, protocol, upgrade));
    else runDetached(commandOverWebSocket(ws, protocol, upgrade));
  });
  return undefined;
}

/**
 * Connects the client with a proxied server. When either socket closes or fails, the other socket is closed
 * too.
 */
function pipeConnections(
  { socket, head }: UpgradeRequest,
  backend: Extract<Upgrade, { type: 'connection' }>,
): void {
  socket.write(backend.head, 'latin1');
  socket.write(backend.initialBytes);
  backend.socket.write(head);
  socket.pipe(backend.socket).pipe(socket);
  backend.socket.on('error', () => backend.socket.destroy());
  backend.socket.once('close', () => socket.end());
  socket.once('close', () => backend.close());
}

/** The upgrades whose protocol the apiserver speaks itself. */
type StreamUpgrade = Exclude<Upgrade, { type: 'connection' }>;

function serveOverSpdy(world: World, transport: ByteTransport, upgrade: StreamUpgrade): Promise<void> {
  if (upgrade.type === 'portForward') return portForwardOverSpdy(transport, upgrade);
  return relayCommandOverSpdy(world, transport, upgrade);
}

/** SPDY frames within the messages of a WebSocket. */
const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io';

/** Supported protocols, the preferred one first. The empty name matches a client that offers none. */
const supportedProtocols: Readonly<Record<string, readonly string[]>> = {
  'websocket command': commandProtocols,
  'websocket portForward': [tunnelProtocol, 'v4.channel.k8s.io', 'v4.base64.channel.k8s.io', ''],
  'spdy command': ['v4.channel.k8s.io'],
  'spdy portForward': ['portforward.k8s.io'],
};

function clientProtocols({ request, protocol }: UpgradeRequest): string[] {
  if (protocol === 'websocket') {
    const offeredNames = offeredProtocols(request);
    return offeredNames.length === 0 ? [''] : offeredNames;
  }
  const versions = request.headersDistinct['x-stream-protocol-version'] ?? [];
  return versions.flatMap((value) => value.split(',').map((version) => version.trim()));
}

/** Returns the preferred protocol among those that the client offers, or undefined if none is supported. */
function chooseProtocol(client: UpgradeRequest, upgrade: StreamUpgrade): string | undefined {
  const offeredNames = clientProtocols(client);
  // The plain WebSocket protocols can forward only the ports that the request's query lists.
  const needsPorts = (name: string) => client.protocol === 'websocket' && name !== tunnelProtocol;
  return supportedProtocols[`${client.protocol} ${upgrade.type}`]?.find(
    (name) =>
      offeredNames.includes(name) &&
      !(upgrade.type === 'portForward' && upgrade.ports.length === 0 && needsPorts(name)),
  );
}

function negotiationFailure(client: UpgradeRequest): ApiReply {
  const text = `unable to upgrade: unable to negotiate protocol: client offers ${clientProtocols(client).join(', ')}\n`;
  return {
    code: client.protocol === 'spdy' ? 403 : 400,
    headers: { 'content-type': 'text/plain; charset=utf-8' },
    body: new TextEncoder().encode(text),
  };
}

export function socketTransport(world: World, socket: Duplex, head: Buffer): ByteTransport {
  const readChunks = async function* (): AsyncGenerator<Uint8Array> {
    if (head.length > 0) yield head;
    try {
      yield* socket;
    } catch {
      // A broken connection just ends the stream.
    }
  };
  return {
    source: readChunks(),
    write: (data) =>
      new Promise((resolve) => {
        if (socket.destroyed || socket.writableEnded) resolve();
        else socket.write(data, () => resolve());
      }),
    close: () => {
      if (socket.destroyed || socket.writableEnded) return;
      socket.end();
      const timer = world.timers.setTimeout(() => socket.destroy(), lingerMs);
      socket.once('close', () => timer.cancel());
    },
  };
}
