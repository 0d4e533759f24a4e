import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import t from 'tap';
import { volumeFolders } from '../src/backup/folders.adapter.js';
import { volumeBackupService } from '../src/backup/service.js';
import { type Header, tarHeader } from '../src/backup/tar-header.js';

const volume = 'volumes/v';
const foldersIn = (root: string) => volumeFolders({ volumes: `${root}/volumes`, disks: undefined });

/** Lists everything that a backup keeps of each file. */
function listing(folder: string): string[] {
  const format = '%P|%y|%m|%U|%G|%n|%l|%Ts\\n';
  return execFileSync('find', [folder, '-printf', format], { encoding: 'latin1' }).split('\n').sort();
}

function fill(folder: string): void {
  const deep = `${folder}/${'d'.repeat(120)}/${'e'.repeat(120)}`;
  fs.mkdirSync(deep, { recursive: true });
  fs.writeFileSync(`${deep}/large`, Buffer.concat([Buffer.alloc(600_001, 7), Buffer.alloc(600_000)]));
  fs.linkSync(`${deep}/large`, `${folder}/second name`);
  fs.writeFileSync(Buffer.from(`${folder}/no-utf8-\xff`, 'latin1'), '', { mode: 0o640 });
  fs.symlinkSync(`/etc/${'x'.repeat(150)}`, `${folder}/link`);
  fs.utimesSync(`${deep}/large`, 1_000_000, 1_000_000);
  if (process.getuid?.() === 0) fs.chownSync(`${deep}/large`, 3_000_000, 999);
  fs.chmodSync(`${deep}/large`, 0o4750);
  fs.chmodSync(folder, 0o2770);
}

t.test('a volume comes back with its modes, owners, times and links, also by tar', async (t) => {
  const root = t.testdir({ a: { volumes: { v: {} } }, b: { volumes: { v: { later: 'x' } } }, c: {} });
  fill(`${root}/a/${volume}`);
  const entries = await buffer(foldersIn(`${root}/a`).read(volume));
  const target = foldersIn(`${root}/b`);
  t.equal(await target.stage(volume, Readable.from([entries])), 0);
  t.same(fs.readdirSync(`${root}/b/${volume}`), ['later'], 'staging changes nothing');
  await target.install(volume);
  t.same(fs.readdirSync(`${root}/b/volumes`), ['v']);
  execFileSync('tar', ['-xpf', '-', '--numeric-owner', '-C', `${root}/c`], { input: entries });
  const content = (copy: string) => fs.readFileSync(`${root}/${copy}/${volume}/second name`);
  for (const copy of ['b', 'c']) {
    t.same(listing(`${root}/${copy}/${volume}`), listing(`${root}/a/${volume}`));
    t.ok(content(copy).equals(content('a')));
  }
  await t.rejects(target.install(volume), { code: 'ENOENT' }, 'nothing is staged');
  t.ok(fs.existsSync(`${root}/b/${volume}/second name`));
  t.equal((await buffer(target.read('volumes/unused'))).length, 0);
  execFileSync('rm', ['-rf', `${root}/a`, `${root}/b`, `${root}/c`]);
});

t.test('no entry leaves its volume', async (t) => {
  const root = t.testdir({ outside: { file: 'x' } });
  const entry = (path: string, type: Header['type'], target = '') =>
    tarHeader({ path, type, target, mode: 0o777, uid: 0, gid: 0, mtimeSeconds: 0 });
  const top = entry(volume, 'directory');
  const wayOut = entry(`${volume}/out`, 'symlink', `${root}/outside`);
  const cases: [Buffer[], RegExp][] = [
    [[top, entry(`${volume}/../../outside/new`, 'file')], /leaves/],
    [[top, entry(`${root}/outside/new`, 'file')], /is not in a folder of/],
    [[entry(volume, 'symlink', `${root}/outside`)], /is not in a folder of/],
    [[top, wayOut, entry(`${volume}/out/new`, 'file')], /is not in a folder of/],
    [[top, entry(`${volume}/hard`, 'link', `${root}/outside/file`)], /outside of its volume/],
    [[top, wayOut, entry(`${volume}/hard`, 'link', `${volume}/out/file`)], /something other than a file/],
  ];
  const before = listing(`${root}/outside`);
  for (const [entries, reason] of cases)
    await t.rejects(foldersIn(root).stage(volume, Readable.from(entries)), reason);
  const toFile = entry(`${volume}/f`, 'symlink', `${root}/outside/new`);
  const twice = [top, wayOut, toFile, entry(`${volume}/f`, 'file'), entry(`${volume}/out`, 'directory')];
  await foldersIn(root).stage(volume, Readable.from([...twice, entry(`${volume}/out/new`, 'file')]));
  t.ok(fs.lstatSync(`${root}/volumes/.staged-v/f`).isFile(), 'a later entry replaces a link');
  await t.rejects(foldersIn(root).stage('volumes/..', Readable.from([top])), /names no volume/);
  t.same(listing(`${root}/outside`), before);
});

t.test('only administrators reach the data of volumes', async (t) => {
  const { authorize } = volumeBackupService({ volumes: '/none', disks: undefined });
  const as = (group: string) => () =>
    authorize?.({ commonName: 'x', organizations: [group] }, 'volumes.read');
  t.throws(as('kubelab:operators'), { code: 'permissionDenied' });
  t.doesNotThrow(as('system:masters'));
});
