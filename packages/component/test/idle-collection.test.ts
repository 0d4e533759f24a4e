import t from 'tap';
import { idleCollector } from '../src/idle-collection.adapter.js';

const mebibyte = 2 ** 20;

/** A process whose collections free all garbage. `live` is the memory that it still needs. */
function observed() {
  const memory = { live: 20 * mebibyte, garbage: 10 * mebibyte, buffers: 0, collections: 0 };
  const check = idleCollector(
    () => {
      memory.collections += 1;
      memory.garbage = 0;
      memory.buffers = 0;
    },
    () => ({ heap: memory.live + memory.garbage, buffers: memory.buffers }),
  );
  const checks = (count: number) => {
    const before = memory.collections;
    for (let at = 0; at < count; at += 1) check();
    return memory.collections - before;
  };
  return { memory, checks };
}

t.test('garbage is collected after a burst', async (t) => {
  const { memory, checks } = observed();
  t.equal(checks(1), 0, 'no collection while memory grows');
  t.equal(checks(1), 1, 'the garbage from startup is collected');
  t.equal(checks(200), 0, 'once');
  memory.garbage += 8 * mebibyte;
  t.equal(checks(10), 0, 'a little more is not worth a pause');
  memory.garbage += 100 * mebibyte;
  t.equal(checks(1), 0, 'a burst');
  t.equal(checks(1), 1, 'one collection after the burst');
  checks(200);
  memory.buffers += 5 * mebibyte;
  t.equal(checks(2), 1, 'buffers');
});

t.test('memory that is released minutes after a burst is collected, too', async (t) => {
  const { memory, checks } = observed();
  checks(200);
  memory.live += 100 * mebibyte;
  t.equal(checks(2), 1);
  memory.live -= 90 * mebibyte;
  memory.garbage += 90 * mebibyte;
  t.equal(checks(2), 1, 'half a minute later');
  t.equal(checks(60), 4, 'further collections at growing intervals');
  t.equal(checks(1_000), 0, 'then the collections stop');
  memory.live += 100 * mebibyte;
  t.equal(checks(2), 1);
  memory.live = 20 * mebibyte;
  t.equal(checks(1_000), 1, 'collections stop once all memory is released');
});

t.test('memory is released also if the first collection came during the work', async (t) => {
  const { memory, checks } = observed();
  checks(1);
  memory.live += 40 * mebibyte;
  t.equal(checks(2), 1);
  memory.live -= 40 * mebibyte;
  memory.garbage += 40 * mebibyte;
  checks(2);
  t.equal(memory.garbage, 0);
});
