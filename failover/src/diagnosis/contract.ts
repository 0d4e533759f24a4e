/**
 * The possible causes of a failed failover test case. A diagnosis is computed only from the case's saved
 * result, client log and evidence (docs/tasks/failover-reports.md). A questionable manifest setting is not
 * enough to report a cause: each rule needs an observation that ties the setting to the failure.
 */
import type { ObjectId } from '../evidence/contract.js';

export const causeTitles = {
  'no-shutdown-delay': 'pods stop while they still get requests',
  'requests-dropped': 'pods exit without finishing their requests',
  'grace-period-too-short': 'the grace period is too short',
  'connections-not-drained': 'callers keep using a terminating pod',
  'sidecar-exits-first': 'a sidecar exits while the server still needs it',
  'no-leader-handover': 'a leader stops before another replica takes over',
  'no-readiness-probe': 'there is no readiness probe',
  'ready-too-early': 'pods are ready before they can serve',
  'probe-misses-hang': 'the readiness probe does not detect a hung pod',
  'probe-too-slow': 'the readiness probe reacts too slowly',
  'publishes-not-ready': 'a Service routes to pods that are not ready',
  'selector-too-broad': 'a Service selects pods of another workload',
  'wrong-target-port': 'no pod listens on the port of a Service',
  'no-local-endpoint': 'callers depend on the one pod on their own node',
  'readiness-checks-dependency': 'the readiness probe depends on another service',
  'liveness-checks-dependency': 'the liveness probe depends on another service',
  'probe-kills-startup': 'a probe kills containers while they start',
  'crash-loop': 'a container exits after the fault',
  'exits-without-dependency': 'a container exits when a dependency is down',
  'out-of-memory': 'a container runs out of memory',
  'stuck-after-restart': 'a container does not serve after it starts',
  'no-bootstrap': 'the replicas do not form a cluster again',
  'single-replica': 'there is only one replica',
  'replicas-on-one-node': 'all replicas run on one node',
  'replicas-in-one-zone': 'all replicas run in one zone',
  'cannot-reschedule': 'a replacement pod fits on no other node',
  'rollout-stops-all': 'a rollout stops all replicas at once',
  'no-room-to-surge': 'a rollout has no room for an additional pod',
  'webhook-blocks-pods': 'an unavailable admission webhook blocks new pods',
  'no-disruption-budget': 'no disruption budget protects the last replica',
  'budget-blocks-drain': 'a disruption budget allows no eviction',
  'no-timeout': 'a caller waits too long for a response',
  'no-reconnect': 'a caller does not reconnect',
  'no-failover': 'no other replica takes over',
  'needs-api': 'requests depend on the Kubernetes API',
  'data-not-persistent': 'data does not survive a restart',
  'data-not-replicated': 'data exists on only one replica',
  'acknowledged-too-early': 'writes are acknowledged before they are safe',
  'split-brain': 'a replica accepts writes while it is cut off',
  'failed-write-applied': 'writes take effect although they are reported as failed',
  'liveness-needs-dependency': 'the liveness probe fails while a dependency is failing',
  'no-recovery-after-dependency': 'a caller stays broken after its dependency is back',
  'startup-order': 'a caller does not recover if it starts before its dependency',
  'unsynced-writes': 'data is not synced to disk',
  'incompatible-migration': 'a migration breaks the version that is still running',
  'removed-too-early': 'an object is deleted while it is still in use',
  'immutable-field': 'the versions differ in a field that cannot be changed',
  'version-skew': 'the two versions do not work side by side',
  'broken-after-upgrade': 'the new version fails after an upgrade',
  'irreversible-upgrade': 'the previous version fails after a rollback',
  'failed-job': 'a Job or hook fails',
  saturated: 'the application cannot keep up with the client',
  overload: 'the test machine was overloaded',
  undecided: 'the test was inconclusive',
  unknown: 'the cause is unknown',
} as const;
export type CauseId = keyof typeof causeTitles;

/**
 * A suggested manifest fix. `spec` is a strategic merge patch for the target's spec, or the spec of a new
 * object.
 */
export interface Change {
  readonly target: ObjectId;
  readonly spec: Readonly<Record<string, unknown>>;
  readonly isNew?: true;
}

export interface Cause {
  readonly id: CauseId;
  /** `likely`: the observations fit this cause, but do not exclude others. */
  readonly certainty: 'observed' | 'likely' | 'unknown';
  readonly workload?: ObjectId | undefined;
  /** For a cause in a caller: the workload whose hang exposed it. */
  readonly dependency?: ObjectId | undefined;
  /** For an unknown cause: the causes that fit the errors equally well. */
  readonly candidates?: readonly Pick<Cause, 'id' | 'certainty' | 'workload'>[] | undefined;
  /** The symptom, its evidence, and the suggested change. Only `advice` may speculate. */
  readonly symptom: string;
  readonly evidence: string;
  readonly advice: string;
  /** A busy machine can explain the same errors. Such a cause has no `changes`. */
  readonly mayBeFromLoad?: true;
  /** Empty if no change of a manifest is known to help. */
  readonly changes: readonly Change[];
}
