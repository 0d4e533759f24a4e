// @ts-check
// The tests that `npm test` leaves out, so that it finishes within five minutes. `npm test -- --slow` runs
// them. Unlike the long tests, they must pass for an ordinary user on a minimal Debian, and CI runs them there.
const slowPatterns = [
  // Other clients, most of which start a process for each request.
  /^e2e\/test\/(kubectl\/(?!built-in)[\w-]+|kubectls|client-node|etcdctl)\.test/,
  // Further clusters. e2e/test/cluster.test.ts starts one, kills its leader and traces requests.
  /^e2e\/test\/(auth|custom-resources|images|lifetime|network-policies|rollout|scheduler|streams)\.test/,
  // Commands that start clusters or load images.
  /^cli\/test\/(envtest|images|test-command)\.test/,
  /^examples\/operator\/test\//,
  // Real containers. The process runtime runs the same suite in `npm test`.
  /^services\/kubelet\/test\/runtime-suite\/namespace[\w-]*\.test/,
  // The store's client against a real etcd.
  /^packages\/store\/test\/etcd-(client|failover)\.test/,
  // Tools for developers.
  /^(e2e\/test\/test-runner|sim\/test\/(flags|recording))\.test/,
];

/** @param {string} test The path of a test's source. */
export const isSlow = (test) => slowPatterns.some((pattern) => pattern.test(test));
