import { statSync } from 'node:fs';
import t from 'tap';
import { createRealWorld } from '../src/index.js';

const { disk } = createRealWorld({ host: 'real-disk-test' });

t.test('a folder is created with its parents, also by several callers at once', async (t) => {
  const root = t.testdir({ file: '' });
  await Promise.all(['a/b/c', 'a/b/c', 'a/b/d'].map((path) => disk.makeDirectory(`${root}/${path}`)));
  t.ok(statSync(`${root}/a/b/d`).isDirectory());
  for (const path of ['file', 'file/below/it'])
    await t.rejects(disk.makeDirectory(`${root}/${path}`), { code: 'notDirectory' }, path);
});

t.test('creating a folder in /proc is an error, not an endless loop', async (t) => {
  await t.rejects(disk.makeDirectory('/proc/kubelab/data'), { name: 'DiskError' });
});
