import { PackedBytes } from '@kubelab/component';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { makeEntries, toEncodedBuffers } from '../src/raft/entries.js';
import { RaftLog } from '../src/raft/log.js';
import type { Entry } from '../src/raft/types.js';
import { LogCompressor } from '../src/server/replication/log-compressor.js';
import { bytes, EtcdCluster, put, text } from './server/etcd-cluster.js';

const logBase = { index: 0, term: 0 };
/** Creates Raft log entries of 1 KiB each. A compressed block normally holds 128 to 512 such entries. */
const makeKibEntries = (firstIndex: number, count: number) =>
  makeEntries(firstIndex, 1, new Array<Uint8Array>(count).fill(Buffer.alloc(1024, 'entry')));

function createLogFixture(recoveredEntries: readonly Entry[]) {
  const log = new RaftLog(logBase, recoveredEntries, recoveredEntries.length, recoveredEntries.length);
  let nowMs = 0;
  const compressor = new LogCompressor({ monotonicMs: () => nowMs }, log);
  /**
   * Appends and applies `entryCount` entries, runs the compressor once, and returns the index of the last
   * compressed entry.
   */
  const appendAndCompress = (entryCount: number) => {
    log.append(makeKibEntries(log.lastIndex + 1, entryCount));
    log.commit = log.lastIndex;
    log.applied = log.lastIndex;
    // The compressor runs at most every 250 ms.
    nowMs += 250;
    compressor.maybeCompress();
    return log.compressedIndex;
  };
  return { log, appendAndCompress };
}

t.test('recovered entries are compressed block by block, until none refers to the WAL segment', async (t) => {
  const recoveredEntries = makeKibEntries(1, 1_030);
  const { log, appendAndCompress } = createLogFixture(recoveredEntries);
  t.strictSame([0, 0, 0, 0].map(appendAndCompress), [512, 1_024, 1_030, 1_030]);
  const entries = log.entriesBetween(1, log.lastIndex);
  t.notOk(entries.some(({ data }) => data.buffer === recoveredEntries[0]?.data.buffer));
  t.ok(Buffer.concat(toEncodedBuffers(entries)).equals(Buffer.concat(toEncodedBuffers(recoveredEntries))));
});

t.test('new entries are compressed once they fill a block, but not under load', async (t) => {
  const { appendAndCompress } = createLogFixture([]);
  // Each run considers only the entries that were already applied at the previous run.
  t.strictSame([100, 0, 100, 10].map(appendAndCompress), [0, 0, 0, 200]);
  // More than 256 new entries between two runs count as load.
  t.strictSame([300, 300, 0].map(appendAndCompress), [200, 200, 712]);
});

t.test('a compressed log returns the same results as an uncompressed log', async (t) => {
  const { random } = createSimulation({ seed: 1 }).world('a');
  const [plainLog, compressedLog] = [new RaftLog(logBase, [], 0), new RaftLog(logBase, [], 0)] as const;
  const randomBetween = (low: number, high: number) => low + random.int(high - low + 1);
  let compressedSteps = 0;
  for (let term = 1; term <= 200; term += 1) {
    const data = Array.from({ length: 4 }, () => new Uint8Array(random.int(20)).fill(random.int(256)));
    const firstIndex = randomBetween(plainLog.commit, plainLog.lastIndex) + 1;
    // A header length of 0 marks an entry as not yet encoded.
    const entries = makeEntries(firstIndex, term, data).map((entry) =>
      random.int(4) === 0 ? { ...entry, headBytes: 0 } : entry,
    );
    const appliedIndex = randomBetween(plainLog.applied, firstIndex + 3);
    const compactIndex = randomBetween(plainLog.snapshot.index, appliedIndex);
    for (const log of [plainLog, compressedLog]) {
      log.merge(entries);
      log.commit = appliedIndex;
      log.applied = appliedIndex;
      if (term % 5 === 0) log.compact(compactIndex);
      if (term % 50 === 0) log.reset({ index: appliedIndex + 2, term });
    }
    const bytesMax = random.int(100);
    const bounds = { through: plainLog.lastIndex, bytesMin: 10, bytesMax };
    compressedLog.compress(bounds, (parts) => new PackedBytes(Buffer.concat(parts)));
    if (compressedLog.compressedIndex >= compressedLog.firstIndex) compressedSteps += 1;
    const resultsOf = (log: RaftLog) => {
      const encodedEntries = Buffer.concat(
        toEncodedBuffers(log.slice(log.firstIndex, { bytesMax, entriesMax: 8 })),
      );
      return JSON.stringify([
        log,
        log.bytes,
        log.bytesSinceCompaction,
        log.compactionIndexFor(bytesMax),
        encodedEntries,
      ]);
    };
    t.equal(resultsOf(compressedLog), resultsOf(plainLog));
  }
  t.ok(compressedSteps > 100);
});

t.test('a follower catches up from compressed entries', async (t) => {
  const cluster = new EtcdCluster(1);
  const memberNames = ['a', 'b', 'c'];
  const unpackCalls = t.capture(PackedBytes.prototype, 'unpack', PackedBytes.prototype.unpack);
  const value = 'value'.repeat(30_000);
  await cluster.run(async () => {
    await cluster.startAll(memberNames);
    const follower = memberNames.find((name) => name !== cluster.leaderName()) ?? '';
    cluster.crash(follower);
    await cluster.connectClient('client').txn({ compare: [], success: [put('key', value)], failure: [] });
    await cluster.wait(1_000);
    await cluster.start(follower, memberNames);
    for (const name of memberNames) if (name !== follower) cluster.members.delete(name);
    // This client only knows the follower.
    const { kvs } = await cluster.connectClient('reader').range({ key: bytes('key') });
    t.ok(text(kvs[0]?.value) === value);
    t.ok(unpackCalls().length > 0, 'the leader has compressed the entry');
  });
});
