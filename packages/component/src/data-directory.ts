import type { Logger } from '@kubelab/telemetry';
import { DiskError, type World } from '@kubelab/world';
import type { RunningComponent } from './contract.js';

/**
 * Time to wait for a previous process to release the directory. An orphaned process notices within a second
 * that its supervisor is gone, and then needs a moment to exit.
 */
const lockWaitMs = 5_000;

/**
 * Starts a component with exclusive use of its data directory, which is created if necessary, and releases
 * the directory after the component has stopped. Rejects with an Error that says what to do.
 */
export async function withDataDirectory(
  world: World,
  { directory, name, log }: { readonly directory: string; readonly name: string; readonly log: Logger },
  start: () => Promise<RunningComponent>,
): Promise<RunningComponent> {
  const lock = await lockDirectory(world, directory, name);
  // The lock carries an error if the file system does not support locking.
  if (lock.unsupportedCode !== undefined)
    log.warn(
      { directory, error: lock.unsupportedCode },
      'the data directory cannot be locked on this file system: never start two processes on it',
    );
  try {
    const component = await start();
    return { ...component, stop: () => component.stop().finally(() => lock.release()) };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

async function lockDirectory({ disk }: World, directory: string, name: string) {
  const acquireLock = () => disk.lock(directory, { holder: name, waitMs: lockWaitMs });
  try {
    return await acquireLock().catch(async (error: unknown) => {
      if (!(error instanceof DiskError) || error.code !== 'notFound') throw error;
      await disk.makeDirectory(directory);
      return acquireLock();
    });
  } catch (error) {
    throw error instanceof DiskError ? dataDirectoryError(directory, error) : error;
  }
}

/** Creates an error that tells the user how to solve the problem. */
export function dataDirectoryError(directory: string, error: DiskError): Error {
  return new Error(`data directory ${directory} cannot be used: ${describeDiskError(error)}`, {
    cause: error,
  });
}

function describeDiskError({ code, message }: DiskError): string {
  switch (code) {
    case 'noSpace':
      return 'the disk is full; free some space';
    case 'readOnly':
      return 'it is read-only; mount it writable or choose another --data-dir';
    case 'permission':
      return 'this user may not write there; change its owner or choose another --data-dir';
    case 'notDirectory':
      return 'it is not a directory; choose another --data-dir';
    case 'inUse':
      return `${message}; two processes would corrupt each other's data. Stop that process, or choose another --data-dir`;
    case 'notFound':
    case 'io':
      return message;
    default:
      return code satisfies never;
  }
}
