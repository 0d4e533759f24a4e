import t from 'tap';
import { RoundRobin } from '../src/ingress/round-robin.js';

t.test('the round-robin positions of at most 10,000 Services are remembered', async (t) => {
  const roundRobin = new RoundRobin();
  const nextBackendOrder = (service: number) => roundRobin.next(`service-${service}`, ['a', 'b', 'c']).join('');
  for (let service = 0; service < 10_000; service += 1) nextBackendOrder(service);
  // Each string is the order in which the backends are tried. The 10,001st Service resets all positions, so
  // Service 0 starts at backend `a` again.
  t.strictSame([0, 10_000, 0, 0].map(nextBackendOrder), ['bca', 'abc', 'abc', 'bca']);
});
