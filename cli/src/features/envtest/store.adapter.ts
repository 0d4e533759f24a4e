import { get } from 'node:http';
import { isAbsolute, join } from 'node:path';
import { type ApiserverConfig, openStore, readStoreFlags } from '@kubelab/apiserver';
import { openSoloStore } from '@kubelab/etcd-raft/solo';
import type { Store } from '@kubelab/store';
import { UsageError } from '@kubelab/terminal';
import { DiskError, type World } from '@kubelab/world';
import { type ApiserverFlag, dataDirectoryHeader } from './contract.js';
import type { GoFlags } from './go-flags.js';

const etcdTimeoutMs = 10_000;

/**
 * Opens the storage of the envtest apiserver. Uses an in-memory store if `--etcd-servers` points to kubelab's
 * etcd stub, and otherwise connects to the real etcd.
 */
export async function openEnvtestStore(
  world: World,
  config: ApiserverConfig,
  flags: GoFlags<ApiserverFlag>,
): Promise<Store> {
  const servers = flags.getList('etcd-servers');
  const storeConfig = await readStoreFlags(
    world,
    {
      store: 'etcd',
      servers,
      caFile: flags.getString('etcd-cafile'),
      certFile: flags.getString('etcd-certfile'),
      keyFile: flags.getString('etcd-keyfile'),
    },
    config.tls,
  );
  const [url = ''] = servers;
  // Only a single server without TLS (`plain`) can be the stub.
  const directory =
    'plain' in storeConfig && servers.length === 1 ? await fetchDataDirectory(url) : undefined;
  if (directory !== undefined) return openPersistentStore(world, config, directory);
  return openStore({ world, telemetry: config.telemetry, links: config.links }, storeConfig);
}

/** Returns the data directory that kubelab's etcd stub reports, or undefined for a real etcd. */
function fetchDataDirectory(url: string): Promise<string | undefined> {
  return new Promise<string>((resolve, reject) => {
    const options = { agent: false, signal: AbortSignal.timeout(etcdTimeoutMs) };
    get(new URL('/health', url), options, (response) => {
      resolve(String(response.resume().headers[dataDirectoryHeader] ?? ''));
    }).on('error', (error) => reject(new UsageError(`etcd is not responding at ${url}: ${error.message}`)));
  })
    .then(decodeURIComponent)
    .then((path) => (isAbsolute(path) ? path : undefined));
}

/** Opens an in-memory store that loads a snapshot from `directory`, and saves a new snapshot on close. */
async function openPersistentStore(
  world: World,
  { telemetry }: ApiserverConfig,
  directory: string,
): Promise<Store> {
  const { disk } = world;
  const lock = await disk.lock(directory, { holder: 'kube-apiserver', waitMs: 0 }).catch((error: unknown) => {
    if (!(error instanceof DiskError && error.code === 'inUse')) throw error;
    throw new UsageError(
      "kubelab's etcd serves one apiserver at a time; for several, set TEST_ASSET_ETCD to a real etcd",
    );
  });
  const snapshotPath = join(directory, 'kubelab.snapshot');
  const store = openSoloStore(world, telemetry);
  if (await disk.exists(snapshotPath))
    await store.restore(await disk.readFile(snapshotPath)).catch((error: unknown) => {
      throw new UsageError(`${snapshotPath} cannot be read; delete it to start without objects (${error})`);
    });
  const originalClose = store.close.bind(store);
  store.close = async () => {
    // The folder is gone if the suite stopped etcd first, because envtest then deletes it.
    if (await disk.exists(directory)) await disk.writeFileAtomic(snapshotPath, store.snapshot());
    await originalClose();
    await lock.release();
  };
  return store;
}
