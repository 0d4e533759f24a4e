// @ts-check
// The long tests that only `.ci/run --all` runs, because other tests cover most of their subject.
const redundantPatterns = [
  // Repetitions with other versions of kubectl, other container runtimes, or etcd.
  /\/(every-kubectl|versions-\w+|namespace-(crun|runc)|cri|etcd|kubectl-etcd)\.long/,
  /^testing\/conformance\/.*\.long/,
  // The course and the labs also run in virtual time.
  /^testing\/e2e\/test\/(outage-labs|(exercises-level|chapters)-\d)\.long/,
  // The Docker Compose test also covers these faults and configuration changes.
  /^testing\/e2e\/test\/(kills|chaos|chaos-objects|reconfigure|disruption)\.long/,
  // The Compose test also restores a backup, solves an exercise, and checks the cluster's guarantees.
  /^testing\/e2e\/test\/(backup|exercises|verdict)\.long/,
  // The CI steps sim-cluster, sim-search and sim-store run the same simulations, without planted bugs.
  /^sim\/test\/(cluster|search|planted-store)\.long/,
  // The tests of the CLI, the apiserver and the Raft log cover invalid input.
  /^testing\/e2e\/test\/bad-input\.long/,
  // The identity and host-conditions tests cover the same decisions without a cluster.
  /^testing\/e2e\/test\/host\.long/,
  // testing/e2e/systems runs applications, and starts clusters without forwarding or privileges.
  /^testing\/e2e\/test\/(applications|machines)\.long/,
  // The real-kubelet test also combines kubelab's components with those of Kubernetes.
  /^testing\/e2e\/test\/(real-apiserver|custom-components)\.long/,
  // The Compose test's backup covers etcdctl-snapshot. The etcdctl, central-logs, labs and exercises tests
  // cover the other four.
  /^testing\/e2e\/test\/(etcdctl-snapshot|etcdctl-compared|logs|labs-in-tab|exercise-rules)\.long/,
  // The dashboard and tab tests open the same views in a browser.
  /^testing\/e2e\/test\/(usage-and-raft-views|dashboard-(objects|layout)|topology|first-steps)\.long/,
  // The autoscaler's unit tests cover its decisions.
  /^testing\/e2e\/test\/autoscaling\.long/,
  // The fault-contract test covers a sample of these faults, and the chaos engine's tests cover engine
  // crashes in virtual time.
  /^testing\/e2e\/test\/fault-(contract-kernel|healing)\.long/,
  // The unit tests of kube-proxy and the CLI cover the decisions for these kernels.
  /^testing\/e2e\/test\/kernel-features\.long/,
  // `kubelab why` is also tested in virtual time.
  /^testing\/e2e\/test\/why\.long/,
  // The shake-command test also runs `kubelab shake`.
  /^cli\/test\/shake-examples\.long/,
];

/** @param {string} test The path of a test's source. */
export const isRedundant = (test) => redundantPatterns.some((pattern) => pattern.test(test));
