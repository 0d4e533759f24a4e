import {
  chmod,
  type FileHandle,
  lchown,
  link,
  lstat,
  lutimes,
  mkdir,
  open,
  rm,
  symlink,
} from 'node:fs/promises';
import { type Extent, quoteTarName, readTar, type TarEntry, TarError } from '@kubelab/registry';
import { codeOf } from '@kubelab/world/helpers';
import { EntryOrder } from './entry-order.js';
import { attributesOf } from './tar-header.js';

/** Errors of chown: this user may not change owners, or the id is not mapped in the user namespace. */
const chownErrorCodes = ['EPERM', 'EINVAL'];

/**
 * Creates `folder` from the tar entries of a volume backup. No link is followed.
 * Returns the number of entries whose owner could not be set.
 */
export async function unpackFolder(
  chunks: AsyncIterable<Uint8Array>,
  target: { readonly folder: string; readonly volume: string },
): Promise<number> {
  const unpacker = new Unpacker(target.folder, target.volume);
  try {
    for await (const part of readTar(chunks, { sparse: true }))
      await (Buffer.isBuffer(part) ? unpacker.write(part) : unpacker.beginEntry(part));
    return await unpacker.end();
  } finally {
    await unpacker.close();
  }
}

/** Returns the byte ranges of a file that hold data. Only a sparse file has gaps between them. */
const extentsOf = ({ extents, sizeBytes }: TarEntry) => extents ?? [{ at: 0, bytes: sizeBytes }];

class Unpacker {
  readonly #folder: Buffer;
  readonly #volume: string;
  readonly #entryOrder: EntryOrder;
  /** The file being written. `pendingExtents` is a stack of the extents whose data has not arrived yet. */
  #currentFile:
    | { readonly entry: TarEntry; readonly handle: FileHandle; readonly pendingExtents: Extent[] }
    | undefined;
  #chownFailures = 0;

  constructor(folder: string, volume: string) {
    this.#folder = Buffer.from(folder);
    this.#volume = volume;
    this.#entryOrder = new EntryOrder(volume);
  }

  async beginEntry(entry: TarEntry): Promise<void> {
    await this.#finishFile();
    // Set a folder's mode after its entries are written, because the mode may forbid writing.
    for (const folder of this.#entryOrder.accept(entry)) await this.#setAttributes(folder);
    await this.#create(entry).catch(async (error: unknown) => {
      if (codeOf(error) !== 'EEXIST' || entry.path === this.#volume) throw error;
      // A file that a pod replaces while its folder is read can be listed twice.
      await rm(this.#pathOf(entry.path), { recursive: true });
      await this.#create(entry);
    });
  }

  async #create(entry: TarEntry): Promise<void> {
    const path = this.#pathOf(entry.path);
    if (entry.type === 'directory') await mkdir(path, { mode: 0o700 });
    else if (entry.type === 'file')
      this.#currentFile = {
        entry,
        handle: await open(path, 'wx', 0o600),
        pendingExtents: extentsOf(entry).toReversed(),
      };
    else if (entry.type === 'link') await link(await this.#resolveLinkTarget(entry), path);
    else {
      await symlink(Buffer.from(entry.target, 'latin1'), path);
      await this.#setAttributes(entry);
    }
  }

  /**
   * Writes data to the current file. Chunks of zeros become holes, so that a sparse file does not fill the
   * disk.
   */
  async write(chunk: Buffer): Promise<void> {
    const file = this.#currentFile;
    if (file === undefined) return;
    for (let remainingData = chunk; remainingData.length > 0; ) {
      const extent = file.pendingExtents.pop();
      if (extent === undefined) return; // The rest is padding.
      const data = remainingData.subarray(0, extent.bytes);
      if (!data.equals(Buffer.alloc(data.length)))
        for (let at = 0; at < data.length; )
          at += (await file.handle.write(data, at, data.length - at, extent.at + at)).bytesWritten;
      if (data.length < extent.bytes)
        file.pendingExtents.push({ at: extent.at + data.length, bytes: extent.bytes - data.length });
      remainingData = remainingData.subarray(data.length);
    }
  }

  async end(): Promise<number> {
    await this.#finishFile();
    const folders = this.#entryOrder.end();
    if (folders.length === 0) throw new TarError(`the backup contains no files for ${this.#volume}`);
    for (const folder of folders) await this.#setAttributes(folder);
    return this.#chownFailures;
  }

  async close(): Promise<void> {
    await this.#currentFile?.handle.close();
    this.#currentFile = undefined;
  }

  async #finishFile(): Promise<void> {
    if (this.#currentFile === undefined) return;
    const { entry, handle } = this.#currentFile;
    const { at = 0, bytes = 0 } = extentsOf(entry).at(-1) ?? {};
    await handle.truncate(at + bytes);
    await this.close();
    await this.#setAttributes(entry);
  }

  #pathOf(path: string): Buffer {
    return Buffer.concat([this.#folder, Buffer.from(path.slice(this.#volume.length), 'latin1')]);
  }

  /**
   * Returns the file that a hard link names, after checking that its path passes through no symbolic link.
   */
  async #resolveLinkTarget({ path, target }: TarEntry): Promise<Buffer> {
    const parts = target.split('/');
    for (let length = this.#volume.split('/').length + 1; length <= parts.length; length += 1) {
      const stats = await lstat(this.#pathOf(parts.slice(0, length).join('/')));
      // Only on Linux does link() never follow a symbolic link, which could lead out of the volume.
      const isLinkable = stats.isFile() || (stats.isSymbolicLink() && process.platform === 'linux');
      if (!(length < parts.length ? stats.isDirectory() : isLinkable))
        throw new TarError(
          `${quoteTarName(path)} is a hard link to something other than a file of its volume`,
        );
    }
    return this.#pathOf(target);
  }

  async #setAttributes(entry: TarEntry): Promise<void> {
    const path = this.#pathOf(entry.path);
    const { mode, uid, gid, mtimeSeconds } = attributesOf(entry.header);
    // If chown fails, drop setuid and setgid. The file would otherwise run as the kubelet's user.
    let modeMask = 0o7777;
    await lchown(path, uid, gid).catch((error: unknown) => {
      if (!chownErrorCodes.includes(codeOf(error))) throw error;
      this.#chownFailures += 1;
      if (entry.type === 'file') modeMask = 0o1777;
    });
    if (entry.type !== 'symlink') await chmod(path, mode & modeMask);
    // Node.js replaces a negative number with the current time, but accepts it as a string.
    await lutimes(path, String(mtimeSeconds), String(mtimeSeconds));
  }
}
