import { pipeline } from 'node:stream/promises';
import * as zlib from 'node:zlib';
import { propertiesOf } from '@kubelab/world/helpers';
import { Decompress } from 'fzstd';
import { ByteReader } from './byte-reader.js';
import { TarError } from './tar.js';
import { isZstd, readZstdFrames } from './zstd-frames.js';

/**
 * The buffer holds two chunks, so that zlib's thread can decompress the next chunk while the reader processes
 * the current chunk.
 */
const gzipOptions = { chunkSize: 512 * 1024, highWaterMark: 1024 * 1024 };
/**
 * The zstd decoder's buffer size. It is small because a zstd:chunked layer needs a new decoder for each file.
 */
const zstdPieceBytes = 128 * 1024;
const gzipMagic = Buffer.from([0x1f, 0x8b]);

const isGzip = (firstBytes: Buffer): boolean => firstBytes.subarray(0, 2).equals(gzipMagic);
export const isCompressed = (firstBytes: Buffer): boolean =>
  isGzip(firstBytes) || isZstd(firstBytes.subarray(0, 4));

/**
 * Returns the content of a stream that may be compressed with gzip or zstd. Looks at the first bytes, because
 * some tools declare the wrong media type. If the stream is damaged, rejects with TarError, or with an error
 * of zlib, whose code begins with `Z`.
 */
export async function* decompress(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const source = new ByteReader(chunks);
  try {
    const firstBytes = await source.peek(4);
    if (isGzip(firstBytes)) yield* pipeThrough(source.readChunks(), zlib.createGunzip(gzipOptions));
    else if (isZstd(firstBytes)) for await (const frame of readZstdFrames(source)) yield* unzstd(frame);
    else yield* source.readChunks();
  } finally {
    await source.close();
  }
}

async function* pipeThrough(chunks: AsyncIterable<Buffer>, stream: zlib.Gunzip): AsyncGenerator<Buffer> {
  const pipelineDone = pipeline(chunks, stream);
  pipelineDone.catch(() => undefined); // The reader below receives the same error.
  yield* stream;
  await pipelineDone;
}

/** Node.js has zstd from 22.15 on. Its decoder stops after one frame, so each frame gets a new decoder. */
function unzstd(frame: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const createNativeDecoder = propertiesOf(zlib).createZstdDecompress;
  if (typeof createNativeDecoder === 'function')
    return pipeThrough(frame, createNativeDecoder({ chunkSize: zstdPieceBytes }));
  return unzstdInJs(frame);
}

async function* unzstdInJs(frame: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const decodedChunks: Buffer[] = [];
  const decoder = new Decompress(({ buffer, byteOffset, length }) => {
    decodedChunks.push(Buffer.from(buffer, byteOffset, length));
  });
  const decode = (block: Uint8Array, isEnd: boolean) => {
    try {
      decoder.push(block, isEnd);
    } catch (error) {
      throw new TarError(`zstd: ${error instanceof Error ? error.message : error}`, { cause: error });
    }
    return decodedChunks.splice(0);
  };
  for await (const block of frame) yield* decode(block, false);
  yield* decode(new Uint8Array(), true);
}
