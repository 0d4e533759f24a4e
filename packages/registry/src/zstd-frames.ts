import type { ByteReader } from './byte-reader.js';
import { TarError } from './tar.js';

/*
 * A zstd stream is a series of frames (RFC 8878, section 3.1). Layers in the format `zstd:chunked` have one
 * frame per file, plus metadata frames that decoders skip.
 */

const magicBytes = 4;
const frameMagic = 0xfd2fb528;
/** The magic number of skippable frames. Its lowest four bits may have any value. */
const skippableMagic = 0x184d2a50;
const blockHeaderBytes = 3;
const checksumBytes = 4;
/** A block of this type has one byte, and its size says how often to repeat it. */
const runLengthBlock = 1;

const isSkippable = (magic: number) => magic >>> 4 === skippableMagic >>> 4;

/** Detects a zstd stream by its first four bytes. */
export function isZstd(leadingBytes: Buffer): boolean {
  if (leadingBytes.length < magicBytes) return false;
  const magic = leadingBytes.readUInt32LE();
  return magic === frameMagic || isSkippable(magic);
}

/**
 * Yields each frame that has content, in pieces of at most one block, which unpacks to at most 128 KiB. The
 * caller reads each frame to its end. Rejects with TarError if the stream is cut off or is not zstd.
 */
export async function* readZstdFrames(source: ByteReader): AsyncGenerator<AsyncGenerator<Buffer>> {
  for (
    let leadingBytes = await source.peek(magicBytes);
    leadingBytes.length > 0;
    leadingBytes = await source.peek(magicBytes)
  ) {
    if (!isZstd(leadingBytes))
      throw new TarError('the archive has unexpected data after its last zstd frame');
    if (leadingBytes.readUInt32LE() === frameMagic) yield readFrame(source);
    else {
      const bytes = (await readExactly(source, magicBytes + 4)).readUInt32LE(magicBytes);
      if ((await source.discard(bytes)) < bytes) throw truncatedError();
    }
  }
}

async function* readFrame(source: ByteReader): AsyncGenerator<Buffer> {
  const descriptor = (await source.peek(magicBytes + 1))[magicBytes] ?? 0;
  let frameHeader = await readExactly(source, frameHeaderBytes(descriptor));
  for (let isLast = false; !isLast; frameHeader = Buffer.alloc(0)) {
    const blockHeader = await readExactly(source, blockHeaderBytes);
    // Bit 0 marks the last block, bits 1 and 2 are the block type, and the rest is the size.
    const fields = blockHeader.readUIntLE(0, blockHeaderBytes);
    isLast = (fields & 1) === 1;
    const contentBytes = ((fields >> 1) & 3) === runLengthBlock ? 1 : fields >> 3;
    const hasChecksum = isLast && (descriptor & 0x04) !== 0;
    const blockBody = await readExactly(source, contentBytes + (hasChecksum ? checksumBytes : 0));
    yield Buffer.concat([frameHeader, blockHeader, blockBody]);
  }
}

/**
 * Returns the size of a frame header. The header's descriptor says which of its other fields exist (RFC 8878,
 * section 3.1.1.1).
 */
function frameHeaderBytes(descriptor: number): number {
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const windowBytes = isSingleSegment ? 0 : 1;
  const dictionaryIdBytes = [0, 1, 2, 4][descriptor & 3] ?? 0;
  const contentSizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6] ?? 0;
  return magicBytes + 1 + windowBytes + dictionaryIdBytes + contentSizeBytes;
}

async function readExactly(source: ByteReader, bytes: number): Promise<Buffer> {
  const taken = await source.take(bytes);
  if (taken.length < bytes) throw truncatedError();
  return taken;
}

const truncatedError = () => new TarError('the archive ends in the middle of a zstd frame');
