import { bytes, nextTurn, openLmdb, put, text, txnRequest } from './mvcc-stores.js';

/**
 * The process that mvcc.crash.test.ts kills. It commits continuously to an LMDB store in the given directory,
 * and prints each new durable index.
 */
const [directory = '', mode = 'write'] = process.argv.slice(2);
const { store } = openLmdb(directory, () => undefined);

/**
 * Sets the key `n` to the next index and adds that index to the key `sum`, so that the test can detect
 * partial or duplicated commits.
 */
function commitNext(): void {
  const index = store.appliedIndex + 1;
  const result = store.range({ key: bytes('sum') });
  const sum = 'kvs' in result ? Number(text(result.kvs[0]?.value ?? bytes('0'))) : 0;
  store.txn(txnRequest(put('n', `${index}`)), undefined);
  store.txn(txnRequest(put('sum', `${sum + index}`), put(`key-${index}`, 'v'.repeat(500))), undefined);
  store.meta.put('n', bytes(`${index}`));
  if (index % 50 === 0) store.compact(store.revision - 10);
  store.commit(index);
}

async function writeForever(): Promise<never> {
  let printedIndex = 0;
  for (;;) {
    commitNext();
    await nextTurn();
    if (store.durableIndex === printedIndex) continue;
    printedIndex = store.durableIndex;
    process.stdout.write(`${printedIndex}\n`);
  }
}

/** Starts to restore a snapshot, and kills this process before the last chunk. */
async function crashDuringRestore(): Promise<void> {
  for (let i = 0; i < 10_000; i += 1) commitNext();
  const chunks = [...store.snapshot()];
  async function* chunksThenCrash() {
    yield* chunks.slice(0, -1);
    // The backend gets time to write part of the restored state to disk.
    for (let i = 0; i < 200; i += 1) await nextTurn();
    process.kill(process.pid, 'SIGKILL');
  }
  await store.restore(chunksThenCrash());
}

await (mode === 'restore' ? crashDuringRestore() : writeForever());
