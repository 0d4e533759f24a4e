import t from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { type ApiResult, admin, eventually, pick, startReadyServer, type TestServer } from '../harness.js';
import {
  cronTabNames,
  cronTabSchema,
  cronTabsPath,
  cronTabVersion,
  makeCrd,
  makeCronTab,
  stringSchema,
} from './cron-tabs.js';

const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
const applyHeaders = { 'content-type': 'application/apply-patch+yaml' };
const tableHeaders = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };

async function createCrd(server: TestServer, crd: ReturnType<typeof makeCrd>): Promise<void> {
  const response = await server.call('POST', crdsPath, { body: crd });
  if (response.code !== 201) throw new Error(response.text);
  const path = `${crdsPath}/${crd.metadata.name}`;
  await eventually('established', async () => {
    const { json } = await server.call('GET', path);
    return JSON.stringify(json).includes('"type":"Established","status":"True"');
  });
}

async function startTwoServers(test: {
  teardown(work: () => Promise<void>): void;
}): Promise<readonly [TestServer, TestServer]> {
  const firstServer = await startReadyServer();
  const secondServer = await startReadyServer(firstServer.store, 'apiserver-1');
  test.teardown(async () => {
    await secondServer.stop();
    await firstServer.stop();
  });
  return [firstServer, secondServer];
}

const codeAndMessage = (response: ApiResult) => `${response.code} ${String(response.at('message') ?? '')}`;

t.test('every apiserver serves the objects of a new CRD immediately', async (t) => {
  const [firstServer, secondServer] = await startTwoServers(t);
  t.equal((await firstServer.call('GET', cronTabsPath)).code, 404);
  await createCrd(firstServer, makeCrd(cronTabNames));

  const createResponse = await secondServer.call('POST', cronTabsPath, {
    body: makeCronTab('a', { cronSpec: '* * * * */5', unknown: 1, extra: { any: { thing: [1] } } }),
  });
  t.match(createResponse, { code: 201, json: { metadata: { generation: 1 } } });
  t.equal(createResponse.headers.warning, '299 - "unknown field \\"spec.unknown\\""');
  t.strictSame(createResponse.at('spec'), {
    cronSpec: '* * * * */5',
    extra: { any: { thing: [1] } },
    replicas: 1,
  });
  t.strictSame((await firstServer.call('GET', `${cronTabsPath}/a`)).json, createResponse.json);

  const strictQuery = { fieldValidation: 'Strict' };
  t.equal(
    codeAndMessage(
      await firstServer.call('POST', cronTabsPath, {
        body: makeCronTab('b', { cronSpec: '* * * * *', nope: 1 }),
        query: strictQuery,
      }),
    ),
    '400 CronTab in version "v1" cannot be handled as a CronTab: strict decoding error: unknown field "spec.nope"',
  );
  const lenientResponse = await firstServer.call('POST', cronTabsPath, {
    body: makeCronTab('b', { cronSpec: '* * * * *', nope: 1, color: 'red' }),
    query: { fieldValidation: 'Ignore' },
  });
  t.match(lenientResponse, { code: 201, headers: { warning: undefined } });

  for (const server of [firstServer, secondServer]) {
    const resourceList = await server.call('GET', '/apis/stable.example.com/v1');
    t.match(resourceList.at('resources'), [
      {
        name: 'crontabs',
        singularName: 'crontab',
        namespaced: true,
        kind: 'CronTab',
        shortNames: ['ct'],
        categories: ['all'],
      },
      { name: 'crontabs/status' },
      { name: 'crontabs/scale', group: 'autoscaling', version: 'v1', kind: 'Scale' },
    ]);
    const groups = await server.call('GET', '/apis');
    t.match(groups.text, '"preferredVersion":{"groupVersion":"stable.example.com/v1","version":"v1"}');
    const aggregatedDiscovery = await server.call('GET', '/apis', {
      headers: { accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList' },
    });
    t.match(
      aggregatedDiscovery.text,
      '"responseKind":{"group":"stable.example.com","version":"v1","kind":"CronTab"}',
    );
    t.match((await server.call('GET', '/openapi/v3')).text, '"apis/stable.example.com/v1"');
    const document = await server.call('GET', '/openapi/v3/apis/stable.example.com/v1');
    t.match(document.text, '"com.example.stable.v1.CronTab":');
  }
});

t.test("validation errors have Kubernetes' messages and field paths", async (t) => {
  const [server] = await startTwoServers(t);
  await createCrd(server, makeCrd(cronTabNames));
  const rulesSkippedError =
    '<nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';
  const cases: readonly (readonly [object, string])[] = [
    [
      { cronSpec: '* * * * *', replicas: '5' },
      `[spec.replicas: Invalid value: "string": spec.replicas in body must be of type integer: "string", .spec.replicas: Invalid value: 0: .spec.replicas accessor error: 5 is of the type string, expected int64, ${rulesSkippedError}]`,
    ],
    [{}, `[spec.cronSpec: Required value, ${rulesSkippedError}]`],
    [
      { cronSpec: 'x' },
      'spec.cronSpec: Invalid value: "x": spec.cronSpec in body should match \'^(\\d+|\\*)(/\\d+)?(\\s+(\\d+|\\*)(/\\d+)?){4}$\'',
    ],
    [
      { cronSpec: '* * * * *', replicas: 11 },
      '[spec.replicas: Invalid value: 11: spec.replicas in body should be less than or equal to 10, spec: Invalid value: "object": many replicas need an image]',
    ],
    [{ cronSpec: '* * * * *', replicas: 9 }, 'spec: Invalid value: "object": many replicas need an image'],
    [
      { cronSpec: '* * * * *', color: 'green' },
      `[spec.color: Unsupported value: "green": supported values: "red", "blue", ${rulesSkippedError}]`,
    ],
    [{ cronSpec: '* * * * *', tags: ['a', 'a'] }, 'spec.tags[1]: Duplicate value: "a"'],
    [
      { cronSpec: '* * * * *', ports: [{ name: 'a' }, { name: 'a' }] },
      'spec.ports[1]: Duplicate value: {"name":"a"}',
    ],
  ];
  for (const [spec, message] of cases)
    t.equal(
      codeAndMessage(await server.call('POST', cronTabsPath, { body: makeCronTab('x', spec) })),
      `422 CronTab.stable.example.com "x" is invalid: ${message}`,
    );
  t.equal(
    (
      await server.call('POST', cronTabsPath, {
        body: makeCronTab('x', { cronSpec: '* * * * *', image: 'i' }),
      })
    ).code,
    201,
  );
  t.equal(
    codeAndMessage(
      await server.call('PATCH', `${cronTabsPath}/x`, {
        body: { spec: { image: 'j' } },
        headers: mergePatchHeaders,
      }),
    ),
    '422 CronTab.stable.example.com "x" is invalid: spec: Invalid value: "object": image is immutable',
  );
});

t.test('custom resources support /status, /scale and metadata.generation', async (t) => {
  const [server] = await startTwoServers(t);
  await createCrd(server, makeCrd(cronTabNames));
  const path = `${cronTabsPath}/x`;
  const body = { ...makeCronTab('x', { cronSpec: '* * * * *' }), status: { replicas: 7 } };
  const createResponse = await server.call('POST', cronTabsPath, { body });
  t.equal(createResponse.at('status'), undefined, 'status is written through /status alone');
  const status = { replicas: 3, labelSelector: 'a=b' };
  const withoutResourceVersion = { ...makeCronTab('x', {}), status };
  t.equal(
    codeAndMessage(await server.call('PUT', `${path}/status`, { body: withoutResourceVersion })),
    '422 crontabs.stable.example.com "x" is invalid: metadata.resourceVersion: Invalid value: 0: must be specified for an update',
  );
  const metadata = { name: 'x', resourceVersion: createResponse.at('metadata.resourceVersion') };
  const statusUpdate = await server.call('PUT', `${path}/status`, {
    body: { ...withoutResourceVersion, metadata },
  });
  t.match(statusUpdate.json, { status, spec: { cronSpec: '* * * * *' }, metadata: { generation: 1 } });
  t.match((await server.call('GET', `${path}/scale`)).json, {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    spec: { replicas: 1 },
    status: { replicas: 3, selector: 'a=b' },
  });
  const scaleResponse = await server.call('PATCH', `${path}/scale`, {
    body: { spec: { replicas: 4 } },
    headers: mergePatchHeaders,
  });
  t.match(scaleResponse.json, { spec: { replicas: 4 } });
  t.match((await server.call('GET', path)).json, { spec: { replicas: 4 }, metadata: { generation: 2 } });
  t.equal(
    (
      await server.call('PATCH', `${path}/scale`, {
        body: { spec: { replicas: 40 } },
        headers: mergePatchHeaders,
      })
    ).code,
    422,
  );
  const labelResponse = await server.call('PATCH', path, {
    body: { metadata: { labels: { a: 'b' } } },
    headers: mergePatchHeaders,
  });
  t.match(labelResponse.json, { metadata: { generation: 2 } }, 'labels do not change the generation');
});

t.test('patches, server-side apply and lists', async (t) => {
  const [server, otherServer] = await startTwoServers(t);
  await createCrd(server, makeCrd(cronTabNames));
  const path = `${cronTabsPath}/x`;
  const applyAs = (fieldManager: string, spec: object, force = 'false') =>
    server.call('PATCH', path, {
      body: makeCronTab('x', spec),
      headers: applyHeaders,
      query: { fieldManager, force },
    });
  t.equal(
    (await applyAs('one', { cronSpec: '* * * * *', color: 'red', ports: [{ name: 'a', port: 1 }] })).code,
    201,
  );
  const secondApply = await applyAs('two', { ports: [{ name: 'b', port: 2 }] });
  t.strictSame(secondApply.at('spec.ports'), [
    { name: 'a', port: 1 },
    { name: 'b', port: 2 },
  ]);
  t.equal(
    codeAndMessage(await applyAs('two', { color: 'blue', ports: [{ name: 'b', port: 2 }] })),
    '409 Apply failed with 1 conflict: conflict with "one": .spec.color',
  );
  t.strictSame(
    (await applyAs('two', {})).at('spec.ports'),
    [{ name: 'a', port: 1 }],
    'omitted items are removed',
  );
  t.notMatch(secondApply.text, '"f:replicas"', 'a default has no owner');
  const routesApply = await applyAs('three', { routes: [{ port: 1 }, { port: 2 }] });
  t.equal(
    (await applyAs('three', { routes: [{ port: 1 }, { port: 2 }] })).text,
    routesApply.text,
    'reapplying items with defaulted keys changes nothing',
  );
  t.strictSame((await applyAs('three', { routes: [{ port: 2 }] })).at('spec.routes'), [
    { port: 2, proto: 'http' },
  ]);
  const strategicPatchHeaders = { 'content-type': 'application/strategic-merge-patch+json' };
  t.equal((await server.call('PATCH', path, { body: {}, headers: strategicPatchHeaders })).code, 415);

  await otherServer.call('POST', cronTabsPath, {
    body: makeCronTab('y', { cronSpec: '1 * * * *', color: 'blue' }),
  });
  const filteredList = (
    await server.call('GET', cronTabsPath, { query: { fieldSelector: 'spec.color=blue' } })
  ).json;
  t.match(filteredList, { kind: 'CronTabList', items: [{ metadata: { name: 'y' } }] });
  t.equal((await server.call('GET', cronTabsPath, { query: { fieldSelector: 'spec.image=x' } })).code, 400);
  const tableResponse = await server.call('GET', cronTabsPath, { headers: tableHeaders });
  t.match(tableResponse.at('columnDefinitions'), [
    { name: 'Name', format: 'name' },
    { name: 'Spec', description: 'when' },
    { name: 'Replicas', type: 'integer', priority: 1 },
    { name: 'First' },
    { name: 'Age', type: 'date' },
  ]);
  t.match(tableResponse.at('rows.0.cells'), ['x', '* * * * *', 1, '1', /s$/]);
  t.match(tableResponse.at('rows.1.cells'), ['y', '1 * * * *', 1, null, /s$/]);
});

t.test('the metadata of an embedded object may only have fields of ObjectMeta', async (t) => {
  const [server] = await startTwoServers(t);
  const template = {
    type: 'object',
    'x-kubernetes-embedded-resource': true,
    'x-kubernetes-preserve-unknown-fields': true,
  };
  const openAPIV3Schema = {
    type: 'object',
    properties: { spec: { type: 'object', properties: { template } } },
  };
  const embeddedVersion = { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } };
  await createCrd(server, makeCrd(cronTabNames, [embeddedVersion]));
  const spec = {
    template: { apiVersion: 'v1', kind: 'Any', metadata: { name: 'inner', bogus: 1 }, free: 1 },
  };
  const body = makeCronTab('x', spec);
  const query = { fieldManager: 'one', fieldValidation: 'Strict' };
  t.match(
    codeAndMessage(await server.call('PATCH', `${cronTabsPath}/x`, { body, headers: applyHeaders, query })),
    /^500 .*: \.spec\.template\.metadata\.bogus: field not declared in schema$/,
  );
  t.match(
    codeAndMessage(await server.call('POST', cronTabsPath, { body, query })),
    /"spec\.template\.metadata\.bogus"$/,
  );
  const createResponse = await server.call('POST', cronTabsPath, { body });
  t.match(String(createResponse.headers.warning), 'spec.template.metadata.bogus');
  t.strictSame(createResponse.at('spec.template'), {
    apiVersion: 'v1',
    kind: 'Any',
    metadata: { name: 'inner' },
    free: 1,
  });
});

t.test('after a schema change, stored objects are pruned and defaulted by the new schema', async (t) => {
  const [server, otherServer] = await startTwoServers(t);
  const makeVersion = (name: string, overrides: object, properties: object) => ({
    name,
    served: true,
    storage: false,
    schema: { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } } },
    ...overrides,
  });
  const names = { plural: 'crontabs', kind: 'CronTab' };
  await createCrd(
    server,
    makeCrd(names, [makeVersion('v1', { storage: true }, { a: stringSchema, b: stringSchema })]),
  );
  await server.call('POST', cronTabsPath, { body: makeCronTab('x', { a: 'a', b: 'b' }) });
  const path = `${crdsPath}/crontabs.stable.example.com`;
  const versions = [
    makeVersion('v1', {}, { a: stringSchema, c: { type: 'string', default: 'd' } }),
    makeVersion('v2', { storage: true }, { a: stringSchema }),
    makeVersion('v1beta1', { deprecated: true }, { a: stringSchema }),
  ];
  t.equal(
    (await server.call('PATCH', path, { body: { spec: { versions } }, headers: mergePatchHeaders })).code,
    200,
  );
  await eventually(
    'the new version is served',
    async () => (await otherServer.call('GET', '/apis/stable.example.com/v2')).code === 200,
  );
  t.match((await otherServer.call('GET', `${cronTabsPath}/x`)).json, {
    apiVersion: 'stable.example.com/v1',
    spec: { a: 'a', b: undefined, c: 'd' },
  });
  const v2Response = await otherServer.call('GET', `${cronTabsPath.replace('/v1/', '/v2/')}/x`);
  t.match(v2Response.json, { apiVersion: 'stable.example.com/v2', spec: { a: 'a', c: undefined } });
  const betaResponse = await otherServer.call('GET', `${cronTabsPath.replace('/v1/', '/v1beta1/')}/x`);
  t.equal(
    betaResponse.headers.warning,
    '299 - "stable.example.com/v1beta1 CronTab is deprecated; use stable.example.com/v2 CronTab"',
  );
  t.strictSame((await server.call('GET', path)).at('status.storedVersions'), ['v1', 'v2']);
  const groups = (await otherServer.call('GET', '/apis/stable.example.com')).json;
  t.match(groups, { versions: [{ version: 'v2' }, { version: 'v1' }, { version: 'v1beta1' }] });
});

t.test('a CRD whose names conflict is not served until the other CRD is deleted', async (t) => {
  const [server] = await startTwoServers(t);
  await createCrd(server, makeCrd(cronTabNames));
  const conflictingCrd = makeCrd({ plural: 'others', kind: 'CronTab', shortNames: ['ct'] });
  t.equal((await server.call('POST', crdsPath, { body: conflictingCrd })).code, 201);
  const path = `${crdsPath}/others.stable.example.com`;
  await eventually('the CRD has a NamesAccepted condition', async () =>
    (await server.call('GET', path)).text.includes('NamesAccepted'),
  );
  t.match((await server.call('GET', path)).at('status.conditions'), [
    {
      type: 'NamesAccepted',
      status: 'False',
      reason: 'ListKindConflict',
      message: '"CronTabList" is already in use',
    },
    { type: 'Established', status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' },
  ]);
  t.equal((await server.call('GET', '/apis/stable.example.com/v1/others')).code, 404);
  await server.call('DELETE', `${crdsPath}/crontabs.stable.example.com`);
  await eventually(
    'served when the names are free',
    async () => (await server.call('GET', '/apis/stable.example.com/v1/others')).code === 200,
  );
});

/** Returns the types of all events until the server ends the watch. */
async function watchToEnd(server: TestServer): Promise<string[]> {
  const transport = createInProcessTransport(server.world, server.apiserver.handler, admin);
  const stream = await transport.stream({
    method: 'GET',
    path: cronTabsPath,
    query: { watch: 'true' },
    signal: new AbortController().signal,
  });
  const types: string[] = [];
  for await (const { bytes } of stream)
    for (const line of Buffer.from(bytes).toString().split('\n').filter(Boolean))
      types.push(String(pick(JSON.parse(line), 'type')));
  return types;
}

t.test('objects are deleted before their CRD', async (t) => {
  const [server, otherServer] = await startTwoServers(t);
  await createCrd(server, makeCrd(cronTabNames));
  await server.call('POST', cronTabsPath, { body: makeCronTab('x', { cronSpec: '* * * * *' }) });
  const finalizerObject = {
    ...makeCronTab('held', { cronSpec: '* * * * *' }),
    metadata: { name: 'held', finalizers: ['e.com/f'] },
  };
  await server.call('POST', cronTabsPath, { body: finalizerObject });
  const path = `${crdsPath}/crontabs.stable.example.com`;
  const pendingWatches = [watchToEnd(server), watchToEnd(otherServer)];
  const deleteResponse = await otherServer.call('DELETE', path);
  t.match(deleteResponse.json, {
    metadata: { finalizers: ['customresourcecleanup.apiextensions.k8s.io'] },
    status: { conditions: [{}, {}, { type: 'Terminating', status: 'True' }] },
  });
  await eventually(
    'the object without a finalizer is deleted',
    async () => (await server.call('GET', `${cronTabsPath}/x`)).code === 404,
  );
  t.equal(
    (await server.call('GET', path)).code,
    200,
    'the CRD remains while one of its objects has a finalizer',
  );
  t.equal(
    codeAndMessage(
      await server.call('POST', cronTabsPath, { body: makeCronTab('new', { cronSpec: '* * * * *' }) }),
    ),
    '403 crontabs.stable.example.com "new" is forbidden: create not allowed while custom resource definition is terminating',
  );
  await server.call('PATCH', `${cronTabsPath}/held`, {
    body: { metadata: { finalizers: null } },
    headers: mergePatchHeaders,
  });
  await eventually('gone', async () => (await server.call('GET', path)).code === 404);
  for (const types of await Promise.all(pendingWatches))
    t.equal(types.filter((type) => type === 'DELETED').length, 2, 'watches report the deletions');
  for (const instance of [server, otherServer]) {
    await eventually('not served', async () => (await instance.call('GET', cronTabsPath)).code === 404);
    await eventually(
      'not in discovery',
      async () => !(await instance.call('GET', '/apis')).text.includes('stable.example.com'),
    );
  }
});

t.test("custom kinds named Node or Namespace do not get the built-in kinds' behavior", async (t) => {
  const [server] = await startTwoServers(t);
  const freeFormSchema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const schemalessVersion = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: { type: 'object', properties: { spec: freeFormSchema } } },
  };
  for (const kind of ['Node', 'Namespace']) {
    const plural = `${kind.toLowerCase()}s`;
    await createCrd(server, makeCrd({ plural, kind }, [schemalessVersion]));
    const path = `/apis/stable.example.com/v1/namespaces/default/${plural}`;
    const body = {
      apiVersion: 'stable.example.com/v1',
      kind,
      metadata: { name: 'x' },
      spec: { finalizers: ['f'] },
    };
    const createResponse = await server.call('POST', path, { body });
    t.strictSame(createResponse.at('spec'), body.spec, kind);
    t.match((await server.call('DELETE', `${path}/x`)).json, { kind: 'Status', status: 'Success' });
    t.equal((await server.call('GET', `${path}/x`)).code, 404);
  }
});

t.test('a CRD whose rules do not compile is refused', async (t) => {
  const [server] = await startTwoServers(t);
  const rules = [{ rule: 'self.nothing > 1' }];
  const invalidVersion = {
    ...cronTabVersion,
    schema: { openAPIV3Schema: { ...cronTabSchema, 'x-kubernetes-validations': rules } },
  };
  t.equal(
    codeAndMessage(await server.call('POST', crdsPath, { body: makeCrd(cronTabNames, [invalidVersion]) })),
    '422 CustomResourceDefinition.apiextensions.k8s.io "crontabs.stable.example.com" is invalid: spec.validation.openAPIV3Schema.x-kubernetes-validations[0].rule: Invalid value: {"Rule":"self.nothing \\u003e 1","Message":"","MessageExpression":"","Reason":null,"FieldPath":"","OptionalOldSelf":null}: compilation failed: ERROR: <input>:1:5: undefined field \'nothing\'\n | self.nothing > 1\n | ....^',
  );
});

t.test('a CRD that is deleted while its status is being written disappears', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const crd = makeCrd({ plural: 'crontabs', kind: 'CronTab' });
  const path = `${crdsPath}/${crd.metadata.name}`;
  server.store.afterTxn = async ({ success: [firstOperation] }) => {
    if (firstOperation?.type !== 'put' || !Buffer.from(firstOperation.value).includes('InitialNamesAccepted'))
      return;
    server.store.afterTxn = () => undefined;
    await server.call('DELETE', path);
    // This list returns only after the cache has seen the deletion.
    await server.call('GET', crdsPath);
  };
  t.equal((await server.call('POST', crdsPath, { body: crd })).code, 201);
  await eventually('gone', async () => (await server.call('GET', path)).code === 404);
});
