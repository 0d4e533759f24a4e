import { mkdtemp } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createInProcessNetwork, createRealWorld, NetworkError } from '@kubelab/world';
import { checkStartOptions, runCluster } from './cluster.js';
import { createClusterTimers } from './cluster-timers.js';
import type { Cluster } from './contract.js';
import { ClusterOptionError, PortInUseError } from './errors.js';
import type { StartOptions } from './options.js';
import type { ClaimSubnet } from './subnets.js';

const images = fileURLToPath(new URL('../../../../images', import.meta.url));

/**
 * Starts a Kubernetes control plane in this process: the real apiserver (HTTPS on 127.0.0.1), controllers and
 * scheduler, with a store in memory. Resolves when the API is ready. Clusters are independent of each other.
 * A cluster that cannot start leaves nothing behind.
 *
 *  @example With node:test and @kubernetes/client-node
 *  ```ts
 *  import { KubeConfig, CoreV1Api } from '@kubernetes/client-node';
 *  import { startCluster } from 'kubelab';
 *
 *  const cluster = await startCluster();
 *  after(() => cluster.stop());
 *  const config = new KubeConfig();
 *  config.loadFromString(cluster.kubeconfig.text);
 *  const core = config.makeApiClient(CoreV1Api);
 *  await core.createNamespace({ body: { metadata: { name: 'shop' } } });
 *  ```
 *
 *  @example With running pods, and kubectl
 *  ```ts
 *  await using cluster = await startCluster({ nodes: 1 });
 *  execFileSync('kubectl', ['get', 'nodes'], { env: { ...process.env, KUBECONFIG: cluster.kubeconfig.path } });
 *  ```
 *
 *  @example With an operator's definitions and manifests
 *  ```ts
 *  const cluster = await startCluster({ crds: ['config/crd/bases'], manifests: ['config/rbac/role.yaml'] });
 *  ```
 *
 *  @throws {ClusterOptionError} if an option is invalid, or a file or directory that it names cannot be used
 *  @throws {PortInUseError} if `port` is in use
 *  @throws {ManifestError} if the API refuses an object of `crds` or `manifests`
 *  @throws {ClusterTimeoutError} if the cluster is not ready within `readyTimeoutMs`
 */
export async function startCluster(options: StartOptions = {}): Promise<Cluster> {
  const checked = checkStartOptions(options);
  if (checked.nodes > 0 && process.platform === 'win32')
    throw new ClusterOptionError(
      'nodes must be 0 on Windows, where pods cannot run; for tests with pods, use WSL 2',
    );
  const real = createRealWorld({ host: checked.name });
  const parent = resolve(checked.directory ?? tmpdir());
  const directory = await mkdtemp(join(parent, `${checked.name}-`)).catch((error: unknown) => {
    const why = error instanceof Error ? error.message : String(error);
    throw new ClusterOptionError(`directory must be a folder that can be written to: ${why}`);
  });
  const { timers, cancelAll } = createClusterTimers(real.timers);
  const starting = runCluster(
    {
      world: { ...real, timers, network: createInProcessNetwork(timers) },
      released: cancelAll,
      directory,
      imageDirectory: resolve(checked.imageDirectory ?? images),
      writeLog: (line) => void process.stderr.write(line),
      claimSubnet,
    },
    checked,
  );
  return starting.catch((error: unknown) => {
    if (error instanceof NetworkError && error.code === 'addressInUse')
      throw new PortInUseError(checked.port, { cause: error });
    throw error;
  });
}

/** The system gives the address back when the process ends, however it ends. */
const claimSubnet: ClaimSubnet = (address) =>
  new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    const release = () => void server.close();
    server.once('listening', () => resolve(release));
    server.once('error', (error: NodeJS.ErrnoException) => {
      // macOS has no loopback addresses but 127.0.0.1, so nothing can be claimed there.
      resolve(error.code === 'EADDRINUSE' ? undefined : () => undefined);
    });
    server.listen({ ...address, exclusive: true }).unref();
  });
