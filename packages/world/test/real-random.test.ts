import t from 'tap';
import { createRealWorld } from '../src/index.js';

t.test('pooled random bytes are never returned twice, and are not overwritten by later calls', async (t) => {
  const { random } = createRealWorld({ host: 'test' });
  const distinctValues = new Set<string>();
  const draws: [Uint8Array, string][] = [];
  for (let draw = 0; draw < 2_000; draw += 1) {
    const bytes = random.bytes(16);
    const hex = Buffer.from(bytes).toString('hex');
    distinctValues.add(hex);
    draws.push([bytes, hex]);
  }
  t.equal(distinctValues.size, 2_000);
  t.notOk(distinctValues.has('0'.repeat(32)));
  t.ok(draws.every(([bytes, hex]) => Buffer.from(bytes).toString('hex') === hex));
  // Requests for more than 64 bytes bypass the pool.
  t.strictSame(
    [0, 1, 64, 65, 5_000].map((length) => random.bytes(length).byteLength),
    [0, 1, 64, 65, 5_000],
  );
});
