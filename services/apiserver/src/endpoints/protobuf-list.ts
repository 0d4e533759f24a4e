import { groupVersionOf } from '@kubelab/api';
import { partialMetadata } from '../printers/partial.js';
import { encodeListFrame, encodeMessage, itemPrefix } from '../protobuf/encode.js';
import type { ApiReply, StreamChunk } from '../request/contract.js';
import type { StoredObject } from '../storage/stored-object.js';
import { TimeSlice } from '../storage/time-slice.js';
import { cachedProtobufOf } from './event-encoder.js';
import { type ListContext, listChunkBytes } from './list-context.js';

/**
 * Writes a list as protobuf. The length precedes the items, so all items are encoded first, with pauses for
 * other requests, and then sent in pieces. Each object's encoded message is cached and shared with other
 * requests.
 */
export async function protobufListReply(
  context: ListContext,
  page: readonly StoredObject[],
): Promise<ApiReply> {
  const { kind, form, metadata } = context;
  const isMetadataOnly = form.representation === 'partial';
  const listHead = isMetadataOnly
    ? { kind: 'PartialObjectMetadataList', apiVersion: `meta.k8s.io/${form.version}`, metadata }
    : { kind: kind.listKind, apiVersion: groupVersionOf(kind), metadata };
  const items: Uint8Array[] = [];
  const prefixes = new Map<number, Uint8Array>();
  let itemsBytes = 0;
  const timeSlice = new TimeSlice(context);
  for (const stored of page) {
    const message = isMetadataOnly
      ? encodeMessage(partialMetadata(stored.object, form.version))
      : cachedProtobufOf(kind, stored);
    const prefix = prefixes.get(message.byteLength) ?? itemPrefix(listHead.apiVersion, message.byteLength);
    prefixes.set(message.byteLength, prefix);
    items.push(prefix, message);
    itemsBytes += prefix.byteLength + message.byteLength;
    if (timeSlice.isUsedUp) await timeSlice.pause();
  }
  const { head, tail } = encodeListFrame(listHead, itemsBytes);
  const headers = { 'content-type': form.type };
  if (itemsBytes > listChunkBytes)
    return { code: 200, headers, body: streamChunks(context, [head, ...items, tail]), isFiniteStream: true };
  return { code: 200, headers, body: new Uint8Array(Buffer.concat([head, ...items, tail])) };
}

async function* streamChunks(
  { yieldToEventLoop }: ListContext,
  parts: readonly Uint8Array[],
): AsyncGenerator<StreamChunk> {
  let bufferedParts: Uint8Array[] = [];
  let bufferedBytes = 0;
  for (const bytes of parts) {
    bufferedParts.push(bytes);
    bufferedBytes += bytes.byteLength;
    if (bufferedBytes < listChunkBytes) continue;
    yield { bytes: Buffer.concat(bufferedParts), trace: undefined };
    bufferedParts = [];
    bufferedBytes = 0;
    await yieldToEventLoop();
  }
  yield { bytes: Buffer.concat(bufferedParts), trace: undefined };
}
