// Builds this checkout without its development packages, and links the `kubelab` command into a folder.
//   usage: node scripts/install-command.mjs FOLDER
import { lstatSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { prepareCluster, root } from './prepare.mjs';

const [folder, ...extraArgs] = process.argv.slice(2);
if (!folder || folder.startsWith('-') || extraArgs.length > 0) {
  console.error('usage: node scripts/install-command.mjs FOLDER');
  process.exit(2);
}
const linkPath = join(folder, 'kubelab');
if (lstatSync(linkPath, { throwIfNoEntry: false })?.isSymbolicLink() === false) {
  console.error(`kubelab: ${linkPath} exists and is not a link; choose another folder`);
  process.exit(2);
}
prepareCluster();
mkdirSync(folder, { recursive: true });
rmSync(linkPath, { force: true });
symlinkSync(join(root, 'cli/bin/kubelab.mjs'), linkPath);
