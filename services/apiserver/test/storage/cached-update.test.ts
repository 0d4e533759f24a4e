import type { RangeRequest } from '@kubelab/store';
import t from 'tap';
import { startReadyServer, type TestServer } from '../harness.js';

// Updates use the object in the watch cache, which may be older than the one in the store.

const configMapsPath = '/api/v1/namespaces/default/configmaps';
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };

/** Returns the resourceVersion of the new ConfigMap. */
async function createConfigMap(server: TestServer, name: string): Promise<string> {
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: '1' } };
  return String((await server.call('POST', configMapsPath, { body })).at('metadata.resourceVersion'));
}

t.test('an update of a cached object reads nothing from the store', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  await createConfigMap(server, 'known');
  await server.call('GET', configMapsPath); // The list waits until the cache contains the object.
  const { store } = server;
  const readKeys: string[] = [];
  const originalRange = store.range.bind(store);
  store.range = (request: RangeRequest, options) => {
    readKeys.push(Buffer.from(request.key).toString());
    return originalRange(request, options);
  };
  const patched = await server.call('PATCH', `${configMapsPath}/known`, {
    body: { data: { b: '2' } },
    headers: mergePatchHeaders,
  });
  t.strictSame(patched.at('data'), { a: '1', b: '2' });
  t.strictSame(
    readKeys.filter((key) => key.includes('known')),
    [],
  );
});

t.test('writes through an apiserver with a stale cache apply to the latest stored object', async (t) => {
  const staleServer = await startReadyServer();
  t.teardown(() => staleServer.stop());
  const otherServer = await startReadyServer(staleServer.store, 'apiserver-1');
  t.teardown(() => otherServer.stop());
  const firstVersion = await createConfigMap(staleServer, 'shared');
  await staleServer.call('GET', configMapsPath);
  staleServer.store.watchDelayMs = 4_000;
  const patchData = (server: TestServer, data: object) =>
    server.call('PATCH', `${configMapsPath}/shared`, { body: { data }, headers: mergePatchHeaders });
  const secondVersion = (await patchData(otherServer, { b: '2' })).at('metadata.resourceVersion');
  t.strictSame(
    (await patchData(staleServer, { a: '1' })).at('data'),
    { a: '1', b: '2' },
    'a no-op returns fresh data',
  );
  t.strictSame((await patchData(staleServer, { c: '3' })).at('data'), { a: '1', b: '2', c: '3' });
  const putWithVersion = (resourceVersion: unknown) => {
    const metadata = { name: 'shared', resourceVersion };
    return staleServer.call('PUT', `${configMapsPath}/shared`, {
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata },
    });
  };
  t.equal(
    (await putWithVersion(firstVersion)).code,
    409,
    'a PUT conflicts even if its resourceVersion matches the stale cache',
  );
  t.equal((await putWithVersion(secondVersion)).code, 409);
  const latestVersion = (await otherServer.call('GET', `${configMapsPath}/shared`)).at(
    'metadata.resourceVersion',
  );
  t.equal(
    (await putWithVersion(latestVersion)).code,
    200,
    'a PUT with the latest resourceVersion succeeds, although the cache is behind',
  );
  await otherServer.call('DELETE', `${configMapsPath}/shared`);
  t.equal((await patchData(staleServer, { d: '4' })).code, 404);
});

t.test('a retried apply owns only the fields that it sent', async (t) => {
  const staleServer = await startReadyServer();
  t.teardown(() => staleServer.stop());
  const otherServer = await startReadyServer(staleServer.store, 'apiserver-1');
  t.teardown(() => otherServer.stop());
  const spec = { ports: [{ name: 'a', port: 80 }], selector: { app: 'a' } };
  const servicesPath = '/api/v1/namespaces/default/services';
  await staleServer.call('POST', servicesPath, { body: { metadata: { name: 'web' }, spec } });
  await staleServer.call('GET', servicesPath);
  staleServer.store.watchDelayMs = 4_000;
  const labels = { changed: 'yes' };
  await otherServer.call('PATCH', `${servicesPath}/web`, {
    body: { metadata: { labels } },
    headers: mergePatchHeaders,
  });
  const applyResponse = await staleServer.call('PATCH', `${servicesPath}/web`, {
    body: { apiVersion: 'v1', kind: 'Service', spec: { ports: [{ name: 'b', port: 81 }] } },
    headers: { 'content-type': 'application/apply-patch+yaml' },
    query: { fieldManager: 'applier' },
  });
  t.equal(applyResponse.code, 200);
  const managedFields = applyResponse.at('metadata.managedFields') as {
    manager: string;
    fieldsV1: unknown;
  }[];
  const applierEntry = managedFields.find(({ manager }) => manager === 'applier');
  const ownedPortFields = { '.': {}, 'f:name': {}, 'f:port': {} };
  t.strictSame(applierEntry?.fieldsV1, {
    'f:spec': { 'f:ports': { 'k:{"port":81,"protocol":"TCP"}': ownedPortFields } },
  });
});
