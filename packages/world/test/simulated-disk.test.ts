import t from 'tap';
import { createSimulation, type Disk, type Simulation } from '../src/index.js';

const toBytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const seeds = Array.from({ length: 40 }, (_, seed) => seed);

/** Runs `body` with the disk of host "a", and advances virtual time until `body` finishes. */
async function runWithDisk<T>(simulation: Simulation, body: (disk: Disk) => Promise<T>): Promise<T> {
  let isSettled = false;
  const completion = body(simulation.world('a').disk).finally(() => {
    isSettled = true;
  });
  completion.catch(() => undefined);
  if (!(await simulation.run({ untilMs: simulation.nowMs + 60_000, until: () => isSettled })))
    throw new Error('not done after a virtual minute');
  return completion;
}

/** For each seed: runs `prepare`, cuts the power, and returns what `inspect` finds. */
async function collectCrashOutcomes<T>(
  prepare: (disk: Disk) => Promise<unknown>,
  inspect: (disk: Disk) => Promise<T>,
) {
  const outcomes: T[] = [];
  for (const seed of seeds) {
    const simulation = createSimulation({ seed });
    await runWithDisk(simulation, prepare);
    simulation.crash('a');
    outcomes.push(await runWithDisk(simulation, inspect));
  }
  return outcomes;
}

const readTestFile = async (disk: Disk) => new TextDecoder().decode(await disk.readFile('d/file'));

async function createSyncedFile(disk: Disk, content: string) {
  const file = await disk.open('d/file', { create: true });
  await file.write(0, [toBytes(content)]);
  await file.sync();
  await disk.syncDirectory('d');
  return file;
}

t.test('synced data survive a power cut', async (t) => {
  const outcomes = await collectCrashOutcomes((disk) => createSyncedFile(disk, 'safe'), readTestFile);
  t.strictSame(new Set(outcomes), new Set(['safe']));
});

t.test('a power cut may keep, lose or tear unsynced writes, but never changes synced data', async (t) => {
  const unsyncedText = `${'x'.repeat(512)}${'y'.repeat(512)}`;
  const syncedText = 'h'.repeat(512);
  const outcomes = await collectCrashOutcomes(async (disk) => {
    const file = await createSyncedFile(disk, syncedText);
    await file.write(512, [toBytes(unsyncedText)]);
  }, readTestFile);
  for (const content of outcomes) t.ok(content.startsWith(syncedText));
  t.ok(outcomes.includes(syncedText), 'lost');
  t.ok(outcomes.includes(syncedText + unsyncedText), 'kept');
  t.ok(
    outcomes.some((content) => content !== syncedText && content !== syncedText + unsyncedText),
    'torn',
  );
});

t.test('a file name that was not synced may be lost', async (t) => {
  const outcomes = await collectCrashOutcomes(
    async (disk) => (await disk.open('d/file', { create: true })).sync(),
    (disk) => disk.exists('d/file'),
  );
  t.strictSame(new Set(outcomes), new Set([true, false]));
});

t.test('after a crash during a rename, the file has exactly one of the names', async (t) => {
  const outcomes = await collectCrashOutcomes(
    async (disk) => {
      await createSyncedFile(disk, 'content');
      await disk.rename('d/file', 'd/renamed');
    },
    (disk) => disk.list('d'),
  );
  t.strictSame(new Set(outcomes.map((names) => names.join())), new Set(['file', 'renamed']));
});

t.test('after a power cut, an atomic write is there completely or not at all', async (t) => {
  const outcomes = new Set<string>();
  for (const seed of seeds) {
    const simulation = createSimulation({ seed });
    await runWithDisk(simulation, (disk) => disk.writeFileAtomic('d/file', 'old'));
    const { disk } = simulation.world('a');
    disk.writeFileAtomic('d/file', 'new').catch(() => undefined);
    // Each seed cuts the power at a different moment, 0 to 2 ms after the write begins.
    await simulation.run({ untilMs: simulation.nowMs + seed / 20 });
    simulation.crash('a');
    outcomes.add(await runWithDisk(simulation, readTestFile));
  }
  t.strictSame(outcomes, new Set(['old', 'new']));
});

t.test('truncating shortens or pads with zeros, and removed bytes stay removed', async (t) => {
  const outcomes = await collectCrashOutcomes(
    async (disk) => {
      const file = await createSyncedFile(disk, 'abcdef');
      await file.write(6, [toBytes('ghi')]);
      await file.truncate(3);
      await file.truncate(5);
      t.strictSame(await file.read(0, 10), toBytes('abc\0\0'));
      await file.sync();
    },
    (disk) => disk.readFile('d/file'),
  );
  for (const content of outcomes) t.strictSame(content, toBytes('abc\0\0'));
});

t.test(
  'writes to a full or failing disk fail until the fault is cleared, while reads still work',
  async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const faults = simulation.diskFaults('a');
    await runWithDisk(simulation, async (disk) => {
      const file = await createSyncedFile(disk, 'here');
      faults.full = true;
      t.equal(await disk.freeBytes('d'), 0);
      await t.rejects(file.write(4, [toBytes('more')]), { code: 'noSpace' });
      await t.rejects(disk.writeFileAtomic('d/other', 'x'), { code: 'noSpace' });
      t.equal(await readTestFile(disk), 'here');
      faults.full = false;
      faults.failing = true;
      await t.rejects(file.sync(), { code: 'io' });
      faults.failing = false;
      await file.write(4, [toBytes(' and more')]);
      t.equal(await readTestFile(disk), 'here and more');
      await t.rejects(disk.open('d/absent'), { code: 'notFound' });
    });
  },
);
