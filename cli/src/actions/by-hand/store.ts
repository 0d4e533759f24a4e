// Implements `kubelab by-hand store put`, `get` and `keys`, which access etcd directly, like a minimal
// etcdctl.

import { connectStore, prefixEnd, type Store, StoreError } from '@kubelab/store';
import { addressesOf } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { loadAdminTls, requireRunningKind } from '../../features/by-hand/observe.js';
import type { CommandHost } from '../../host/command-host.js';

const keysMax = 2_000;

async function withStore<T>(host: CommandHost, directory: string, work: (store: Store) => Promise<T>) {
  const cluster = await requireRunningKind(host, directory, 'etcd-raft');
  const addresses = addressesOf(cluster, 'etcd-raft');
  const store = connectStore(host.createWireContext('kubelab'), {
    addresses,
    tls: await loadAdminTls(host, cluster),
  });
  try {
    return await work(store);
  } catch (error) {
    throw error instanceof StoreError ? new UsageError(`the etcd request failed: ${error.message}`) : error;
  } finally {
    await store.close();
  }
}

export async function put(host: CommandHost, directory: string, entry: { key: string; value: string }) {
  const operation = { type: 'put', key: Buffer.from(entry.key), value: Buffer.from(entry.value) } as const;
  const { header } = await withStore(host, directory, (store) =>
    store.txn({ compare: [], success: [operation], failure: [] }),
  );
  host.terminal.print(`stored at revision ${header.revision}`);
}

export async function get(host: CommandHost, directory: string, key: string): Promise<void> {
  const { kvs } = await withStore(host, directory, (store) => store.range({ key: Buffer.from(key) }));
  if (kvs.length === 0)
    throw new UsageError(`etcd has no key '${key}'; 'kubelab by-hand store keys' lists all keys`);
  for (const { value } of kvs) host.terminal.print(Buffer.from(value).toString());
}

export async function listKeys(host: CommandHost, directory: string, prefix: string): Promise<void> {
  const key = Buffer.from(prefix === '' ? '\0' : prefix);
  const range = { key, rangeEnd: prefixEnd(Buffer.from(prefix)), keysOnly: true, limit: keysMax };
  const { kvs, count } = await withStore(host, directory, (store) => store.range(range));
  for (const entry of kvs) host.terminal.print(Buffer.from(entry.key).toString());
  if (count === 0) host.terminal.progress('no keys');
  if (count > kvs.length)
    host.terminal.progress(`and ${count - kvs.length} more; use a longer prefix to narrow the list`);
}
