// Checks that the etcd simulation is deterministic. A run's `hash` covers all of its events.

import t from 'tap';
import { runSeed } from '../src/run.js';

t.test('the same seed gives the same hash, and another seed a different hash', async (t) => {
  const [firstRun, sameSeedRun, otherSeedRun] = [
    await runSeed({ seed: 11 }),
    await runSeed({ seed: 11 }),
    await runSeed({ seed: 12 }),
  ];
  t.equal(firstRun.hash, sameSeedRun.hash);
  t.equal(firstRun.events, sameSeedRun.events);
  t.not(firstRun.hash, otherSeedRun.hash);
  t.equal(firstRun.violation, undefined);
  t.ok(firstRun.operations > 100, 'clients make progress between the faults');
});
