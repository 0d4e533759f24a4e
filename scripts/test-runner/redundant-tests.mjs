// @ts-check
// The long tests that only `.ci/run --all` runs, because other tests cover most of their subject.
const redundant = [
  // Repetitions with other versions of kubectl, other OCI runtimes, or etcd.
  /\/(every-kubectl|versions-\w+|namespace-(crun|runc)|etcd|kubectl-etcd)\.long/,
  /^conformance\/.*\.long/,
  // The course and the labs also run in virtual time.
  /^e2e\/test\/(outage-labs|(exercises-level|chapters)-\d)\.long/,
  // The Compose test has these faults and changes too.
  /^e2e\/test\/(kills|chaos-objects|reshape|disruption)\.long/,
  // e2e/systems runs applications, and starts clusters without forwarding or privileges.
  /^e2e\/test\/(applications|machines)\.long/,
  // In this order, these overlap with own-components, backup, central-logs and dashboard.
  /^e2e\/test\/(real-apiserver|etcdctl-snapshot|logs|usage-and-raft-views)\.long/,
  // The controller's own tests cover its decisions.
  /^e2e\/test\/autoscaling\.long/,
  // fault-contract has a sample of these faults, and the engine's tests kill it in virtual time.
  /^e2e\/test\/fault-(contract-kernel|healing)\.long/,
  // The diagnosis also runs in virtual time.
  /^e2e\/test\/why\.long/,
  // shake-command runs the same command.
  /^cli\/test\/shake-examples\.long/,
];

/** @param {string} test The path of a test's source. */
export const isRedundant = (test) => redundant.some((pattern) => pattern.test(test));
