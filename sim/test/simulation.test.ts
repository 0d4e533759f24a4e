import t from 'tap';
import { runSeed } from '../src/run.js';

t.test('the same seed gives the same hash, and another seed a different hash', async (t) => {
  const [first, again, other] = [
    await runSeed({ seed: 11 }),
    await runSeed({ seed: 11 }),
    await runSeed({ seed: 12 }),
  ];
  t.equal(first.hash, again.hash);
  t.equal(first.events, again.events);
  t.not(first.hash, other.hash);
  t.equal(first.violation, undefined);
  t.ok(first.operations > 100, 'clients make progress between the faults');
});
