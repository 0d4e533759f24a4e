import type { Store, TxnRequest } from '@kubelab/store';
import { StoreError } from '@kubelab/store';
import { resolveTargets } from '@kubelab/supervisor/control';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { noOpMessage, undoHint } from '../src/actions/faults/control.js';
import { describeWrites } from '../src/features/faults/after-kill.js';
import { WriteProbe } from '../src/features/faults/write-probe.js';

t.test('`kubelab kill` accepts an instance, a kind or a role, like faults', async (t) => {
  const components = [
    { name: 'etcd-raft-0', kind: 'etcd-raft', role: 'follower' },
    { name: 'etcd-raft-1', kind: 'etcd-raft', role: 'leader' },
    { name: 'scheduler-0', kind: 'scheduler', role: 'standby' },
    { name: 'scheduler-1', kind: 'scheduler', role: 'active' },
  ] as const;
  t.strictSame(resolveTargets('leader', components), ['etcd-raft-1']);
  t.strictSame(resolveTargets('active scheduler', components), ['scheduler-1']);
  t.strictSame(resolveTargets('etcd-raft', components), ['etcd-raft-0', 'etcd-raft-1']);
  t.strictSame(resolveTargets('scheduler-0', components), ['scheduler-0']);
  t.strictSame(resolveTargets('active etcd-raft', components), []);
  const staleLeader = { name: 'etcd-raft-2', kind: 'etcd-raft', role: 'leader' } as const;
  t.equal(
    resolveTargets('leader', [...components, staleLeader]).length,
    1,
    'a stale leader is not counted too',
  );
});

t.test('control commands report when they have no effect, or else print how to undo them', async (t) => {
  const alreadyRunningMessage = 'node-1 is already running: nothing to do';
  t.equal(noOpMessage('start', { name: 'node-1', before: 'running' }), alreadyRunningMessage);
  t.match(noOpMessage('start', { name: 'node-1', before: 'paused' }), /'kubelab resume node-1'/);
  t.match(noOpMessage('resume', { name: 'node-1', before: 'stopped' }), /'kubelab start node-1'/);
  const undoHintFor = (action: 'kill' | 'pause' | 'start', wholeNode = false) =>
    undoHint({ action, name: 'node-1', wholeNode }, wholeNode ? ['node-1', 'kube-proxy-1'] : ['node-1']);
  t.equal(undoHintFor('pause'), "to undo: 'kubelab resume node-1'");
  t.equal(undoHintFor('kill', true), "to undo: 'kubelab start node-1 --whole-node'");
  t.equal(undoHintFor('kill'), undefined, 'the supervisor restarts a killed component');
  t.equal(undoHintFor('start'), undefined);
});

/**
 * A fake etcd store with one key. The first write between `fromMs` and `toMs` fails as if its connection had
 * dropped.
 */
function storeWithOutage(
  world: { clock: { monotonicMs(): number } },
  fromMs: number,
  toMs: number,
): Partial<Store> {
  let value: Uint8Array = new Uint8Array(0);
  const header = { clusterId: '', memberId: '', revision: 1, raftTerm: 1 };
  let hasFailed = false;
  return {
    range: async () => ({
      header,
      more: false,
      count: 1,
      kvs: [{ key: value, value, createRevision: 1, modRevision: 1, version: 1, lease: 0n }],
    }),
    txn: async ({ success: [put] }: TxnRequest) => {
      const nowMs = world.clock.monotonicMs();
      if (nowMs >= fromMs && nowMs < toMs && !hasFailed) {
        hasFailed = true;
        throw new StoreError('unavailable', 'the connection was cut', { mayHaveExecuted: true });
      }
      if (put?.type === 'put') value = put.value;
      return { header, succeeded: true, responses: [] };
    },
  };
}

t.test('writes during a kill are counted; a write without a response is retried', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  const probe = new WriteProbe(storeWithOutage(world, 300, 600) as Store, world);
  await probe.start();
  await simulation.run({ untilMs: 1_000 });
  const pendingStop = probe.stop();
  await simulation.run({ untilMs: 1_100 });
  const writes = await pendingStop;
  t.match(writes, { failedCount: 0, retriedCount: 1, hasLostWrite: false });
  t.ok(writes.count > 20);
  t.match(
    describeWrites(writes),
    /^\d+ writes during the recovery: none failed, none was lost, the slowest took .* \(1 got no response/,
  );
  t.match(
    describeWrites({ ...writes, failedCount: 2, hasLostWrite: true }),
    /: 2 failed, an acknowledged write is LOST/,
  );
});

t.test('a kill can be reported while etcd has no quorum', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  let isDown = true;
  const store = storeWithOutage(world, 0, 0) as Store;
  const rejectNoLeader = () => Promise.reject(new StoreError('noLeader', 'no leader'));
  const flakyStore: Store = {
    ...store,
    range: (request) => (isDown ? rejectNoLeader() : store.range(request)),
    txn: (request) => (isDown ? rejectNoLeader() : store.txn(request)),
  };
  t.equal(await new WriteProbe(flakyStore, world).start(), false, 'the store is down from the start');
  isDown = false;
  const probe = new WriteProbe(flakyStore, world);
  t.equal(await probe.start(), true);
  await simulation.run({ untilMs: 500 });
  isDown = true;
  const pendingStop = probe.stop();
  await simulation.run({ untilMs: 1_000 });
  const writes = await pendingStop;
  t.equal(writes.hasLostWrite, undefined);
  t.match(describeWrites(writes), /etcd is not responding now/);
});
