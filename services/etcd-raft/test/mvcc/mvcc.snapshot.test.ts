import fc from 'fast-check';
import t from 'tap';
import type { MvccStore } from '../../src/mvcc/mvcc-store.js';
import { type Step, stepArbitrary } from './mvcc-arbitraries.js';
import { allKeys, backendKinds, bytes, deleteOperation, put, text, txnRequest } from './mvcc-stores.js';

fc.configureGlobal({ seed: 1 });

/**
 * Applies a random action from mvcc-arbitraries.ts if it is a write. `compactBack` compacts that many
 * revisions before the newest.
 */
function applyStep(store: MvccStore, action: Step): void {
  if ('txn' in action) store.txn(action.txn, undefined);
  else if ('deleteKeys' in action) store.deleteKeys(action.deleteKeys.map(bytes), undefined);
  else if ('compactBack' in action && store.revision > action.compactBack)
    store.compact(store.revision - action.compactBack);
}

/** Splits a snapshot into chunks of another size, as a network transfer might. */
function* rechunk(chunks: Iterable<Uint8Array>, chunkBytes: number): Generator<Uint8Array> {
  const snapshotBytes = Buffer.concat([...chunks]);
  for (let index = 0; index < snapshotBytes.byteLength; index += chunkBytes)
    yield snapshotBytes.subarray(index, index + chunkBytes);
}

for (const sourceKind of backendKinds)
  for (const targetKind of backendKinds)
    t.test(
      `${sourceKind.name} to ${targetKind.name}: a snapshot is not affected by writes while it is read`,
      async (t) => {
        const steps = fc.array(stepArbitrary, { maxLength: 40 });
        const property = fc.asyncProperty(
          steps,
          steps,
          fc.integer({ min: 1, max: 500 }),
          async (initialSteps, laterSteps, chunkBytes) => {
            const source = sourceKind.open();
            let target = targetKind.open();
            for (const action of initialSteps) applyStep(source.store, action);
            source.store.meta.put('member/1', bytes('me'));
            source.store.commit(initialSteps.length + 1);
            const hash = source.store.hashSync();
            const snapshot = source.store.snapshot();
            // The restore must remove everything that the target contained.
            for (const action of laterSteps) applyStep(target.store, action);
            target.store.meta.put('member/2', bytes('you'));
            target.store.commit(1000);
            for (const action of laterSteps) applyStep(source.store, action);
            source.store.meta.put('member/1', bytes('other'));
            source.store.commit(initialSteps.length + 2);
            await target.store.restore(rechunk(snapshot, chunkBytes));
            const restoredStore = target.store;
            if (JSON.stringify(restoredStore.hashSync()) !== JSON.stringify(hash))
              throw new Error('another state');
            if (restoredStore.appliedIndex !== initialSteps.length + 1)
              throw new Error('another applied index');
            if (targetKind.isDurable) {
              target = await target.reopen();
              if (JSON.stringify(target.store.hashSync()) !== JSON.stringify(hash))
                throw new Error('another state after reopening');
            }
            await Promise.all([source.dispose(), target.dispose()]);
          },
        );
        const numRuns = sourceKind.isDurable || targetKind.isDurable ? 12 : 100;
        await t.resolves(fc.assert(property, { numRuns }));
      },
    );

for (const kind of backendKinds)
  t.test(
    `${kind.name}: a snapshot comes in chunks of about 256 KiB; compaction waits for its reader`,
    async (t) => {
      const { store, dispose } = kind.open();
      for (let index = 0; index < 20_000; index += 1)
        store.txn(txnRequest(put(`k${index % 10_000}`, 'v'.repeat(100))), undefined);
      store.commit(1);
      const hash = store.hashSync().hash;
      const snapshot = store.snapshot();
      const chunks = [
        ...(function* () {
          const firstChunk = snapshot.next();
          if (firstChunk.done !== true) yield firstChunk.value;
        })(),
      ];
      store.compact(store.revision);
      store.commit(2);
      for (let turns = 0; turns < 50; turns += 1) await new Promise((resolve) => setImmediate(resolve));
      t.equal(store.counts.versions, 20_000, 'nothing is freed');
      for (const chunk of snapshot) chunks.push(chunk);
      t.ok(chunks.every((chunk) => chunk.byteLength <= 257 * 1024));
      t.ok(chunks.length > 5);
      await store.waitForCompaction();
      t.equal(store.counts.versions, 10_000);
      await store.restore(chunks);
      t.equal(store.hashSync().hash, hash);
      t.equal(store.counts.versions, 20_000);
      store.compact(store.revision - 1);
      const abandonedSnapshot = store.snapshot();
      store.commit(3);
      abandonedSnapshot.return?.();
      await store.waitForCompaction();
      t.equal(store.counts.versions, 10_001, 'an abandoned snapshot does not block compaction');
      await dispose();
    },
  );

for (const kind of backendKinds)
  t.test(
    `${kind.name}: a damaged, truncated or overlong snapshot is refused, and leaves an empty store`,
    async (t) => {
      const source = kind.open();
      for (let index = 0; index < 50; index += 1)
        source.store.txn(txnRequest(put(`k${index}`, `${index}`)), undefined);
      source.store.meta.put('a', bytes('b'));
      source.store.commit(1);
      const snapshotBytes = Buffer.concat([...source.store.snapshot()]);
      await source.dispose();
      const withFlippedBit = (index: number) => {
        const copy = Buffer.from(snapshotBytes);
        copy.writeUInt8(copy.readUInt8(index) ^ 0x10, index);
        return copy;
      };
      const corruptedOffsets = [0, 12, 20, 40, 60, 200, snapshotBytes.byteLength - 3];
      const truncatedLengths = [5, 13, 50, 300, snapshotBytes.byteLength - 1];
      const invalidSnapshots = [
        ...corruptedOffsets.map(withFlippedBit),
        ...truncatedLengths.map((index) => snapshotBytes.subarray(0, index)),
        Buffer.concat([snapshotBytes, snapshotBytes]),
      ];
      for (const invalidSnapshot of invalidSnapshots) {
        let fixture = kind.open();
        fixture.store.txn(txnRequest(put('old', '')), undefined);
        fixture.store.commit(5);
        // Byte 12 is the format version, so flipping a bit there makes the snapshot look newer.
        const errorName =
          invalidSnapshot[12] === snapshotBytes[12] || invalidSnapshot.byteLength < 13
            ? 'SnapshotError'
            : 'NewerFormatError';
        await t.rejects(fixture.store.restore([invalidSnapshot]), { name: errorName });
        t.match(
          fixture.store.range(allKeys),
          { code: 'unavailable' },
          'reads are not served from a partly restored state',
        );
        fixture = await fixture.reopen();
        t.equal(fixture.store.revision, 1);
        t.equal(fixture.store.durableIndex, 0);
        await fixture.dispose();
      }
    },
  );

for (const kind of backendKinds)
  t.test(`${kind.name}: defragmentation releases the space that compaction freed`, async (t) => {
    const { store, dispose } = kind.open();
    for (let index = 0; index < 6000; index += 1)
      store.txn(txnRequest(put(`k${index % 30}`, 'v'.repeat(1000))), undefined);
    store.commit(1);
    store.compact(store.revision);
    store.commit(2);
    await store.defragment();
    t.ok(store.bytes < 1_500_000, `${store.bytes} bytes`);
    t.ok(store.bytesInUse <= store.bytes);
    store.txn(txnRequest(deleteOperation('k1'), put('k2', 'x')), undefined);
    store.commit(3);
    const result = store.range({ key: bytes('k2') });
    t.equal('kvs' in result && text(result.kvs[0]?.value ?? bytes('')), 'x');
    t.match(store.range(allKeys), { count: 29 });
    await dispose();
  });

for (const kind of backendKinds)
  t.test(`${kind.name}: reading a snapshot fails while the state is replaced`, async (t) => {
    const { store, dispose } = kind.open();
    for (let index = 0; index < 50; index += 1) store.txn(txnRequest(put('k', `${index}`)), undefined);
    store.commit(1);
    const chunks = [...store.snapshot()];
    const snapshot = store.snapshot();
    snapshot.next();
    const hashRejection = t.rejects(store.hash(), { code: 'unavailable' });
    store.compact(40);
    store.commit(2);
    const restorePromise = store.restore(chunks);
    const unavailableError = { code: 'unavailable' };
    t.match(store.range(allKeys), unavailableError, 'a half-restored state is not served');
    t.match(store.readTxn(txnRequest({ type: 'range', ...allKeys })), unavailableError);
    t.match(await store.hashKv(0), unavailableError);
    t.throws(() => store.openView(), unavailableError);
    await t.rejects(store.hash(), unavailableError);
    await restorePromise;
    t.throws(() => snapshot.next(), /was replaced/);
    await hashRejection;
    t.strictSame([store.compactRevision, store.counts.versions, store.appliedIndex], [0, 50, 1]);
    store.compact(50);
    store.commit(3);
    await store.waitForCompaction();
    t.equal(store.counts.versions, 2, 'compaction is no longer blocked');
    await dispose();
  });

for (const kind of backendKinds)
  t.test(`${kind.name}: a snapshot that reuses its memory has the same bytes`, async (t) => {
    const { store, dispose } = kind.open();
    for (let index = 0; index < 400; index += 1)
      store.txn(txnRequest(put(`k${index}`, `${index}`.repeat(index === 200 ? 100_000 : 1_000))), undefined);
    store.commit(1);
    const copies: Buffer[] = [];
    const buffers = new Set<ArrayBufferLike>();
    for (const chunk of store.snapshot({ reusesMemory: true })) {
      copies.push(Buffer.from(chunk));
      buffers.add(chunk.buffer);
    }
    const chunks = [...store.snapshot()];
    t.ok(Buffer.concat(copies).equals(Buffer.concat(chunks)));
    t.ok(buffers.size < new Set(chunks.map((chunk) => chunk.buffer)).size);
    await dispose();
  });

for (const kind of backendKinds.filter(({ isDurable }) => isDurable))
  t.test(`${kind.name}: a write between two concurrent defragmentations is kept`, async (t) => {
    const fixture = kind.open();
    const { store } = fixture;
    store.txn(txnRequest(put('before', 'x')), undefined);
    store.commit(1);
    const defragmentations = [store.defragment(), store.defragment()];
    await Promise.race(defragmentations);
    store.txn(txnRequest(put('between', 'y')), undefined);
    store.commit(2);
    await Promise.all(defragmentations);
    const hash = store.hashSync();
    const reopened = await fixture.reopen();
    t.strictSame(reopened.store.hashSync(), hash);
    await reopened.dispose();
  });
