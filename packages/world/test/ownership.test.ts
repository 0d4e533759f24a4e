import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { divideFolder, OutputFolder, type OutputKind, requireReplaceableFile } from '../src/ownership.js';
import { realDisk } from '../src/real/disk.adapter.js';

const report: OutputKind = { name: 'report', findUnmarkedFiles: async () => undefined };
const open = (folder: string) => OutputFolder.open(realDisk, report, (name) => join(folder, name));
const filesOf = (files: Record<string, string>) => new Map(Object.entries(files));

t.test('the last matching pattern decides, and a folder without other paths is selected whole', async (t) => {
  const folder = t.testdir({
    'node-1': { pods: { a: '' }, manifests: { 'mine.yaml': '', 'etcd.yaml': '' } },
    'node-2': { manifests: {} },
    'node-x': '',
    logs: 'a file',
  });
  const patterns = ['node-#', '!node-#/manifests/*', 'node-#/manifests/etcd.yaml', 'logs/*.log'];
  t.strictSame(await divideFolder(realDisk, folder, patterns), {
    selected: ['node-1/manifests/etcd.yaml', 'node-1/pods', 'node-2'],
    others: ['logs', 'node-1/manifests/mine.yaml', 'node-x'],
  });
  t.strictSame(await divideFolder(realDisk, join(folder, 'missing'), []), { selected: [], others: [] });
});

t.test('a file is replaced only if it is empty or has the signature', async (t) => {
  const folder = t.testdir({ empty: '', ours: '<!-- kubelab -->', theirs: 'notes' });
  const check = (name: string, signature?: string) =>
    requireReplaceableFile(realDisk, join(folder, name), signature);
  for (const name of ['missing', 'empty', 'ours']) await t.resolves(check(name, '<!-- kubelab'));
  await t.rejects(
    check('theirs', '<!-- kubelab'),
    /theirs: the file already exists, and this command did not/,
  );
  await t.rejects(check('ours'), /ours: the file already exists; delete it/);
});

t.test("output replaces the files of an earlier command, and keeps the user's", async (t) => {
  const root = t.testdir({ out: { '.git': {} }, other: { 'notes.txt': 'mine' } });
  const folder = join(root, 'out');
  await t.rejects(open(join(root, 'other')), /other: the folder contains other files \(notes.txt\)/);
  await (await open(folder)).write(filesOf({ 'index.html': '1', 'patches/a/old.yaml': '1' }));
  writeFileSync(join(folder, 'notes.txt'), 'mine');
  writeFileSync(join(folder, '.kubelab-report'), '../other/notes.txt\n.git/..\n', { flag: 'a' });
  const output = await open(folder);
  await t.rejects(output.write(filesOf({ 'notes.txt': '2' })), /notes.txt: the file already exists/);
  await output.write(filesOf({ 'index.html': '2' }));
  t.strictSame(readdirSync(folder), ['.git', '.kubelab-report', 'index.html', 'notes.txt']);
  t.strictSame(
    ['out/index.html', 'out/notes.txt', 'other/notes.txt'].map((name) =>
      readFileSync(join(root, name), 'utf8'),
    ),
    ['2', 'mine', 'mine'],
  );
});
