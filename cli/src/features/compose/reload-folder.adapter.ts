import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

const idFile = 'builds/id';
/** The ID comes last, so that an interrupted copy is repeated. */
const copiedPaths = [
  'package.json',
  'dist/kubelab',
  'dist/kubelab.mjs',
  'dist/load-program.cjs',
  'builds/records',
  idFile,
];

/**
 * Gives the `reload` service the image's CLI and build records (scripts/build/README.md). If the image is
 * new, discards the reloaded components. Does nothing outside an image.
 */
export function prepareReloadFolder(folder: string, { imageRoot = '/kubelab' } = {}): void {
  const readId = (parent: string) =>
    existsSync(join(parent, idFile)) ? readFileSync(join(parent, idFile), 'utf8') : undefined;
  if (readId(imageRoot) === undefined || readId(imageRoot) === readId(folder)) return;
  rmSync(folder, { recursive: true, force: true });
  for (const path of copiedPaths) cpSync(join(imageRoot, path), join(folder, path), { recursive: true });
}
