import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import type { StateMachine } from '../../src/contract.js';
import { type RecoveredState, recover } from '../../src/server/replication/recovery.js';
import { SnapshotStore } from '../../src/wal/snapshot-file.js';
import { Wal } from '../../src/wal/wal.js';

const configuration = { voters: ['a', 'b', 'c'], votersOutgoing: [], learners: [] };
const stateMachine: StateMachine = {
  apply: () => undefined,
  applyConfiguration: () => undefined,
  finishBatch: () => undefined,
  snapshot: () => [Buffer.from('state')],
  restore: async (chunks) => {
    for await (const _chunk of chunks);
  },
  durable: undefined,
};

/**
 * Simulates a follower with entries 2 to 6 of term 1 that saves a snapshot, but crashes before recording the
 * snapshot in its WAL. Restarts the follower twice, and returns the state recovered each time.
 */
async function recoverTwiceAfter(snapshot: { index: number; term: number }): Promise<RecoveredState[]> {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('a');
  const { log } = silentTelemetry(world, 'test', 'a');
  const snapshots = new SnapshotStore(world.disk, '/snapshots', log);
  const results: RecoveredState[] = [];
  const crashAndRecover = async () => {
    const { wal } = await Wal.open(world.disk, '/wal', log);
    const entry = { term: 1, type: 'normal', data: Buffer.from('x'), headBytes: 0 } as const;
    await wal.append({
      hardState: { term: 2, votedFor: undefined, commit: 2 },
      snapshot: { index: 1, term: 0, configuration },
      entries: [2, 3, 4, 5, 6].map((index) => ({ ...entry, index })),
    });
    await wal.close();
    await snapshots.write({ ...snapshot, configuration }, stateMachine.snapshot());
    while (results.length < 2) {
      const openedWal = await Wal.open(world.disk, '/wal', log);
      results.push(
        await recover({ ...openedWal, directory: '/', snapshots, stateMachine, bootstrap: undefined, log }),
      );
      await openedWal.wal.close();
    }
  };
  let isDone = false;
  const completion = crashAndRecover().finally(() => {
    isDone = true;
  });
  await simulation.run({ untilMs: 60_000, until: () => isDone });
  await completion;
  return results;
}

/**
 * Each row has a title, the snapshot's last entry, and the expected bounds of the recovered log. In an empty
 * log, `firstIndex` is one above `lastIndex`.
 */
const cases = [
  ['a log that agrees with the snapshot is kept', { index: 5, term: 1 }, { firstIndex: 3, lastIndex: 6 }],
  ['a log that ends before the snapshot is dropped', { index: 8, term: 2 }, { firstIndex: 9, lastIndex: 8 }],
  [
    'a log that conflicts with the snapshot is dropped',
    { index: 5, term: 2 },
    { firstIndex: 6, lastIndex: 5 },
  ],
] as const;

for (const [title, snapshot, expected] of cases)
  t.test(title, async (t) => {
    for (const { log } of await recoverTwiceAfter(snapshot)) {
      t.strictSame({ firstIndex: log.firstIndex, lastIndex: log.lastIndex }, expected);
      t.equal(log.termAt(snapshot.index), snapshot.term);
    }
  });
