// Tests the MVCC store's Arena, which stores values in large shared buffers (slabs) and compresses idle
// slabs.

import { randomBytes } from 'node:crypto';
import t from 'tap';
import { Arena, type BodyLocation } from '../../src/mvcc/slab.js';

t.test('values stay intact when their slab is compressed, and when they move to another slab', async (t) => {
  const arena = new Arena();
  const storeValue = (body: Buffer) => {
    const location: BodyLocation = { slab: undefined, offset: 0, bodyLength: body.length };
    arena.place(location, [body]);
    return { location, body };
  };
  const isIntact = ({ location: { slab, offset, bodyLength }, body }: ReturnType<typeof storeValue>) =>
    slab !== undefined && body.equals(slab.bytes.subarray(offset, offset + bodyLength));
  const values = Array.from({ length: 4_000 }, (_, index) => storeValue(Buffer.alloc(1_000, `${index} `)));
  const randomValue = storeValue(randomBytes(300_000));
  const slabs = [values[2_000], values.at(-1), randomValue].map((entry) => entry?.location.slab);
  const originalBuffers = slabs.map((slab) => slab?.bytes);
  t.notOk(arena.compressNext(), 'recently used slabs are not compressed');
  while (arena.compressNext());
  t.strictSame(
    slabs.map((slab, index) => slab?.bytes !== originalBuffers[index]),
    [true, false, false],
    'a full slab is compressed, but not the slab being filled or a slab of random data',
  );
  t.ok([...values, randomValue, storeValue(Buffer.from('later'))].every(isIntact));

  const retainedValues = values.filter((_, index) => index % 10 === 0);
  for (const { location } of values.filter((_, index) => index % 10 !== 0))
    if (location.slab !== undefined) arena.free(location.slab, location.bodyLength);
  for (const { location } of retainedValues) arena.move(location);
  t.not(values[2_000]?.location.slab, slabs[0]);
  t.ok(retainedValues.every(isIntact));
});
