import { encodeWatchResponse, StoreError, storeError, toWireError, type WatchRequest } from '@kubelab/store';
import { noBytes, WireError, type WireStream } from '@kubelab/wire';
import { aborted } from '@kubelab/world';
import type { Caller, EtcdServer, WatchSink } from '../../etcd-server.js';

/**
 * Limit of data that waits for the reader. Beyond it the watch pauses; when the data has been
 * sent, it continues from history.
 */
const queuedBytesMax = 1024 * 1024;

type Response = Parameters<WatchSink['deliver']>[0];

/** Equal watches receive the same response object, which is encoded only once. */
const encoded = new WeakMap<Response, Uint8Array>();

function encodeOnce(response: Response): Uint8Array {
  const known = encoded.get(response);
  if (known !== undefined) return known;
  const { header, events, fragment } = response;
  const payload = encodeWatchResponse({ header, events, ...(fragment ? { fragment } : {}) });
  encoded.set(response, payload);
  return payload;
}

/**
 * Serves one watch until its stream ends. Messages from the reader request progress. If this member has had
 * no leader for three election timeouts, the stream fails, and the reader continues on another member.
 */
export async function serveWatch(options: {
  readonly server: EtcdServer;
  readonly stream: WireStream;
  readonly request: WatchRequest;
  readonly caller: Caller;
}): Promise<void> {
  const { server, stream, request, caller } = options;
  const watch = server.watch(request, caller, {
    deliver: (response) => {
      if (stream.queuedBytes > queuedBytesMax) return false;
      stream.send({ head: null, payload: encodeOnce(response) });
      return true;
    },
    writable: () => stream.writable(),
    canceled: ({ compactRevision, message }) => {
      const error =
        compactRevision > 0
          ? storeError('compacted', { compactRevision })
          : new StoreError('unavailable', message, { retryable: true });
      stream.fail(toWireError(error));
    },
  });
  // A watch that starts now first gets the current revision. If the stream breaks before the first event,
  // the reader resumes from there.
  if ((request.startRevision ?? 0) === 0)
    stream.send({ head: null, payload: encodeWatchResponse({ header: watch.header, events: [] }) });
  const stopWatchingLeader = server.leader.whenLost(() => stream.fail(toWireError(storeError('noLeader'))));
  try {
    for await (const message of stream)
      if (message.payload === noBytes || message.payload.byteLength === 0) watch.requestProgress();
    // The reader sends nothing more, but still receives events.
    await aborted(stream.signal);
  } catch (error) {
    // The reader is gone or was disconnected. The stream has already reported that.
    if (!(error instanceof WireError)) throw error;
  } finally {
    stopWatchingLeader();
    watch.cancel();
  }
}
