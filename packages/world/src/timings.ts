import type { World } from './world.js';

/** kubelab's own timings let users see the effect of a failure within seconds. */
const kubelabTimings = {
  /**
   * If true, peers treat a refused connection as proof that a process has exited. Otherwise they wait for the
   * election timeout or for the Lease to expire.
   */
  detectsProcessExit: true,
  /** If true, an etcd member without a leader asks for pre-votes before its election timeout. */
  electsEarly: true,
  /** If true, requests stop waiting for an etcd leader once the other members have elected a new one. */
  leavesFormerLeader: true,
  /**
   * How often a leader renews its Lease. Each renewal is a write that the store syncs to disk. Two failed
   * renewals still leave time to retry.
   */
  leaseRenewIntervalMs: 5_000,
  /** How often a standby checks the leader election Lease. */
  leasePollIntervalMs: 4_000,
  /** If true, the active cloud-controller-manager takes a short Lease while it serves Ingresses. */
  shortensLeases: true,
  nodeCheckIntervalMs: 1_000,
  /** Pods of a deleted Node stay this long. */
  orphanPodGraceMs: 5_000,
  namespaceDeletionDelayMs: 0,
  /** A pending PVC is retried as soon as a PV or StorageClass appears, and not only in intervals. */
  bindsPvcsImmediately: true,
  /** Time in which a stopping apiserver completes its responses. */
  shutdownGraceMs: 2_000,
  /** Interval of updates of mounted ConfigMaps and Secrets. */
  volumeSyncMs: 10_000,
  staticPodCheckIntervalMs: 2_000,
  /** A container's first probe is retried without waiting a full period if the connection is refused. */
  repeatsRefusedProbes: true,
  dnsTtlSeconds: 5,
};

/** The defaults of Kubernetes 1.34, etcd and kubeadm's CoreDNS. */
const kubernetesTimings: typeof kubelabTimings = {
  detectsProcessExit: false,
  electsEarly: false,
  leavesFormerLeader: false,
  leaseRenewIntervalMs: 2_000,
  leasePollIntervalMs: 2_000,
  shortensLeases: false,
  nodeCheckIntervalMs: 5_000,
  orphanPodGraceMs: 40_000,
  namespaceDeletionDelayMs: 5_000,
  bindsPvcsImmediately: false,
  shutdownGraceMs: 60_000,
  volumeSyncMs: 60_000,
  staticPodCheckIntervalMs: 20_000,
  repeatsRefusedProbes: false,
  dnsTtlSeconds: 30,
};

/**
 * Returns the timeouts and intervals that `--timings` selects. Values that have a separate flag are not
 * included (docs/design/failure-detection.md).
 */
export function timingsOf({ timings }: Pick<World, 'timings'>): Readonly<typeof kubelabTimings> {
  return timings === 'kubernetes' ? kubernetesTimings : kubelabTimings;
}
