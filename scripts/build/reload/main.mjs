// The entry point of `docker compose run --rm reload` (../README.md). The mounted checkout may have no
// packages, or those of another platform, so its sources are copied next to the container's packages.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const checkout = '/work';
const copyRoot = '/kubelab';
const reloadFolder = '/nodes/reload';
const cacheFolder = '/nodes/reload-cache';
const sourceFolders = [
  'cli',
  'deploy',
  'docs/course',
  'failover',
  'images',
  'kubectl',
  'library',
  'packages',
  'scripts',
  'services',
  'supervisor',
];
const skippedPattern = /\/(\.[^/]*|dist|node_modules)$|^([^/]+\/){1,2}test$/;

function copyFile(path) {
  writeFileSync(join(copyRoot, path), readFileSync(join(checkout, path)));
}

function copyFolder(folder) {
  mkdirSync(join(copyRoot, folder), { recursive: true });
  for (const entry of readdirSync(join(checkout, folder), { withFileTypes: true })) {
    const path = `${folder}/${entry.name}`;
    if (skippedPattern.test(path)) continue;
    if (entry.isDirectory()) copyFolder(path);
    else if (entry.isFile()) copyFile(path);
  }
}

if (process.argv.length > 2) {
  console.error('usage: docker compose run --rm reload\nIt finds the changed components by itself.');
  process.exit(2);
}
if (!existsSync(join(reloadFolder, 'builds/id'))) {
  console.error("There is no cluster to reload; run 'docker compose up --build --detach --wait' first.");
  process.exit(1);
}
mkdirSync(cacheFolder, { recursive: true });
sourceFolders.forEach(copyFolder);
['package.json', 'package-lock.json', 'tsconfig.base.json'].forEach(copyFile);
const { install } = await import(`${copyRoot}/scripts/prepare.mjs`);
install({ development: false });
try {
  const { reload } = await import(`${copyRoot}/scripts/build/reload/reload.mjs`);
  await reload({ checkout, reloadFolder, cacheFolder });
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
