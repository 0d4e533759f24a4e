import { WireError, type WireStream } from '@kubelab/wire';
import type { WebSocket } from 'ws';
import type { Upgrade } from '../request/contract.js';
import {
  forwardToKubelet,
  isBase64Protocol,
  parseBase64Message,
  parseBinaryMessage,
  readMessages,
  sendOnChannel,
} from './websocket.adapter.js';

/**
 * Port forwarding for client libraries (@kubernetes/client-node), not for kubectl. Each port of the query has
 * one connection. Port `i` uses the channels `2i` (data) and `2i + 1` (errors). The first message of each
 * channel contains the port as 16 bits, little endian.
 */
export async function portForwardOverWebSocket(
  ws: WebSocket,
  protocol: string,
  upgrade: Extract<Upgrade, { type: 'portForward' }>,
): Promise<void> {
  const isBase64 = isBase64Protocol(protocol);
  const streams = upgrade.ports.map((port) => upgrade.dial(port));
  ws.on('error', () => ws.terminate());
  readMessages(ws, upgrade, async (raw) => {
    const { channel, payload } = isBase64 ? parseBase64Message(raw) : parseBinaryMessage(raw);
    const stream = channel % 2 === 0 ? streams[channel / 2] : undefined;
    if (stream !== undefined) await forwardToKubelet(stream, null, payload);
  });
  const relays = streams.map((stream, index) => {
    const port = upgrade.ports[index] ?? 0;
    return relayToClient(ws, { stream, port, dataChannel: 2 * index, isBase64 });
  });
  await Promise.all(relays);
  ws.close(1000);
}

async function relayToClient(
  ws: WebSocket,
  {
    stream,
    port,
    dataChannel,
    isBase64,
  }: {
    readonly stream: WireStream;
    readonly port: number;
    readonly dataChannel: number;
    readonly isBase64: boolean;
  },
): Promise<void> {
  const portBytes = Uint8Array.of(port & 0xff, port >> 8);
  await sendOnChannel(ws, dataChannel, portBytes, isBase64);
  await sendOnChannel(ws, dataChannel + 1, portBytes, isBase64);
  try {
    for await (const { payload } of stream)
      if (payload.length > 0) await sendOnChannel(ws, dataChannel, payload, isBase64);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const errorMessage = new TextEncoder().encode(`error forwarding port ${port}: ${error.message}`);
    await sendOnChannel(ws, dataChannel + 1, errorMessage, isBase64);
  }
}
