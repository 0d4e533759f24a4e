import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

/** A component's heap snapshots in the middle and at the end of the run. */
export interface SnapshotPair {
  readonly component: string;
  readonly middlePath: string;
  readonly endPath: string;
  readonly hasRestarted: boolean;
}

export interface SnapshotRun {
  readonly root: string;
  readonly seconds: number;
  /** The absolute path of the directory to which snapshots are written. */
  readonly directory: string;
}

/**
 * Runs the steady workload in a second cluster, and takes that cluster's heap snapshots. Snapshots would
 * distort the cluster whose memory is measured, because a snapshot forces a garbage collection, pauses the
 * process, and leaves V8's table of object IDs in memory. The second cluster runs on a copy of Node.js,
 * because sharing the executable's pages would lower the measured cluster's proportional memory.
 */
export async function runSnapshotCluster(run: SnapshotRun, signal: AbortSignal): Promise<SnapshotPair[]> {
  // Pods mount the Node.js installation directory (the parent of `bin`). The copy is placed in the checkout,
  // because some other directories, such as /dev/shm, are not visible to pods.
  const installDirectory = join(run.root, 'testing/bench/dist/node-copy');
  const nodePath = join(installDirectory, 'bin/node');
  mkdirSync(dirname(nodePath), { recursive: true });
  mkdirSync(run.directory, { recursive: true });
  copyFileSync(process.execPath, nodePath);
  try {
    const scriptPath = fileURLToPath(new URL('./snapshot-cluster-main.js', import.meta.url));
    const child = spawn(nodePath, [scriptPath, JSON.stringify(run)], {
      signal,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const [output, [exitCode]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
    if (exitCode !== 0) throw new Error(`the cluster for heap snapshots failed with exit code ${exitCode}`);
    return JSON.parse(output);
  } finally {
    rmSync(installDirectory, { recursive: true });
  }
}
