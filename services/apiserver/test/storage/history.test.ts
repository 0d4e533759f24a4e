// Tests periodic compaction of the store's revision history, and its effect on the watch caches.

import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { Compactor, readCompactionInterval } from '../../src/objects/compactor.js';
import { admin, eventually, startReadyServer } from '../harness.js';
import { openMemoryStore } from '../test-store.js';

const configMapsPath = '/api/v1/namespaces/default/configmaps';
const secretsPath = '/api/v1/namespaces/default/secrets';
const mebibyte = 2 ** 20;

t.test('compaction frees the cached events of large objects, but not of rarely written kinds', async (t) => {
  const server = await startReadyServer(undefined, undefined, undefined, { compactionIntervalMs: 200 });
  t.teardown(() => server.stop());
  const { call, world, apiserver } = server;
  await call('GET', secretsPath); // Loads the cache, so that it keeps all events of this test.
  const startRevision = String((await call('GET', configMapsPath)).at('metadata.resourceVersion'));
  await call('POST', secretsPath, { body: { metadata: { name: 'quiet' } } });
  const body = { metadata: { name: 'large' }, data: { text: 'x'.repeat(mebibyte / 2) } };
  for (let round = 0; round < 3; round += 1) {
    t.equal((await call('POST', configMapsPath, { body })).code, 201);
    t.equal((await call('DELETE', `${configMapsPath}/large`)).code, 200);
  }
  /** Returns the first message of a watch that starts at the beginning of the test. */
  const firstWatchEvent = async (path: string) => {
    const abortController = new AbortController();
    const query = { watch: 'true', resourceVersion: startRevision };
    const transport = createInProcessTransport(world, apiserver.handler, admin);
    const stream = await transport.stream({ method: 'GET', path, query, signal: abortController.signal });
    for await (const { bytes } of stream) {
      abortController.abort();
      return Buffer.from(bytes).toString();
    }
    return '';
  };
  t.match(await firstWatchEvent(configMapsPath), /"type":"ADDED"/, 'the cache still has the first event');
  await eventually('old events are dropped', async () =>
    (await firstWatchEvent(configMapsPath)).includes('"code":410'),
  );
  t.match(
    await firstWatchEvent(secretsPath),
    /"type":"ADDED".*"name":"quiet"/,
    'a quiet kind keeps its events',
  );
  t.equal((await call('GET', secretsPath)).at('items.0.metadata.name'), 'quiet');
});

t.test('history is compacted each interval, and earlier after many writes', async (t) => {
  const store = openMemoryStore(createRealWorld({ host: 'test' }));
  t.teardown(() => store.close());
  const writeKey = () =>
    store.txn({
      compare: [],
      success: [{ type: 'put', key: Buffer.from('/a'), value: Buffer.from('1') }],
      failure: [],
    });
  const compactedRevisions: number[] = [];
  let nowMs = 0;
  const storage = {
    store,
    writtenBytes: 0,
    forgetHistory: (revision: number) => compactedRevisions.push(revision),
  };
  const clock = { monotonicMs: () => nowMs, nowMs: () => nowMs };
  // The compaction interval is five minutes, and the compactor checks once a minute.
  const compactor = new Compactor({ clock }, storage, 300_000);
  const advanceMinutes = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute += 1) {
      nowMs += compactor.checkEveryMs;
      await compactor.compactIfDue();
    }
  };
  await writeKey();
  await advanceMinutes(9);
  t.strictSame(compactedRevisions, [], 'the first interval only records the revision');
  await advanceMinutes(1);
  t.equal(compactedRevisions.length, 1, 'the second interval compacts to that revision');
  storage.writtenBytes += 100 * mebibyte;
  await advanceMinutes(2);
  t.equal(compactedRevisions.length, 3, 'after 100 MiB of writes, both of the next checks compact');
  await advanceMinutes(4);
  t.equal(compactedRevisions.length, 3, 'after the burst, the normal interval applies');
  const revision = compactedRevisions.at(-1) ?? 0;
  await t.rejects(store.range({ key: Buffer.from('/a'), revision: revision - 1 }), { code: 'compacted' });
  await t.resolves(store.range({ key: Buffer.from('/a'), revision }));
});

t.test('--etcd-compaction-interval accepts the same values as in kube-apiserver', async (t) => {
  t.equal(readCompactionInterval('5m0s'), 300_000);
  t.equal(readCompactionInterval('0'), 0);
  t.throws(() => readCompactionInterval('5'), { message: /--etcd-compaction-interval must be a duration/ });
  t.throws(() => readCompactionInterval('-5m'), { message: /must be a duration/ });
});
