import { spawn } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { bytes, nextTurn, openLmdb, put, text, txnRequest } from './mvcc-stores.js';

const writerScript = fileURLToPath(new URL('mvcc-crash-writer-main.js', import.meta.url));

/**
 * A child process commits continuously until the test kills it. Each commit sets the key "n" to the commit's
 * index, and adds that index to the key "sum". The state therefore shows how many commits were applied, and
 * whether any was applied twice or in part.
 */
t.test('after a crash, an LMDB store contains no partial or duplicated commits', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-crash-'));
  let previousIndex = 0;
  for (let round = 0; round < 6; round += 1) {
    const child = spawn(process.execPath, [writerScript, directory], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let reportedIndex = 0;
    child.stdout.on('data', (data: Buffer) => {
      reportedIndex = Number(data.toString().trim().split('\n').at(-1));
      // Kill the process shortly after it reported progress, at a different moment each time.
      if (reportedIndex >= previousIndex + 20) setTimeout(() => child.kill('SIGKILL'), round * 3);
    });
    await new Promise((resolve) => child.once('close', resolve));
    const { store, dispose } = openLmdb(directory, () => undefined);
    const appliedIndex = store.appliedIndex;
    t.ok(appliedIndex >= reportedIndex, `${appliedIndex} of at least ${reportedIndex} commits`);
    t.ok(appliedIndex > previousIndex);
    t.equal(store.durableIndex, appliedIndex);
    const readNumber = (key: string): number => {
      const result = store.range({ key: bytes(key) });
      return 'kvs' in result ? Number(text(result.kvs[0]?.value ?? bytes(''))) : Number.NaN;
    };
    t.equal(readNumber('n'), appliedIndex);
    t.equal(readNumber('sum'), (appliedIndex * (appliedIndex + 1)) / 2);
    t.equal(
      Number(text(store.meta.get('n') ?? bytes(''))),
      appliedIndex,
      'the metadata is from the same commit',
    );
    // A store starts at revision 1, and each commit contains two transactions.
    t.equal(store.revision, 1 + 2 * appliedIndex);
    await store.waitForCompaction();
    previousIndex = appliedIndex;
    await dispose();
  }
  rmSync(directory, { recursive: true });
});

t.test('a compaction removes nothing from an earlier transaction that is not written yet', async (t) => {
  const directory = t.testdir({ live: {}, crashed: {} });
  const live = openLmdb(join(directory, 'live'), () => undefined, 600_000);
  // Each large commit is a transaction that is written at once. The last, small one waits for the interval.
  for (let index = 1; index <= 8; index += 1) {
    live.store.txn(txnRequest(put('n', `${index}`), put('large', 'v'.repeat(2 ** 20))), undefined);
    live.store.commit(index);
  }
  live.store.txn(txnRequest(put('n', '9')), undefined);
  live.store.compact(live.store.revision);
  live.store.commit(9);
  while (live.store.durableIndex < 8) await nextTurn();
  cpSync(join(directory, 'live/state.mdb'), join(directory, 'crashed/state.mdb'));
  await live.dispose();
  const { store, dispose } = openLmdb(join(directory, 'crashed'), () => undefined);
  const result = store.range({ key: bytes('n') });
  t.strictSame(
    [store.appliedIndex, 'kvs' in result && result.kvs.map(({ value }) => text(value))],
    [8, ['8']],
  );
  await dispose();
});

t.test('after a crash during a restore into LMDB, the store is empty', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-crash-'));
  const child = spawn(process.execPath, [writerScript, directory, 'restore'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await new Promise((resolve) => child.once('close', resolve));
  const { store, dispose } = openLmdb(directory, () => undefined);
  t.strictSame([store.revision, store.durableIndex, store.counts.versions], [1, 0, 0]);
  t.equal(store.meta.get('n'), undefined);
  await dispose();
  rmSync(directory, { recursive: true });
});
