import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { missingPrograms, skipFileIf } from '@kubelab/world/needs';
import t from 'tap';
import { root } from '../src/cluster.js';
import { createMemberPki, findFreePorts, startMember } from '../src/etcd.js';

skipFileIf(missingPrograms('etcdctl'));

/**
 * Tests that kubelab's etcd can open `fixtures/format-1`, a data directory in the first released on-disk
 * format, written by commit faf4f41 (docs/reference/files.md#stored-formats). Every later version must be
 * able to open this data. Never change the fixture. It holds an etcd member's data at revision 28, with 24
 * keys under `key/`.
 */
const fixtureFolder = join(root, 'testing/e2e/fixtures/format-1');
const tempFolder = mkdtempSync(join(tmpdir(), 'kubelab-format-1-'));
t.teardown(() => rmSync(tempFolder, { recursive: true, force: true }));

for (const [folder, backend] of [
  ['etcd-raft-0', 'memory'],
  ['etcd-raft-lmdb', 'lmdb'],
] as const)
  t.test(`a member's data is complete after opening: --backend ${backend}`, async (t) => {
    const dataDirectory = join(tempFolder, folder);
    cpSync(join(fixtureFolder, folder), dataDirectory, { recursive: true });
    const startFixtureMember = async () =>
      startMember({
        name: 'etcd-raft-0',
        dataDirectory,
        ports: await findFreePorts(),
        pki: await createMemberPki(join(tempFolder, 'pki')),
        initialCluster: 'etcd-raft-0=127.0.0.1:26461',
        flags: ['--backend', backend],
      });
    // Start twice, to check that this version can also open what it has added.
    for (const [startLabel, revision] of [
      ['first', 28],
      ['second', 29],
    ] as const) {
      const { etcdctl, stop } = await startFixtureMember();
      const { header, count }: { header: { revision: number }; count: number } = JSON.parse(
        await etcdctl('get', 'key/', '--prefix', '-w', 'json'),
      );
      t.strictSame({ revision: header.revision, count }, { revision, count: 24 }, startLabel);
      t.equal(await etcdctl('get', 'key/7', '--print-value-only'), 'value-7\n');
      t.equal(await etcdctl('get', 'count', '--rev=10', '--print-value-only'), '8\n', 'history is kept');
      t.match(await etcdctl('role', 'get', 'reads'), /KV Read:\s+\[key\/, key0\)/);
      t.match(await etcdctl('lease', 'list'), /found 1 leases/);
      await etcdctl('put', 'later', startLabel);
      await stop();
    }
  });
