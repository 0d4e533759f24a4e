import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { mustRun } from '../src/run.js';
import { fetchDebian, fetchNode } from './downloads.js';
import { programsFolder } from './paths.js';
import type { RootFileSystem, System } from './table.js';

const ordinaryUser = { name: 'ann', id: 1_234, home: '/home/ann' };
export const accountOf = ({ user }: RootFileSystem) =>
  user === 'root' ? { name: 'root', id: 0, home: '/root' } : ordinaryUser;

/**
 * Builds the root file system of a test system (see table.ts) in the new folder `root`. Files outside /etc
 * are hard links into the cache, so replace them instead of writing to them.
 */
export async function installDebian(system: RootFileSystem, root: string): Promise<void> {
  const debianRoot = await fetchDebian(system.debian);
  await mustRun('cp', ['--archive', '--link', debianRoot, root]);
  await mustRun('cp', ['--archive', '--remove-destination', join(debianRoot, 'etc'), root]);
  writeFileSync(join(root, 'etc/hosts'), '127.0.0.1 localhost\n');
  writeFileSync(join(root, 'etc/resolv.conf'), 'nameserver 127.0.0.1\n');
  addUser(system, root);

  // The test uses the `script` program to get a terminal. Keep a copy, because some systems have it removed
  // below.
  mkdirSync(join(root, programsFolder), { recursive: true });
  copyFileSync(join(root, 'usr/bin/script'), join(root, programsFolder, 'script'));
  const removedPrograms = [
    ...system.missingPrograms,
    ...(system.user === 'without ids' ? ['newuidmap', 'newgidmap'] : []),
  ];
  for (const name of removedPrograms)
    for (const folder of ['usr/bin', 'usr/sbin']) rmSync(join(root, folder, name), { force: true });

  if (system.traits.includes('bash-as-sh')) replaceProgram(root, 'sh', 'bash');
  if (system.traits.includes('rust-coreutils')) {
    const folder = '/usr/lib/cargo/bin/coreutils';
    for (const name of readdirSync(join(root, folder)))
      if (existsSync(join(root, 'usr/bin', name))) replaceProgram(root, name, `${folder}/${name}`);
  }
}

/** Builds the system's root file system in `root`, including Node.js. */
export async function installSystem(system: System, root: string): Promise<void> {
  await installDebian(system, root);
  const nodeFolder = await fetchNode(system.node);
  const prefix = join(root, system.nodePrefix);
  mkdirSync(prefix, { recursive: true });
  await mustRun('cp', [
    '--archive',
    '--link',
    ...readdirSync(nodeFolder).map((name) => join(nodeFolder, name)),
    prefix,
  ]);
}

/**
 * Adds the unprivileged account. 'with ids' gives it subordinate UID and GID ranges, which 'without ids'
 * omits.
 */
function addUser({ user }: RootFileSystem, root: string): void {
  const { name, id, home } = ordinaryUser;
  appendFileSync(join(root, 'etc/passwd'), `${name}:x:${id}:${id}::${home}:/bin/bash\n`);
  appendFileSync(join(root, 'etc/group'), `${name}:x:${id}:\n`);
  for (const file of ['etc/subuid', 'etc/subgid'])
    writeFileSync(join(root, file), user === 'with ids' ? `${name}:100000:65536\n` : '');
}

function replaceProgram(root: string, name: string, target: string): void {
  rmSync(join(root, 'usr/bin', name));
  symlinkSync(target, join(root, 'usr/bin', name));
}
