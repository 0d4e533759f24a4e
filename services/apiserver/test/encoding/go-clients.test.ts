// Tests details of responses that Go clients notice. The expected texts are those of kube-apiserver 1.34.3.

import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { eventually, startReadyServer } from '../harness.js';
import { openTestStore } from '../test-store.js';

const revisionsPath = '/apis/apps/v1/namespaces/default/controllerrevisions';
const widgetsPath = '/apis/example.com/v1/widgets';
const widgetType = { apiVersion: 'example.com/v1', kind: 'Widget' };
const mergeHeaders = { 'content-type': 'application/merge-patch+json' };
const mediaTypes = ['application/json', 'application/vnd.kubernetes.protobuf'];
const ignoredMetadata = { namespace: 'default', selfLink: '/old' };
const template = {
  metadata: { labels: { 9: 'a', 10: 'b' } },
  spec: { containers: [{ name: 'c', image: 'i', command: ['a && b'] }] },
  $patch: 'replace',
};

/** Objects as kubelab 0.19.0 stored them, by key. */
const storedObjects = {
  'core/namespaces/old': {
    kind: 'Namespace',
    apiVersion: 'v1',
    metadata: { name: 'old', ...ignoredMetadata },
  },
  'example.com/widgets/old': {
    ...widgetType,
    metadata: { name: 'old', ...ignoredMetadata },
    spec: { z: 1, a: 2 },
  },
  'apps/controllerrevisions/default/old': {
    kind: 'ControllerRevision',
    apiVersion: 'apps/v1',
    metadata: { name: 'old', namespace: 'default' },
    data: { spec: { template } },
    revision: 1,
  },
};

const store = await openTestStore(createRealWorld({ host: 'test' }));
const server = await startReadyServer(store);
t.teardown(() => server.stop());
const { call } = server;
const openAPIV3Schema = {
  type: 'object',
  properties: {
    spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, default: { z: '<', a: 1 } },
  },
};
const definition = await call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
  body: {
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  },
});
await eventually('widgets are served', async () => (await call('GET', widgetsPath)).code === 200);
for (const [key, object] of Object.entries(storedObjects)) {
  const value = Buffer.from(`${JSON.stringify(object)}${object.kind === 'Widget' ? ' ' : ''}\n`);
  const put = { type: 'put', key: Buffer.from(`/registry/${key}`), value } as const;
  await store.txn({ compare: [], success: [put], failure: [] });
}

t.test('updates drop selfLink, and the namespace of a cluster-scoped object', async (t) => {
  await call('POST', widgetsPath, { body: { ...widgetType, metadata: { name: 'new' } } });
  await call('POST', '/api/v1/namespaces', { body: { metadata: { name: 'new' } } });
  for (const path of [`${widgetsPath}/new`, '/api/v1/namespaces/new', '/api/v1/namespaces/new/status']) {
    const body = { metadata: { ...ignoredMetadata, labels: { a: String(path.length) } } };
    const { code, text } = await call('PATCH', path, { headers: mergeHeaders, body });
    t.equal(code, 200);
    t.notMatch(text, /"namespace"|selfLink/, path);
  }
});

t.test('reads drop these fields from objects that were stored with them', async (t) => {
  for (const path of [widgetsPath, '/api/v1/namespaces'])
    for (const { text } of [await call('GET', `${path}/old`), await call('GET', path)]) {
      t.match(text, '"name":"old"');
      t.notMatch(text, /"namespace"|selfLink/, path);
    }
});

t.test('the revision of a template is encoded like a Go map, and other data keeps its order', async (t) => {
  const expectedData =
    '{"spec":{"template":{"$patch":"replace","metadata":{"labels":{"10":"b","9":"a"}},' +
    '"spec":{"containers":[{"command":["a \\u0026\\u0026 b"],"image":"i","name":"c"}]}}}}';
  for (const [name, data] of Object.entries({ new: { spec: { template } }, other: { z: '<', a: 1 } }))
    await call('POST', revisionsPath, { body: { metadata: { name }, data, revision: 1 } });
  for (const accept of mediaTypes) {
    const read = async (suffix: string) =>
      (await call('GET', revisionsPath + suffix, { headers: { accept } })).text;
    t.match(await read('/old'), expectedData, accept);
    t.match(await read('/new'), expectedData, accept);
    t.equal((await read('')).split(expectedData).length, 3, accept);
    t.match(await read('/other'), '{"z":"\\u003c","a":1}', accept);
  }
});

t.test(
  'custom resources and schema defaults are sorted and escaped, but an unchanged spec stays',
  async (t) => {
    t.match(definition.text, '"default":{"a":1,"z":"\\u003c"}');
    const patchOld = async (body: object) =>
      (await call('PATCH', `${widgetsPath}/old`, { headers: mergeHeaders, body })).text;
    t.match(await patchOld({ metadata: { labels: { a: 'b' } } }), '"spec":{"z":1,"a":2}');
    t.match(await patchOld({ spec: { b: '<' } }), '"spec":{"a":2,"b":"\\u003c","z":1}');
  },
);

t.test('fieldsV1 is sorted, with list items in the order of their keys', async (t) => {
  const ports = [443, 80].map((containerPort) => ({ containerPort }));
  const containers = [{ name: 'c', image: 'i', ports, env: [{ name: 'A!' }, { name: 'A' }] }];
  const path = '/api/v1/namespaces/default/podtemplates/a';
  await call('PATCH', path, {
    headers: { 'content-type': 'application/apply-patch+yaml' },
    query: { fieldManager: 'a' },
    body: {
      apiVersion: 'v1',
      kind: 'PodTemplate',
      metadata: { name: 'a' },
      template: { spec: { containers } },
    },
  });
  const [nameFields, portFields] = [
    { '.': {}, 'f:name': {} },
    { '.': {}, 'f:containerPort': {} },
  ];
  const expectedFields = JSON.stringify({
    '.': {},
    'f:env': { 'k:{"name":"A"}': nameFields, 'k:{"name":"A!"}': nameFields },
    'f:image': {},
    'f:name': {},
    'f:ports': {
      'k:{"containerPort":80,"protocol":"TCP"}': portFields,
      'k:{"containerPort":443,"protocol":"TCP"}': portFields,
    },
  });
  for (const accept of mediaTypes)
    t.match((await call('GET', path, { headers: { accept } })).text, expectedFields);
});

t.test('strict validation lists fields in the order of a JSON body, and sorted for YAML', async (t) => {
  const findingsOf = async (type: string, text: string) => {
    const response = await call('POST', '/api/v1/namespaces/default/configmaps', {
      headers: { 'content-type': type },
      query: { fieldValidation: 'Strict' },
      body: Buffer.from(text),
    });
    return String(response.at('message')).split('strict decoding error: ')[1];
  };
  t.equal(
    await findingsOf('application/json', '{"z":{"a":1,"a":2},"data":{},"data":{},"data":{},"b":1,"b":2}'),
    'unknown field "z", duplicate field "data", unknown field "b"',
  );
  t.equal(
    await findingsOf('application/yaml', 'z: 1\ndata: {}\ndata: {}\nb: 1'),
    'yaml: unmarshal errors:\n  line 3: key "data" already set in map, unknown field "b", unknown field "z"',
  );
});
