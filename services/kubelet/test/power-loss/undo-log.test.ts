import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { writebackLimits } from '../../src/power-loss/contract.js';
import { type UndoableFile, UndoLog } from '../../src/power-loss/server/undo-log.js';
import { ModelFile, overwritten, resized, seededIntegers } from './model.js';

class MemoryFile implements UndoableFile {
  content: Buffer = Buffer.alloc(0);
  references = 0;
  size(): number {
    return this.content.length;
  }
  read(offset: number, length: number): Uint8Array {
    return this.content.subarray(offset, offset + length);
  }
  write(offset: number, bytes: Uint8Array): void {
    this.content = overwritten(this.content, offset, bytes);
  }
  resize(size: number): void {
    this.content = resized(this.content, size);
  }
  retain(): void {
    this.references += 1;
  }
  release(): void {
    this.references -= 1;
  }
}

function checkSeed(seed: number): void {
  const below = seededIntegers(seed);
  let nowMs = 0;
  const log = new UndoLog(writebackLimits, () => nowMs);
  const first = { file: new MemoryFile(), model: new ModelFile() };
  const second = { file: new MemoryFile(), model: new ModelFile() };
  for (let step = 1; step <= 60; step += 1) {
    const { file, model } = below(2) === 0 ? first : second;
    const choice = below(20);
    const offset = below(3) === 0 ? file.size() : below(100);
    nowMs += below(4) * 1_000;
    if (choice < 14) {
      const bytes = Buffer.alloc(1 + below(40), step);
      log.write(file, offset, bytes);
      model.write(offset, bytes, nowMs);
    } else if (choice < 18) {
      log.resize(file, offset);
      model.resize(offset, nowMs);
    } else if (choice === 18) {
      log.sync(file);
      model.sync();
    } else {
      log.expire();
    }
    deepStrictEqual(file.content, model.current, `seed ${seed}, step ${step}`);
  }
  const droppedBytes = log.rollBack();
  for (const { file, model } of [first, second]) {
    model.sync(nowMs - writebackLimits.ageMs);
    deepStrictEqual([file.content, file.references], [model.durable, 0], `seed ${seed}`);
  }
  deepStrictEqual(droppedBytes, first.model.unsyncedBytes + second.model.unsyncedBytes, `seed ${seed}`);
}

t.test('a rollback leaves exactly the durable content of the model', async (t) => {
  for (let seed = 1; seed <= 300; seed += 1) checkSeed(seed);
  t.pass('300 seeds');
});

t.test('a full log makes its oldest writes durable', async (t) => {
  const log = new UndoLog({ ageMs: 1, memoryBytes: 100_000 }, () => 0);
  const file = new MemoryFile();
  for (let value = 1; value <= 100; value += 1) log.write(file, 0, Buffer.alloc(10_000, value));
  const droppedWrites = log.rollBack() / 10_000;
  t.ok(droppedWrites >= 8 && droppedWrites <= 10);
  t.ok(file.content.equals(Buffer.alloc(10_000, 100 - droppedWrites)));
});
