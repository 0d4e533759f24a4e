import type { Message } from '@kubelab/wire';
import { ByteReader, BytesError } from '@kubelab/wire';

/**
 * Summarizes a store message for traces: its method and the first key in its payload (codec.ts has the
 * format). Decodes nothing else, so it is cheap.
 */
export function describeStoreMessage(method: string, message: Message): { kind: string; key: string } {
  return { kind: method, key: firstKey(method, message.payload) };
}

function firstKey(method: string, payload: Uint8Array): string {
  if (payload.byteLength === 0) return '';
  try {
    const reader = new ByteReader(payload);
    if (method === 'store.range') return reader.text();
    if (method === 'store.watch') return firstWatchedKey(reader);
    if (method !== 'store.txn') return '';
    const compareCount = reader.uint();
    if (compareCount > 0) return reader.text();
    // Without compares, uses the first success operation. Its key follows the operation count and a type
    // byte.
    if (reader.uint() === 0) return '';
    reader.u8();
    return reader.text();
  } catch (error) {
    if (error instanceof BytesError) return ''; // The payload is a response, which has another format.
    throw error;
  }
}

const clusterIdPattern = /^[0-9a-f]{16}$/;

/**
 * Returns the first key in a watch message. The first message of a watch is a request, which starts with the
 * key. All later messages are responses, which start with the cluster ID.
 */
function firstWatchedKey(reader: ByteReader): string {
  const keyOrClusterId = reader.text();
  if (!clusterIdPattern.test(keyOrClusterId)) return keyOrClusterId;
  // Skips the member's id, the revision, the term, and whether more fragments follow.
  reader.text();
  reader.uint();
  reader.uint();
  reader.u8();
  // Each event is a type byte, which is skipped below, followed by the key.
  const eventCount = reader.uint();
  if (eventCount === 0) return '';
  reader.u8();
  const key = reader.text();
  return eventCount === 1 ? key : `${key} and ${eventCount - 1} more`;
}
