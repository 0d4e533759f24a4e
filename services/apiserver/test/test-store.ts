import { openSoloStore } from '@kubelab/etcd-raft/solo';
import type { Store } from '@kubelab/store';
import { connectEtcd } from '@kubelab/store/etcd';
import { startEtcd } from '@kubelab/store/etcd-process';
import { silentTelemetry } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { FaultyStore } from './faulty-store.js';

/**
 * Tests use an in-memory store. With KUBELAB_TEST_STORE=etcd, they use a real etcd, as in etcd.long.test.ts.
 */
const storeType = process.env.KUBELAB_TEST_STORE ?? 'memory';

/** Opens kubelab's etcd implementation (etcd-raft) in memory, with a single member. */
export function openMemoryStore(world: World): Store {
  return openSoloStore(world, silentTelemetry(world, 'etcd-raft', 'solo'));
}

/**
 * Opens the store that KUBELAB_TEST_STORE selects, wrapped so that tests can inject failures. Only the
 * in-memory store keeps the trace context of writes.
 */
export async function openTestStore(world: World): Promise<FaultyStore> {
  if (storeType === 'memory')
    return new FaultyStore(openMemoryStore(world), { keepsTraces: true, onClosed: () => Promise.resolve() });
  if (storeType !== 'etcd') throw new Error(`KUBELAB_TEST_STORE is memory or etcd, not ${storeType}`);
  const etcd = await startEtcd();
  const store = connectEtcd({ world }, { endpoints: etcd.endpoints, plain: true });
  return new FaultyStore(store, { keepsTraces: false, onClosed: () => etcd.stop() });
}
