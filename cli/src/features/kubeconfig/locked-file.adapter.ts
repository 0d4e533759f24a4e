import { chown, open, realpath, rm, stat } from 'node:fs/promises';
import { UsageError } from '@kubelab/terminal';
import { type Disk, DiskError, readUserFile, UserFileError, type World } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';
import { deferSignals } from '../../host/signals.adapter.js';

const lockAttemptsMax = 40;
const lockRetryMs = 50;
const privateMode = 0o600;
const readableByOthers = 0o044;

/**
 * Replaces the content of the user's kubeconfig, or leaves it as it is if `change` returns undefined. It
 * holds the lock that kubectl and kind use (FILE.lock, created exclusively), writes atomically, and keeps the
 * mode, the owner and symbolic links. With `backup`, the previous content stays in FILE.before-kubelab.
 * Returns whether other users can read the file.
 */
export async function changeKubeconfig(
  { disk, timers }: World,
  path: string,
  { change, backup }: { readonly change: (text: string) => string | undefined; readonly backup: boolean },
): Promise<{ readonly isReadableByOthers: boolean }> {
  const targetPath = await realpath(path).catch(() => path);
  // If `path` is a symbolic link, the lock file goes next to the link rather than its target, as in kubectl.
  const lockPath = `${path}.lock`;
  return deferSignals(async () => {
    await takeLock(lockPath, timers);
    try {
      const oldText = await readText(disk, targetPath);
      const newText = applyChange(path, oldText ?? '', change);
      const oldStats = oldText === undefined ? undefined : await stat(targetPath);
      const mode = oldStats === undefined ? privateMode : oldStats.mode & 0o777;
      const isReadableByOthers = (mode & readableByOthers) !== 0;
      if (newText === undefined || newText === oldText) return { isReadableByOthers };
      if (backup && oldText !== undefined)
        await disk.writeFileAtomic(`${targetPath}.before-kubelab`, oldText, { mode: privateMode });
      await disk.writeFileAtomic(targetPath, newText, { mode });
      // Keeps the owner. Under sudo the file would otherwise belong to root, and be unreadable to the user.
      if (oldStats !== undefined && process.getuid?.() === 0)
        await chown(targetPath, oldStats.uid, oldStats.gid);
      return { isReadableByOthers };
    } finally {
      // The user may have removed the lock already, as the error message below advises.
      await rm(lockPath, { force: true });
    }
  });
}

function applyChange(
  path: string,
  text: string,
  change: (text: string) => string | undefined,
): string | undefined {
  try {
    return change(text);
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof UserFileError)) throw error;
    throw new UsageError(`${path} was not changed: ${error.message}`);
  }
}

async function takeLock(lockPath: string, timers: World['timers']): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await (await open(lockPath, 'wx')).close();
      return;
    } catch (error) {
      if (codeOf(error) !== 'EEXIST') throw new UsageError(`cannot create ${lockPath}: ${String(error)}`);
      if (attempt >= lockAttemptsMax)
        throw new UsageError(
          `${lockPath} exists: another program is changing this kubeconfig. If not, remove that file`,
        );
      await timers.sleep(lockRetryMs);
    }
  }
}

async function readText(disk: Disk, path: string): Promise<string | undefined> {
  try {
    return await readUserFile(disk, path);
  } catch (error) {
    if (error instanceof UserFileError) throw new UsageError(error.message);
    if (error instanceof DiskError && error.code === 'notFound') return undefined;
    throw new UsageError(`cannot read ${path}: ${String(error)}`);
  }
}
