// The code areas that mutation testing (`npm run mutate`) can run on. `sources` and `tests` match paths below
// the workspace's src/ and test/.
export const areas = new Map([
  [
    'raft',
    {
      workspace: 'services/etcd-raft',
      sources: /^raft\//,
      tests: /(^|\/)(raft|commit-notifier|election-timers|lost-disk|spare-followers|wal)/,
      // These three tests of the server's snapshots take twice as long as all others together.
      omittedTests: /interrupted snapshot|of a large state|state has shrunk/,
    },
  ],
  ['client', { workspace: 'packages/client', sources: /./, tests: /./ }],
  ['scheduler', { workspace: 'services/scheduler', sources: /^plugins\//, tests: /^(?!program)/ }],
  [
    'controllers',
    {
      workspace: 'services/controller-manager',
      sources:
        /\/(deployment|replicas|statefulset|daemonset|job|garbage|endpointslice|slice|node-(lifecycle|heartbeats|taints)|eviction-rates)[^/]*$/,
      tests:
        /^(deployment|replicas|workload-decisions|statefulset|daemonset|job|garbage|endpoints|topology-hints|node)/,
    },
  ],
]);
