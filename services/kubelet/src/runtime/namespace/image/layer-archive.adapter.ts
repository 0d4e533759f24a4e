import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { crc32 } from 'node:zlib';
import { decompress, isCompressed, TarError } from '@kubelab/registry';
import { recordProcessedBytes } from '@kubelab/world/garbage-collector';

export interface Layer {
  readonly blobPath: string;
  /**
   * The digest of the stored blob. `diffId` is the digest of the uncompressed archive, or undefined if the
   * image's configuration lists none.
   */
  readonly digest: string;
  readonly diffId: string | undefined;
  /** The size of the stored blob. */
  readonly sizeBytes: number;
  /**
   * The blob's CRC-32 from ImageStore.checksumOf(), which is cheaper to verify than the digest. If undefined,
   * the digest is verified.
   */
  readonly checksum?: number | undefined;
}

const readBufferBytes = 512 * 1024;
/**
 * The size of the yielded pieces. A piece fits in the pipe buffer, so `tar` can extract it while the next
 * piece is hashed.
 */
const pieceBytes = 128 * 1024;

export const algorithmOf = (digest: string) => (digest.startsWith('sha512:') ? 'sha512' : 'sha256');

/**
 * Yields the decompressed tar archive of an image layer. Rejects with TarError at the end if `digest` or
 * `diffId` does not match. Hashing is the most expensive part of unpacking, so no digest is computed twice.
 */
export async function* readVerifiedArchive(layer: Layer): AsyncGenerator<Buffer> {
  const { digest, diffId, checksum } = layer;
  const blobHash = checksum === undefined ? createHash(algorithmOf(digest)) : undefined;
  let archiveHash = diffId === undefined ? undefined : createHash(algorithmOf(diffId));
  let actualChecksum = 0;
  async function* readBlob(): AsyncGenerator<Buffer> {
    let isFirstChunk = true;
    for await (const chunk of createReadStream(layer.blobPath, { highWaterMark: readBufferBytes })) {
      // An uncompressed blob is the archive itself, so one check covers both digests.
      if (isFirstChunk && diffId === digest && !isCompressed(chunk)) archiveHash = undefined;
      isFirstChunk = false;
      if (blobHash === undefined) actualChecksum = crc32(chunk, actualChecksum);
      else blobHash.update(chunk);
      yield chunk;
    }
  }
  for await (const chunk of decompress(readBlob())) {
    for (let offset = 0; offset < chunk.length; offset += pieceBytes) {
      const piece = chunk.subarray(offset, offset + pieceBytes);
      archiveHash?.update(piece);
      yield piece;
    }
    recordProcessedBytes(chunk.length);
  }
  const isIntact = blobHash ? digest.endsWith(`:${blobHash.digest('hex')}`) : actualChecksum === checksum;
  if (!isIntact) throw new TarError('its blob is damaged');
  if (archiveHash !== undefined && !diffId?.endsWith(`:${archiveHash.digest('hex')}`))
    throw new TarError(`its content does not match the image configuration (${diffId})`);
}
