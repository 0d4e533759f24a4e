import type { RangeRequest } from '@kubelab/store';
import t from 'tap';
import { type ApiResult, startReadyServer, type TestServer } from '../harness.js';

// Lists at an earlier revision come from the watch cache, which reconstructs them by undoing the later
// events.

const configMapsPath = '/api/v1/namespaces/default/configmaps';

function summarizeItems(response: ApiResult): string[] {
  const items = response.at('items');
  if (!Array.isArray(items)) throw new Error(response.text);
  return items.map(({ metadata, data }) => `${metadata.name}=${data?.v}@${metadata.resourceVersion}`);
}

/**
 * Creates, updates and deletes ConfigMaps: "a" writes the object a, and "-a" deletes it. Returns the whole
 * list after each of these steps.
 */
async function writeHistory(server: TestServer): Promise<{ revision: string; items: string[] }[]> {
  const snapshots: { revision: string; items: string[] }[] = [];
  for (const [step, name] of ['b', 'd', 'a', 'b', 'c', '-d', 'd', '-a', 'b', '-b', 'e'].entries()) {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { v: String(step) } };
    if (name.startsWith('-')) await server.call('DELETE', `${configMapsPath}/${name.slice(1)}`);
    else if ((await server.call('PUT', `${configMapsPath}/${name}`, { body })).code === 404)
      await server.call('POST', configMapsPath, { body });
    const list = await server.call('GET', configMapsPath);
    snapshots.push({ revision: String(list.at('metadata.resourceVersion')), items: summarizeItems(list) });
  }
  return snapshots;
}

t.test('a list at a past revision has the objects of that time, without reading the store', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const snapshots = await writeHistory(server);
  const readKeys: string[] = [];
  const originalRange = server.store.range.bind(server.store);
  server.store.range = (request: RangeRequest, options) => {
    readKeys.push(Buffer.from(request.key).toString());
    return originalRange(request, options);
  };
  for (const { revision, items } of snapshots) {
    const exactQuery = { resourceVersion: revision, resourceVersionMatch: 'Exact' };
    t.strictSame(
      summarizeItems(await server.call('GET', configMapsPath, { query: exactQuery })),
      items,
      `at ${revision}`,
    );
    const firstPage = await server.call('GET', configMapsPath, { query: { ...exactQuery, limit: '1' } });
    const continueToken = firstPage.at('metadata.continue');
    const remainingPage =
      continueToken === undefined
        ? []
        : await server.call('GET', configMapsPath, { query: { continue: `${continueToken}` } });
    t.strictSame(
      [
        ...summarizeItems(firstPage),
        ...(Array.isArray(remainingPage) ? remainingPage : summarizeItems(remainingPage)),
      ],
      items,
      `pages at ${revision}`,
    );
  }
  t.strictSame(
    readKeys.filter((key) => key.includes('configmaps')),
    [],
  );
});

t.test('a revision that the store has compacted is refused', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  // Take the revisions after the first and the fourth write.
  const [{ revision } = { revision: '' }, , , { revision: laterRevision } = { revision: '' }] =
    await writeHistory(server);
  await server.store.compact(Number(laterRevision));
  const exactQuery = { resourceVersion: revision, resourceVersionMatch: 'Exact' };
  t.equal((await server.call('GET', configMapsPath, { query: exactQuery })).code, 410);
});
