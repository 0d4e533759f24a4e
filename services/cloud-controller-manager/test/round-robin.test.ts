import t from 'tap';
import { RoundRobin } from '../src/ingress/round-robin.js';

t.test('the round-robin positions of at most 10,000 Services are remembered', async (t) => {
  const roundRobin = new RoundRobin();
  const nextBackend = (serviceNumber: number) => roundRobin.next(`service-${serviceNumber}`, ['a', 'b', 'c']);
  for (let serviceNumber = 0; serviceNumber < 10_000; serviceNumber += 1) nextBackend(serviceNumber);
  // The 10,001st Service resets all positions, so Service 0 starts at backend `a` again.
  t.strictSame([0, 10_000, 0, 0].map(nextBackend), ['b', 'a', 'a', 'b']);
});
