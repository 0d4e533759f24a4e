// To save memory, the watch cache compresses ("packs") rarely read ("cold") objects: old versions and Events.

import { configMapKind } from '@kubelab/api';
import t from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { compressColdObjects } from '../../src/storage/cold-objects.js';
import { StoredObject } from '../../src/storage/stored-object.js';
import { type ApiResult, admin, eventually, startReadyServer } from '../harness.js';

const namespacePath = '/api/v1/namespaces/default';

/** Returns the object as it appears in a list: without kind and apiVersion. */
function asListItem({ text }: ApiResult): unknown {
  const { kind: _kind, apiVersion: _version, ...item } = JSON.parse(text);
  return item;
}

t.test('earlier versions and Events are packed, and clients read them as before', async (t) => {
  const packSpy = t.capture(StoredObject, 'compress', StoredObject.compress);
  const { call, world, apiserver, stop } = await startReadyServer();
  t.teardown(stop);
  const annotations = { text: 'ü'.repeat(20_000) };
  const metadata = { name: 'a', labels: { app: 'a' }, annotations };
  const spec = { containers: [{ name: 'main', image: 'pause' }] };
  const startRevision = String((await call('GET', `${namespacePath}/pods`)).at('metadata.resourceVersion'));
  const pod = await call('POST', `${namespacePath}/pods`, { body: { metadata, spec } });
  await call('DELETE', `${namespacePath}/pods/a`);
  const involvedObject = { kind: 'Pod', namespace: 'default', name: 'a' };
  const event = await call('POST', `${namespacePath}/events`, { body: { metadata, involvedObject } });
  const isPacked = (resource: string) =>
    packSpy.calls.some(({ args: [objects] }) => objects.some(({ key }) => key.includes(resource)));
  await eventually('both are packed', async () => isPacked('/pods/') && isPacked('/events/'));

  const fetchFirstItem = async (resource: string, query: Record<string, string>) =>
    (await call('GET', `${namespacePath}/${resource}`, { query })).at('items.0');
  const resourceVersion = String(pod.at('metadata.resourceVersion'));
  t.strictSame(
    await fetchFirstItem('pods', { resourceVersion, resourceVersionMatch: 'Exact' }),
    asListItem(pod),
  );
  t.strictSame(await fetchFirstItem('events', { fieldSelector: 'involvedObject.name=a' }), asListItem(event));
  const stream = await createInProcessTransport(world, apiserver.handler, admin).stream({
    method: 'GET',
    path: `${namespacePath}/pods`,
    query: { watch: 'true', resourceVersion: startRevision, labelSelector: 'app=a', timeoutSeconds: '1' },
  });
  let text = '';
  for await (const { bytes } of stream) text += Buffer.from(bytes).toString();
  const events = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  t.strictSame(events[0], { type: 'ADDED', object: pod.json });
  t.has(events.at(-1), { type: 'DELETED', object: { metadata } });
  const headers = { 'content-type': 'application/merge-patch+json' };
  const patched = await call('PATCH', `${namespacePath}/events/a`, { headers, body: { count: 2 } });
  t.has(patched.json, { metadata, count: 2 });
});

t.test('compressColdObjects() packs about 1 MiB per call, and skips caches with little data', async (t) => {
  const makeCache = (count: number, bytes: number) => {
    const value = Buffer.alloc(bytes);
    const kv = { key: Buffer.from('a'), value, createRevision: 1, modRevision: 1, version: 1, lease: 0n };
    const objects = Array.from({ length: count }, () => new StoredObject(configMapKind, kv, value));
    return { coldObjects: () => objects.filter(({ isCompressed }) => !isCompressed) };
  };
  const caches = [makeCache(3, 1_000), makeCache(6, 2 ** 18), makeCache(1, 2 ** 18)];
  for (const expectedUnpackedCounts of [
    [3, 2, 1],
    [3, 0, 0],
  ]) {
    compressColdObjects(caches);
    t.strictSame(
      caches.map((cache) => cache.coldObjects().length),
      expectedUnpackedCounts,
    );
  }
});
