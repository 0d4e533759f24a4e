import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import {
  createEtcdctl,
  createMemberPki,
  type EtcdProcess,
  etcdPeerUrl,
  findFreePorts,
  type MemberOptions,
  pkiFiles,
  requireEtcd,
  restoreMember,
  startMember,
  startRealEtcd,
} from '../src/etcd.js';
import { run } from '../src/run.js';

/**
 * Moves snapshots between two stores, kubelab's etcd implementation and real etcd, with etcdctl and with
 * kubelab's own restore command. Also tests the quota, and `etcdctl check perf`.
 */
const tempFolder = mkdtempSync(join(tmpdir(), 'kubelab-snapshot-'));
const tempPath = (name: string): string => join(tempFolder, name);
const pki = pkiFiles(tempPath('pki'));
const offlineEtcdctl = createEtcdctl({});
const runningStores: EtcdProcess[] = [];

async function memberOptions(name: string): Promise<MemberOptions> {
  return { name, dataDirectory: tempPath(name), pki, ports: await findFreePorts() };
}

async function stopAtTeardown(pendingStore: Promise<EtcdProcess>): Promise<EtcdProcess> {
  const store = await pendingStore;
  runningStores.push(store);
  return store;
}

t.before(async () => {
  await requireEtcd();
  await createMemberPki(tempPath('pki'));
});

t.teardown(async () => {
  await Promise.all(runningStores.map((store) => store.stop()));
  rmSync(tempFolder, { recursive: true, force: true });
});

async function enableAuth({ etcdctl }: EtcdProcess): Promise<void> {
  await etcdctl('user', 'add', 'root:secret');
  await etcdctl('user', 'grant-role', 'root', 'root');
  await etcdctl('auth', 'enable');
}

interface SnapshotStatus {
  readonly revision: number;
  readonly totalKey: number;
  readonly totalSize: number;
}

async function readSnapshotStatus(file: string): Promise<SnapshotStatus> {
  return JSON.parse(await offlineEtcdctl('snapshot', 'status', file, '-w', 'json'));
}

async function revisionOf({ etcdctl }: EtcdProcess): Promise<number> {
  return JSON.parse(await etcdctl('endpoint', 'status', '-w', 'json'))[0].Status.header.revision;
}

interface TestData {
  readonly lease: string;
  /** A revision after compaction at which the key `changed` still had its first value. */
  readonly earlierRevision: number;
  readonly revision: number;
  /** Hash of all revisions that are kept. It must be the same in both stores. */
  readonly hash: number;
}

async function hashOf({ etcdctl }: EtcdProcess): Promise<number> {
  return JSON.parse(await etcdctl('endpoint', 'hashkv', '-w', 'json'))[0].HashKV.hash;
}

/** Writes data to a store. `verifyTestData` checks this data after a restore. */
async function writeTestData(store: EtcdProcess): Promise<TestData> {
  const { etcdctl } = store;
  const lease = /^lease ([0-9a-f]+)/.exec(await etcdctl('lease', 'grant', '600'))?.[1] ?? '';
  await etcdctl('put', 'gone', 'before compaction');
  await etcdctl('put', 'deleted', 'x');
  await etcdctl('del', 'deleted');
  await etcdctl('put', 'leased', 'on a lease', `--lease=${lease}`);
  await etcdctl.withInput('x'.repeat(1_200_000), 'put', 'large');
  const putLines = (firstIndex: number) =>
    Array.from({ length: 100 }, (_, index) => `put many/${firstIndex + index} ${'v'.repeat(40)}`);
  for (let firstIndex = 0; firstIndex < 1_000; firstIndex += 100)
    await etcdctl.withInput(`\n${putLines(firstIndex).join('\n')}\n\n\n`, 'txn');
  await etcdctl('put', 'gone', 'after');
  await etcdctl('compaction', `${await revisionOf(store)}`, '--physical');
  await etcdctl('put', 'changed', 'first');
  const earlierRevision = await revisionOf(store);
  await etcdctl('put', 'changed', 'second');
  await etcdctl('role', 'add', 'reads');
  await etcdctl('role', 'grant-permission', 'reads', 'readwrite', 'open/', '--prefix=true');
  await etcdctl('user', 'add', 'reader:word');
  await etcdctl('user', 'grant-role', 'reader', 'reads');
  return { lease, earlierRevision, revision: await revisionOf(store), hash: await hashOf(store) };
}

async function verifyTestData(
  t: Test,
  store: EtcdProcess,
  { lease, earlierRevision, revision, hash }: TestData,
): Promise<void> {
  const { etcdctl } = store;
  t.equal(await revisionOf(store), revision);
  t.equal(await hashOf(store), hash);
  t.equal(await etcdctl('get', 'gone', '--print-value-only'), 'after\n');
  t.equal(await etcdctl('get', 'deleted'), '');
  t.equal((await etcdctl('get', 'large', '--print-value-only')).length, 1_200_001);
  t.equal(
    (await etcdctl('get', 'many/', '--prefix', '--keys-only')).split('\n').filter(Boolean).length,
    1_000,
  );
  t.equal(await etcdctl('get', 'changed', '--print-value-only'), 'second\n');
  t.equal(await etcdctl('get', 'changed', `--rev=${earlierRevision}`, '--print-value-only'), 'first\n');
  t.match((await etcdctl.result('get', 'gone', '--rev=3')).stderr, /has been compacted/);
  t.match(
    await etcdctl('lease', 'timetolive', lease, '--keys'),
    /granted with TTL\(600s\), remaining\(\d+s\), attached keys\(\[leased\]\)/,
  );
  t.match(await etcdctl('role', 'get', 'reads'), /KV Write:\s+\[open\/, open0\)/);
  t.match(await etcdctl('user', 'get', 'reader'), /Roles: reads/);
  const putResponse: { header: { revision: number } } = JSON.parse(
    await etcdctl('put', 'new', '1', '-w', 'json'),
  );
  t.equal(putResponse.header.revision, revision + 1);
  t.match(await etcdctl('lease', 'revoke', lease), /revoked/);
  t.equal(await etcdctl('get', 'leased'), '');
  t.match(await etcdctl('del', 'many/', '--prefix'), /^1000\n/);
  t.match(await etcdctl('compaction', `${await revisionOf(store)}`, '--physical'), /compacted revision/);
}

t.test('etcdctl and etcd can use a snapshot that kubelab saved', async (t) => {
  const kubelabMember = await stopAtTeardown(startMember(await memberOptions('etcd-raft-0')));
  const testData = await writeTestData(kubelabMember);
  const saveOutput = await kubelabMember.etcdctl('snapshot', 'save', tempPath('own.db'));
  t.match(saveOutput, /Snapshot saved at/);
  const status = await readSnapshotStatus(tempPath('own.db'));
  t.equal(status.revision, testData.revision);
  t.ok(status.totalKey > 1_005 && status.totalKey < 1_030, `${status.totalKey} entries in all buckets`);
  t.match(
    await offlineEtcdctl('snapshot', 'status', tempPath('own.db'), '-w', 'table'),
    /REVISION \| TOTAL KEYS/,
  );

  const etcdOptions = await memberOptions('real');
  await offlineEtcdctl(
    'snapshot',
    'restore',
    tempPath('own.db'),
    '--name',
    etcdOptions.name,
    '--data-dir',
    etcdOptions.dataDirectory,
    '--initial-cluster',
    `${etcdOptions.name}=${etcdPeerUrl(etcdOptions)}`,
    '--initial-advertise-peer-urls',
    etcdPeerUrl(etcdOptions),
  );
  await verifyTestData(t, await stopAtTeardown(startRealEtcd(etcdOptions)), testData);

  const restoreOptions = { ...(await memberOptions('again')), flags: ['--backend', 'lmdb'] };
  const { stdout, stderr } = await restoreMember({ ...restoreOptions, snapshot: tempPath('own.db') });
  t.match(stdout, /^restored revision \d+ for again/);
  t.equal(stderr, '');
  await t.rejects(
    restoreMember({ ...restoreOptions, snapshot: tempPath('own.db') }),
    /already contains an etcd member/,
  );
  const restoredMember = await stopAtTeardown(startMember(restoreOptions));
  await restoredMember.etcdctl('snapshot', 'save', tempPath('again.db'));
  t.match(await readSnapshotStatus(tempPath('again.db')), {
    revision: status.revision,
    totalKey: status.totalKey,
  });
  await verifyTestData(t, restoredMember, testData);
  await enableAuth(restoredMember);
  const readerFlags = ['--user', 'reader:word'];
  t.equal(await restoredMember.etcdctl(...readerFlags, 'put', 'open/a', '1'), 'OK\n', 'passwords are kept');
  t.match(
    (await restoredMember.etcdctl.result(...readerFlags, 'put', 'closed', '1')).stderr,
    /permission denied/,
  );
});

t.test('kubelab can use a snapshot that etcd saved', async (t) => {
  const options = await memberOptions('etcd');
  const etcd = await stopAtTeardown(startRealEtcd(options));
  const testData = await writeTestData(etcd);
  await etcd.etcdctl('snapshot', 'save', tempPath('real.db'));
  await etcd.stop();
  const restoreOptions = await memberOptions('restored');
  const { stderr } = await restoreMember({ ...restoreOptions, snapshot: tempPath('real.db') });
  t.match(stderr, /passwords of these users were hashed by etcd and do not work here.*: reader\n/);
  const kubelabMember = await stopAtTeardown(startMember(restoreOptions));
  await verifyTestData(t, kubelabMember, testData);
  await kubelabMember.etcdctl.withInput('other\nother\n', 'user', 'passwd', 'reader', '--interactive=false');
  await enableAuth(kubelabMember);
  t.equal(
    await kubelabMember.etcdctl('--user', 'reader:other', 'put', 'open/a', '1'),
    'OK\n',
    'with a new password',
  );

  t.comment('a copy of the member directory has no trailing hash');
  copyFileSync(join(options.dataDirectory, 'member/snap/db'), tempPath('copy.db'));
  const copyOptions = { ...(await memberOptions('copied')), snapshot: tempPath('copy.db') };
  await t.rejects(restoreMember(copyOptions), /has no hash at its end/);
  await restoreMember({ ...copyOptions, restoreFlags: ['--skip-hash-check'] });
  await verifyTestData(t, await stopAtTeardown(startMember(copyOptions)), testData);

  t.comment('a corrupt snapshot is refused');
  const bytes = readFileSync(tempPath('real.db'));
  bytes.writeUInt8(bytes.readUInt8(30_000) ^ 1, 30_000);
  writeFileSync(tempPath('spoilt.db'), bytes);
  const corruptOptions = { ...(await memberOptions('spoilt')), snapshot: tempPath('spoilt.db') };
  await t.rejects(restoreMember(corruptOptions), /spoilt\.db is damaged/);
});

t.test(
  '--bump-revision raises the revision and compacts the history, and a later snapshot keeps it',
  async (t) => {
    // own.db is the snapshot of kubelab's store that the first test saved.
    const bumpOptions = { ...(await memberOptions('bumped')), snapshot: tempPath('own.db') };
    const bumpFlags = ['--bump-revision', '5000000000'];
    for (const restoreFlags of [bumpFlags, ['--mark-compacted']])
      await t.rejects(restoreMember({ ...bumpOptions, restoreFlags }), /give both --mark-compacted and/);
    await restoreMember({ ...bumpOptions, restoreFlags: [...bumpFlags, '--mark-compacted'] });
    const store = await stopAtTeardown(startMember(bumpOptions));
    const { revision } = await readSnapshotStatus(tempPath('own.db'));
    t.equal(await revisionOf(store), revision + 5e9);
    t.equal(await store.etcdctl('get', 'changed', '--print-value-only'), 'second\n');
    t.match((await store.etcdctl.result('get', 'changed', `--rev=${revision}`)).stderr, /has been compacted/);
    await store.etcdctl('snapshot', 'save', tempPath('bumped.db'));
    const { stdout } = await restoreMember({
      ...(await memberOptions('bumped-again')),
      snapshot: tempPath('bumped.db'),
    });
    t.match(stdout, `restored revision ${revision + 5e9} `);
  },
);

t.test('a snapshot of an empty store is valid', async (t) => {
  const kubelabMember = await stopAtTeardown(startMember(await memberOptions('empty')));
  await kubelabMember.etcdctl('snapshot', 'save', tempPath('empty.db'));
  t.equal(
    (await readSnapshotStatus(tempPath('empty.db'))).revision,
    0,
    'as in etcd, the revision is 0 without keys',
  );
  const restoreOptions = await memberOptions('empty-again');
  const { stdout } = await restoreMember({ ...restoreOptions, snapshot: tempPath('empty.db') });
  t.match(stdout, /^restored revision 1 /);
});

t.test('a full quota raises an alarm, until there is room and the alarm is disarmed', async (t) => {
  const options = { ...(await memberOptions('small')), flags: ['--quota-backend-bytes=4000000'] };
  const { etcdctl } = await stopAtTeardown(startMember(options));
  let quotaError = '';
  for (let index = 0; index < 20 && quotaError === ''; index += 1)
    quotaError = (
      await run('etcdctl', ['put', `k${index}`], { env: etcdctl.environment, input: 'x'.repeat(500_000) })
    ).stderr;
  t.match(quotaError, /etcdserver: mvcc: database space exceeded/);
  t.match(await etcdctl('alarm', 'list'), /^memberID:\d+ alarm:NOSPACE \n$/);
  t.match(await etcdctl('endpoint', 'status'), /memberID:\d+ alarm:NOSPACE/);
  t.match((await etcdctl.result('put', 'small', '1')).stderr, /database space exceeded/);
  t.match(await etcdctl('del', 'k', '--prefix'), /^\d+\n$/, 'deletes still work');
  const { Status }: { Status: { header: { revision: number } } } = JSON.parse(
    await etcdctl('endpoint', 'status', '-w', 'json'),
  )[0];
  await etcdctl('compaction', `${Status.header.revision}`, '--physical');
  await etcdctl('defrag');
  t.match(await etcdctl('alarm', 'disarm'), /^memberID:\d+ alarm:NOSPACE \n$/);
  t.equal(await etcdctl('alarm', 'list'), '');
  t.equal(await etcdctl('put', 'small', '1'), 'OK\n');
  t.match((await etcdctl.result('endpoint', 'health')).stderr, /is healthy/);
});

t.test('etcdctl check perf works', async (t) => {
  const { etcdctl } = await stopAtTeardown(startMember(await memberOptions('busy')));
  const { stdout, stderr } = await run('etcdctl', ['check', 'perf', '--load=s'], {
    env: etcdctl.environment,
    timeoutMs: 120_000,
  });
  t.match(stdout + stderr, /Throughput is|Throughput too low/);
  t.match(stdout + stderr, /Slowest request took/);
  t.match(stdout + stderr, /Stddev is|Stddev too high/);
});
