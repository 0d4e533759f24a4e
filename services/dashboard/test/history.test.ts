import { openSoloStore } from '@kubelab/etcd-raft/solo';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t, { type Test } from 'tap';
import { parseRow, parseTable, selectColumns } from '../page/src/objects/model/table.js';
import { handleHistory, listTraces } from '../src/history/history-service.js';
import { handleLastKnown } from '../src/history/last-known.js';

const traceId = '0af7651916cd43dd8448eb211c80319c';
const secretLocation = { group: '', resource: 'secrets', namespace: 'default', name: 'login' };

/** Creates a single-member etcd store and a fake history service, which returns `responses[method]`. */
function createSources(t: Test, responses: Readonly<Record<string, object>>) {
  const world = createRealWorld({ host: 'history' });
  const store = openSoloStore(world, silentTelemetry(world, 'etcd-raft', 'solo'));
  t.teardown(() => store.close());
  const requests: object[] = [];
  const query = async (method: string, request: object) => {
    requests.push(request);
    return responses[method];
  };
  const putSecret = async (object: object) => {
    const key = Buffer.from('/registry/core/secrets/default/login');
    const success = [{ type: 'put', key, value: Buffer.from(JSON.stringify(object)) } as const];
    return (await store.txn({ compare: [], success, failure: [] })).header.revision;
  };
  return { sources: { world, store, query }, store, putSecret, requests };
}

t.test('an object revision is read from etcd, or from the history service after compaction', async (t) => {
  const responses = { object: {} };
  const { sources, store, putSecret } = createSources(t, responses);
  const revision = await putSecret({ data: { password: 'aHVudGVy' } });
  const objectAt = (requestedRevision: unknown) =>
    handleHistory(sources, 'object', { ...secretLocation, revision: requestedRevision });
  t.has(await objectAt(revision), { modRevision: revision, object: { data: { password: '(not kept)' } } });
  await store.compact(await putSecret({}));
  await t.rejects(objectAt(revision), { code: 'failedPrecondition' });
  responses.object = { change: {}, object: { kind: 'Secret' }, modRevision: revision };
  t.strictSame(await objectAt(revision), { revision, modRevision: revision, object: { kind: 'Secret' } });
  for (const invalidInput of ['1', revision + 100])
    await t.rejects(objectAt(invalidInput), { code: 'invalidArgument' });
});

t.test('change and trace lists include their backward-compatible fields', async (t) => {
  const firstSpan = { name: 'PUT pods', instance: 'apiserver-0', about: '/api/v1/pods', user: 'ada' };
  const { sources, requests } = createSources(t, {
    changes: { changes: [{ revision: 9, trace: `00-${traceId}-b7ad6b7169203331-01` }], more: 0 },
    traces: { traces: [{ traceId, spans: 3, first: firstSpan }] },
  });
  t.has(await handleHistory(sources, 'changes', { after: 8, name: 'web' }), {
    revision: 9,
    oldestRevision: 1,
    changes: [{ revision: 9, traceId, sampled: true }],
  });
  t.strictSame(requests, [{ name: 'web', afterRevision: 8 }]);
  t.has(await listTraces(sources), {
    traces: [{ traceId, messages: 3, from: 'ada', to: 'apiserver-0', kind: 'PUT /api/v1/pods' }],
  });
});

t.test('revisions are compared using etcd, or the history service after compaction', async (t) => {
  const { sources, store, putSecret } = createSources(t, { differences: { differences: [] } });
  const [from, to] = [await putSecret({}), await putSecret({ type: 'Opaque' })];
  t.strictSame(await handleHistory(sources, 'between', { from, to }), {
    differences: [{ ...secretLocation, type: 'updated' }],
  });
  await t.rejects(handleHistory(sources, 'between', { from, to: to + 100 }), { code: 'invalidArgument' });
  await store.compact(to);
  t.strictSame(await handleHistory(sources, 'between', { from, to }), { differences: [] });
});

t.test('last known objects have the columns and selectors of the API', async (t) => {
  const buildPod = (name: string) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'shop', labels: { app: name } },
    spec: { nodeName: 'node-1', containers: [{ name }] },
    status: { phase: 'Running' },
  });
  const { sources, requests } = createSources(t, {
    objects: { items: [buildPod('db'), buildPod('web')], asOfMs: 7, isComplete: true },
  });
  const readTable = (overrides: object) =>
    handleLastKnown(sources.query, 'table', { path: '/api/v1/namespaces/shop/pods', ...overrides });
  const response = await readTable({ labelSelector: 'app=web' });
  t.has(response, { asOfMs: 7, isComplete: true });
  t.strictSame(requests, [{ group: '', resource: 'pods', namespace: 'shop' }]);
  const { columns = [], rows = [] } = parseTable(response) ?? {};
  const rowTexts = (isPhone: boolean) =>
    rows.map(parseRow).map((row) =>
      selectColumns(columns, { isPhone, isWide: false, showNamespace: true })
        .map(({ cellOf }) => cellOf(row))
        .join(' '),
    );
  t.strictSame(rowTexts(false), ['shop web 0/1 Running 0 <unknown> node-1']);
  t.strictSame(rowTexts(true), ['web Running 0/1 shop 0 <unknown> node-1'], 'a phone shows the status first');
  t.equal(parseTable(await readTable({ fieldSelector: 'metadata.name=none' }))?.rows.length, 0);
  for (const invalidInput of [{ path: '/version' }, { path: 1 }, { labelSelector: '==' }])
    await t.rejects(readTable(invalidInput), { code: 'invalidArgument' });
});
