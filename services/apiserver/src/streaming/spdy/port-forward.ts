import { WireError, type WireStream } from '@kubelab/wire';
import type { ByteTransport } from '@kubelab/wire/spdy';
import { messageOf } from '@kubelab/world/helpers';
import type { Upgrade } from '../../request/contract.js';
import { queuedBytesMax } from './command.js';
import { SpdyConnection, type SpdyStream } from './connection.js';

interface StreamPair {
  dataStream?: SpdyStream;
  errorStream?: SpdyStream;
  kubeletStream?: WireStream;
}

/**
 * Relays `kubectl port-forward` traffic between a SPDY client and the kubelet. Each connection is a pair of
 * streams, `data` and `error`, with the same `requestid` and a `port`. An error of one connection is sent on
 * its error stream and does not affect the others.
 */
export async function portForwardOverSpdy(
  transport: ByteTransport,
  upgrade: Extract<Upgrade, { type: 'portForward' }>,
): Promise<void> {
  const pairs = new Map<string, StreamPair>();
  const getOrCreatePair = (stream: SpdyStream): StreamPair => {
    const id = stream.headers.get('requestid') ?? `${stream.id}`;
    const pair = pairs.get(id) ?? {};
    pairs.set(id, pair);
    return pair;
  };
  const removePair = (stream: SpdyStream) => pairs.delete(stream.headers.get('requestid') ?? `${stream.id}`);
  const connection = new SpdyConnection(transport, {
    onOpen: (stream) => {
      const pair = getOrCreatePair(stream);
      if (stream.headers.get('streamtype') === 'error') pair.errorStream = stream;
      else pair.dataStream = stream;
      const { dataStream, errorStream } = pair;
      if (dataStream === undefined || errorStream === undefined || pair.kubeletStream !== undefined) return;
      const port = Number(dataStream.headers.get('port'));
      const kubeletStream = upgrade.dial(port);
      pair.kubeletStream = kubeletStream;
      void relayToClient(kubeletStream, dataStream, errorStream, port).finally(() => removePair(dataStream));
    },
    onData: async (stream, payload) => {
      const { kubeletStream, dataStream } = getOrCreatePair(stream);
      if (kubeletStream === undefined || dataStream !== stream) return;
      kubeletStream.send({ head: null, payload });
      if (kubeletStream.queuedBytes > queuedBytesMax) await kubeletStream.waitUntilWritable();
    },
    onEnd: (stream) => {
      const pair = pairs.get(stream.headers.get('requestid') ?? '');
      if (pair?.dataStream === stream) pair.kubeletStream?.end();
    },
    onReset: (stream) => {
      const pair = pairs.get(stream.headers.get('requestid') ?? '');
      pair?.kubeletStream?.fail(new WireError('canceled', 'the client closed the connection'));
      removePair(stream);
    },
  });
  try {
    await connection.run();
  } finally {
    upgrade.close();
  }
}

async function relayToClient(
  kubeletStream: WireStream,
  dataStream: SpdyStream,
  errorStream: SpdyStream,
  port: number,
): Promise<void> {
  try {
    for await (const { payload } of kubeletStream) if (payload.length > 0) await dataStream.write(payload);
  } catch (failure) {
    const reason = messageOf(failure);
    const text = `error forwarding port ${port}: ${reason}`;
    await errorStream.write(new TextEncoder().encode(text));
  }
  await dataStream.end();
  await errorStream.end();
}
