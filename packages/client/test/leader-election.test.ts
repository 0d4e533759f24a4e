import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation, waitForAbort } from '@kubelab/world';
import t from 'tap';
import { Client } from '../src/client.js';
import { holderAnnotations, LeaderElector } from '../src/leader-election.js';
import { MemoryApi } from '../src/memory-api.js';

/**
 * Creates a standby elector whose process watch reports every holder's process as exited. The Lease is always
 * annotated with the address of scheduler-0.
 */
function setUpStandby() {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('scheduler-1');
  const api = new MemoryApi();
  const annotations = holderAnnotations('scheduler-0', { host: '127.0.0.1', port: 6484 });
  const exitedProcess = { exitedAtMs: 0, hasResponded: false, isConnected: false };
  const elector = new LeaderElector({
    world,
    log: silentTelemetry(world, 'scheduler', 'scheduler-1').log,
    client: new Client(api),
    name: 'kube-scheduler',
    identity: 'scheduler-1',
    watchable: {
      address: { host: '127.0.0.1', port: 6485 },
      watch: () => ({ ...exitedProcess, confirmExited: async () => true, close: () => undefined }),
    },
    lead: (signal) => waitForAbort(signal),
  });
  const renewLeaseAs = (holderIdentity: string) =>
    api.put('leases', {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name: 'kube-scheduler', namespace: 'kube-system', annotations },
      spec: { holderIdentity, leaseDurationSeconds: 15 },
    });
  const advanceTime = (durationMs: number) => simulation.run({ untilMs: simulation.nowMs + durationMs });
  return { elector, renewLeaseAs, advanceTime };
}

t.test('a holder whose process has exited is replaced immediately', async (t) => {
  const { elector, renewLeaseAs, advanceTime } = setUpStandby();
  renewLeaseAs('scheduler-0');
  elector.start();
  await advanceTime(100);
  t.ok(elector.isLeader);
});

// `host_4f2a` imitates a client-go holder, which keeps the previous holder's address annotation when it takes
// the Lease.
t.test('a stale address annotation does not cause an early takeover from a client-go holder', async (t) => {
  const { elector, renewLeaseAs, advanceTime } = setUpStandby();
  renewLeaseAs('host_4f2a');
  elector.start();
  for (let renewal = 0; renewal < 20; renewal += 1) {
    await advanceTime(2_000);
    renewLeaseAs('host_4f2a');
  }
  await advanceTime(14_000);
  t.notOk(elector.isLeader);
  await advanceTime(6_000);
  t.ok(elector.isLeader);
});
