import { apiError, channels, getField, parseChannelHeader } from '@kubelab/api';
import { noBytes, WireError } from '@kubelab/wire';
import type { ByteTransport } from '@kubelab/wire/spdy';
import type { World } from '@kubelab/world';
import type { Upgrade } from '../../request/contract.js';
import { SpdyConnection, type SpdyStream } from './connection.js';

/** Time in which a client must open the streams that it requested. */
const openTimeoutMs = 30_000;
/** If this much data is queued for the kubelet, reading from the client pauses. */
export const queuedBytesMax = 256 * 1024;

const channelByStreamType: Readonly<Record<string, number>> = channels;

/**
 * Relays an exec or attach session between a SPDY client and the kubelet. Each channel is a stream with the
 * header `streamtype`. At the end, the error stream gets a Status.
 */
export async function relayCommandOverSpdy(
  world: World,
  transport: ByteTransport,
  upgrade: Extract<Upgrade, { type: 'command' }>,
): Promise<void> {
  const { stream: kubeletStream, requestedStreams } = upgrade;
  const streamsByChannel = new Map<number, SpdyStream>();
  const channelByStreamId = new Map<number, number>();
  const expectedChannels = [
    'error',
    ...(['stdin', 'stdout', 'stderr'] as const).filter((name) => requestedStreams[name]),
  ]
    .map((name) => channelByStreamType[name])
    .concat(requestedStreams.tty ? [channels.resize] : []);
  let resolveAllOpen: () => void = () => {};
  const allOpen = new Promise<void>((resolve) => {
    resolveAllOpen = resolve;
  });
  const connection = new SpdyConnection(transport, {
    onOpen: (stream) => {
      const channel = getField(channelByStreamType, stream.headers.get('streamtype') ?? '');
      if (channel === undefined) return;
      streamsByChannel.set(channel, stream);
      channelByStreamId.set(stream.id, channel);
      if (
        expectedChannels.every(
          (expectedChannel) => expectedChannel !== undefined && streamsByChannel.has(expectedChannel),
        )
      )
        resolveAllOpen();
    },
    onData: async ({ id }, payload) => {
      const channel = channelByStreamId.get(id);
      if (channel !== undefined) kubeletStream.send({ head: { channel }, payload });
      if (kubeletStream.queuedBytes > queuedBytesMax) await kubeletStream.waitUntilWritable();
    },
    onEnd: ({ id }) => {
      const channel = channelByStreamId.get(id);
      if (channel === channels.stdin) kubeletStream.send({ head: { channel, end: true }, payload: noBytes });
    },
    onReset: () => {},
  });
  const openTimer = world.timers.setTimeout(() => transport.close(), openTimeoutMs);
  const connectionDone = connection.run().finally(() => upgrade.close());
  try {
    await Promise.race([allOpen, connectionDone]);
    openTimer.cancel();
    await relayOutput(kubeletStream, streamsByChannel);
    for (const stream of streamsByChannel.values()) await stream.end();
  } finally {
    openTimer.cancel();
    transport.close();
  }
  await connectionDone;
}

async function relayOutput(
  kubeletStream: Extract<Upgrade, { type: 'command' }>['stream'],
  streamsByChannel: ReadonlyMap<number, SpdyStream>,
): Promise<void> {
  try {
    for await (const { head, payload } of kubeletStream) {
      const channel = parseChannelHeader(head)?.channel;
      if (channel !== undefined) await streamsByChannel.get(channel)?.write(payload);
    }
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const { status } = apiError('InternalError', `the stream from the kubelet failed: ${error.message}`);
    await streamsByChannel.get(channels.error)?.write(new TextEncoder().encode(JSON.stringify(status)));
  }
}
