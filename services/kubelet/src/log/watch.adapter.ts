import { watch } from 'node:fs';

/**
 * Calls `onChange` once, when a file in the folder is next written or created. Returns a function that
 * cancels the watch, or undefined if the folder cannot be watched: it is absent, the user has no inotify
 * watches left, or the system does not report writes to open files.
 */
export type WatchOnce = (folder: string, onChange: () => void) => (() => void) | undefined;

/** The watcher closes after its first event, so a burst of writes triggers only one callback. */
export const watchOnce: WatchOnce = (folder, onChange) => {
  if (process.platform !== 'linux') return undefined;
  try {
    const watcher = watch(folder, { persistent: false });
    const closeAndNotify = () => {
      watcher.close();
      onChange();
    };
    watcher.once('change', closeAndNotify).on('error', closeAndNotify);
    return () => watcher.close();
  } catch (error) {
    if (error instanceof Error && 'code' in error) return undefined;
    throw error;
  }
};
