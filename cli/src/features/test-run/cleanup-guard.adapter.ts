import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cluster } from 'kubelab';
import { createMarkerVariable } from './process-tree.adapter.js';

const cleanupProgram = fileURLToPath(new URL('./cleanup-main.js', import.meta.url));

/**
 * Cleans up after an in-process cluster if this process dies before release(), for example of SIGKILL. It
 * stops the processes that have `env`, kills the cluster's pods, and removes the cluster's directory. Only on
 * Linux, because other systems do not show the environment of a process.
 */
export interface CleanupGuard {
  /** Must be added to the environment of the programs that use the cluster. */
  readonly env: Readonly<Record<string, string>>;
  /** Call this after the cluster has stopped. */
  release(): void;
}

export async function startCleanupGuard({ kubeconfig }: Cluster): Promise<CleanupGuard> {
  if (process.platform !== 'linux') return { env: {}, release: () => undefined };
  const markerVariable = createMarkerVariable();
  const command = [process.execPath, cleanupProgram, dirname(kubeconfig.path), markerVariable];
  // A shell needs less memory than Node.js to wait until its input is closed, which happens when this process
  // dies. It has its own session, so that it survives a signal to this process group.
  const shell = spawn('/bin/sh', ['-c', 'read -r _; exec "$@"', 'kubelab-cleanup', ...command], {
    stdio: ['pipe', 'ignore', 'inherit'],
    detached: true,
  });
  await once(shell, 'spawn');
  shell.unref();
  return { env: { [markerVariable]: '1' }, release: () => void shell.kill('SIGKILL') };
}
