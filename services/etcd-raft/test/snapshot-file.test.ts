import { crc32 } from 'node:zlib';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { SnapshotStore } from '../src/wal/snapshot-file.js';

const configuration = { voters: ['a'], votersOutgoing: [], learners: [] };
const text = (chunk: Uint8Array) => Buffer.from(chunk).toString();

t.test(
  'the newest snapshot is loaded, with a fallback to the previous snapshot if it is damaged',
  async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const world = simulation.world('a');
    const openStore = () =>
      new SnapshotStore(world.disk, '/snapshots', silentTelemetry(world, 'test', 'a').log);
    const chunksPerAttempt: string[][] = [];
    const recordChunks = async (chunks: AsyncIterable<Uint8Array>) => {
      const receivedChunks: string[] = [];
      chunksPerAttempt.push(receivedChunks);
      for await (const chunk of chunks) receivedChunks.push(text(chunk));
    };
    const runScenario = async () => {
      const writer = openStore();
      t.equal(writer.latest, undefined);
      for (const index of [10, 20]) {
        const chunks = ['one', 'two'].map((chunk) => Buffer.from(`${chunk} of ${index}`));
        await writer.write({ index, term: 1, configuration }, chunks);
      }
      t.equal(writer.latest?.metadata.index, 20);
      const loadedFile = await openStore().load(recordChunks);
      t.match(loadedFile, {
        metadata: { index: 20, term: 1, configuration },
        checksum: writer.latest?.checksum,
      });
      t.strictSame(chunksPerAttempt, [['one of 20', 'two of 20']]);

      const path = loadedFile?.path ?? '';
      const file = await world.disk.open(path);
      const bytes = Buffer.from(await world.disk.readFile(path));
      await file.write(bytes.indexOf('two'), [Buffer.from('owt')]);
      chunksPerAttempt.length = 0;
      const restartedStore = openStore();
      t.equal((await restartedStore.load(recordChunks))?.metadata.index, 10);
      t.strictSame(chunksPerAttempt, [['one of 20'], ['one of 10', 'two of 10']]);
      t.equal(restartedStore.latest?.metadata.index, 10);
      t.equal((await restartedStore.findNewestIntact())?.metadata.index, 10);
    };
    let isDone = false;
    const completion = runScenario().finally(() => {
      isDone = true;
    });
    await simulation.run({ untilMs: 60_000, until: () => isDone });
    await completion;
  },
);

t.test('a snapshot in a newer format causes an error instead of being skipped as damaged', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('a');
  const store = new SnapshotStore(world.disk, '/snapshots', silentTelemetry(world, 'test', 'a').log);
  const runScenario = async () => {
    for (const index of [10, 20])
      await store.write({ index, term: 1, configuration }, [Buffer.from('state')]);
    const path = store.latest?.path ?? '';
    const bytes = Buffer.from(await world.disk.readFile(path));
    // The first frame holds the metadata, after four bytes of length and four bytes of CRC.
    const metadataBytes = bytes.subarray(8, 8 + bytes.readUInt32LE(0));
    // The version follows the magic number, which takes five bytes.
    t.equal(metadataBytes[5], 2);
    metadataBytes[5] = 3;
    bytes.writeUInt32LE(crc32(metadataBytes), 4);
    await world.disk.writeFileAtomic(path, bytes);
    // File names are hexadecimal, so the name of snapshot 20 ends in 14.snap.
    await t.rejects(store.findNewestIntact(), {
      name: 'NewerFormatError',
      message: /14\.snap was written by a newer version/,
    });
  };
  let isDone = false;
  const completion = runScenario().finally(() => {
    isDone = true;
  });
  await simulation.run({ untilMs: 60_000, until: () => isDone });
  await completion;
});
