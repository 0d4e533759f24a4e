import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../src/cluster.js';
import { mustRun } from '../src/run.js';

export interface WindowsCheckout {
  readonly path: string;
  /** A PATH with the programs of this machine, but without Node.js, npm and kubectl. */
  readonly dockerOnlyPath: string;
  remove(): void;
}

/**
 * Copies this working tree to a temporary folder that imitates a checkout on Windows. All text files get CRLF
 * line endings, as if .gitattributes were missing, except the `kubelab` script, which the local shell must be
 * able to run.
 */
export async function createWindowsCheckout(): Promise<WindowsCheckout> {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-crlf-'));
  const path = join(folder, 'my kubelab');
  const git = (...args: readonly string[]) =>
    mustRun('git', [`--git-dir=${folder}/git`, `--work-tree=${root}`, ...args], { cwd: root });
  await mustRun('git', ['init', '--quiet', '--bare', join(folder, 'git')]);
  await git('add', '--all');
  await git('-c', 'core.autocrlf=true', 'checkout-index', '--all', `--prefix=${path}/`);
  for (const entry of (await git('ls-files', '--eol', '-z')).split('\0')) {
    const name = /^i\/lf .*\t(.*)$/s.exec(entry)?.[1];
    if (name === undefined || name === 'kubelab') continue;
    const file = join(path, name);
    writeFileSync(file, readFileSync(file, 'latin1').replaceAll(/\r?\n/g, '\r\n'), 'latin1');
  }
  return {
    path,
    dockerOnlyPath: linkProgramsExcept(/^(node(js)?|np[mx]|corepack|kubectl.*)$/, join(folder, 'bin')),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}

function linkProgramsExcept(excludedPattern: RegExp, binFolder: string): string {
  const programs = new Map<string, string>();
  const folders = (process.env.PATH ?? '').split(':').filter((folder) => existsSync(folder));
  for (const folder of folders.reverse())
    for (const name of readdirSync(folder))
      if (!excludedPattern.test(name)) programs.set(name, join(folder, name));
  mkdirSync(binFolder);
  for (const [name, target] of programs) symlinkSync(target, join(binFolder, name));
  return binFolder;
}
