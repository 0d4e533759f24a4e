// `watchFilter` caches the parsed filter (namespace, name and selectors) of a watch, so that identical
// watches share one object.

import { configMapKind, podKind } from '@kubelab/api';
import t from 'tap';
import { watchFilter } from '../../src/endpoints/watch-filter.js';

const scope = { namespace: 'shop', name: '' };
const withLabelSelector = (selector: string) => ({ query: { labelSelector: [selector] } });

t.test('watches share a cached filter only if their kind, scope and selectors are equal', async (t) => {
  const watchRequest = withLabelSelector('metadata.name=web');
  const firstFilter = watchFilter(podKind, scope, watchRequest);
  t.equal(watchFilter(podKind, scope, { query: { watch: ['1'], ...watchRequest.query } }), firstFilter);
  t.not(watchFilter(configMapKind, scope, watchRequest), firstFilter);
  t.not(watchFilter(podKind, { ...scope, namespace: 'other' }, watchRequest), firstFilter);
  t.not(watchFilter(podKind, { ...scope, name: 'web' }, watchRequest), firstFilter);
  t.not(watchFilter(podKind, scope, { query: { fieldSelector: ['metadata.name=web'] } }), firstFilter);
});

t.test('old filters are evicted from the cache, and long selectors are not cached', async (t) => {
  const getFilter = (selector: string) => watchFilter(podKind, scope, withLabelSelector(selector));
  const firstFilter = getFilter('app');
  for (let n = 0; n < 100; n += 1) getFilter(`app=${n}`);
  t.not(getFilter('app'), firstFilter);
  const longSelector = `app in (${'web,'.repeat(200)}db)`;
  t.not(getFilter(longSelector), getFilter(longSelector));
});
