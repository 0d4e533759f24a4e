import { StoreError } from '@kubelab/store';
import fc from 'fast-check';
import t from 'tap';
import { crc32c } from '../../src/mvcc/crc32c.js';
import type { MvccStore } from '../../src/mvcc/mvcc-store.js';
import { backendKinds, bytes, deleteOperation, put, txnRequest } from './mvcc-stores.js';

t.test('CRC-32C matches the RFC 3720 test vectors, and can be computed incrementally', async (t) => {
  t.equal(crc32c(new Uint8Array(32)), 0x8a9136aa);
  t.equal(crc32c(new Uint8Array(32).fill(0xff)), 0x62a8ab43);
  t.equal(crc32c(Uint8Array.from({ length: 32 }, (_, index) => index)), 0x46dd794e);
  t.equal(crc32c(bytes('123456789')), 0xe3069283);
  t.equal(crc32c(bytes('6789'), crc32c(bytes('12345'))), 0xe3069283);
});

/** Returns the hash at `revision` (0 means the current revision), or the error code. */
async function hashKv(store: MvccStore, revision: number): Promise<number | string> {
  const result = await store.hashKv(revision);
  return result instanceof StoreError ? result.code : result.hash;
}

// The expected hashes come from Debian's etcd 3.4.23 (etcdctl endpoint hashkv) after the same requests.
for (const kind of backendKinds)
  t.test(`${kind.name}: hashKv matches etcd, also after compaction and when empty`, async (t) => {
    const { store, dispose } = kind.open();
    for (let index = 0; index < 200; index += 1)
      store.txn(
        txnRequest(put(`key-${index % 40}`, 'v'.repeat(index), index % 3 === 0 ? 7n : 0n)),
        undefined,
      );
    store.commit(1);
    t.strictSame([await hashKv(store, 0), await hashKv(store, 1)], [2240409651, 1084519789]);
    store.txn(txnRequest(deleteOperation('key-1', 'key-3'), put('key-0', '')), undefined);
    t.equal(await hashKv(store, 0), 1877310824);
    store.compact(150);
    t.equal(await hashKv(store, 0), 2740790480, 'the hash does not depend on the physical compaction');
    store.commit(2);
    await store.waitForCompaction();
    t.equal(await hashKv(store, 0), 2740790480, 'the hash is the same after the physical compaction');
    t.equal(await hashKv(store, 151), 4035259047);
    store.txn(txnRequest(deleteOperation('\0', '\xff')), undefined);
    t.strictSame([await hashKv(store, 0), await hashKv(store, 151)], [2138478839, 4035259047]);
    store.compact(202);
    store.txn(txnRequest(put('a', 'b')), undefined);
    t.equal(await hashKv(store, 0), 3131720560);
    t.strictSame([await hashKv(store, 201), await hashKv(store, 300)], ['compacted', 'futureRevision']);
    await dispose();
  });

t.test('hash() covers the metadata, too', async (t) => {
  // Both stores use the first backend, which is in memory.
  const [firstFixture, secondFixture] = [backendKinds, backendKinds].map(([kind]) => kind?.open());
  if (firstFixture === undefined || secondFixture === undefined) throw new Error('there is no backend');
  t.strictSame(firstFixture.store.hashSync(), secondFixture.store.hashSync());
  firstFixture.store.meta.put('lease/1', bytes('x'));
  t.not(firstFixture.store.hashSync().hash, secondFixture.store.hashSync().hash);
  secondFixture.store.meta.put('lease/1', bytes('x'));
  t.strictSame(await firstFixture.store.hash(), secondFixture.store.hashSync());
  await Promise.all([firstFixture.dispose(), secondFixture.dispose()]);
});

t.test('CRC-32C of a buffer equals the byte-by-byte result, at any offset and length', async (t) => {
  const samples = fc.sample(fc.uint8Array({ maxLength: 100, size: 'max' }), { seed: 1, numRuns: 100 });
  const views = samples.map((sample, index) => sample.subarray(index % 8));
  t.strictSame(
    views.map((view) => crc32c(view)),
    views.map((view) => view.reduce((crc, byte) => crc32c(Uint8Array.of(byte), crc), 0)),
  );
});
