import t from 'tap';
import { createIdleCollector } from '../src/idle-gc.adapter.js';

const mebibyte = 2 ** 20;

/**
 * A fake process for `createIdleCollector`, in which a garbage collection frees all garbage. `live` is the
 * memory that it still needs.
 */
function fakeProcess() {
  const usage = { live: 20 * mebibyte, garbage: 10 * mebibyte, buffers: 0, cpuMs: 0, collections: 0 };
  const check = createIdleCollector(
    async () => {
      usage.collections += 1;
      usage.garbage = 0;
      usage.buffers = 0;
    },
    () => ({
      bytes: usage.live + usage.garbage + usage.buffers,
      bufferBytes: usage.buffers,
      cpuMs: usage.cpuMs,
    }),
  );
  /**
   * Runs `count` checks, each of which stands for 15 s, and returns how many garbage collections they
   * triggered. `work` is the CPU time and garbage added before each check.
   */
  const runChecks = async (count: number, work = { cpuMs: 0, garbage: 0 }) => {
    const collectionsBefore = usage.collections;
    for (let index = 0; index < count; index += 1) {
      usage.cpuMs += work.cpuMs;
      usage.garbage += work.garbage;
      await check();
    }
    return usage.collections - collectionsBefore;
  };
  return { usage, runChecks };
}

t.test('garbage is collected after a burst', async (t) => {
  const { usage, runChecks } = fakeProcess();
  t.equal(await runChecks(1), 0, 'no collection during the start');
  t.equal(await runChecks(1), 1, 'the garbage from startup is collected');
  t.equal(await runChecks(5), 0, 'no further collection without new garbage');
  usage.garbage += mebibyte;
  t.equal(await runChecks(10), 0, '1 MiB of growth triggers no collection');
  t.equal(
    await runChecks(10, { cpuMs: 10_000, garbage: 10 * mebibyte }),
    0,
    'no collection while the process is busy',
  );
  t.equal(await runChecks(1), 1, 'one collection after the burst');
  usage.buffers += 10 * mebibyte;
  t.equal(await runChecks(1), 1, 'large buffer growth triggers a collection at the next check');
});

t.test('the garbage of small, steady work is collected once a minute', async (t) => {
  const { runChecks } = fakeProcess();
  await runChecks(2);
  // Forty checks take ten minutes.
  t.equal(await runChecks(40, { cpuMs: 1_000, garbage: 10 * mebibyte }), 10);
});

t.test('memory that is released without any growth is collected within four minutes', async (t) => {
  const { usage, runChecks } = fakeProcess();
  usage.live += 100 * mebibyte;
  await runChecks(2);
  usage.live -= 100 * mebibyte;
  usage.garbage += 100 * mebibyte;
  t.equal(await runChecks(16), 1);
  t.equal(await runChecks(160), 10);
});
