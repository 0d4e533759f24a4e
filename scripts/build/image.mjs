// Builds the cluster and copies only the files that its containers need to a folder: `node
// scripts/build/image.mjs OUT`. The Dockerfile copies this folder to /kubelab.
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { cachedPrograms, writeCodeCaches } from './code-caches.mjs';
import { recordImage } from './reload/builds.mjs';
import { importSource } from './sources.mjs';

const [outputFolder] = process.argv.slice(2);
if (outputFolder === undefined) {
  console.error('usage: node scripts/build/image.mjs OUT');
  process.exit(2);
}

const { files } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
/**
 * Files that package.json's `files` does not name: those that npm always adds, and the scripts of containers.
 */
const extraFiles = [
  'LICENSE',
  'package.json',
  'deploy/close-ranges.sh',
  'deploy/healthy.sh',
  ...matchFiles(['deploy/compose/*.sh']),
  'deploy/swarm/run.sh',
];
/** This package contains native code, so it cannot be bundled and is copied from node_modules instead. */
const nativePackage = 'lmdb';
/** Parts of packages that are only needed to build them. */
const buildOnlyPattern = /\/lmdb\/(dependencies|src)$|\.map$|\.d\.c?ts$|\/node_modules\/\.bin$|\.musl\.node$/;

await import('./cluster.mjs');
// Importing a build script runs it. tab.mjs bundles the cluster that runs in a browser.
await Promise.all([import('./tab.mjs'), writeCodeCaches()]);
const cacheFiles = matchFiles(cachedPrograms.map((name) => `dist/${name}/*.cache`));
for (const path of [...matchFiles(files), ...extraFiles, ...cacheFiles]) copyToOutput(path);
for (const path of findPackageFolders(nativePackage))
  cpSync(join(root, path), join(outputFolder, path), {
    recursive: true,
    filter: (source) => !buildOnlyPattern.test(source),
  });
const { containerStart } = await importSource('cli/src/features/compose/start-script.ts');
writeFileSync(join(outputFolder, 'start'), containerStart(), { mode: 0o755 });
recordImage(join(outputFolder, 'builds'), [...matchFiles(files), ...extraFiles]);

/**
 * Copies a file to the output, and normalizes its mode and a script's line endings. A checkout from Windows
 * or from a zip file may have CRLF, which shells do not read, and may lack file modes.
 */
function copyToOutput(path) {
  const target = join(outputFolder, path);
  cpSync(join(root, path), target);
  const text = readFileSync(target, 'latin1');
  const isScript = path.endsWith('.sh') || text.startsWith('#!');
  if (isScript) writeFileSync(target, text.replaceAll('\r\n', '\n'), 'latin1');
  chmodSync(target, isScript ? 0o755 : 0o644);
}

/**
 * The files that package.json's `files` selects. As in npm, a folder includes everything in it, and `!`
 * excludes.
 */
function matchFiles(patterns) {
  const matches = (path, pattern) => new RegExp(`^${globToRegExpSource(pattern)}(/|$)`).test(path);
  const includePatterns = patterns.filter((pattern) => !pattern.startsWith('!'));
  const excludePatterns = patterns
    .filter((pattern) => pattern.startsWith('!'))
    .map((pattern) => pattern.slice(1));
  const folders = new Set(includePatterns.map((pattern) => pattern.replace(/\/[^/]*\*.*/, '')));
  return [...folders]
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`),
    )
    .filter((path) => statSync(join(root, path)).isFile())
    .filter((path) => includePatterns.some((pattern) => matches(path, pattern)))
    .filter((path) => !excludePatterns.some((pattern) => matches(path, pattern)));
}

function globToRegExpSource(pattern) {
  const globReplacements = { '**/': '(.*/)?', '*': '[^/]*' };
  return pattern.replaceAll(/\*\*\/|\*|[.+?()[\]{}|^$\\]/g, (part) => globReplacements[part] ?? `\\${part}`);
}

/**
 * Folders of a package and its dependencies. Optional dependencies for other platforms are not installed, so
 * they are skipped.
 */
function findPackageFolders(rootPackage) {
  const packageFolders = new Set();
  const pendingNames = [rootPackage];
  for (let name = pendingNames.pop(); name !== undefined; name = pendingNames.pop()) {
    const path = `node_modules/${name}`;
    const manifestPath = join(root, path, 'package.json');
    if (packageFolders.has(path) || !existsSync(manifestPath)) continue;
    packageFolders.add(path);
    const { dependencies = {}, optionalDependencies = {} } = JSON.parse(readFileSync(manifestPath, 'utf8'));
    pendingNames.push(...Object.keys({ ...dependencies, ...optionalDependencies }));
  }
  return packageFolders;
}
