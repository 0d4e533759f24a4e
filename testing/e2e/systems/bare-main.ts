// Runs a command in a copy of the checkout, on a Debian 13 with only Node.js, npm and git, as an ordinary
// user and without a network. Needs root.
//   usage: node testing/e2e/dist/systems/bare-main.js [--node=MAJOR] COMMAND...
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root as checkout } from '../src/cluster.js';
import { cacheFolder } from '../src/foreign-clients.js';
import { mustRun } from '../src/run.js';
import { fetchNode } from './downloads.js';
import { accountOf, installDebian } from './install.js';
import { bareSystem } from './table.js';

const copyTimeoutMs = 600_000;
const { name, id, home } = accountOf(bareSystem);
const nodeMajor = /^--node=(\d+)$/.exec(process.argv[2] ?? '')?.[1];
const command = process.argv.slice(nodeMajor === undefined ? 2 : 3);

/** Copies the contents of a folder. Keeps modification times, so that the copy is not compiled again. */
async function copyEntries(from: string, to: string, excludePattern: RegExp): Promise<void> {
  mkdirSync(to, { recursive: true });
  const entries = readdirSync(from).filter((entry) => !excludePattern.test(entry));
  await mustRun('cp', ['--archive', '--', ...entries, to], { cwd: from, timeoutMs: copyTimeoutMs });
}

async function installNodeAndCheckout(rootfs: string): Promise<void> {
  const node =
    nodeMajor === undefined ? process.execPath : join(await fetchNode(Number(nodeMajor)), 'bin/node');
  await mustRun(join(checkout, 'scripts/copy-node.sh'), [node, rootfs]);
  const npmCli = (await mustRun('sh', ['-c', 'readlink -f "$(command -v npm)"'])).trim();
  await copyEntries(join(npmCli, '../..'), join(rootfs, 'usr/local/lib/node_modules/npm'), /^(docs|man)$/);
  for (const program of ['npm', 'npx']) {
    symlinkSync(`../lib/node_modules/npm/bin/${program}-cli.js`, join(rootfs, 'usr/local/bin', program));
  }
  const checkoutCopy = join(rootfs, home, 'kubelab');
  await copyEntries(checkout, checkoutCopy, /^(node_modules|coverage|\.tap|\.env|\.compose|\.kubelab.*)$/);
  await copyEntries(join(checkout, 'node_modules'), join(checkoutCopy, 'node_modules'), /^\.cache$/);
  // V8's code cache contains the paths of the original checkout.
  await mustRun('find', [join(checkoutCopy, 'dist'), '-name', '*.cache', '-delete']);
  await mustRun('chown', ['--recursive', `${id}:${id}`, checkoutCopy], { timeoutMs: copyTimeoutMs });
}

// The root file system is built inside the cache folder, because it hard-links cached files, and hard links
// cannot cross file systems.
mkdirSync(cacheFolder, { recursive: true });
const directory = mkdtempSync(join(cacheFolder, 'bare-'));
try {
  const rootfs = join(directory, 'root');
  // enter.sh mounts a folder of test inputs. This command needs none, so the folder stays empty.
  const suppliesFolder = join(directory, 'supplies');
  mkdirSync(suppliesFolder);
  await installDebian(bareSystem, rootfs);
  await installNodeAndCheckout(rootfs);
  // enter.sh runs a command inside the root file system. The empty argument requests no deviations from stock
  // Debian.
  const enterCommand = [
    join(checkout, 'testing/e2e/systems/enter.sh'),
    rootfs,
    checkout,
    suppliesFolder,
    String(id),
    home,
    '',
  ];
  const envCommand = [
    'env',
    '-i',
    '--chdir=kubelab',
    `HOME=${home}`,
    `USER=${name}`,
    'PATH=/usr/local/bin:/usr/bin',
  ];
  const child = spawn('bash', [...enterCommand, ...envCommand, ...command], {
    stdio: 'inherit',
  });
  // The pid namespace and all its processes exit with this child.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill('SIGKILL'));
  const [code] = await once(child, 'exit');
  process.exitCode = code ?? 1;
} finally {
  rmSync(directory, { recursive: true, force: true });
}
