import t from 'tap';
import { type CallOptions, eventually, startReadyServer } from '../harness.js';

/** Above 2^53, so a JavaScript number cannot distinguish this integer from the next integer. */
const largeInt = '1234567890123456789';
const largeIntPlusOne = '1234567890123456790';

t.test('custom resources keep 64-bit integers', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const int64Schema = { type: 'integer', format: 'int64' };
  const id = {
    ...int64Schema,
    minimum: 5,
    'x-kubernetes-validations': [{ rule: 'self != 1234567890123456780' }],
  };
  const set = { type: 'array', items: int64Schema, 'x-kubernetes-list-type': 'set' };
  // 'LARGE' is a placeholder that is replaced in the JSON text below, because a JavaScript number would lose
  // digits.
  const byDefault = { ...int64Schema, default: 'LARGE', enum: ['LARGE', 7] };
  const properties = { spec: { type: 'object', properties: { id, set, byDefault } } };
  const names = { plural: 'things', singular: 'thing', kind: 'Thing' };
  const columns = [{ name: 'Id', type: 'integer', jsonPath: '.spec.id' }];
  const schema = { openAPIV3Schema: { type: 'object', properties } };
  const version = { name: 'v1', served: true, storage: true, schema, additionalPrinterColumns: columns };
  const crd = {
    metadata: { name: 'things.e.com' },
    spec: { group: 'e.com', scope: 'Namespaced', names, versions: [version] },
  };
  const thingsPath = '/apis/e.com/v1/namespaces/default/things';
  const send = (
    method: 'POST' | 'PUT' | 'PATCH',
    urlPath: string,
    contentType: string,
    text: string,
    options: CallOptions = {},
  ) =>
    server.call(method, urlPath, {
      body: Buffer.from(text),
      headers: { 'content-type': contentType },
      ...options,
    });
  const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const crdJson = JSON.stringify(crd).replaceAll('"LARGE"', largeInt);
  const crdResponse = await send('POST', crdsPath, 'application/json', crdJson);
  t.equal(crdResponse.code, 201, crdResponse.text);
  await eventually(
    'the custom resource is served',
    async () => (await server.call('GET', thingsPath)).code === 200,
  );

  const text = `{"apiVersion":"e.com/v1","kind":"Thing","metadata":{"name":"a"},"spec":{"id":${largeInt},"set":[${largeInt},${largeIntPlusOne}]}}`;
  const createResponse = await send('POST', thingsPath, 'application/json', text);
  t.equal(createResponse.code, 201, createResponse.text);
  t.match(createResponse.text, `"byDefault":${largeInt}`);
  for (const documentPath of ['/openapi/v2', '/openapi/v3/apis/e.com/v1', crdsPath])
    t.match(
      (await server.call('GET', documentPath, { headers: { accept: 'application/json' } })).text,
      `"default":${largeInt}`,
      documentPath,
    );
  const yaml = `apiVersion: e.com/v1\nkind: Thing\nmetadata: {name: b}\nspec: {id: ${largeInt}}\n`;
  t.equal((await send('POST', thingsPath, 'application/yaml', yaml)).code, 201);
  const acceptHeaders = [
    'application/json',
    'application/yaml',
    'application/json;as=Table;v=v1;g=meta.k8s.io',
  ];
  for (const accept of acceptHeaders)
    for (const url of [`${thingsPath}/a`, thingsPath])
      t.match((await server.call('GET', url, { headers: { accept } })).text, largeInt, `${url} as ${accept}`);
  const fieldSelector = 'metadata.name=a';
  const query = { watch: 'true', resourceVersion: '0', timeoutSeconds: '1', fieldSelector };
  t.match(
    (await server.call('GET', thingsPath, { query })).text,
    `"id":${largeInt}`,
    'watch events have the exact value',
  );

  const [mergePatchType, jsonPatchType] = ['application/merge-patch+json', 'application/json-patch+json'];
  for (const [contentType, patch, code, expectedId] of [
    [mergePatchType, '{"metadata":{"labels":{"a":"b"}}}', 200, largeInt],
    [mergePatchType, `{"spec":{"id":${largeIntPlusOne}}}`, 200, largeIntPlusOne],
    [jsonPatchType, `[{"op":"test","path":"/spec/id","value":${largeInt}}]`, 422, largeIntPlusOne],
    [
      jsonPatchType,
      `[{"op":"test","path":"/spec/id","value":${largeIntPlusOne}},{"op":"replace","path":"/spec/id","value":${largeInt}}]`,
      200,
      largeInt,
    ],
    [mergePatchType, '{"spec":{"id":1234567890123456780}}', 422, largeInt],
    [mergePatchType, '{"spec":{"id":-1234567890123456780}}', 422, largeInt],
    [mergePatchType, `{"spec":{"set":[${largeInt},${largeInt}]}}`, 422, largeInt],
  ] as const) {
    const response = await send('PATCH', `${thingsPath}/a`, contentType, patch);
    t.equal(response.code, code, `${patch} ${response.text}`);
    t.match((await server.call('GET', `${thingsPath}/a`)).text, `"id":${expectedId}`, patch);
  }
  const applyOptions = { query: { fieldManager: 'm', force: 'true' } };
  const firstApply = await send(
    'PATCH',
    `${thingsPath}/b`,
    'application/apply-patch+yaml',
    yaml.replace(largeInt, largeIntPlusOne),
    applyOptions,
  );
  t.match(firstApply.text, `"id":${largeIntPlusOne}`);
  const revision = firstApply.at('metadata.resourceVersion');
  const secondApply = await send(
    'PATCH',
    `${thingsPath}/b`,
    'application/apply-patch+yaml',
    yaml.replace(largeInt, largeIntPlusOne),
    applyOptions,
  );
  t.equal(secondApply.at('metadata.resourceVersion'), revision, 'applying the same value again is a no-op');

  const secondServer = await startReadyServer(server.store, 'apiserver-1', server.tokens);
  t.teardown(() => secondServer.stop());
  t.match(
    (await secondServer.call('GET', `${thingsPath}/a`)).text,
    `"id":${largeInt}`,
    'a second apiserver reads the exact value from the store',
  );
});

t.test('built-in kinds accept integers above 2^53', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const text = `{"metadata":{"name":"c","generation":${largeInt}},"data":{"a":"${largeInt}"}}`;
  const createResponse = await server.call('POST', '/api/v1/namespaces/default/configmaps', {
    body: Buffer.from(text),
    headers: { 'content-type': 'application/json' },
  });
  t.equal(createResponse.code, 201, createResponse.text);
  t.equal(createResponse.at('data.a'), largeInt);
});
