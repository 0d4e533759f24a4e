/**
 * Backs up the images that no registry has, as a folder with `images.json` (their records) and one file for
 * each blob, named `ALGORITHM-HEX`.
 */
import { createReadStream } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { blobsOf, type ImageStore, RegistryError, type StoredImage } from '@kubelab/registry';
import { decodeDocument, encodeDocument } from '@kubelab/world';
import { type BackupWarning, loadedImagesPath } from './contract.js';
import { packFolder } from './pack.adapter.js';
import { padding, tarHeader } from './tar-header.js';

const listName = 'images.json';
const listFormat = 1;
const fileNameOf = (digest: string): string => digest.replace(':', '-');

/** An image, and the digests of all its blobs. */
interface SavedImage {
  readonly image: StoredImage;
  readonly blobs: readonly string[];
}

/** Yields nothing if no image was loaded. */
export async function* packLoadedImages(store: ImageStore): AsyncGenerator<Uint8Array | BackupWarning> {
  const images: SavedImage[] = [];
  for (const image of (await store.list()).filter(({ source }) => source === 'file')) {
    try {
      images.push({ image, blobs: await listBlobs(store, image) });
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      yield { isGap: true, text: `${image.name} cannot be saved (${error.message}); load it again` };
    }
  }
  if (images.length === 0) return;
  const attributes = { mode: 0o700, uid: 0, gid: 0, mtimeSeconds: 0 };
  const list = Buffer.from(encodeDocument(listFormat, { images }));
  yield tarHeader({ ...attributes, path: loadedImagesPath, type: 'directory' });
  yield tarHeader({
    ...attributes,
    path: `${loadedImagesPath}/${listName}`,
    type: 'file',
    sizeBytes: list.length,
  });
  yield Buffer.concat([list, padding(list.length)]);
  for (const digest of new Set(images.flatMap(({ blobs }) => blobs)))
    yield* packFolder(store.blobPath(digest), `${loadedImagesPath}/${fileNameOf(digest)}`);
}

async function listBlobs(store: ImageStore, { name, digest, manifest }: StoredImage): Promise<string[]> {
  const digests = [manifest, ...(await blobsOf(store, name, manifest))].map((blob) => blob.digest);
  for (const required of digests)
    if (!(await store.hasBlob(required)))
      throw new RegistryError('notFound', `the image store has no blob ${required}`);
  // The index of a multi-platform image is not needed to run it.
  return [...new Set([...digests, ...((await store.hasBlob(digest)) ? [digest] : [])])];
}

/** Rejects unless an unpacked folder has every blob of its images. Returns the images. */
export async function verifyImages(folder: string): Promise<readonly SavedImage[]> {
  const { images } = decodeDocument(listName, await readFile(`${folder}/${listName}`), listFormat);
  if (!Array.isArray(images)) throw new Error(`${listName} has no list of images`);
  const fileNames = new Set(
    (await readdir(folder, { withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map(({ name }) => name),
  );
  for (const { image, blobs } of images as SavedImage[])
    if (!blobs.every((digest) => fileNames.has(fileNameOf(digest))))
      throw new Error(`the backup lacks a part of the image ${image.name}`);
  return images;
}

/** Moves the images of an unpacked folder into the store. Its other images stay. */
export async function installImages(store: ImageStore, folder: string): Promise<void> {
  const images = await verifyImages(folder);
  await store.trackPull('a backup', async () => {
    for (const digest of new Set(images.flatMap(({ blobs }) => blobs))) {
      const path = `${folder}/${fileNameOf(digest)}`;
      const added = await store.addContent(createReadStream(path), digest.split(':')[0]);
      if (added.digest !== digest) throw new Error(`the blob ${digest} of the backup is damaged`);
      await rm(path);
    }
    for (const { image } of images) await store.put(image);
  });
}
