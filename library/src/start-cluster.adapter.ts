import type { Cluster } from './contract.js';
import { startClusterWithOverrides } from './host.adapter.js';
import type { StartOptions } from './options.js';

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
 *  // A synchronous call would block the apiserver, which runs in this process.
 *  await promisify(execFile)('kubectl', ['get', 'nodes', '--kubeconfig', cluster.kubeconfig.path]);
 *  ```
 *
 *  @example With an operator's CRDs and manifests
 *  ```ts
 *  const cluster = await startCluster({ crds: ['config/crd/bases'], manifests: ['config/rbac/role.yaml'] });
 *  ```
 *
 *  @throws {ClusterOptionError} if an option is invalid, or a file or directory that it names cannot be used
 *  @throws {PortInUseError} if `port` is in use
 *  @throws {ManifestError} if the API refuses an object of `crds` or `manifests`
 *  @throws {ClusterTimeoutError} if the cluster is not ready within `readyTimeoutMs`
 */
export function startCluster(options: StartOptions = {}): Promise<Cluster> {
  return startClusterWithOverrides(options);
}
