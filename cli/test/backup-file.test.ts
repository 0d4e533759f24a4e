import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { tarHeader } from '@kubelab/kubelet/backup';
import t from 'tap';
import { readArchive } from '../src/features/backup/archive.js';
import { openFile, writeAtomically } from '../src/features/backup/files.adapter.js';
import { buildArchive, makeEntry, makeFile, manifest } from './backup-archives.js';

t.test('a backup is a tar archive whose parts can be read back', async (t) => {
  const secondVolume = [
    makeEntry('volumes/b', 'directory'),
    makeEntry(`volumes/b/${'n'.repeat(200)}`, 'file'),
  ];
  const bytes = await buildArchive(makeEntry('volumes/a', 'directory'), ...secondVolume);
  t.equal(execFileSync('tar', ['-xOf', '-', 'snapshot.db'], { input: bytes, encoding: 'utf8' }), 'snapshot');
  const archive = await readArchive(makeFile(bytes));
  t.strictSame([archive.manifest, archive.gaps], [manifest, ['a gap']]);
  t.equal(Buffer.from(await archive.snapshot.read(0, 100)).toString(), 'snapshot');
  t.strictSame([...archive.volumes.keys()], ['volumes/a', 'volumes/b']);
  t.strictSame(
    await buffer(archive.volumes.get('volumes/b')?.() ?? Readable.from([])),
    Buffer.concat(secondVolume),
  );
});

t.test('corrupted, truncated, non-backup and newer-format files are rejected', async (t) => {
  const bytes = await buildArchive(makeEntry('volumes/a', 'directory'));
  const readError = (content: Buffer) =>
    readArchive(makeFile(content)).then(
      () => 'accepted',
      (error: Error) => `${error.name}: ${error.message}`,
    );
  const undetectedDamage: string[] = [];
  for (let offset = 0; offset < bytes.length; offset += 16) {
    const corruptedBytes = Buffer.from(bytes);
    corruptedBytes.writeUInt8(corruptedBytes.readUInt8(offset) ^ 1, offset);
    for (const errorText of [await readError(corruptedBytes), await readError(bytes.subarray(0, offset))])
      if (!errorText.startsWith('UsageError: lab.tar ')) undetectedDamage.push(`${offset}: ${errorText}`);
  }
  t.strictSame(undetectedDamage, []);
  t.match(await readError(Buffer.concat([bytes, Buffer.alloc(512)])), /is damaged/);
  t.match(await readError(Buffer.alloc(0)), /is empty/);
  t.match(await readError(Buffer.from('kind: Pod\n')), /is neither a kubelab backup/);
  const newerArchive = Buffer.from(bytes.toString('latin1').replace('"format": 2', '"format": 3'), 'latin1');
  t.match(await readError(newerArchive), /written by a newer version/);
  const volumeRoot = makeEntry('volumes/a', 'directory');
  for (const entries of [
    [makeEntry('pki/ca.key', 'file')],
    [volumeRoot, makeEntry('volumes/a/../../pki', 'directory')],
    [volumeRoot, makeEntry('volumes/a/etc', 'symlink'), makeEntry('volumes/a/etc/new', 'file')],
    [volumeRoot, makeEntry('volumes/b', 'directory'), volumeRoot],
  ])
    t.match(
      await readError(await buildArchive(...entries)),
      /is damaged/,
      'invalid entries are rejected despite a valid checksum',
    );
});

t.test('a backup file has mode 0600, and a failed write preserves the previous file', async (t) => {
  const folder = t.testdir();
  const path = `${folder}/lab.tar`;
  writeFileSync(path, 'earlier', { mode: 0o644 });
  writeFileSync(`${path}.0123abcd.part`, 'left by kill -9');
  async function* failingStream() {
    yield Buffer.from('half');
    throw new Error('the member is gone');
  }
  await t.rejects(writeAtomically(path, failingStream()), /the member is gone/);
  t.strictSame([readdirSync(folder), readFileSync(path, 'utf8')], [['lab.tar'], 'earlier']);
  await writeAtomically(path, Readable.from([Buffer.from('new')]));
  t.equal(statSync(path).mode & 0o777, 0o600);
  await t.rejects(writeAtomically(folder, failingStream()), /is not a file/);
  await t.rejects(writeAtomically(`${folder}/no/lab.tar`, failingStream()), /no such file or directory/);
});

t.test('a backup never replaces a file', async (t) => {
  const folder = t.testdir({ 'lab.tar': 'earlier' });
  const cliPath = fileURLToPath(new URL('../../../dist/kubelab.mjs', import.meta.url));
  const args = [cliPath, '--data', `${folder}/data`, 'backup', `${folder}/lab.tar`];
  t.match(spawnSync(process.execPath, args, { encoding: 'utf8' }), {
    status: 1,
    stderr: /lab.tar: the file already exists/,
  });
});

t.test('a gzipped file is read without leaving a copy, and other compressions are named', async (t) => {
  const whole = gzipSync(await buildArchive());
  const folder = t.testdir({ whole, cut: whole.subarray(0, -9), other: 'BZh91AY' });
  const file = await openFile(`${folder}/whole`);
  t.strictSame((await readArchive(file)).manifest, manifest);
  t.strictSame(readdirSync(folder), ['cut', 'other', 'whole']);
  await file.close();
  await t.rejects(openFile(`${folder}/cut`), /cut is damaged/);
  await t.rejects(openFile(`${folder}/other`), /unpack it with bunzip2/);
  for (const [program, magic] of Object.entries({
    unxz: 'fd377a585a00',
    unzstd: '28b52ffd',
    unzip: '504b0304',
  })) {
    writeFileSync(`${folder}/other`, Buffer.from(magic, 'hex'));
    await t.rejects(openFile(`${folder}/other`), new RegExp(`unpack it with ${program} first`));
  }
});

t.test('a gzipped file is rejected at its first bad block, before the rest is unpacked', async (t) => {
  const start = (await buildArchive()).subarray(0, 1024);
  const header = (path: string, sizeBytes: number) =>
    tarHeader({ path, type: 'file', mode: 0o600, uid: 0, gid: 0, mtimeSeconds: 0, sizeBytes });
  const cases: [Buffer[], RegExp][] = [
    [[], /neither a kubelab backup nor an etcdctl snapshot/],
    [[start], /is damaged: this is not a tar archive/],
    [[start, header('snapshot.db', 5 * 2 ** 30)], /the snapshot in .* is larger than 4 GiB/],
    [[start, header('volumes/a/b', 17 * 2 ** 30)], /unpacks to more than 16 GiB; .* gunzip/],
  ];
  const path = `${t.testdir()}/backup.gz`;
  for (const [blocks, message] of cases) {
    // Unpacking to the end would report the missing trailer instead.
    writeFileSync(path, gzipSync(Buffer.concat([...blocks, Buffer.alloc(4 * 2 ** 20, '1')])).subarray(0, -9));
    await t.rejects(openFile(path), message);
  }
});
