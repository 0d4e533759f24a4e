// Encodes API objects in Kubernetes' protobuf format. The shared `writer` fills its buffer backwards, so each
// function writes its last field first.

import { isObject } from '@kubelab/api';
import { ProtobufError } from '@kubelab/wire/protobuf';
import {
  bytesWrittenBy,
  fieldEncodingsOf,
  requireObject,
  writeMessage,
  writer,
  writeText,
} from './fields.js';
import { findKindMessage, findMessage, type MessageSpec } from './tables.js';

const magic = new TextEncoder().encode('k8s\0');

/**
 * Encodes a whole body: `k8s\0`, then runtime.Unknown. A list type without a generated message definition is
 * encoded as a list of its items' kind.
 */
export function encodeProtobuf(object: object): Uint8Array {
  const { apiVersion, kind } = typeMetaOf(object);
  return bytesWrittenBy(() => writeEnvelope(apiVersion, kind, () => writeObject(apiVersion, kind, object)));
}

/** Encodes only the message of an object, as in the items of a list. */
export function encodeMessage(object: object): Uint8Array {
  const { apiVersion, kind } = typeMetaOf(object);
  return bytesWrittenBy(() => writeObject(apiVersion, kind, object));
}

/** Creates a body from an encoded message. */
export function wrapInEnvelope(apiVersion: string, kind: string, message: Uint8Array): Uint8Array {
  return bytesWrittenBy(() => writeEnvelope(apiVersion, kind, () => writer.bytes(message)));
}

/**
 * Creates a frame of a watch: its length in 32 bits, big endian, then WatchEvent { 1 type, 2 object
 * RawExtension { 1 raw } } without the prefix `k8s\0`. The object in it is a whole body.
 */
export function encodeWatchFrame(type: string, body: Uint8Array): Uint8Array {
  return bytesWrittenBy(() => {
    writer.bytes(body);
    writer.writePrefix(1, body.byteLength);
    writer.writePrefix(2, writer.size);
    writeText(1, type);
    const { size } = writer;
    for (let shift = 0; shift < 32; shift += 8) writer.byte((size >>> shift) & 0xff);
  });
}

/**
 * The bytes before and after the items of a list that is encoded in several steps.
 * `itemsBytes` includes the items' prefixes.
 */
export function encodeListFrame(
  list: { readonly kind: string; readonly apiVersion: string; readonly metadata: object },
  itemsBytes: number,
): { readonly head: Uint8Array; readonly tail: Uint8Array } {
  const { kind, apiVersion, metadata } = list;
  // In meta.k8s.io/v1beta1, the items precede the metadata.
  const metadataLast = listFieldNumbers(apiVersion).items === 1;
  const listMeta = bytesWrittenBy(() => writeListMeta(apiVersion, metadata));
  const rawLength = listMeta.byteLength + itemsBytes;
  const head = bytesWrittenBy(() => {
    if (!metadataLast) writer.bytes(listMeta);
    writer.varint(rawLength);
    // The tag of the envelope's payload: field 2, with wire type 2 (length-delimited).
    writer.varint(2 * 8 + 2);
    writeTypeMeta(apiVersion, kind);
    writer.bytes(magic);
  });
  const tail = Buffer.concat([metadataLast ? listMeta : new Uint8Array(0), envelopeSuffix]);
  return { head, tail: new Uint8Array(tail) };
}

/** The tag and length that precede an item in a list of `apiVersion`. */
export function itemPrefix(apiVersion: string, messageBytes: number): Uint8Array {
  return bytesWrittenBy(() => writer.writePrefix(listFieldNumbers(apiVersion).items, messageBytes));
}

/** The last fields of runtime.Unknown: contentEncoding and contentType. Go writes both, although empty. */
const envelopeSuffix = Uint8Array.from([0x1a, 0, 0x22, 0]);

function typeMetaOf(object: object): { apiVersion: string; kind: string } {
  const { apiVersion, kind } = isObject(object) ? object : {};
  if (typeof apiVersion === 'string' && typeof kind === 'string') return { apiVersion, kind };
  throw new ProtobufError('the object has no apiVersion and kind');
}

function writeEnvelope(apiVersion: string, kind: string, writeBody: () => void): void {
  writer.bytes(envelopeSuffix);
  const sizeBefore = writer.size;
  writeBody();
  writer.writePrefix(2, writer.size - sizeBefore);
  writeTypeMeta(apiVersion, kind);
  writer.bytes(magic);
}

function writeTypeMeta(apiVersion: string, kind: string): void {
  const sizeBefore = writer.size;
  writeText(2, kind);
  writeText(1, apiVersion);
  writer.writePrefix(1, writer.size - sizeBefore);
}

function writeObject(apiVersion: string, kind: string, object: object): void {
  const spec = findKindMessage(apiVersion, kind);
  const values: Record<string, unknown> = isObject(object) ? object : {};
  if (spec === undefined) writeWholeList(apiVersion, kind, values);
  else writeMessage(fieldEncodingsOf(spec), values, 0);
}

function writeWholeList(apiVersion: string, kind: string, values: Readonly<Record<string, unknown>>): void {
  const itemSpec = itemSpecOf(apiVersion, kind);
  if (itemSpec === undefined) throw new ProtobufError(`no kind "${kind}" is registered for "${apiVersion}"`);
  const { items: itemsNumber, metadata: metadataNumber } = listFieldNumbers(apiVersion);
  if (metadataNumber > itemsNumber) writeListMeta(apiVersion, values.metadata);
  const listItems = Array.isArray(values.items) ? values.items : [];
  for (let index = listItems.length - 1; index >= 0; index -= 1) {
    const sizeBefore = writer.size;
    writeMessage(fieldEncodingsOf(itemSpec), requireObject(listItems[index], 'items'), 0);
    writer.writePrefix(itemsNumber, writer.size - sizeBefore);
  }
  if (metadataNumber < itemsNumber) writeListMeta(apiVersion, values.metadata);
}

function itemSpecOf(apiVersion: string, kind: string): MessageSpec | undefined {
  return kind.endsWith('List') ? findKindMessage(apiVersion, kind.slice(0, -'List'.length)) : undefined;
}

/** Only in PartialObjectMetadataList of meta.k8s.io/v1beta1, the items precede the metadata. */
function listFieldNumbers(apiVersion: string): { readonly metadata: number; readonly items: number } {
  return apiVersion === 'meta.k8s.io/v1beta1' ? { metadata: 2, items: 1 } : { metadata: 1, items: 2 };
}

function writeListMeta(apiVersion: string, metadata: unknown): void {
  const spec = findMessage('ListMeta', 'meta/v1');
  if (spec === undefined) throw new ProtobufError('the type ListMeta is not known');
  const sizeBefore = writer.size;
  writeMessage(fieldEncodingsOf(spec), isObject(metadata) ? metadata : {}, 0);
  writer.writePrefix(listFieldNumbers(apiVersion).metadata, writer.size - sizeBefore);
}
