import { randomUUID } from 'node:crypto';
import { appendFile, mkdir, rename, rm, utimes, writeFile } from 'node:fs/promises';
import { codeOf, messageOf } from '@kubelab/world/helpers';
import type { CacheBinding, CacheEntries, EntryKey } from './contract.js';
import { discard, evict, sizeFile } from './eviction.adapter.js';

/**
 * The file that holds a line per cache error. It is in the scratch folder, a temporary folder of the CLI
 * command that opened the cache.
 */
export const warningFile = 'warning';
/** Failures of the destination or the machine, as Node.js and programs such as cp report them. */
const resourceErrors =
  /\bE(NOSPC|DQUOT|ROFS|MFILE|NFILE|NOMEM)\b|no space left|quota exceeded|read-only file|too many open|cannot allocate|timed out/i;

/**
 * Restores and saves the entries of the on-disk image layer cache. contract.ts describes the cache's
 * guarantees.
 */
export function cacheEntries(binding: CacheBinding): CacheEntries {
  const { root, scratch, bytesMax } = binding;
  // Ignore errors when writing the warning: a full or missing cache disk must not prevent a pod from
  // starting.
  const warn = (text: string) =>
    appendFile(`${scratch}/${warningFile}`, `${text.replaceAll('\n', ' ')}\n`).catch(() => undefined);
  const touch = (key: EntryKey): Promise<boolean> =>
    utimes(`${root}/${key}`, new Date(), new Date()).then(
      () => true,
      () => false,
    );
  const shrinkTo = async (bytes: number): Promise<void> => {
    for (const folder of await evict(binding, bytes)) await removeFolder(folder);
  };
  const warnOfLeftover = (error: unknown) => warn(`disk space was not freed yet: ${messageOf(error)}`);
  return {
    root,
    touch,
    restore: async (key, read) => {
      if (!(await touch(key))) return false;
      try {
        await read(`${root}/${key}`);
        return true;
      } catch (error) {
        // Another process may have evicted the entry meanwhile.
        if (!(await touch(key))) return false;
        if (resourceErrors.test(`${codeOf(error)} ${messageOf(error)}`)) {
          await warn(`a cached layer could not be restored, so it is fetched again: ${messageOf(error)}`);
          return false;
        }
        await warn(`a cached layer was discarded: ${messageOf(error)}`);
        await discard(binding, key).then(removeFolder).catch(warnOfLeftover);
        return false;
      }
    },
    save: async (key, sizeBytes, write) => {
      if (sizeBytes > bytesMax || (await touch(key))) return;
      const folder = `${scratch}/new-${randomUUID()}`;
      try {
        await shrinkTo(bytesMax - sizeBytes);
        await mkdir(folder, { mode: 0o700 });
        await write(folder);
        await writeFile(`${folder}/${sizeFile}`, String(sizeBytes));
        await rename(folder, `${root}/${key}`);
      } catch (error) {
        // Another process may have saved the same entry meanwhile.
        if (!(await touch(key))) await warn(`a layer was not cached: ${messageOf(error)}`);
        await removeFolder(folder).catch(warnOfLeftover);
        return;
      }
      // Concurrent saves may have counted on the same free space.
      await shrinkTo(bytesMax).catch(warnOfLeftover);
    },
  };
}

function removeFolder(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true });
}
