// Tests how the apiserver handles corrupt or incompatible data in the store.

import type { Store } from '@kubelab/store';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { eventually, pick, startReadyServer, startServer } from '../harness.js';
import { openTestStore } from '../test-store.js';

const configMapsPath = '/api/v1/namespaces/default/configmaps';
const toBytes = (text: string) => new TextEncoder().encode(text);
const putRawValue = (store: Store, key: string, value: string) =>
  store.txn({
    compare: [],
    success: [{ type: 'put', key: toBytes(key), value: toBytes(value) }],
    failure: [],
  });
const keyOf = (name: string) => `/registry/core/configmaps/default/${name}`;

t.test('a list skips corrupt stored values with a warning, and returns the valid objects', async (t) => {
  const store = await openTestStore(createRealWorld({ host: 'test' }));
  await putRawValue(store, '/registry/core/configmaps/default/before', '{"half":');
  await putRawValue(store, '/registry/rbac.authorization.k8s.io/clusterroles/view', 'not json');
  await putRawValue(store, '/kubelab/apiservers/ghost', 'not json either');
  const server = await startReadyServer(store);
  t.teardown(() => server.stop());
  const { call } = server;
  for (const name of ['one', 'two']) await call('POST', configMapsPath, { body: { metadata: { name } } });
  await putRawValue(store, keyOf('two'), 'spoiled');
  const fetchListWarning = async () => (await call('GET', configMapsPath)).headers.warning ?? '';
  await eventually('the warning appears', async () => (await fetchListWarning()).includes('default/two'));
  t.match(
    await fetchListWarning(),
    `299 - "omitted from the list, because the stored values are not valid objects: ${keyOf('before')}, `,
  );
  const listNames = async () => {
    const items = (await call('GET', configMapsPath)).at('items');
    return Array.isArray(items) ? items.map((item) => pick(item, 'metadata.name')) : [];
  };
  t.strictSame(await listNames(), ['one']);
  const corruptResponse = await call('GET', `${configMapsPath}/two`);
  t.equal(corruptResponse.code, 500);
  t.match(corruptResponse.at('message'), keyOf('two'));
  const page = await call('GET', configMapsPath, { query: { limit: '1', resourceVersion: '0' } });
  t.match(page.headers.warning, 'omitted from the list', 'a paged list has the warning too');
  t.equal(
    (await call('GET', '/api/v1/namespaces')).headers.warning,
    undefined,
    'lists of other kinds have no warning',
  );

  await putRawValue(
    store,
    keyOf('two'),
    '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"two","namespace":"default"}}',
  );
  await eventually('the repaired object is listed', async () => (await listNames()).join() === 'one,two');
  t.notMatch(await fetchListWarning(), 'default/two');
});

t.test('an apiserver refuses to start on a store written by a newer kubelab release', async (t) => {
  const store = await openTestStore(createRealWorld({ host: 'test' }));
  await putRawValue(store, '/kubelab/format', '{"format":3}');
  const server = await startServer(store);
  t.teardown(() => server.stop());
  const { name, message } = (await server.apiserver.failed) ?? new Error('the apiserver did not fail');
  t.equal(name, 'NewerFormatError');
  t.match(
    message,
    /the store was written by a newer version .*format 3; .*up to format 2.*Nothing is damaged/,
  );
  t.notOk(server.apiserver.ready());
  t.strictSame((await store.range({ key: toBytes('/registry/'), rangeEnd: toBytes('/registry0') })).kvs, []);
});
