// Compresses ("packs") applied Raft log entries in memory. Consecutive entries share one compressed block,
// which is decompressed on demand.

import type { Entry } from './types.js';

interface CompressedBlock {
  unpack(): Uint8Array;
}

/** Compresses the concatenation of `parts`. The block must not refer to their buffers. */
export type Compress = (parts: readonly Uint8Array[]) => CompressedBlock;

/** An entry whose header and data are in a compressed block. */
interface PackedEntry extends Omit<Entry, 'data'> {
  readonly block: CompressedBlock;
  readonly dataStart: number;
  readonly dataBytes: number;
}

export type LogEntry = Entry | PackedEntry;

export function packEntries(entries: readonly Entry[], compress: Compress): LogEntry[] {
  const encodedBytesOf = ({ data, headBytes }: Entry) =>
    new Uint8Array(data.buffer, data.byteOffset - headBytes, headBytes + data.byteLength);
  const block = compress(entries.map(encodedBytesOf));
  let endOffset = 0;
  return entries.map(({ index, term, type, headBytes, data: { byteLength: dataBytes } }) => {
    endOffset += headBytes + dataBytes;
    return { index, term, type, headBytes, block, dataStart: endOffset - dataBytes, dataBytes };
  });
}

export function unpackEntry(entry: LogEntry): Entry {
  if ('data' in entry) return entry;
  const { index, term, type, headBytes, block, dataStart, dataBytes } = entry;
  const { buffer, byteOffset } = block.unpack();
  return { index, term, type, data: new Uint8Array(buffer, byteOffset + dataStart, dataBytes), headBytes };
}

/** The uncompressed size of the entry's data. */
export function dataBytesOf(entry: LogEntry | undefined): number {
  if (entry === undefined) return 0;
  return 'data' in entry ? entry.data.byteLength : entry.dataBytes;
}
