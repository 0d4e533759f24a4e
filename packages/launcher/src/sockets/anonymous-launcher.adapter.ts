import { accessSync, closeSync, constants, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type Architecture, isArchitecture, launcherExecutable } from '../executable.js';

export interface LauncherCommand {
  readonly command: string;
  readonly args: readonly string[];
  /** The open executable and plan file. Pass them to the child process as descriptors 3 and 4. */
  readonly descriptors: readonly number[];
}

/** The first descriptor of the child that the caller may use. */
export const firstFreeDescriptor = 5;

/**
 * Calls `start` with a command that runs the launcher, a tiny executable that performs a plan of system
 * calls. The executable and the plan are temporary files that are open but already unlinked, so the caller
 * needs no data directory, and leaves nothing behind when it is killed. Throws if this machine cannot run the
 * launcher.
 */
export function withAnonymousLauncher<T>(
  buildPlan: (architecture: Architecture) => Uint8Array,
  start: (command: LauncherCommand) => T,
): T {
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  if (process.platform !== 'linux' || !isArchitecture(architecture))
    throw new Error("kubelab's system call launcher needs Linux on x86-64 or ARM64");
  const descriptors: number[] = [];
  try {
    descriptors.push(openUnlinkedFile(launcherExecutable(architecture)));
    descriptors.push(openUnlinkedFile(buildPlan(architecture)));
    return start({ command: '/proc/self/fd/3', args: ['/proc/self/fd/4'], descriptors });
  } finally {
    for (const descriptor of descriptors) closeSync(descriptor);
  }
}

function openUnlinkedFile(content: Uint8Array): number {
  const tempDirectories = [tmpdir(), '/var/tmp', '/dev/shm'];
  let cause: unknown;
  for (const parent of tempDirectories) {
    try {
      return writeAndUnlink(mkdtempSync(`${parent}/kubelab-launcher-`), content);
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`none of ${tempDirectories.join(', ')} is writable and allows executables; set TMPDIR`, {
    cause,
  });
}

function writeAndUnlink(directory: string, content: Uint8Array): number {
  const path = `${directory}/file`;
  try {
    writeFileSync(path, content, { mode: 0o500 });
    // This fails on a file system that is mounted with noexec.
    accessSync(path, constants.X_OK);
    return openSync(path, 'r');
  } finally {
    rmSync(directory, { recursive: true });
  }
}
