import type { ClusterFaults } from './faults-contract.js';
import type { PodRule } from './pod-rule.js';

/** A cluster in this process, created by startCluster(). */
export interface Cluster extends ClusterFaults {
  readonly name: string;
  /** `https://127.0.0.1:PORT` */
  readonly url: string;
  /** The kubeconfig of the administrator `kubernetes-admin` (group `system:masters`). */
  readonly kubeconfig: Kubeconfig;
  /** The cluster's certificate authority, for clients without a kubeconfig. */
  readonly caPem: string;
  /**
   * Creates a kubeconfig for another user, for example to test RBAC rules. A service account is `{ user:
   * 'system:serviceaccount:NAMESPACE:NAME', groups: ['system:serviceaccounts',
   * 'system:serviceaccounts:NAMESPACE'] }`. stop() deletes the file. A cluster can have at most 1,000
   * kubeconfigs.
   *
   *  @throws {ClusterOptionError} if a name is invalid
   */
  kubeconfigFor(who: { readonly user: string; readonly groups?: readonly string[] }): Promise<Kubeconfig>;
  /**
   * Replaces the rules of the option `podRules`, also for pods that already run. Resolves when the simulated
   * nodes have the rules; pod statuses are updated afterwards.
   *
   *  @throws {ClusterOptionError} if a rule is invalid, or the cluster has no simulated nodes
   */
  setPodRules(rules: string | readonly PodRule[]): Promise<void>;
  /**
   * Returns a link to the cluster's dashboard that signs the administrator in. The link works once and
   * expires after 12 hours. The first call starts the dashboard on 127.0.0.1.
   */
  dashboardLink(): Promise<string>;
  /**
   * Stops the cluster: closes connections, kills the processes of pods, cancels timers and deletes the
   * directory. When it resolves, nothing of this cluster is left in the process or on the disk. Idempotent.
   */
  stop(): Promise<void>;
  /** Supports `await using cluster = await startCluster()`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** A kubeconfig in three forms. It contains a private key. */
export interface Kubeconfig {
  /** The path of a file (mode 0600), for KUBECONFIG. */
  readonly path: string;
  /** The text of the file (YAML), for `KubeConfig.loadFromString`. */
  readonly text: string;
  /** An object for `KubeConfig.loadFromOptions` of @kubernetes/client-node. */
  readonly object: KubeconfigObject;
}

/**
 * The list items match the Cluster, User and Context types of @kubernetes/client-node. Fields whose names end
 * in `Data` are base64.
 */
export interface KubeconfigObject {
  readonly clusters: {
    readonly name: string;
    readonly server: string;
    readonly caData: string;
    readonly skipTLSVerify: boolean;
  }[];
  readonly users: { readonly name: string; readonly certData: string; readonly keyData: string }[];
  readonly contexts: { readonly name: string; readonly cluster: string; readonly user: string }[];
  readonly currentContext: string;
}
