// Own process: this test file exits early if etcd is not installed.

import { ensurePki } from '@kubelab/pki';
import { loadTls } from '@kubelab/pki/load';
import { createRealWorld } from '@kubelab/world';
import { missingPrograms, skipFileIf } from '@kubelab/world/needs';
import t from 'tap';
import { type Store, StoreError, type WatchResponse } from '../src/contract.js';
import { connectEtcd } from '../src/etcd/index.js';
import { prefixEnd } from '../src/keys.js';
import { type EtcdCluster, type EtcdMember, startEtcd } from './etcd-process.js';

/** Three members with mutual TLS are killed and paused while a client writes and watches. */
const world = createRealWorld({ host: 'test' });
const toBytes = (text: string) => Buffer.from(text);
const toText = (value: Uint8Array | undefined) => Buffer.from(value ?? []).toString();

let etcd: EtcdCluster;
let store: Store;
const openClients: Store[] = [];
const untrustedClients: Store[] = [];

async function issueTlsFiles(directory: string, name: string, hosts = ['127.0.0.1', 'localhost']) {
  await ensurePki(world, directory, [{ name, commonName: name, organizations: [], hosts }]);
  return {
    caFile: `${directory}/ca.crt`,
    certFile: `${directory}/${name}.crt`,
    keyFile: `${directory}/${name}.key`,
  };
}

function connect(options: Parameters<typeof connectEtcd>[1]): Store {
  const client = connectEtcd({ world }, options);
  openClients.push(client);
  return client;
}

skipFileIf(missingPrograms('etcd'));

t.before(async () => {
  const directory = t.testdir();
  etcd = await startEtcd({ memberCount: 3, tls: await issueTlsFiles(`${directory}/pki`, 'etcd') });
  const tls = await loadTls(world, await issueTlsFiles(`${directory}/pki`, 'apiserver'));
  store = connect({ endpoints: etcd.endpoints, tls });
  const untrustedTls = await loadTls(world, await issueTlsFiles(`${directory}/other`, 'stranger'));
  untrustedClients.push(connect({ endpoints: etcd.endpoints, tls: untrustedTls }));
  untrustedClients.push(connect({ endpoints: etcd.endpoints, tls: { ...untrustedTls, caPem: tls.caPem } }));
});
t.teardown(async () => {
  await Promise.all(openClients.map((client) => client.close()));
  await etcd.stop();
});

/**
 * Writes exactly once, however many attempts it takes. Each attempt has a short deadline, because a follower
 * would wait 6 s for a leader that has died.
 */
async function put(key: string, value: string): Promise<void> {
  const operation = { type: 'put', key: toBytes(key), value: toBytes(value) } as const;
  for (;;) {
    try {
      const compare = [{ key: toBytes(key), target: 'version', result: 'equal', number: 0 } as const];
      await store.txn({ compare, success: [operation], failure: [] }, { deadlineMs: 1_500 });
      return;
    } catch (error) {
      if (!(error instanceof StoreError && error.mayHaveExecuted)) throw error;
    }
  }
}

async function findLeader(cluster: EtcdCluster): Promise<EtcdMember> {
  const { leader } = await store.status();
  for (const member of cluster.members) {
    const memberClient = connect({ endpoints: [member.clientAddress], tls: await issueClientTls() });
    if ((await memberClient.status()).header.memberId === leader) return member;
  }
  throw new Error('no member is the leader');
}

async function issueClientTls() {
  return loadTls(world, await issueTlsFiles(`${t.testdirName}/pki`, 'apiserver'));
}

t.test('clients without a certificate of the CA, and servers of another CA, are refused', async (t) => {
  for (const untrustedClient of untrustedClients)
    await t.rejects(untrustedClient.range({ key: toBytes('k') }, { deadlineMs: 300 }), {
      code: 'timeout',
      mayHaveExecuted: false,
    });
});

t.test('members are killed and restarted: no event is lost, repeated or out of order', async (t) => {
  const watch = store.watch({ key: toBytes('/f/'), rangeEnd: prefixEnd(toBytes('/f/')) });
  const responses = watch[Symbol.asyncIterator]();
  const firstResult = await responses.next();
  const initialResponse: WatchResponse | undefined = firstResult.value;
  let writeCount = 0;
  let shouldStop = false;
  let slowestMs = 0;
  const writer = (async () => {
    while (!shouldStop) {
      const startedAtMs = world.clock.monotonicMs();
      await put(`/f/${writeCount}`, String(writeCount));
      writeCount += 1;
      slowestMs = Math.max(slowestMs, world.clock.monotonicMs() - startedAtMs);
    }
  })();
  const watchedValues: string[] = [];
  const revisions: number[] = [initialResponse?.header.revision ?? 0];
  const reader = (async () => {
    for (;;) {
      const next = await responses.next();
      if (next.done === true) return;
      for (const { kv } of next.value.events) {
        watchedValues.push(toText(kv.value));
        revisions.push(kv.modRevision);
      }
    }
  })();
  const leader = await findLeader(etcd);
  await leader.kill();
  const targetWriteCount = writeCount + 20;
  while (writeCount < targetWriteCount) await world.timers.sleep(20);
  await leader.start();
  for (const member of etcd.members.filter((candidate) => candidate !== leader)) {
    await member.kill();
    await world.timers.sleep(50);
    await member.start();
  }
  shouldStop = true;
  await writer;
  while (watchedValues.length < writeCount) await world.timers.sleep(20);
  await world.timers.sleep(50);
  watch.close();
  await reader;
  t.strictSame(
    watchedValues,
    Array.from({ length: writeCount }, (_, index) => String(index)),
  );
  t.strictSame(
    revisions,
    [...revisions].sort((a, b) => a - b),
  );
  t.equal(new Set(revisions).size, revisions.length);
  t.comment(`${writeCount} writes, the slowest took ${Math.round(slowestMs)} ms`);
});

t.test('a server is refused if its certificate has another name', async (subtest) => {
  const misnamedServer = await startEtcd({
    tls: await issueTlsFiles(`${t.testdirName}/pki`, 'misnamed', ['elsewhere']),
  });
  subtest.teardown(() => misnamedServer.stop());
  const client = connect({ endpoints: misnamedServer.endpoints, tls: await issueClientTls() });
  await subtest.rejects(client.range({ key: toBytes('k') }, { deadlineMs: 2_000 }), {
    message: /altnames|cert's list/,
  });
});

/** Runs `body` while the member that the store currently uses hangs. */
async function withPausedMember(body: (name: string) => Promise<void>): Promise<void> {
  const { name } = await store.status();
  const member = etcd.members.find((_, index) => name === `m${index}`);
  if (member === undefined) throw new Error(`who is ${name}?`);
  member.pause();
  try {
    await body(name);
  } finally {
    member.resume();
  }
}

/**
 * Makes sure that the client is connected to a follower. If the test paused the leader, writes through the
 * other members would also be lost until a new leader is elected.
 */
async function ensureConnectedToFollower(): Promise<void> {
  for (;;) {
    const { leader, header } = await store.status();
    if (leader !== header.memberId) return;
    // Longer than an election timeout.
    await withPausedMember(() => world.timers.sleep(1_500));
    // This write completes only when a new leader has been elected.
    await put('/follows', 'x');
  }
}

t.test('a client fails over from a member that hangs, and its watches continue elsewhere', async (t) => {
  const watch = store.watch({ key: toBytes('/h/'), rangeEnd: prefixEnd(toBytes('/h/')) });
  const responses = watch[Symbol.asyncIterator]();
  await responses.next();
  const nextKeys = async () => {
    const { value } = await responses.next();
    const response: WatchResponse | undefined = value;
    return response?.events.map(({ kv }) => toText(kv.key));
  };
  await withPausedMember(async (name) => {
    // An earlier test in this file wrote /f/0.
    t.equal((await store.range({ key: toBytes('/f/0') })).count, 1);
    t.not((await store.status()).name, name);
    await put('/h/1', 'x');
    t.strictSame(await nextKeys(), ['/h/1']);
  });
  // The client also moves on if only writes get no response: a later write goes to another member.
  await ensureConnectedToFollower();
  await withPausedMember(async () => {
    const operation = { type: 'put', key: toBytes('/h/2'), value: toBytes('x') } as const;
    const write = () => store.txn({ compare: [], success: [operation], failure: [] }, { deadlineMs: 3_000 });
    await t.rejects(write(), { code: 'timeout', mayHaveExecuted: true });
    await write();
    // The write that got no response may have been executed too, so there is one event or two.
    t.strictSame(new Set(await nextKeys()), new Set(['/h/2']));
  });
  watch.close();
});

t.test('a write without a response may or may not have been executed', async (t) => {
  for (const member of etcd.members) member.pause();
  try {
    const operation = { type: 'put', key: toBytes('/u'), value: toBytes('v') } as const;
    const write = store.txn({ compare: [], success: [operation], failure: [] }, { deadlineMs: 300 });
    await t.rejects(write, { code: 'timeout', mayHaveExecuted: true });
  } finally {
    for (const member of etcd.members) member.resume();
  }
  t.ok((await store.range({ key: toBytes('/u') })).count <= 1);
});
