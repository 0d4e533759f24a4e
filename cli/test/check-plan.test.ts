// Tests how `kubelab check` binds a planned fault, such as "kill the leader", to a specific etcd member.

import { describeFault, parseFault } from '@kubelab/chaos';
import t from 'tap';
import { resolveFault } from '../src/features/check/plan.js';

const members = ['etcd-raft-0', 'etcd-raft-1', 'etcd-raft-2'];
const plannedFault = { atMs: 0, activeMs: 1_000, target: 'leader' };

t.test('a planned fault is converted to a chaos engine fault and a description for the report', async (t) => {
  for (const [kind, direction, suffix, text] of [
    ['kill', 'in', '', 'kill etcd-raft-1'],
    ['pause', 'out', '', 'pause etcd-raft-1'],
    ['partition', 'both', '', 'partition etcd-raft-1 | etcd-raft-0, etcd-raft-2'],
    ['partition', 'out', ', cannot send', 'partition etcd-raft-1 -x-> etcd-raft-0, etcd-raft-2'],
    ['partition', 'in', ', cannot receive', 'partition etcd-raft-0, etcd-raft-2 -x-> etcd-raft-1'],
  ] as const) {
    const boundFault = resolveFault({ ...plannedFault, kind, direction }, members, 'etcd-raft-1');
    t.equal(describeFault(parseFault(boundFault?.fault)), text);
    t.equal(boundFault?.what, `${kind} etcd-raft-1 (leader)${suffix}`);
  }
});

t.test('a fault without a target is skipped', async (t) => {
  const partition = { ...plannedFault, kind: 'partition', direction: 'both' } as const;
  t.equal(resolveFault(partition, members, undefined), undefined, 'there is no leader');
  t.equal(resolveFault(partition, ['etcd-raft-0'], 'etcd-raft-0'), undefined, 'there is no other member');
});
