/**
 * The API of `import ... from 'kubelab'`: clusters in a test suite's own process (docs/testing-operators.md).
 */
export type { Cluster, Kubeconfig, KubeconfigObject } from './library/contract.js';
export { ClusterOptionError, ClusterTimeoutError, ManifestError, PortInUseError } from './library/errors.js';
export type {
  Fault,
  InjectedFault,
  PodSelection,
  RequestEffect,
  RequestSelection,
} from './library/faults-contract.js';
export type { LogLevel, StartOptions } from './library/options.js';
export type { PodRule } from './library/pod-rule.js';
export { startCluster } from './library/start-cluster.adapter.js';
