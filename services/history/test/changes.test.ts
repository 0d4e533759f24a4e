import { createHash } from 'node:crypto';
import type {
  ChangeList,
  ChangeRecord,
  DifferenceList,
  EditList,
  EventList,
  ObjectAtRevision,
  ObjectRevisions,
  RolloutList,
  SpanList,
  TraceList,
} from '@kubelab/history/changes';
import type { Telemetry } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import t, { type Test } from 'tap';
import { createAccessCheck } from '../src/changes/permissions.js';
import type { HistoryConfig } from '../src/index.js';
import type { Permission, Reader } from '../src/reader.js';
import { createSimulatedHistory, tlsOf } from './simulated-history.js';

const webPod = { group: '', resource: 'pods', namespace: 'default', name: 'web' };
const revisionsOf = (changes: readonly { readonly revision: number }[]) =>
  changes.map(({ revision }) => revision);

/** Runs a test with history-0 and two fake apiservers, in simulated time. */
function historyTest(
  name: string,
  test: (fixture: Fixture) => Promise<void>,
  options: Partial<HistoryConfig> = {},
) {
  t.test(name, async (t) => {
    const history = createSimulatedHistory(['apiserver-0', 'apiserver-1'], options);
    let isDone = false;
    const result = startFixture(history).then((fixture) => test({ t, ...fixture }));
    const until = () => isDone;
    await Promise.all([
      result.finally(() => (isDone = true)),
      history.simulation.run({ untilMs: 3_600_000, until }),
    ]);
  });
}

type Fixture = Awaited<ReturnType<typeof startFixture>> & { readonly t: Test };

async function startFixture(history: ReturnType<typeof createSimulatedHistory>) {
  const [apiserverA, apiserverB] = [
    await history.startSource('apiserver-0'),
    await history.startSource('apiserver-1'),
  ];
  let { running } = await history.startHistory();
  const { timers, clock } = history.simulation.world('test');
  const recordChange = (
    source: Telemetry,
    revision: number,
    { object = {}, ...fields }: Partial<ChangeRecord> = {},
  ) => {
    const record = { ...webPod, kind: 'Pod', type: 'updated', revision, previous: revision - 1, ...fields };
    const body = fields.heartbeats === undefined ? object : undefined;
    source.journal.add('changes', JSON.stringify({ timeMs: clock.nowMs(), ...record, object: body }));
  };
  const restart = async () => {
    await running.stop();
    ({ running } = await history.startHistory());
  };
  return {
    apiserverA,
    apiserverB,
    recordChange,
    restart,
    clock,
    queryHistory: history.queryHistory,
    waitForCollection: () => timers.sleep(1_000),
  };
}

historyTest("a scheduler's decision is found by its pod's uid, also after a restart", async (fixture) => {
  const { t, apiserverA, waitForCollection, queryHistory } = fixture;
  for (const uid of ['1', '2'])
    apiserverA.journal.add('decisions', JSON.stringify({ uid, decision: { node: uid } }));
  await waitForCollection();
  await fixture.restart();
  t.strictSame(await queryHistory('decision', { uid: '2' }), { decision: { node: '2' } });
  t.strictSame(await queryHistory('decision', { uid: '3' }), {});
});

historyTest('an object keeps its history after deletion, recreation and a restart', async (fixture) => {
  const { t, apiserverA, apiserverB, recordChange, waitForCollection, queryHistory } = fixture;
  recordChange(apiserverB, 2, { object: { phase: 'Running' } });
  recordChange(apiserverA, 1, { type: 'created', uid: 'first' });
  recordChange(apiserverA, 3, { namespace: 'other', type: 'created' });
  recordChange(apiserverA, 4, { type: 'deleted', previous: 2 });
  await waitForCollection();
  await fixture.restart();
  recordChange(apiserverB, 5, { type: 'created', uid: 'second', previous: 0 });
  await waitForCollection();
  const { records, hasOlder } = await queryHistory<ObjectRevisions>('revisions', webPod);
  t.strictSame([revisionsOf(records), hasOlder], [[1, 2, 4, 5], false]);
  t.has(await queryHistory('revisions', { ...webPod, limit: 1 }), {
    records: [{ uid: 'second' }],
    hasOlder: true,
  });
  const getObjectAt = (revision: number) => queryHistory<ObjectAtRevision>('object', { ...webPod, revision });
  t.strictSame((await getObjectAt(3)).object, { phase: 'Running', metadata: { resourceVersion: '2' } });
  t.equal((await getObjectAt(4)).object, undefined);
  const changeTypesBetween = async (from: number, to: number) =>
    (await queryHistory<DifferenceList>('differences', { from, to })).differences.map(({ type }) => type);
  t.strictSame(await changeTypesBetween(1, 4), ['deleted', 'created']);
  t.strictSame(await changeTypesBetween(4, 1), ['created', 'deleted']);
  await t.rejects(queryHistory('object', webPod), { code: 'invalidArgument' });
});

historyTest(
  'a search finds a change whether it was stored alone or in a batch with other changes',
  async (fixture) => {
    const { t, apiserverA, recordChange, waitForCollection, queryHistory } = fixture;
    const writes = [{ user: 'system:scheduler' }, { user: 'alice', namespace: 'shop' }];
    for (const [index, write] of writes.entries()) recordChange(apiserverA, index + 1, write);
    for (const [index, write] of writes.entries()) {
      await waitForCollection();
      recordChange(apiserverA, index + 3, write);
    }
    await waitForCollection();
    const shopFields = { group: '', resource: 'pods', namespace: 'shop' };
    for (const query of [{ byPeople: true }, shopFields, { ...shopFields, name: 'web' }])
      t.strictSame(revisionsOf((await queryHistory<ChangeList>('changes', query)).changes), [2, 4]);
    t.strictSame(
      revisionsOf((await queryHistory<EditList>('edits', shopFields)).edits.map(({ change }) => change)),
      [2, 4],
    );
    t.strictSame(await queryHistory('edits', { ...shopFields, resource: 'services' }), { edits: [] });
  },
);

historyTest(
  'heartbeats are merged, and do not count as changes',
  async ({ t, apiserverA, recordChange, waitForCollection, queryHistory }) => {
    recordChange(apiserverA, 1, { type: 'created' });
    for (const revision of [2, 3, 5]) recordChange(apiserverA, revision, { heartbeats: 1 });
    await waitForCollection();
    t.has((await queryHistory<ObjectRevisions>('revisions', webPod)).records, [
      { revision: 1 },
      { revision: 3, previous: 1, heartbeats: 2 },
      { revision: 5, previous: 4, heartbeats: 1 },
    ]);
    t.has(await queryHistory('object', { ...webPod, revision: 3 }), {
      change: { revision: 1 },
      modRevision: 3,
    });
    t.strictSame(revisionsOf((await queryHistory<ChangeList>('changes')).changes), [1]);
  },
);

historyTest('changes are filtered, paged by time and followed, also if they arrive late', async (fixture) => {
  const { t, apiserverA, apiserverB, recordChange, waitForCollection, queryHistory, clock } = fixture;
  const startMs = clock.nowMs();
  const findRevisions = async (query: object) =>
    revisionsOf((await queryHistory<ChangeList>('changes', query)).changes);
  for (const revision of [2, 3, 4, 5]) {
    await waitForCollection();
    const shopFields = { group: 'apps', resource: 'deployments', kind: 'Deployment', namespace: 'shop' };
    recordChange(apiserverA, revision, revision === 3 ? { ...shopFields, isRollout: true } : {});
  }
  await waitForCollection();
  const { position } = await queryHistory<ChangeList>('changes');
  recordChange(apiserverB, 1, { timeMs: startMs });
  await waitForCollection();
  t.strictSame(await findRevisions({ after: position }), [1]);
  const page = await queryHistory<ChangeList>('changes', { limit: 2 });
  t.strictSame(
    [revisionsOf(page.changes), page.more > 0, page.oldestMs],
    [[4, 5], true, Math.floor(startMs)],
  );
  t.strictSame(await findRevisions({ untilMs: (page.changes[0]?.timeMs ?? 0) - 1 }), [1, 2, 3]);
  t.strictSame(await findRevisions({ kind: 'Deployment' }), [3]);
  t.strictSame(await findRevisions({ namespace: 'default', afterRevision: 2 }), [4, 5]);
  t.strictSame(await findRevisions({ without: ['pods'] }), [3]);
  t.strictSame(
    revisionsOf((await queryHistory<RolloutList>('rollouts', { sinceMs: startMs })).rollouts),
    [3],
  );
  t.strictSame(await queryHistory('rollouts', { namespace: 'default' }), { rollouts: [] });
  // After an etcd restore, revision numbers restart from an earlier value.
  recordChange(apiserverA, 2, { timeMs: clock.nowMs() + 60_000 });
  await waitForCollection();
  t.strictSame(await findRevisions({}), [1, 2, 3, 4, 5, 2]);
  await t.rejects(queryHistory('changes', { limit: 2_001 }), { code: 'invalidArgument' });
});

historyTest(
  'a response with large objects is truncated to the newest revisions',
  async ({ t, apiserverA, recordChange, waitForCollection, queryHistory }) => {
    for (let revision = 1; revision <= 6; revision += 1) {
      recordChange(apiserverA, revision, { object: { text: 'x'.repeat(2 ** 20) } });
      await waitForCollection();
    }
    const { records, hasOlder } = await queryHistory<ObjectRevisions>('revisions', webPod);
    t.strictSame([revisionsOf(records), hasOlder], [[4, 5, 6], true]);
  },
);

historyTest(
  'Events are found after they have expired',
  async ({ t, apiserverA, recordChange, waitForCollection, queryHistory }) => {
    const createEventChange = (name: string, podUid: string, count: number) => ({
      resource: 'events',
      name,
      uid: name,
      object: { involvedObject: { kind: 'Pod', name: 'web', uid: podUid }, count },
    });
    recordChange(apiserverA, 1, createEventChange('pulled', 'first', 1));
    await waitForCollection();
    recordChange(apiserverA, 2, createEventChange('pulled', 'first', 2));
    await waitForCollection();
    recordChange(apiserverA, 3, createEventChange('started', 'second', 7));
    recordChange(apiserverA, 4, { ...createEventChange('pulled', 'first', 2), type: 'deleted' });
    await waitForCollection();
    const queryEventCounts = async (query: object) =>
      (await queryHistory<EventList>('events', query)).events.map(({ event }) => event.count);
    t.strictSame(await queryEventCounts({ uid: 'first' }), [2]);
    t.strictSame(await queryEventCounts({ kind: 'Pod', name: 'web' }), [2, 7]);
    t.strictSame(await queryEventCounts({ namespace: 'other' }), []);
  },
);

historyTest(
  'routine traces, such as Lease renewals, do not evict other traces',
  async ({ t, apiserverA, apiserverB, waitForCollection, queryHistory, restart }) => {
    const traceRequest = (path: string, trace: string) => {
      const span = apiserverA.tracer.startWithContext(`PUT ${path}`, 'server', trace, undefined);
      span?.set('http.request.method', 'PUT');
      span?.set('url.path', path);
      span?.set('noise', createHash('sha512').update(trace).digest('hex'));
      span?.end();
    };
    const trace = apiserverA.tracer.newSampledContext();
    apiserverB.tracer.start('raft apply', 'internal', trace)?.end();
    await waitForCollection();
    traceRequest('/apis/apps/v1/deployments/web', trace);
    for (let round = 0; round < 60; round += 1) {
      for (let count = 0; count < 10; count += 1)
        traceRequest('/apis/coordination.k8s.io/v1/leases/node-1', apiserverA.tracer.newSampledContext());
      await waitForCollection();
    }
    await restart();
    // Extract the trace ID from the W3C traceparent.
    const traceId = trace.slice(3, 35);
    const { traces } = await queryHistory<TraceList>('traces');
    t.equal(traces.length, 1);
    t.has(traces[0], { traceId, spans: 2, components: ['apiserver-1', 'apiserver-0'] });
    t.equal((await queryHistory<SpanList>('spans', { traceIds: [traceId] })).spans.length, 2);
    const listWithRoutine = await queryHistory<TraceList>('traces', { routine: true });
    t.ok(
      listWithRoutine.traces.length > 1 && !listWithRoutine.hasOlder,
      'only the latest routine traces are left',
    );
    await t.rejects(queryHistory('traces', {}, tlsOf('ada')), { code: 'permissionDenied' });
    await t.rejects(queryHistory('spans', { traceIds: [traceId] }, tlsOf('ada')), {
      code: 'permissionDenied',
    });
  },
  { limits: { bytesMax: 2 ** 20, ageMaxMs: 3_600_000 } },
);

historyTest(
  'without an apiserver, only the administrator reads changes',
  async ({ t, apiserverA, recordChange, waitForCollection, queryHistory }) => {
    recordChange(apiserverA, 1, { isRollout: true });
    recordChange(apiserverA, 2, { resource: 'events' });
    await waitForCollection();
    const queries = {
      changes: {},
      rollouts: {},
      events: {},
      revisions: webPod,
      differences: { from: 1, to: 2 },
    };
    for (const [method, head] of Object.entries({ ...queries, object: { ...webPod, revision: 1 } }))
      await t.rejects(
        queryHistory(method, head, tlsOf('ada')),
        { message: /can check your permissions/ },
        method,
      );
  },
);

t.test('a user sees the collections that they may list, and named objects that they may get', async (t) => {
  const isAllowed = async ({ verb, resource, namespace, name }: Permission) =>
    ['list pods default ', 'get secrets default web'].includes(
      `${verb} ${resource} ${namespace} ${name ?? ''}`,
    );
  const reader: Reader = {
    isOperator: false,
    requireOperator: () => undefined,
    isAllowed,
    require: async (permission) => {
      if (!(await isAllowed(permission))) throw new WireError('permissionDenied', 'refused');
    },
  };
  const secret = { ...webPod, resource: 'secrets' };
  const isVisible = await createAccessCheck(reader, {});
  t.strictSame(await Promise.all([webPod, { ...webPod, namespace: 'other' }, secret].map(isVisible)), [
    true,
    false,
    false,
  ]);
  t.equal(await (await createAccessCheck(reader, secret))(secret), true);
  await t.rejects(createAccessCheck(reader, { ...secret, name: undefined }), { code: 'permissionDenied' });
});
