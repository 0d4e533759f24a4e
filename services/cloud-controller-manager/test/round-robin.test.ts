import t from 'tap';
import { RoundRobin } from '../src/ingress/round-robin.js';

t.test('the positions of at most 10,000 Services are remembered', async (t) => {
  const roundRobin = new RoundRobin();
  const next = (service: number) => roundRobin.next(`service-${service}`, ['a', 'b', 'c']).join('');
  for (let service = 0; service < 10_000; service += 1) next(service);
  t.strictSame([0, 10_000, 0, 0].map(next), ['bca', 'abc', 'abc', 'bca']);
});
