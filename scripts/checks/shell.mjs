// Runs shellcheck on every `.sh` file, on ./kubelab and on the scripts of .ci. Fails if shellcheck is
// missing.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';

/**
 * Folders that are not searched. Hidden folders may hold cluster data, including scripts from container
 * images.
 */
const skippedFolder = /^(\.|dist$|node_modules$)/;

function findShellScripts(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((file) => {
    const path = join(folder, file.name);
    if (file.isDirectory()) return skippedFolder.test(file.name) ? [] : findShellScripts(path);
    return file.name.endsWith('.sh') ? [path] : [];
  });
}

const scripts = [
  'kubelab',
  ...readdirSync(join(root, '.ci'), { withFileTypes: true })
    .filter((file) => file.isFile() && !file.name.endsWith('.md'))
    .map(({ name }) => `.ci/${name}`),
  ...findShellScripts('.'),
];
const result = spawnSync('shellcheck', ['--external-sources', ...scripts], { cwd: root, stdio: 'inherit' });
if (result.error !== undefined)
  console.error(`${result.error.message}; install shellcheck (Debian, Ubuntu: sudo apt install shellcheck)`);
process.exit(result.status ?? 1);
