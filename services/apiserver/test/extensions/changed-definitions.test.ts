import t from 'tap';
import { eventually, startReadyServer } from '../harness.js';
import { cronTabNames, cronTabsPath, makeCrd, makeCronTab, stringSchema } from './cron-tabs.js';

const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
const applyHeaders = { 'content-type': 'application/apply-patch+yaml' };
const stringListSchema = { type: 'array', maxItems: 9, items: stringSchema };

t.test('changing a CRD that has stored objects', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const patch = (name: string, body: object) =>
    call('PATCH', `${cronTabsPath}/${name}`, { headers: mergePatchHeaders, body });
  const create = (name: string, spec: object) =>
    call('POST', cronTabsPath, { body: makeCronTab(name, spec) });
  const applyAs = (fieldManager: string, path: string, body: object) =>
    call('PATCH', path, { headers: applyHeaders, query: { fieldManager }, body });
  let changeCount = 0;
  /**
   * Applies the CRD with a new schema and a uniquely named extra version. Once that version is served, the
   * new schema is in effect too.
   */
  const applyCrd = async (properties: object) => {
    changeCount += 1;
    const schema = {
      openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } },
    };
    const markerVersion = `v2alpha${changeCount}`;
    const body = makeCrd(
      cronTabNames,
      ['v1', markerVersion].map((name) => ({ name, served: true, storage: name === 'v1', schema })),
    );
    const response = await applyAs(
      'a',
      `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${body.metadata.name}`,
      body,
    );
    if (response.code < 300)
      await eventually(
        'served',
        async () => (await call('GET', cronTabsPath.replace('v1', markerVersion))).code === 200,
      );
    return response;
  };

  await t.test('an empty patch stores new defaults and drops pruned fields', async (t) => {
    await applyCrd({ a: stringSchema, b: stringSchema });
    await create('forms', { a: 'old' });
    await applyCrd({ b: { ...stringSchema, default: 'new' } });
    await patch('forms', {});
    await applyCrd({ a: stringSchema, b: stringSchema });
    t.strictSame((await call('GET', `${cronTabsPath}/forms`)).at('spec'), { b: 'new' });
  });

  await t.test('unpruned objects from an earlier kubelab release keep their fields', async (t) => {
    const names = { plural: 'olds', kind: 'CronTab' };
    const makeVersion = (name: string, properties: object) => ({
      name,
      served: true,
      storage: name === 'v1',
      schema: { openAPIV3Schema: { type: 'object', properties } },
    });
    const body = makeCrd(
      names,
      [makeVersion('v1', { a: stringSchema }), makeVersion('v2', { a: stringSchema, b: stringSchema })],
      'a.io',
    );
    await call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { body });
    const legacyObjectsPath = '/apis/a.io/v2/namespaces/default/olds';
    await eventually('served', async () => (await call('GET', legacyObjectsPath)).code === 200);
    for (const name of ['v1', 'v1alpha1']) {
      const object = {
        apiVersion: `a.io/${name}`,
        kind: 'CronTab',
        metadata: { name, namespace: 'default' },
        b: 'kept',
        c: '',
      };
      const [key, value] = [
        Buffer.from(`/registry/a.io/olds/default/${name}`),
        Buffer.from(`${JSON.stringify(object)}\n`),
      ];
      await server.store.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
      await call('PATCH', `${legacyObjectsPath}/${name}`, { headers: mergePatchHeaders, body: { a: 'new' } });
      t.match((await call('GET', `${legacyObjectsPath}/${name}`)).json, { a: 'new', b: 'kept' });
    }
  });

  await t.test('unchanged values may violate new validation rules (ratcheting)', async (t) => {
    await applyCrd({ tags: stringListSchema });
    await create('rules', { tags: ['a', 'a'] });
    const items = { ...stringSchema, 'x-kubernetes-validations': [{ rule: "self != 'a'" }] };
    await applyCrd({ tags: { ...stringListSchema, items, 'x-kubernetes-list-type': 'set' } });
    t.match(await patch('rules', { metadata: { labels: { a: 'b' } } }), {
      code: 200,
      headers: { warning: /tags\[1\].*failed rule/ },
    });
    t.equal((await patch('rules', { spec: { tags: ['a'] } })).code, 422);
    t.equal((await create('new', { tags: ['b', 'b'] })).code, 422);
  });

  await t.test('in CEL, set equality ignores order and set concatenation drops duplicates', async (t) => {
    const rules = [{ rule: 'self == oldSelf' }, { rule: 'size(self + self) == size(self)' }];
    await applyCrd({
      tags: { ...stringListSchema, 'x-kubernetes-list-type': 'set', 'x-kubernetes-validations': rules },
    });
    await create('order', { tags: ['a', 'b'] });
    t.equal((await patch('order', { spec: { tags: ['b', 'a'] } })).code, 200);
    t.equal((await patch('order', { spec: { tags: ['b', 'c'] } })).code, 422);
  });

  await t.test('when a map becomes atomic, the manager of an entry owns the whole map', async (t) => {
    const map = { type: 'object', additionalProperties: stringSchema };
    const applyMapEntry = (name: string) =>
      applyAs(name, `${cronTabsPath}/owners`, makeCronTab('owners', { map: { [name]: '' } }));
    await applyCrd({ map });
    await applyMapEntry('a');
    await applyCrd({ map: { ...map, 'x-kubernetes-map-type': 'atomic' } });
    t.equal((await applyMapEntry('b')).code, 409);
  });

  await t.test('a CRD cannot switch to a name that another, newer CRD already uses', async (t) => {
    const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    const definitionPath = `${crdsPath}/crontabs.stable.example.com`;
    await call('POST', crdsPath, { body: makeCrd({ plural: 'others', kind: 'Other' }) });
    await eventually(
      'served',
      async () => (await call('GET', cronTabsPath.replace('crontabs', 'others'))).code === 200,
    );
    await call('PATCH', definitionPath, {
      headers: mergePatchHeaders,
      body: { spec: { names: { singular: 'other' } } },
    });
    await eventually('the name conflict is reported', async () =>
      (await call('GET', definitionPath)).text.includes('SingularConflict'),
    );
    t.equal((await call('GET', definitionPath)).at('status.acceptedNames.singular'), 'crontab');
  });

  await t.test('formats, defaults and embedded objects are checked', async (t) => {
    t.match(
      (await applyCrd({ a: { ...stringSchema, format: 'colour' } })).headers.warning,
      'unrecognized format',
    );
    const rejection = await applyCrd({
      a: { ...stringSchema, default: 'a', 'x-kubernetes-validations': [{ rule: "self != 'a'" }] },
    });
    t.match(rejection.at('message'), /default: .*failed rule/);
    await applyCrd({
      a: { type: 'object', 'x-kubernetes-embedded-resource': true, properties: { b: stringSchema } },
    });
    t.equal((await create('new', { a: { apiVersion: 'v1', kind: 1 } })).code, 400);
    t.equal(
      (await create('new', { a: { apiVersion: 'v1', kind: 'A', metadata: { name: 'a/b' } } })).code,
      422,
    );
  });
});
