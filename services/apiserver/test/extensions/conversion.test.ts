import t from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { type ApiResult, admin, eventually, pick, type TestServer } from '../harness.js';
import {
  type CronTab,
  convertObject,
  crdsPath,
  group,
  makeVersion,
  makeVersions,
  startWithWebhook,
  v1beta1Path,
  v1Path,
} from './conversion-webhook.js';

const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
const codeAndMessage = (response: ApiResult) => `${response.code} ${String(response.at('message') ?? '')}`;
const v1TypeMeta = { apiVersion: `${group}/v1`, kind: 'CronTab' };
const makeBetaCronTab = (name: string, hostPort: string) => ({
  apiVersion: `${group}/v1beta1`,
  kind: 'CronTab',
  metadata: { name },
  spec: { hostPort },
});

async function readStoredSpec({ store }: TestServer, name: string): Promise<unknown> {
  const { kvs } = await store.range({ key: Buffer.from(`/registry/${group}/crontabs/default/${name}`) });
  const object: unknown = JSON.parse(Buffer.from(kvs[0]?.value ?? []).toString());
  return { apiVersion: pick(object, 'apiVersion'), spec: pick(object, 'spec') };
}

t.test('objects are converted for writes, reads and lists', async (t) => {
  const { server, call, requests } = await startWithWebhook(t);
  const createResponse = await call('POST', v1beta1Path, { body: makeBetaCronTab('a', 'x:1') });
  t.equal(createResponse.code, 201, codeAndMessage(createResponse));
  t.match(createResponse.json, {
    apiVersion: `${group}/v1beta1`,
    metadata: { name: 'a' },
    spec: { hostPort: 'x:1' },
  });
  t.match(createResponse.at('metadata.resourceVersion'), /^\d+$/);
  t.strictSame(createResponse.at('spec'), { hostPort: 'x:1' }, 'fields that the schema lacks are dropped');
  t.strictSame(await readStoredSpec(server, 'a'), {
    apiVersion: `${group}/v1`,
    spec: { host: 'x', port: '1' },
  });
  t.strictSame(
    requests.map(({ desiredAPIVersion, objects }) => [desiredAPIVersion, objects.length]),
    [
      [`${group}/v1`, 1],
      [`${group}/v1beta1`, 1],
    ],
    'the stored object is converted back for the response',
  );
  t.equal(requests[0]?.objects[0]?.metadata.resourceVersion, undefined);

  requests.length = 0;
  t.strictSame((await call('GET', `${v1Path}/a`)).at('spec'), { host: 'x', port: '1' });
  await call('POST', v1Path, { body: { ...v1TypeMeta, metadata: { name: 'b' }, spec: { host: 'y' } } });
  t.strictSame((await call('GET', v1Path)).at('items.1.spec'), { host: 'y', port: '80' });
  t.strictSame(requests, [], 'the stored version needs no conversion');

  const list = await call('GET', v1beta1Path);
  t.equal(list.at('apiVersion'), `${group}/v1beta1`);
  t.strictSame(
    [0, 1].map((index) => [list.at(`items.${index}.apiVersion`), list.at(`items.${index}.spec.hostPort`)]),
    [
      [`${group}/v1beta1`, 'x:1'],
      [`${group}/v1beta1`, 'y:80'],
    ],
  );
  t.strictSame(
    requests.map(({ objects }) => objects.length),
    [2],
    'one review for all objects',
  );

  const patchResponse = await call('PATCH', `${v1beta1Path}/b`, {
    body: { spec: { hostPort: 'z:2' } },
    headers: mergePatchHeaders,
  });
  t.strictSame(patchResponse.at('spec'), { hostPort: 'z:2' }, codeAndMessage(patchResponse));
  t.strictSame((await call('GET', `${v1Path}/b`)).at('spec'), { host: 'z', port: '2' });
  const page = await call('GET', v1beta1Path, { query: { limit: '1', resourceVersion: '' } });
  t.equal(page.at('items.0.spec.hostPort'), 'x:1');
  t.equal((await call('DELETE', `${v1beta1Path}/b`)).code, 200);
});

t.test('scaling takes ownership of the replicas field, even if its name differs by version', async (t) => {
  const { call, webhookBehavior } = await startWithWebhook(t);
  webhookBehavior.respond = ({ objects, desiredAPIVersion: apiVersion }) => ({
    result: { status: 'Success' },
    convertedObjects: objects.map(({ spec, ...object }) => ({
      ...object,
      apiVersion,
      spec: apiVersion.endsWith('/v1') ? { size: spec?.count } : { count: spec?.size },
    })),
  });
  const scalableVersion = (name: string, field: string) => ({
    ...makeVersion(name, name === 'v1', { [field]: { type: 'integer' } }),
    subresources: { scale: { specReplicasPath: `.spec.${field}`, statusReplicasPath: '.status.replicas' } },
  });
  const body = { spec: { versions: [scalableVersion('v1', 'size'), scalableVersion('v1beta1', 'count')] } };
  await call('PATCH', `${crdsPath}/crontabs.${group}`, { body, headers: mergePatchHeaders });
  await eventually('the scale subresource is served', async () =>
    (await call('GET', `/apis/${group}/v1`)).text.includes('/scale'),
  );
  const apply = () =>
    call('PATCH', `${v1Path}/a`, {
      body: { ...v1TypeMeta, metadata: { name: 'a' }, spec: { size: 1 } },
      headers: { 'content-type': 'application/apply-patch+yaml' },
      query: { fieldManager: 'author' },
    });
  t.equal((await apply()).code, 201);
  await call('PATCH', `${v1beta1Path}/a/scale`, {
    body: { spec: { replicas: 4 } },
    headers: mergePatchHeaders,
  });
  t.notMatch((await call('GET', `${v1Path}/a`)).text, 'f:size');
  t.match(codeAndMessage(await apply()), /^409 .*\.spec\.count/);
});

t.test('watches deliver converted objects in order', async (t) => {
  const { server, call } = await startWithWebhook(t);
  await call('POST', v1Path, {
    body: { ...v1TypeMeta, metadata: { name: 'a' }, spec: { host: 'a', port: '0' } },
  });
  const transport = createInProcessTransport(server.world, server.apiserver.handler, admin);
  const abortController = new AbortController();
  const stream = await transport.stream({
    method: 'GET',
    path: v1beta1Path,
    query: { watch: '1' },
    headers: {},
    signal: abortController.signal,
  });
  const receivedEvents: string[] = [];
  const watchEnded = (async () => {
    for await (const { bytes } of stream)
      for (const line of Buffer.from(bytes).toString().split('\n').filter(Boolean)) {
        const event: unknown = JSON.parse(line);
        receivedEvents.push(`${pick(event, 'type')} ${pick(event, 'object.spec.hostPort')}`);
      }
  })();
  for (const port of ['1', '2', '3'])
    await call('PATCH', `${v1Path}/a`, { body: { spec: { port } }, headers: mergePatchHeaders });
  await call('DELETE', `${v1Path}/a`);
  await eventually('all events', () => receivedEvents.length === 5);
  t.strictSame(receivedEvents, ['ADDED a:0', 'MODIFIED a:1', 'MODIFIED a:2', 'MODIFIED a:3', 'DELETED a:3']);
  abortController.abort();
  await watchEnded;
});

t.test(
  'a conversion webhook that does not respond affects only objects that need a conversion',
  async (t) => {
    const { server, hook, call } = await startWithWebhook(t);
    await call('POST', v1beta1Path, { body: makeBetaCronTab('a', 'x:1') });
    t.equal((await call('GET', v1beta1Path)).code, 200);
    const transport = createInProcessTransport(server.world, server.apiserver.handler, admin);
    const stream = await transport.stream({
      method: 'GET',
      path: v1beta1Path,
      query: { watch: '1' },
      headers: {},
      signal: new AbortController().signal,
    });
    const watchEnded = (async () => {
      let eventCount = 0;
      for await (const _chunk of stream) eventCount += 1;
      return eventCount;
    })();
    await hook.close();
    const expectedError =
      /^500 conversion webhook for stable.example.com\/v1beta1, Kind=CronTab failed: Post "https:\/\/localhost:\d+\/convert\?timeout=30s": /;
    t.match(
      codeAndMessage(await call('POST', v1beta1Path, { body: makeBetaCronTab('b', 'x:1') })),
      expectedError,
    );
    t.match(
      codeAndMessage(await call('GET', `${v1beta1Path}/a`)),
      /^500 conversion webhook for stable.example.com\/v1, Kind/,
    );
    t.equal(
      (await call('POST', v1Path, { body: { ...v1TypeMeta, metadata: { name: 'c' }, spec: {} } })).code,
      201,
    );
    t.equal(await watchEnded, 1, 'the watch ends, because it cannot deliver the new object');
    t.match(
      codeAndMessage(await call('GET', v1beta1Path)),
      /^500 conversion webhook for stable.example.com\/v1, Kind=CronTab/,
    );
    t.equal((await call('GET', v1Path)).code, 200);
    await hook.open();
    const recoveredList = await call('GET', v1beta1Path);
    t.strictSame(
      [recoveredList.code, recoveredList.at('items.1.spec.hostPort')],
      [200, ':80'],
      codeAndMessage(recoveredList),
    );
  },
);

t.test('without its conversion webhook, an object can be changed in its stored version', async (t) => {
  const { hook, call } = await startWithWebhook(t);
  await call('POST', v1beta1Path, { body: makeBetaCronTab('a', 'x:1'), query: { fieldManager: 'old' } });
  await hook.close();
  const query = { fieldManager: 'new' };
  const patchResponse = await call('PATCH', `${v1Path}/a`, {
    body: { spec: { port: '2' } },
    headers: mergePatchHeaders,
    query,
  });
  t.strictSame(
    [patchResponse.code, patchResponse.at('spec.port')],
    [200, '2'],
    codeAndMessage(patchResponse),
  );
  const managedFields = patchResponse.at('metadata.managedFields') as { manager: string }[];
  t.strictSame(managedFields.map(({ manager }) => manager).sort(), ['new', 'old']);
});

t.test('a conversion failure does not affect lists in other namespaces', async (t) => {
  const { hook, call } = await startWithWebhook(t);
  await call('POST', v1Path, { body: { ...v1TypeMeta, metadata: { name: 'a' }, spec: { host: 'x' } } });
  await hook.close();
  const body = { spec: { versions: makeVersions('v1beta1') } };
  t.equal(
    (await call('PATCH', `${crdsPath}/crontabs.${group}`, { body, headers: mergePatchHeaders })).code,
    200,
  );
  await eventually('the conversion fails', async () => (await call('GET', v1beta1Path)).code === 500);
  const otherNamespaceList = await call('GET', v1beta1Path.replace('/default/', '/kube-public/'));
  t.strictSame(
    [otherNamespaceList.code, otherNamespaceList.at('items')],
    [200, []],
    codeAndMessage(otherNamespaceList),
  );
  t.equal((await call('GET', `/apis/${group}/v1beta1/crontabs`)).code, 500);
  await hook.open();
  await eventually(
    'the list works',
    async () => (await call('GET', v1beta1Path)).at('items.0.spec') !== undefined,
  );
});

t.test('a conversion webhook cannot change metadata except labels and annotations', async (t) => {
  const { webhookBehavior, call } = await startWithWebhook(t);
  await call('POST', v1Path, {
    body: { ...v1TypeMeta, metadata: { name: 'a', labels: { is: 'old' } }, spec: { host: 'x' } },
  });
  const editConvertedObjects = (edit: (object: CronTab) => unknown) => {
    webhookBehavior.respond = ({ objects, desiredAPIVersion }) => ({
      result: { status: 'Success' },
      convertedObjects: objects.map((object) => edit(convertObject(object, desiredAPIVersion))),
    });
  };
  const getAsBeta = () => call('GET', `${v1beta1Path}/a`);
  const metadata = { labels: { is: 'new' }, annotations: { a: 'b' }, finalizers: ['x/y'], generation: 9 };
  editConvertedObjects((object) => ({ ...object, metadata: { ...object.metadata, ...metadata } }));
  const convertedObject = await getAsBeta();
  t.match(convertedObject.json, {
    metadata: { labels: { is: 'new' }, annotations: { a: 'b' }, generation: 1 },
  });
  t.equal(convertedObject.at('metadata.finalizers'), undefined);

  const errorPrefix = '500 conversion webhook for stable.example.com/v1, Kind=CronTab';
  const invalidConversions: [(object: CronTab) => unknown, string][] = [
    [
      (object) => ({ ...object, metadata: { ...object.metadata, name: 'b' } }),
      'returned invalid object: must have the same name: a != b',
    ],
    [
      (object) => ({ ...object, apiVersion: 'v1' }),
      'returned invalid object at index 0: invalid groupVersion (expected stable.example.com/v1beta1, received v1)',
    ],
    [
      (object) => ({ ...object, kind: 'Tab' }),
      'returned invalid object at index 0: invalid kind (expected CronTab, received Tab)',
    ],
    [
      (object) => ({ ...object, metadata: { ...object.metadata, labels: { a: 1 } } }),
      'returned invalid metadata: metadata.labels[a] must be a string, but is int64 in converted object',
    ],
  ];
  for (const [edit, message] of invalidConversions) {
    editConvertedObjects(edit);
    t.equal(codeAndMessage(await getAsBeta()), `${errorPrefix} ${message}`);
  }
  const failureCases: [object, string][] = [
    [{ result: { status: 'Success' }, convertedObjects: [] }, 'returned 0 objects, expected 1'],
    [{ result: { status: 'Failure', message: 'no such port' } }, 'failed: no such port'],
    [{ result: {} }, "failed: response.result.status was '', not 'Success'"],
  ];
  for (const [response, message] of failureCases) {
    webhookBehavior.respond = () => response;
    t.equal(codeAndMessage(await getAsBeta()), `${errorPrefix} ${message}`);
  }
  webhookBehavior.code = 404;
  t.equal(
    codeAndMessage(await getAsBeta()),
    `${errorPrefix} failed: the server could not find the requested resource`,
  );
});

t.test('objects stay readable after the storage version has changed', async (t) => {
  const { server, call } = await startWithWebhook(t);
  await call('POST', v1Path, {
    body: { ...v1TypeMeta, metadata: { name: 'a' }, spec: { host: 'x', port: '1' } },
  });
  const patchResponse = await call('PATCH', `${crdsPath}/crontabs.${group}`, {
    body: { spec: { versions: makeVersions('v1beta1') } },
    headers: mergePatchHeaders,
  });
  t.strictSame(patchResponse.at('status.storedVersions'), ['v1', 'v1beta1'], codeAndMessage(patchResponse));
  await eventually('new objects are stored as v1beta1', async () => {
    await call('DELETE', `${v1Path}/b`);
    await call('POST', v1Path, {
      body: { ...v1TypeMeta, metadata: { name: 'b' }, spec: { host: 'y', port: '2' } },
    });
    return pick(await readStoredSpec(server, 'b'), 'apiVersion') === `${group}/v1beta1`;
  });
  const listSpecs = async (path: string) => {
    const list = await call('GET', path);
    return [list.at('items.0.spec'), list.at('items.1.spec')];
  };
  t.strictSame(await listSpecs(v1beta1Path), [{ hostPort: 'x:1' }, { hostPort: 'y:2' }]);
  t.strictSame(await listSpecs(v1Path), [
    { host: 'x', port: '1' },
    { host: 'y', port: '2' },
  ]);
  t.strictSame(await readStoredSpec(server, 'a'), {
    apiVersion: `${group}/v1`,
    spec: { host: 'x', port: '1' },
  });
  await call('PATCH', `${v1Path}/a`, { body: { spec: { port: '3' } }, headers: mergePatchHeaders });
  t.strictSame(await readStoredSpec(server, 'a'), {
    apiVersion: `${group}/v1beta1`,
    spec: { hostPort: 'x:3' },
  });
});

t.test('managedFields track ownership across versions with different field names', async (t) => {
  const { call } = await startWithWebhook(t);
  const apply = (version: string, manager: string, spec: object, extraMetadata: object = {}, force = false) =>
    call('PATCH', `/apis/${group}/${version}/namespaces/default/crontabs/a`, {
      body: {
        apiVersion: `${group}/${version}`,
        kind: 'CronTab',
        metadata: { name: 'a', ...extraMetadata },
        spec,
      },
      query: { fieldManager: manager, ...(force ? { force: 'true' } : {}) },
      headers: { 'content-type': 'application/apply-patch+yaml' },
    });
  const fieldsByManager = (response: ApiResult) => {
    const entries = response.at('metadata.managedFields') as object[];
    const ownerSummaries = entries.map((entry) => {
      const spec = pick(entry, 'fieldsV1.f:spec') as object | undefined;
      const version = String(pick(entry, 'apiVersion')).replace(`${group}/`, '');
      return [pick(entry, 'manager'), `${version} ${Object.keys(spec ?? {}).join(' ')}`];
    });
    return Object.fromEntries(ownerSummaries);
  };
  const firstApply = await apply('v1', 'new', { host: 'x', port: '1' });
  t.strictSame(fieldsByManager(firstApply), { new: 'v1 f:host f:port' }, codeAndMessage(firstApply));
  const sharedApply = await apply('v1beta1', 'old', { hostPort: 'x:1', note: 'n' });
  t.strictSame(
    fieldsByManager(sharedApply),
    { new: 'v1 f:host f:port', old: 'v1beta1 f:hostPort f:note' },
    codeAndMessage(sharedApply),
  );
  const conflict = 'Apply failed with 1 conflict: conflict with "old": .spec.hostPort';
  t.equal(codeAndMessage(await apply('v1', 'new', { host: 'y', port: '1' })), `409 ${conflict}`);
  const repeatedApply = await apply('v1', 'new', { host: 'x', port: '1' });
  t.equal(
    repeatedApply.at('metadata.resourceVersion'),
    sharedApply.at('metadata.resourceVersion'),
    codeAndMessage(repeatedApply),
  );

  const versionChangeApply = await apply('v1', 'old', { host: 'x' });
  t.strictSame(
    fieldsByManager(versionChangeApply),
    { new: 'v1 f:host f:port', old: 'v1 f:host' },
    codeAndMessage(versionChangeApply),
  );
  t.strictSame(
    versionChangeApply.at('spec'),
    { host: 'x', port: '1' },
    'the note is gone, the port still has an owner',
  );

  await apply('v1beta1', 'old', { hostPort: 'x:1' });
  const forcedApply = await apply('v1', 'new', { host: 'y', port: '1' }, { labels: { a: 'b' } }, true);
  t.strictSame(fieldsByManager(forcedApply), { new: 'v1 f:host f:port' }, codeAndMessage(forcedApply));
  await apply('v1beta1', 'old', { hostPort: 'y:1' });
  const query = { fieldManager: 'editor' };
  const editResponse = await call('PATCH', `${v1Path}/a`, {
    body: { spec: { port: '2' } },
    headers: mergePatchHeaders,
    query,
  });
  t.strictSame(
    fieldsByManager(editResponse),
    { new: 'v1 f:host', editor: 'v1 f:port' },
    codeAndMessage(editResponse),
  );
});

t.test('a CRD with an invalid caBundle is not served until it is corrected', async (t) => {
  const { call, hook } = await startWithWebhook(t);
  const otherGroup = 'other.example.com';
  const clientConfig = { url: `${hook.url}/convert`, caBundle: Buffer.from('later').toString('base64') };
  const conversion = { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } };
  const names = { plural: 'crontabs', kind: 'CronTab' };
  const spec = { group: otherGroup, scope: 'Namespaced', names, versions: makeVersions('v1'), conversion };
  const path = `${crdsPath}/crontabs.${otherGroup}`;
  t.equal(
    (await call('POST', crdsPath, { body: { metadata: { name: `crontabs.${otherGroup}` }, spec } })).code,
    201,
  );
  await eventually('the CRD has an Established condition', async () =>
    (await call('GET', path)).text.includes('"Established"'),
  );
  t.match((await call('GET', path)).at('status.conditions'), [
    { type: 'NamesAccepted', status: 'True' },
    {
      type: 'Established',
      status: 'False',
      reason: 'InvalidCABundle',
      message: 'The conversion webhook CABundle is invalid',
    },
  ]);
  const fetchListCode = async () => (await call('GET', `/apis/${otherGroup}/v1/crontabs`)).code;
  t.equal(await fetchListCode(), 404);
  const correctedSpec = { conversion: { webhook: { clientConfig: { caBundle: hook.caBundle } } } };
  const headers = { 'content-type': 'application/merge-patch+json' };
  t.equal((await call('PATCH', path, { body: { spec: correctedSpec }, headers })).code, 200);
  await eventually('served', async () => (await fetchListCode()) === 200);
});

t.test('a no-op write migrates an object to the new storage version', async (t) => {
  const { server, call } = await startWithWebhook(t);
  const patch = (path: string, body: object) => call('PATCH', path, { headers: mergePatchHeaders, body });
  const crdPath = `${crdsPath}/crontabs.${group}`;
  for (const name of ['a', 'forgotten'])
    await call('POST', v1beta1Path, { body: makeBetaCronTab(name, 'x:1') });
  const sendEmptyPatch = async () => (await patch(`${v1beta1Path}/a`, {})).at('metadata.resourceVersion');
  const initialVersion = await sendEmptyPatch();
  t.equal(await sendEmptyPatch(), initialVersion, 'an object in the storage version is not written');
  await patch(crdPath, { spec: { versions: makeVersions('v1beta1') } });
  await eventually(
    'an empty patch rewrites the object',
    async () => (await sendEmptyPatch()) !== initialVersion,
  );
  t.strictSame(await readStoredSpec(server, 'a'), {
    apiVersion: `${group}/v1beta1`,
    spec: { hostPort: 'x:1' },
  });

  await patch(`${crdPath}/status`, { status: { storedVersions: ['v1beta1'] } });
  await patch(crdPath, { spec: { versions: makeVersions('v1beta1').slice(1), conversion: null } });
  await eventually('v1 is no longer served', async () => (await call('GET', `${v1Path}/a`)).code === 404);
  t.match((await call('GET', `${v1beta1Path}/a`)).json, {
    metadata: { generation: 1 },
    spec: { hostPort: 'x:1' },
  });
  for (const path of [`${v1beta1Path}/forgotten`, v1beta1Path])
    t.match(
      codeAndMessage(await call('GET', path)),
      /^500 .*invalid group\/version/,
      'reading an unmigrated object fails instead of returning an empty object',
    );
});
