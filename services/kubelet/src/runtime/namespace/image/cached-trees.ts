/**
 * Saves trees (unpacked root filesystems of images) to the user's image cache, and restores them from it
 * (packages/registry/src/cache/contract.ts).
 */
import { createHash } from 'node:crypto';
import type { CacheEntries, EntryKey } from '@kubelab/registry';
import type { World } from '@kubelab/world';
import { readIdMaps } from '../../../machine/user-ids.adapter.js';
import { RuntimeError } from '../../cri.js';
import { readRecord, writeRecord } from '../../process/files.js';
import { runScriptFile } from '../shell.js';
import type { UnpackBudget } from './layer.adapter.js';
import type { Layer } from './layer-archive.adapter.js';
import { linkTree, treeTimeoutMs } from './link-tree.adapter.js';

/** An upper estimate of the disk space that a file needs in addition to its content. */
const entryOverheadBytes = 4096;
/** Increase this number whenever the same layers would be unpacked into different files. */
const unpackerVersion = 1;

interface Tree {
  readonly cache: CacheEntries;
  /** All layers of the tree, lowest first. */
  readonly layers: readonly Layer[];
  /** The tree's folder in the image store. The files are in its `rootfs` subfolder. */
  readonly folder: string;
}

/**
 * Returns a tree's cache key. The OCI ChainID would not be a safe key, because an image can claim the diff
 * IDs of layers that it does not contain. The key includes the UID and GID maps, because they determine the
 * owners of the files on disk.
 */
export function treeKey(layers: readonly Layer[]): EntryKey {
  const identity = JSON.stringify([
    unpackerVersion,
    readIdMaps(),
    layers.map(({ digest, diffId }) => [digest, diffId]),
  ]);
  return `unpacked/${createHash('sha256').update(identity).digest('hex')}`;
}

/**
 * Restores a tree from the cache and returns its size. Returns undefined if the cache has no intact copy;
 * `folder` may then contain partial files.
 */
export async function restoreTree(world: World, tree: Tree): Promise<UnpackBudget | undefined> {
  let size: UnpackBudget | undefined;
  await tree.cache.restore(treeKey(tree.layers), async (entryFolder) => {
    const savedRecord = await readRecord<{ size: UnpackBudget; checksum: string }>(
      world,
      `${entryFolder}/tree.json`,
    );
    await linkOrCopy(world, { from: `${entryFolder}/rootfs`, to: `${tree.folder}/rootfs` });
    if (savedRecord === undefined || savedRecord.checksum !== (await computeChecksum(world, tree)))
      throw new RuntimeError('its files, owners or attributes have changed');
    size = savedRecord.size;
  });
  return size;
}

/** Saves a tree to the cache. Must be called before any container can modify the files. */
export function saveTree(world: World, tree: Tree, size: UnpackBudget): Promise<void> {
  const sizeBytes = size.bytes + size.entries * entryOverheadBytes;
  return tree.cache.save(treeKey(tree.layers), sizeBytes, async (entryFolder) => {
    await writeRecord(world, `${entryFolder}/tree.json`, {
      size,
      checksum: await computeChecksum(world, tree),
    });
    await linkOrCopy(world, { from: `${tree.folder}/rootfs`, to: `${entryFolder}/rootfs` });
  });
}

function computeChecksum(world: World, { folder }: Tree): Promise<string> {
  return runScriptFile(world, 'tree-checksum.sh', [`${folder}/rootfs`], 'reading its files', treeTimeoutMs);
}

async function linkOrCopy(
  world: World,
  { from, to }: Readonly<Record<'from' | 'to', string>>,
): Promise<void> {
  await world.disk.makeDirectory(to);
  try {
    await linkTree(world, { from, to });
  } catch (error) {
    // Hard links do not cross mounts.
    if (!(error instanceof RuntimeError)) throw error;
    await world.disk.remove(to);
    await world.disk.makeDirectory(to);
    await runScriptFile(world, 'copy-tree.sh', [from, to], 'copying its files', treeTimeoutMs);
  }
}
