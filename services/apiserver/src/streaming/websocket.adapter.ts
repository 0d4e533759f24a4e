import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { apiError, channels, closeChannel, parseChannelHeader } from '@kubelab/api';
import { noBytes, WireError, type WireStream } from '@kubelab/wire';
import type { ByteTransport } from '@kubelab/wire/spdy';
import { createWebSocketStream, WebSocket, WebSocketServer } from 'ws';
import type { Upgrade } from '../request/contract.js';

/** Larger messages close the connection with code 1009. The limit is that of Go's WebSocket server. */
const messageBytesMax = 32 * 2 ** 20;
/**
 * Messages are passed on in pieces of this size. If this much is queued for the kubelet, reading from the
 * client pauses.
 */
const chunkBytes = 256 * 1024;
/** The approximate memory that a waiting message needs besides its bytes. */
const messageOverheadBytes = 512;

/** Protocols of exec and attach. Clients that offer none get the first version. */
export const commandProtocols: readonly string[] = [
  'v5.channel.k8s.io',
  'v4.channel.k8s.io',
  'v4.base64.channel.k8s.io',
  'channel.k8s.io',
  'base64.channel.k8s.io',
  '',
];
/** In the first version, the error channel has a text instead of a Status, and only if the command failed. */
const v1Protocols: readonly string[] = ['channel.k8s.io', 'base64.channel.k8s.io', ''];

/** Whether messages are base64 text that begins with the channel's digit. */
export function isBase64Protocol(protocol: string): boolean {
  return protocol.includes('base64.channel');
}

const tokenPrefix = 'base64url.bearer.authorization.k8s.io.';

/**
 * The protocols that the client offers. Browsers send their bearer token as a pseudo-protocol, which is
 * omitted from the result.
 */
export function offeredProtocols({ headers }: IncomingMessage): string[] {
  return (headers['sec-websocket-protocol'] ?? '')
    .split(',')
    .map((protocol) => protocol.trim())
    .filter((protocol) => protocol !== '' && !protocol.startsWith(tokenPrefix));
}

/** Completes the handshake. Invalid requests get 400. */
export function acceptWebSocket(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  protocol: string,
  onAccepted: (ws: WebSocket) => void,
): void {
  const server = new WebSocketServer({
    noServer: true,
    perMessageDeflate: false,
    maxPayload: messageBytesMax,
    handleProtocols: () => protocol,
  });
  server.handleUpgrade(request, socket, head, onAccepted);
}

/**
 * Relays a command over a WebSocket. The first byte of each message is its channel. In version 5, a message
 * on channel 255 closes the channel that it names. In earlier versions, clients can end the input only by
 * closing the connection.
 */
export async function commandOverWebSocket(
  ws: WebSocket,
  protocol: string,
  upgrade: Extract<Upgrade, { type: 'command' }>,
): Promise<void> {
  const { stream } = upgrade;
  const isBase64 = isBase64Protocol(protocol);
  const isV1 = v1Protocols.includes(protocol);
  ws.on('error', () => ws.terminate());
  readMessages(ws, upgrade, async (raw) => {
    const { channel, payload } = isBase64 ? parseBase64Message(raw) : parseBinaryMessage(raw);
    const closesChannel = channel === closeChannel && protocol === 'v5.channel.k8s.io';
    if (!closesChannel) return forwardToKubelet(stream, { channel }, payload);
    stream.send({ head: { channel: payload[0] ?? closeChannel, end: true }, payload: noBytes });
  });
  try {
    for await (const { head, payload } of stream) {
      const channel = parseChannelHeader(head)?.channel;
      const data = channel === channels.error && isV1 ? failureText(payload) : payload;
      if (channel !== undefined && data !== undefined) await sendOnChannel(ws, channel, data, isBase64);
    }
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const { status } = apiError('InternalError', `the stream from the kubelet failed: ${error.message}`);
    const data = new TextEncoder().encode(isV1 ? status.message : JSON.stringify(status));
    await sendOnChannel(ws, channels.error, data, isBase64);
  }
  ws.close(1000);
}

/** Returns the message of a Status, or undefined if the command succeeded. */
function failureText(status: Uint8Array): Uint8Array | undefined {
  const { status: result, message }: { status?: string; message?: string } = JSON.parse(
    new TextDecoder().decode(status),
  );
  return result === 'Success' ? undefined : new TextEncoder().encode(message);
}

/**
 * Handles the client's messages one after the other. While more than `chunkBytes` wait, no more data is read
 * from its connection. Closes the upgrade after the last message.
 */
export function readMessages(ws: WebSocket, upgrade: Upgrade, handle: (raw: Buffer) => Promise<void>): void {
  let queueTail = Promise.resolve();
  let pendingBytes = 0;
  ws.on('close', () => void queueTail.then(() => upgrade.close()));
  ws.on('message', (raw: Buffer) => {
    // A message keeps the whole buffer of which it is a view.
    const heldBytes = raw.buffer.byteLength + messageOverheadBytes;
    pendingBytes += heldBytes;
    if (pendingBytes > chunkBytes) ws.pause();
    queueTail = queueTail
      .then(() => handle(raw))
      .catch(() => ws.terminate())
      .then(() => {
        pendingBytes -= heldBytes;
        if (pendingBytes === 0 && ws.isPaused) ws.resume();
      });
  });
}

/** Sends the data of a message to the kubelet in pieces, and waits whenever the send queue is full. */
export async function forwardToKubelet(
  stream: WireStream,
  head: unknown,
  payload: Uint8Array,
): Promise<void> {
  for (let offset = 0; offset === 0 || offset < payload.length; offset += chunkBytes) {
    stream.send({ head, payload: payload.subarray(offset, offset + chunkBytes) });
    if (stream.queuedBytes > chunkBytes) await stream.waitUntilWritable();
  }
}

/**
 * Resolves when the message has been sent or the connection is closed, so that the
 * caller waits for slow clients.
 */
export function sendOnChannel(
  ws: WebSocket,
  channel: number,
  payload: Uint8Array,
  isBase64: boolean,
): Promise<void> {
  if (ws.readyState !== WebSocket.OPEN) return Promise.resolve();
  const message = isBase64
    ? `${channel}${Buffer.from(payload).toString('base64')}`
    : Buffer.concat([Uint8Array.of(channel), payload]);
  return new Promise((resolve) => ws.send(message, () => resolve()));
}

export function parseBinaryMessage(raw: Buffer): { channel: number; payload: Uint8Array } {
  // A small view of a large buffer is copied, because the queue for the kubelet counts only the view.
  const isSmallView = raw.byteLength < raw.buffer.byteLength / 2;
  const payload = raw.subarray(1);
  return { channel: raw[0] ?? closeChannel, payload: isSmallView ? new Uint8Array(payload) : payload };
}

export function parseBase64Message(raw: Buffer): { channel: number; payload: Uint8Array } {
  const data = raw.toString();
  return { channel: Number(data.charAt(0)), payload: new Uint8Array(Buffer.from(data.slice(1), 'base64')) };
}

/** Returns the content of all binary messages as one stream of bytes, for SPDY within a WebSocket. */
export function webSocketTransport(ws: WebSocket): ByteTransport {
  const stream = createWebSocketStream(ws);
  const readChunks = async function* (): AsyncGenerator<Uint8Array> {
    try {
      yield* stream;
    } catch {
      // A broken connection just ends the stream.
    }
  };
  return {
    source: readChunks(),
    write: (data) =>
      new Promise((resolve) => {
        if (stream.destroyed || stream.writableEnded) resolve();
        else stream.write(data, () => resolve());
      }),
    close: () => void stream.end(),
  };
}
