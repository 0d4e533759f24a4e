import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createRealWorld } from '@kubelab/world';
import t, { type Test } from 'tap';
import { claimDataDirectory } from '../src/cluster/data-ownership.js';

type Files = Readonly<Record<string, string>>;

const { disk } = createRealWorld({ host: 'test' });
const cliPath = fileURLToPath(new URL('../../../dist/kubelab.mjs', import.meta.url));
const runKubelab = async (folder: string, ...args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [cliPath, '--data', folder, ...args])).stdout;

/** Part of a stopped cluster of a release without markers. */
const clusterFiles: Files = {
  'cluster.json': '{"port": 21300, "nodes": 1}',
  kubeconfig: 'key',
  'etcd-raft-0/member.json': '{}',
  'images/blobs/sha256/0': '',
  'logs/apiserver-0.log': '',
  'node-1/manifests/etcd-raft-0.yaml': '',
  'pki/ca.key': 'key',
  'volumes/pvc-1/data': '',
};

function writeFiles(folder: string, files: Files): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

function readFiles(folder: string): Files {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => join(entry.parentPath, entry.name));
  return Object.fromEntries(paths.map((path) => [relative(folder, path), readFileSync(path, 'utf8')]));
}

function assertVisibleToGit(t: Test, folder: string, names: readonly string[]): void {
  const git = (...args: string[]) =>
    spawnSync('git', [`--git-dir=${folder}.git`, `--work-tree=${folder}`, ...args], { encoding: 'utf8' });
  if (git('init').error !== undefined) return void t.pass('hidden from git', { skip: 'needs git' });
  const untrackedNames = git('ls-files', '--others', '--exclude-standard').stdout.split('\n');
  t.strictSame(untrackedNames.filter(Boolean), names.toSorted(), 'only these files are visible to git');
}

t.test("commands refuse a folder with the user's files, even if one is called cluster.json", async (t) => {
  const files = { 'cluster.json': '{"port": 6379, "nodes": 3}', kubeconfig: 'mine', 'src/main.c': '' };
  const folder = writeFiles(t.testdir(), files);
  await t.rejects(runKubelab(folder, 'down', '--wipe'), /does not look like a kubelab data directory/);
  const setUp = ['set-up-containers', '--net=172.30.64', '--port=6443', `--kubeconfig=${folder}/kubeconfig`];
  for (const args of [
    ['up', '--detach'],
    ['by-hand', 'certificates'],
    [...setUp, '--folder=./mine'],
  ])
    await t.rejects(
      runKubelab(folder, ...args),
      /contains other files \(cluster.json, kubeconfig, src\)/,
      args.join(' '),
    );
  t.strictSame(readFiles(folder), files);
});

t.test('a new data directory may have the documented inputs, which survive a wipe', async (t) => {
  const inputs = { 'certs.d/docker.io/hosts.toml': '', 'node-1/manifests/web.yaml': '' };
  const folder = writeFiles(join(t.testdir(), 'data'), inputs);
  await claimDataDirectory(disk, folder);
  writeFiles(folder, { ...clusterFiles, 'lab.tar': '' });
  assertVisibleToGit(t, folder, []);
  t.match(
    await runKubelab(folder, 'down', '--wipe'),
    /^removed \S+, except for certs.d\/docker.io, lab.tar, /m,
  );
  t.strictSame(
    Object.keys(readFiles(folder)).sort(),
    ['.gitignore', 'lab.tar', ...Object.keys(inputs)].sort(),
  );
  await t.resolves(claimDataDirectory(disk, folder), 'the folder can take another cluster');
});

t.test('an unmarked data directory gets the marker, and a wipe removes it whole', async (t) => {
  const folder = writeFiles(join(t.testdir(), 'data'), clusterFiles);
  await claimDataDirectory(disk, folder);
  assertVisibleToGit(t, folder, []);
  await runKubelab(folder, 'down', '--wipe');
  t.notOk(existsSync(folder));
});

t.test("a cluster among the user's files neither hides nor deletes them", async (t) => {
  const files = { '.gitignore': 'dist', 'images/logo.png': '', 'logs/app.log': '', 'src/main.c': '' };
  const folder = writeFiles(join(t.testdir(), 'project'), { ...clusterFiles, ...files, dist: '' });
  await claimDataDirectory(disk, folder);
  assertVisibleToGit(t, folder, Object.keys(files));
  await runKubelab(folder, 'down', '--wipe');
  t.strictSame(readFiles(folder), { ...files, dist: '' });
  await t.rejects(claimDataDirectory(disk, folder), /contains other files/);
});
