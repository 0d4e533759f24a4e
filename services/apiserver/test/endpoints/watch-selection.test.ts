// `watchSelection` caches the parsed filter (namespace, name and selectors) of a watch, so that identical
// watches share one object.

import { configMapKind, podKind } from '@kubelab/api';
import t from 'tap';
import { watchSelection } from '../../src/endpoints/watch-selection.js';

const scope = { namespace: 'shop', name: '' };
const withLabelSelector = (selector: string) => ({ query: { labelSelector: [selector] } });

t.test('watches share a cached filter only if their kind, scope and selectors are equal', async (t) => {
  const watchRequest = withLabelSelector('metadata.name=web');
  const firstFilter = watchSelection(podKind, scope, watchRequest);
  t.equal(watchSelection(podKind, scope, { query: { watch: ['1'], ...watchRequest.query } }), firstFilter);
  t.not(watchSelection(configMapKind, scope, watchRequest), firstFilter);
  t.not(watchSelection(podKind, { ...scope, namespace: 'other' }, watchRequest), firstFilter);
  t.not(watchSelection(podKind, { ...scope, name: 'web' }, watchRequest), firstFilter);
  t.not(watchSelection(podKind, scope, { query: { fieldSelector: ['metadata.name=web'] } }), firstFilter);
});

t.test('old filters are evicted from the cache, and long selectors are not cached', async (t) => {
  const select = (selector: string) => watchSelection(podKind, scope, withLabelSelector(selector));
  const firstFilter = select('app');
  for (let n = 0; n < 100; n += 1) select(`app=${n}`);
  t.not(select('app'), firstFilter);
  const longSelector = `app in (${'web,'.repeat(200)}db)`;
  t.not(select(longSelector), select(longSelector));
});
