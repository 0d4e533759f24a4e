import type { ApiReply, StreamChunk } from '../request/contract.js';
import type { UpgradeRequest } from './upgrade.adapter.js';
import { acceptWebSocket, offeredProtocols } from './websocket.adapter.js';

type StreamedReply = ApiReply & { readonly body: AsyncIterable<StreamChunk> };

/**
 * Whether the client requested a WebSocket and gets the response as messages: the events of
 * a watch, or the bytes of a log.
 */
export function isWebSocketStream(client: UpgradeRequest, response: ApiReply): response is StreamedReply {
  return (
    client.protocol === 'websocket' &&
    response.streamContent !== undefined &&
    !(response.body instanceof Uint8Array)
  );
}

/** With this protocol, the bytes of a log arrive as base64 in text messages. */
const base64Protocol = 'base64.binary.k8s.io';
const byteProtocols = ['binary.k8s.io', base64Protocol];

/**
 * Sends a streamed response as messages. Resolves when the stream or the connection has ended. Sending waits
 * for a slow client; the producer of the body must limit how much data it buffers meanwhile.
 */
export function streamOverWebSocket(client: UpgradeRequest, response: StreamedReply): Promise<void> {
  const { request, socket, head } = client;
  const clientProtocols = offeredProtocols(request);
  const isLog = response.streamContent === 'bytes';
  const protocol =
    (isLog ? clientProtocols.find((name) => byteProtocols.includes(name)) : clientProtocols[0]) ?? '';
  const isProtobuf = !isLog && response.headers['content-type'] !== 'application/json';
  const binary = isProtobuf || (isLog && protocol !== base64Protocol);
  const toMessage = (bytes: Uint8Array): Uint8Array | string => {
    if (isLog) return binary ? bytes : Buffer.from(bytes).toString('base64');
    // Strip the 4-byte length of a protobuf event: a WebSocket message has its own length.
    return isProtobuf ? bytes.subarray(4) : bytes;
  };
  return new Promise((resolve, reject) => {
    socket.once('close', resolve);
    acceptWebSocket(request, socket, head, protocol, (ws) => {
      ws.on('error', () => ws.terminate());
      const send = (bytes: Uint8Array) =>
        new Promise<void>((onSent) => ws.send(toMessage(bytes), { binary }, () => onSent()));
      const relay = async () => {
        // An empty message signals that the log has begun (apiserver's wsstream.Reader).
        if (isLog) await send(new Uint8Array(0));
        for await (const { bytes } of response.body) {
          if (ws.readyState !== ws.OPEN) return;
          await send(bytes);
        }
        ws.close(1000);
      };
      relay().then(resolve, reject);
    });
  });
}
