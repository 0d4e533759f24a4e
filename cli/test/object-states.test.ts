// Tests how `kubelab trace` reconstructs an object's revisions from history-0's records and from etcd.

import type { ChangeRecord } from '@kubelab/history/changes';
import type { KeyValue } from '@kubelab/store';
import type { SpanRecord } from '@kubelab/telemetry';
import type { Terminal } from '@kubelab/terminal';
import t from 'tap';
import { formatObjectHistory } from '../src/actions/trace/history-lines.js';
import { explainLatestRevision } from '../src/actions/trace/trace-object.js';
import { describeRevisions } from '../src/features/trace/object-history.js';
import { reconstructStates } from '../src/features/trace/object-states.js';

const terminal: Terminal = { print: () => {}, write: () => {}, progress: () => {}, colour: false };
const traceId = 'a'.repeat(32);
const spanId = (id: number) => String(id).padStart(16, '0');

/**
 * A write that history-0 has recorded. `previous` is the revision that the write replaced, or 0 for a
 * creation.
 */
function makeRecord(revision: number, previous: number, overrides: Partial<ChangeRecord> = {}): ChangeRecord {
  const identity = { group: '', resource: 'pods', namespace: 'default', name: 'web', kind: 'Pod', uid: 'u' };
  const author = { user: 'ada', manager: 'kubectl', verb: 'patch', subresource: '', instance: 'apiserver-0' };
  const type = previous === 0 ? 'created' : 'updated';
  const timeMs = revision * 1_000 + 1;
  return {
    ...identity,
    ...author,
    revision,
    previous,
    type,
    timeMs,
    object: { step: revision },
    ...overrides,
  };
}

/**
 * `etcdRevisions` lists the [revision, version] pairs that etcd still has. It is null if the object was
 * deleted.
 */
async function readStates(
  records: ChangeRecord[],
  etcdRevisions?: readonly (readonly [number, number])[] | null,
) {
  const kvs = (etcdRevisions ?? []).map(([modRevision, version]): KeyValue => {
    const value = Buffer.from(JSON.stringify({ step: modRevision }));
    return { key: value, value, modRevision, version, createRevision: 1, lease: 0n };
  });
  const store = {
    problem: 'compacted',
    read: async (revision = 0) => kvs.findLast(({ modRevision }) => modRevision <= revision),
  };
  const currentEntry = etcdRevisions === null ? null : kvs.at(-1);
  return reconstructStates({ recordedRevisions: { records, hasOlder: false }, currentEntry, store });
}

const linesOf = ({ states }: Awaited<ReturnType<typeof readStates>>, spans: SpanRecord[] = []) =>
  formatObjectHistory(terminal, describeRevisions(states, spans), 0).map((line) =>
    line.trim().replace(/ +/g, ' '),
  );

t.test('without etcd, deletion and recreation are shown, and unreported writes are marked', async (t) => {
  const records = [
    makeRecord(1, 0),
    makeRecord(3, 2),
    makeRecord(4, 3, { type: 'deleted' }),
    makeRecord(5, 0),
  ];
  t.strictSame(
    linesOf(await readStates(records)).filter((line) => line !== 'by ada'),
    [
      '1 00:00:01.001 kubectl created',
      '(writes are missing here: no apiserver has reported them)',
      '3 00:00:03.001 kubectl step 1 -> 3',
      '4 00:00:04.001 kubectl deleted',
      '5 00:00:05.001 kubectl created',
    ],
  );
  // `before` and `after` are notes that explain why earlier or later revisions are missing.
  t.match((await readStates([makeRecord(1, 0)], null)).after, 'no apiserver has reported its deletion');
});

t.test('etcd supplies the writes that history-0 lacks, without a time or an author', async (t) => {
  const etcdRevisions = [2, 3, 4, 5, 6].map((revision) => [revision, revision] as const);
  const objectStates = await readStates([makeRecord(3, 2), makeRecord(5, 4)], etcdRevisions);
  t.strictSame(linesOf(objectStates), [
    '2 time unknown ? the oldest known state',
    '3 00:00:03.001 kubectl step 2 -> 3',
    'by ada',
    '4 time unknown ? step 3 -> 4',
    '5 00:00:05.001 kubectl step 4 -> 5',
    'by ada',
    '6 time unknown ? step 5 -> 6',
  ]);
  t.equal((await readStates([], etcdRevisions)).before, 'compacted');
});

t.test('heartbeats are not shown and are not gaps, but count for the version', async (t) => {
  const { states } = await readStates(
    [makeRecord(2, 1), makeRecord(7, 2, { heartbeats: 3 }), makeRecord(8, 7)],
    [[8, 10]],
  );
  t.has(states, [
    { revision: 2, version: 6 },
    { revision: 8, version: 10, followsGap: false },
  ]);
});

t.test('a failover names its root cause, and a binding names the custom scheduler', async (t) => {
  const requestAttributes = { 'http.request.method': 'POST', 'enduser.id': 'my-scheduler' };
  const spanChain: readonly (readonly [string, string, SpanRecord['attributes']])[] = [
    ['controller-manager-0', 'node lost', { 'k8s.object': 'node-1' }],
    ['apiserver-0', 'watch pods', { 'k8s.object': 'default/old' }],
    ['controller-manager-0', 'reconcile replicaset', {}],
    ['apiserver-0', 'POST pods', requestAttributes],
    ['apiserver-0', 'store txn', {}],
    ['apiserver-1', 'POST pods/binding', { ...requestAttributes, 'kubelab.trace.continued': true }],
    ['apiserver-1', 'store txn', {}],
  ];
  const spans = spanChain.map(([instance, name, attributes], index): SpanRecord => {
    const ids = { traceId, spanId: spanId(index + 1), parentSpanId: index === 0 ? '' : spanId(index) };
    const times = { startMs: index * 10, endMs: index * 10 + 1 };
    return {
      ...ids,
      ...times,
      name,
      instance,
      component: instance,
      attributes,
      kind: 'internal',
      links: [],
      error: '',
    };
  });
  const withTrace = (id: number) => ({ trace: `00-${traceId}-${spanId(id)}-01` });
  const objectStates = await readStates([makeRecord(1, 0, withTrace(4)), makeRecord(2, 1, withTrace(6))]);
  t.strictSame(linesOf(objectStates, spans), [
    '1 00:00:01.001 kubectl created',
    'controller-manager-0: reconcile replicaset, after pods default/old changed',
    'root cause: controller-manager-0: node lost node-1',
    '2 00:00:02.001 kubectl step 1 -> 2',
    'apiserver-1: POST pods/binding by my-scheduler',
  ]);
  t.match(
    explainLatestRevision(terminal, objectStates.states, spans).join('\n'),
    /node lost.* my-scheduler +choosing a node/s,
  );
});
