import t from 'tap';
import { latestMessages } from '../src/contents/latest-messages.js';
import type { MessageRecord } from '../src/messages/contract.js';

const lease = { keys: ['/registry/coordination.k8s.io/leases/a'] };
const pod = { keys: ['/registry/core/pods/default/a'] };

function message(timeMs: number, kind: string, fields: Partial<MessageRecord> = {}): MessageRecord {
  const route = { direction: 'send', from: 'etcd-raft-0', to: 'etcd-raft-1' } as const;
  return { ...route, timeMs, kind, key: '', bytes: 1, method: 'peer.raft', ...fields } as MessageRecord;
}

const replication = (timeMs: number, store: typeof lease) => [
  message(timeMs, 'AppendEntries', {
    raft: { type: 'AppendEntries' },
    carried: store.keys.map((key) => ({ key })),
  }),
  message(timeMs + 1, 'AppendEntriesReply', { raft: { type: 'AppendEntriesReply' } }),
];
const reduce = (records: readonly MessageRecord[], count: number) => {
  const log = latestMessages({ records, sinceMs: 0, hasDropped: false }, count);
  return { ...log, records: log.records.map(({ timeMs }) => timeMs) };
};

t.test('only the latest messages that are not routine remain', async (t) => {
  const records = [
    ...replication(1_000, pod),
    ...replication(2_000, pod),
    ...replication(3_000, lease),
    message(4_000, 'Heartbeat', { raft: { type: 'Heartbeat' } }),
  ];
  t.strictSame(reduce(records, 4), { records: [1_000, 1_001, 2_000, 2_001], sinceMs: 0, hasDropped: false });
  t.strictSame(reduce(records, 2), {
    records: [2_000, 2_001],
    sinceMs: 1_800,
    hasDropped: false,
    cutMs: 2_000,
  });
});

t.test("a failed Lease renewal, its retry, and the times of kubelab's reads remain", async (t) => {
  const renewal = (timeMs: number, outcome: string) =>
    message(timeMs, 'store.txn', { method: 'store.txn', role: 'response', store: lease, outcome });
  const read = (timeMs: number) => message(timeMs, 'store.range', { method: 'store.range', to: 'kubelab' });
  const records = [
    renewal(1_000, 'unavailable'),
    renewal(2_000, 'ok'),
    renewal(3_000, 'ok'),
    read(4_000),
    read(4_001),
  ];
  t.strictSame(reduce(records, 9).records, [1_000, 2_000, 4_001]);
});
