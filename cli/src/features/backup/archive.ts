/**
 * Reads and writes the tar archive that `kubelab backup` produces. README.md describes its format.
 */

import { createHash } from 'node:crypto';
import type { SnapshotSource } from '@kubelab/etcd-raft/backup';
import {
  blockBytes,
  EntryOrder,
  isVolumePath,
  loadedImagesPath,
  padding,
  tarHeader,
} from '@kubelab/kubelet/backup';
import { ByteReader, quoteTarName, readTar, TarError } from '@kubelab/registry';
import { UsageError } from '@kubelab/terminal';
import { DamagedDocumentError, decodeDocument, encodeDocument, NewerFormatError } from '@kubelab/world';
import { pluralize } from '@kubelab/world/helpers';

const formatVersion = 2;
const entryNames = {
  manifest: 'backup.json',
  snapshot: 'snapshot.db',
  gaps: 'gaps.txt',
  checksum: 'sha256',
} as const;
const manifestBytesMax = 64 * 1024;
/** Twice etcd's default quota, because a snapshot's bbolt pages are only partly filled. */
const snapshotBytesMax = 4 * 2 ** 30;
/** Limits the disk space and time that a small gzip file can take. Other files have no limit. */
const unpackedBytesMax = 16 * 2 ** 30;
const gapsBytesMax = 2 * 2 ** 20;
const volumesMax = 100_000;
const chunkBytes = 256 * 1024;
/** The entry with the checksum, and the two empty blocks that end a tar archive. */
const trailerBytes = 4 * blockBytes;
/**
 * The magic number that follows the first page header of a bbolt database. It identifies a plain etcdctl
 * snapshot.
 */
const boltMagic = { offset: 16, value: 0xed0cdaed };

/**
 * An open backup file. It stays open, so that verification and restore read the same file even if its path is
 * replaced.
 */
export interface OpenFile {
  readonly path: string;
  readonly sizeBytes: number;
  /** Returns fewer bytes only at the end of the file. */
  read(position: number, length: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

export interface BackupManifest {
  /** The version of kubelab that made the backup. */
  readonly version: string;
  /** The creation time, in RFC 3339 format. */
  readonly created: string;
  readonly withVolumes: boolean;
  /** Whether hostPath data and loaded images were saved too. Format 1 has neither. */
  readonly withNodeData: boolean;
  /** Set if `kubelab exercise` made the backup, and may therefore replace it. */
  readonly isForExercise?: true;
}

export interface ArchiveContent {
  readonly manifest: BackupManifest;
  readonly snapshot: { readonly bytes: number; readonly chunks: AsyncIterable<Uint8Array> };
  /** The entries of all volumes. */
  readonly volumes: AsyncIterable<Uint8Array>;
  /** Returns messages about data that could not be saved. Called after `volumes` has been fully consumed. */
  gaps(): readonly string[];
}

export interface Archive {
  /** Undefined for a plain snapshot written by `etcdctl snapshot save`. */
  readonly manifest: BackupManifest | undefined;
  readonly snapshot: SnapshotSource;
  /** Maps each volume's path to a function that streams its tar entries. */
  readonly volumes: ReadonlyMap<string, () => AsyncIterable<Uint8Array>>;
  /** The nodes that have hostPath files besides the generated ones in /etc. */
  readonly nodesWithFiles: ReadonlySet<string>;
  readonly gaps: readonly string[];
}

/** Describes the data at these paths of an archive: `2 volumes and the hostPaths of node-1`. */
export function describeData(paths: readonly string[]): string {
  const volumeCount = paths.filter((path) => /^(volumes|disks)\//.test(path)).length;
  const nodes = paths.flatMap((path) => /^host-paths\/(.*)/.exec(path)?.[1] ?? []);
  const others = [
    ...(nodes.length > 0
      ? [`the hostPaths of ${nodes.length > 1 ? `${nodes.length} nodes` : nodes[0]}`]
      : []),
    ...(paths.includes(loadedImagesPath) ? ['the loaded images'] : []),
  ];
  const volumes = volumeCount > 0 || others.length === 0 ? [pluralize(volumeCount, 'volume')] : [];
  return [...volumes, ...others].join(', ').replace(/, (?!.*,)/, ' and ');
}

function buildFileHeader(path: string, sizeBytes: number, mtimeSeconds: number): Buffer {
  return tarHeader({ path, type: 'file', mode: 0o600, uid: 0, gid: 0, mtimeSeconds, sizeBytes });
}

function buildTrailer(digest: string): Buffer {
  const digestLine = Buffer.from(`${digest}\n`);
  return Buffer.concat(
    [buildFileHeader(entryNames.checksum, digestLine.length, 0), digestLine],
    trailerBytes,
  );
}

export async function* writeArchive(content: ArchiveContent): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of generateEntries(content)) {
    hash.update(chunk);
    yield chunk;
  }
  yield buildTrailer(hash.digest('hex'));
}

async function* generateEntries({
  manifest,
  snapshot,
  volumes,
  gaps,
}: ArchiveContent): AsyncGenerator<Uint8Array> {
  const manifestBytes = Buffer.from(encodeDocument(formatVersion, manifest, 2));
  const mtimeSeconds = Date.parse(manifest.created) / 1_000;
  yield Buffer.concat([
    buildFileHeader(entryNames.manifest, manifestBytes.length, mtimeSeconds),
    manifestBytes,
    padding(manifestBytes.length),
  ]);
  yield buildFileHeader(entryNames.snapshot, snapshot.bytes, mtimeSeconds);
  yield* snapshot.chunks;
  yield padding(snapshot.bytes);
  yield* volumes;
  const gapsContent = Buffer.from(
    gaps()
      .map((gap) => `${gap}\n`)
      .join(''),
  );
  if (gapsContent.length > 0)
    yield Buffer.concat([
      buildFileHeader(entryNames.gaps, gapsContent.length, mtimeSeconds),
      gapsContent,
      padding(gapsContent.length),
    ]);
}

/** Reads and checks the whole file, except for the content of its snapshot. Rejects with UsageError. */
export async function readArchive(file: OpenFile): Promise<Archive> {
  const { path, sizeBytes } = file;
  if (sizeBytes === 0) throw new UsageError(`${path} is empty`);
  try {
    if (kindOf(path, Buffer.from(await file.read(0, blockBytes))) === 'snapshot')
      return {
        manifest: undefined,
        snapshot: createSnapshotSource(file, { from: 0, to: sizeBytes }),
        volumes: new Map(),
        nodesWithFiles: new Set(),
        gaps: [],
      };
    const manifest = await readManifest(file);
    await verifyChecksum(file);
    return { manifest, ...(await readContent(file)) };
  } catch (error) {
    throw toUsageError(path, error);
  }
}

/**
 * Consumes the content of a gzipped file while it is unpacked. Rejects with UsageError at the first block
 * that cannot belong to a backup, and at the first header that announces too much data.
 */
export async function checkWhileUnpacking(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const source = new ByteReader(chunks);
  if (kindOf(path, await source.peek(blockBytes)) === 'snapshot') {
    requireSnapshotSize(path, await source.discard(snapshotBytesMax + 1));
    return;
  }
  let totalBytes = 0;
  try {
    for await (const part of readTar(source.readChunks(), { sparse: true })) {
      if (Buffer.isBuffer(part)) continue;
      if (part.path === entryNames.snapshot) requireSnapshotSize(path, part.sizeBytes);
      totalBytes += part.header.length + part.sizeBytes;
      if (totalBytes > unpackedBytesMax)
        throw new UsageError(
          `${path} unpacks to more than ${unpackedBytesMax / 2 ** 30} GiB; if you expect that, unpack it with gunzip first`,
        );
    }
  } catch (error) {
    throw toUsageError(path, error);
  }
}

function kindOf(path: string, firstBlock: Buffer): 'snapshot' | 'backup' {
  if (
    firstBlock.length >= boltMagic.offset + 4 &&
    firstBlock.readUInt32LE(boltMagic.offset) === boltMagic.value
  )
    return 'snapshot';
  if (firstBlock.toString('latin1').startsWith(`${entryNames.manifest}\0`)) return 'backup';
  throw new UsageError(`${path} is neither a kubelab backup nor an etcdctl snapshot`);
}

function toUsageError(path: string, error: unknown): unknown {
  if (error instanceof NewerFormatError) return new UsageError(error.message);
  const isDamaged = error instanceof TarError || error instanceof DamagedDocumentError;
  return isDamaged ? new UsageError(`${path} is damaged: ${error.message}`) : error;
}

function requireSnapshotSize(path: string, sizeBytes: number): void {
  if (sizeBytes > snapshotBytesMax)
    throw new UsageError(`the snapshot in ${path} is larger than ${snapshotBytesMax / 2 ** 30} GiB`);
}

interface ByteRange {
  readonly from: number;
  to: number;
}

export async function* readChunks(file: OpenFile, { from, to }: ByteRange): AsyncGenerator<Uint8Array> {
  for (let offset = from; offset < to; ) {
    const chunk = await file.read(offset, Math.min(chunkBytes, to - offset));
    if (chunk.byteLength === 0) throw new UsageError(`${file.path} was truncated while it was being read`);
    offset += chunk.byteLength;
    yield chunk;
  }
}

/** The manifest is read before verifying the checksum, which a newer format may compute in another way. */
async function readManifest(file: OpenFile): Promise<BackupManifest> {
  const parts: Buffer[] = [];
  let sizeBytes: number | undefined;
  for await (const part of readTar(readChunks(file, { from: 0, to: file.sizeBytes }))) {
    if (Buffer.isBuffer(part)) parts.push(part);
    else if (sizeBytes !== undefined) break;
    else if (part.sizeBytes > manifestBytesMax) throw new TarError(`${entryNames.manifest} is too large`);
    else sizeBytes = part.sizeBytes;
  }
  const { version, created, withVolumes, withNodeData } = decodeDocument(
    file.path,
    Buffer.concat(parts, sizeBytes),
    formatVersion,
  );
  if (typeof version !== 'string' || typeof created !== 'string' || Number.isNaN(Date.parse(created)))
    throw new TarError(`${entryNames.manifest} has no valid version or creation time`);
  return {
    version,
    created: new Date(created).toISOString(),
    withVolumes: withVolumes === true,
    withNodeData: withNodeData === true,
  };
}

async function verifyChecksum(file: OpenFile): Promise<void> {
  const to = Math.max(0, file.sizeBytes - trailerBytes);
  const trailer = Buffer.from(await file.read(to, trailerBytes));
  if (!trailer.toString('latin1').startsWith(`${entryNames.checksum}\0`))
    throw new TarError('it does not end with its checksum, so it may be truncated');
  const hash = createHash('sha256');
  for await (const chunk of readChunks(file, { from: 0, to })) hash.update(chunk);
  if (!trailer.equals(buildTrailer(hash.digest('hex')))) throw new TarError('its checksum is wrong');
}

async function readContent(file: OpenFile): Promise<Omit<Archive, 'manifest'>> {
  const volumeRanges = new Map<string, ByteRange>();
  let snapshot: ByteRange | undefined;
  let currentVolume:
    | { readonly volume: string; readonly byteRange: ByteRange; readonly order: EntryOrder }
    | undefined;
  const nodesWithFiles = new Set<string>();
  let gaps: string[] = [];
  let position = 0;
  for await (const part of readTar(readChunks(file, { from: 0, to: file.sizeBytes - trailerBytes }), {
    sparse: true,
  })) {
    const from = position;
    position += Buffer.isBuffer(part) ? part.length : part.header.length;
    // Only entry headers matter here. The first entry is the manifest, which has already been read.
    if (Buffer.isBuffer(part) || from === 0) continue;
    if (snapshot === undefined) {
      if (part.path !== entryNames.snapshot) break;
      snapshot = { from: position, to: position + part.sizeBytes };
      continue;
    }
    if (part.path === entryNames.gaps && part.sizeBytes <= gapsBytesMax) {
      gaps = Buffer.from(await file.read(position, part.sizeBytes))
        .toString()
        .trimEnd()
        .split('\n');
      currentVolume = undefined;
      continue;
    }
    const volume = part.path.split('/', 2).join('/');
    if (currentVolume?.volume !== volume) {
      if (!isVolumePath(volume) || volumeRanges.has(volume))
        throw new TarError(`${quoteTarName(part.path)} is at an unexpected position in the archive`);
      if (volumeRanges.size >= volumesMax) throw new TarError(`it has more than ${volumesMax} volumes`);
      currentVolume = { volume, byteRange: { from, to: from }, order: new EntryOrder(volume) };
      volumeRanges.set(volume, currentVolume.byteRange);
    }
    const node = /^host-paths\/([^/]+)\/(?!etc\/)/.exec(part.path)?.[1];
    if (node !== undefined && part.type === 'file') nodesWithFiles.add(node);
    // Throws if the entry is out of order within its volume.
    currentVolume.order.accept(part);
    currentVolume.byteRange.to = position + part.sizeBytes + padding(part.sizeBytes).length;
  }
  if (snapshot === undefined) throw new TarError(`its second entry is not ${entryNames.snapshot}`);
  if (position !== file.sizeBytes - trailerBytes) throw new TarError('it has extra data after its entries');
  const volumes = new Map(
    [...volumeRanges].map(([volume, byteRange]) => [volume, () => readChunks(file, byteRange)]),
  );
  return { snapshot: createSnapshotSource(file, snapshot), volumes, nodesWithFiles, gaps };
}

function createSnapshotSource(file: OpenFile, { from, to }: ByteRange): SnapshotSource {
  requireSnapshotSize(file.path, to - from);
  return {
    path: file.path,
    size: async () => to - from,
    read: (position, length) => file.read(from + position, Math.min(length, to - from - position)),
  };
}
