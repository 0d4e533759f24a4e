import { renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './cluster.js';
import { runNpm } from './npm.js';

/**
 * Runs `npm pack` on this checkout and moves the tarball to `tarballPath`. The tarball's top-level folder is
 * `package`.
 */
export async function packKubelab(tarballPath: string): Promise<void> {
  const args = ['pack', '--ignore-scripts', '--silent', '--pack-destination', dirname(tarballPath)];
  const output = await runNpm(root, ...args);
  renameSync(join(dirname(tarballPath), output.trim().split('\n').at(-1) ?? ''), tarballPath);
}
