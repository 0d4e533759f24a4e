// Tests the connection lines of `kubelab trace --about pod/NAME`. A flow is the set of connections from one
// client to one server port, and `cut` means blocked by a fault.

import type { PodCut } from '@kubelab/chaos';
import type { ObservedFlow, ObservedPod } from '@kubelab/history/sockets';
import t from 'tap';
import { PodTraffic } from '../src/features/trace/pod-traffic.js';

const replicationFlow: ObservedFlow = {
  direction: 'in',
  peerAddress: '10.0.0.2',
  peerPod: 'default/db-1',
  port: 5432,
  connections: 1,
  stalled: 0,
  sentBytes: 600,
  receivedBytes: 80,
  retransmits: 0,
};

t.test("a pod's trace prints flow changes, and does not report unobserved flows as closed", async (t) => {
  const traffic = new PodTraffic('default/db-0');
  const linesAt = (timeMs: number, flows: ObservedFlow[] | undefined, blockingFaults: PodCut[] = []) => {
    const listening = [{ protocol: 'TCP', address: '::', port: 5432 }] as const;
    const pod = { pod: 'default/db-0', uid: '', node: '', addresses: [], listening, timeMs, periodMs: 2_000 };
    const pods: ObservedPod[] = flows === undefined ? [] : [{ ...pod, flows }];
    return traffic
      .takeChanges({ timeMs, pods, blockingFaults })
      .map(({ traffic: { subject, state, detail } }) => `${subject} ${state} ${detail}`.trim());
  };
  const openLine = 'db-1 > db-0:5432 open 1 connection, 40 B/s sent, 300 B/s received';
  t.strictSame(linesAt(0, [replicationFlow]), ['db-0 listening [::]:5432/tcp', openLine]);
  t.strictSame(linesAt(2_000, [{ ...replicationFlow, sentBytes: 9 }]), []);
  const isolationFault = {
    id: 'f1',
    text: 'isolate pod/db-0',
    state: 'isolated',
    targets: new Set(['default/db-0']),
    blocks: () => true,
  };
  t.strictSame(
    linesAt(6_000, [{ ...replicationFlow, stalled: 1, stalledSinceMs: 3_000 }], [isolationFault]),
    [
      'db-0 cut fault f1: isolate pod/db-0',
      'db-1 > db-0:5432 stalled 1 of 1 connection without a response for 3 s; fault f1',
    ],
  );
  t.strictSame(linesAt(8_000, []), ['db-1 > db-0:5432 closed', 'db-0 healed fault f1: isolate pod/db-0']);
  t.strictSame(linesAt(10_000, [replicationFlow]), [openLine]);
  t.strictSame(linesAt(12_000, undefined), ['db-0 not observed its sockets are no longer reported']);
});
