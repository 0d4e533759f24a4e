// Tests `SegmentLog`, the history service's append-only log on disk. A cursor records the last entry stored
// from one source.

import { faultyWorld } from '@kubelab/component';
import { createSimulation, DiskError } from '@kubelab/world';
import t from 'tap';
import { SegmentLog } from '../src/storage/segment-log.js';
import { createRunner } from './simulated-history.js';

const hourMs = 3_600_000;
const limits = { bytesMax: 80_000, ageMaxMs: 24 * hourMs };

/**
 * `open` opens a log on a simulated disk. Each appended block has 900 bytes, and holds one number that is
 * also its cursor.
 */
function setUp(seed = 1) {
  const simulation = createSimulation({ seed });
  const run = createRunner(simulation);
  const open = async () => {
    const { world, faults } = faultyWorld(simulation.world('history-0'));
    const log = await run(SegmentLog.open(world, '/log', limits));
    const append = (last: number) => {
      const timeMs = world.clock.nowMs();
      const head = { fromMs: timeMs, toMs: timeMs, cursor: { source: 'a', run: 1, last } };
      return run(log.append(head, Buffer.from(String(last).padEnd(900))));
    };
    const read = async (options = {}) => {
      const numbers: number[] = [];
      for await (const { body } of log.blocks(options)) numbers.push(Number(body.toString()));
      return numbers;
    };
    return { world, faults, log, append, readNumbers: (options = {}) => run(read(options)) };
  };
  return { simulation, run, open };
}

const range = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

await t.test('the oldest blocks are removed when the log is full, and the cursor is kept', async (t) => {
  const { open, run } = setUp();
  const { log, append, readNumbers } = await open();
  for (const number of range(1, 300)) await append(number);
  const retainedNumbers = await readNumbers();
  t.strictSame(retainedNumbers, range(retainedNumbers[0] ?? 0, 300));
  t.ok(log.status().bytes <= limits.bytesMax && log.status().bytes > 0.8 * limits.bytesMax);
  t.strictSame(await readNumbers({ newestFirst: true }), retainedNumbers.toReversed());
  await run(log.close());
  const reopenedLog = await open();
  t.strictSame(await reopenedLog.readNumbers(), retainedNumbers);
  t.equal(reopenedLog.log.cursor('a')?.last, 300);
});

await t.test('blocks are found by their time, and removed when they are too old', async (t) => {
  const { simulation, open, run } = setUp();
  const { world, log, append, readNumbers } = await open();
  for (const hour of range(1, 30)) {
    await append(hour);
    await run(world.timers.sleep(hourMs + 1_000));
    await run(log.runMaintenance());
  }
  t.strictSame(await readNumbers(), range(8, 30));
  const timeOfHour = (hour: number) => simulation.startMs + (hour - 1) * hourMs;
  t.strictSame(await readNumbers({ sinceMs: timeOfHour(10), untilMs: timeOfHour(13) }), [10, 11, 12]);
});

await t.test('after a power cut the blocks are intact, and the cursor is at the last block', async (t) => {
  for (const seed of range(1, 30)) {
    const { simulation, open } = setUp(seed);
    const logBeforeCrash = await open();
    for (const number of range(1, 10 + seed)) await logBeforeCrash.append(number);
    simulation.crash('history-0');
    const { log, append, readNumbers } = await open();
    const last = log.cursor('a')?.last ?? 0;
    for (const number of range(last + 1, 50)) await append(number);
    t.strictSame(await readNumbers(), range(1, 50), `seed ${seed}: the source repeats from ${last + 1}`);
  }
});

await t.test('an append to a full disk fails without losing blocks or moving the cursor', async (t) => {
  const { faults, log, append, readNumbers } = await setUp().open();
  for (const number of range(1, 25)) {
    faults.disk = { full: true };
    await t.rejects(append(number), DiskError);
    t.equal(log.cursor('a')?.last ?? 0, number - 1);
    faults.disk = undefined;
    await append(number);
  }
  t.strictSame(await readNumbers(), range(1, 25));
});

await t.test('cursors are retained for the 10,000 most recently active sources', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('history-0');
  const fill = async () => {
    const log = await SegmentLog.open(world, '/log', limits);
    const timeMs = world.clock.nowMs();
    for (let index = 0; index <= 10_000; index += 1) {
      const cursor = { source: `${index}`, run: 1, last: 1 };
      await log.append({ fromMs: timeMs, toMs: timeMs, cursor }, Buffer.from('x'));
    }
    return log;
  };
  const log = await createRunner(simulation)(fill());
  t.equal(log.cursor('0'), undefined);
  t.equal(log.cursor('1')?.last, 1);
});
