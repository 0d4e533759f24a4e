import { renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './cluster.js';
import { npm } from './npm.js';

/**
 * Runs `npm pack` on this checkout and moves the tarball to `file`. The tarball's top-level folder is
 * `package`.
 */
export async function packKubelab(file: string): Promise<void> {
  const args = ['pack', '--ignore-scripts', '--silent', '--pack-destination', dirname(file)];
  const printed = await npm(root, ...args);
  renameSync(join(dirname(file), printed.trim().split('\n').at(-1) ?? ''), file);
}
