import t from 'tap';
import { Counter } from '../src/metrics.js';

t.test('a metric keeps 2,000 label combinations, and counts further ones as `other`', async (t) => {
  const counter = new Counter('requests_total', 'Requests by path.', ['path'], 'counter');
  for (let index = 0; index < 2_500; index += 1) counter.add({ path: `/${index}` });
  t.equal(counter.text().match(/^requests_total\{/gm)?.length, 2_001);
  t.equal(counter.sum(/path="other"/), 500);
  counter.add({ path: '/1999' });
  t.equal(counter.sum(/path="\/1999"/), 2, 'an existing series is still updated');
  counter.clear();
  counter.add({ path: '/2499' });
  t.equal(counter.sum(/path="\/2499"/), 1, 'clear() makes room for new series');
});
