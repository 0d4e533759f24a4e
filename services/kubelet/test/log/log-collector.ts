import { PassThrough } from 'node:stream';
import {
  containerLogsMethod,
  type HistoryMessage,
  type KubeletMessage,
  type LinesMessage,
  linePrefixBytes,
} from '@kubelab/history/container-logs';
import { noBytes, type WireStream } from '@kubelab/wire';
import { createLogShipmentService, type ShipmentDependencies } from '../../src/streaming/log-shipment.js';

/**
 * Returns the lines of a payload as `STREAM TEXT`, decoded as Latin-1. STREAM is `o` for stdout or `e` for
 * stderr, in upper case for a partial line.
 */
export function decodeLines(payload: Uint8Array = noBytes): string[] {
  const lines = Buffer.from(payload).toString('latin1').split('\n').slice(0, -1);
  return lines.map((line) => `${line[linePrefixBytes - 1]} ${line.slice(linePrefixBytes)}`);
}

/**
 * A fake history-0 that collects the container logs that a kubelet sends. Received messages are kept across
 * connections.
 */
export class LogCollector {
  readonly messages: (LinesMessage & { readonly lines: readonly string[] })[] = [];

  messagesOf(pod: string): LogCollector['messages'] {
    return this.messages.filter(({ origin }) => origin.pod === pod);
  }

  lines(pod: string): string[] {
    return this.messagesOf(pod).flatMap(({ lines }) => lines);
  }

  /** Connects to the kubelet's log service in memory, and returns a function that disconnects. */
  connect(dependencies: ShipmentDependencies): () => Promise<void> {
    const responses = new PassThrough({ objectMode: true });
    const respond = (head: HistoryMessage) => responses.write({ head, payload: noBytes });
    const { signal } = new AbortController();
    const stream: WireStream = {
      send: ({ head, payload }) => {
        if (responses.writableEnded) return false;
        const message = (head ?? {}) as KubeletMessage;
        const { id } = message;
        const cursor = this.messages.findLast((storedMessage) => storedMessage.id === id)?.cursor ?? null;
        // The kubelet sends `ask` to learn where to resume a log, and `end` after a log's last line.
        if (message.type === 'lines') this.messages.push({ lines: decodeLines(payload), ...message });
        else respond(message.type === 'ask' ? { type: 'resume', id, cursor } : { type: 'stored', id });
        return true;
      },
      waitUntilWritable: async () => {},
      queuedBytes: 0,
      end: () => {},
      fail: (error) => responses.destroy(error),
      signal,
      [Symbol.asyncIterator]: () => responses[Symbol.asyncIterator](),
    };
    const peer = { commonName: 'kubelab:history', organizations: [] };
    const context = { method: containerLogsMethod, peer, from: 'history-0', trace: undefined, signal };
    const handler = createLogShipmentService(dependencies).stream?.[containerLogsMethod];
    const handlerDone = handler?.(stream, { head: {}, payload: noBytes }, context);
    return async () => {
      responses.end();
      await handlerDone;
    };
  }
}
