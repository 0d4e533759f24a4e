/**
 * One fault of each kind. Their targets exist in every test cluster, whether it runs
 * as processes or in containers.
 */
const faultSpecs: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  kill: { kind: 'kill', target: 'kube-proxy-1' },
  restart: { kind: 'restart', target: 'controller-manager-0' },
  stop: { kind: 'stop', target: 'scheduler-1' },
  pause: { kind: 'pause', target: 'node-2' },
  partition: { kind: 'partition', groups: [['etcd-raft-0'], ['etcd-raft-1', 'etcd-raft-2']] },
  link: {
    kind: 'link',
    from: 'apiserver-0',
    to: 'node-1',
    delay: '100ms',
    lossRate: 0.05,
    messages: ['watch pods'],
  },
  disk: { kind: 'disk', target: 'etcd-raft-0', fsyncDelay: '300ms' },
  clock: { kind: 'clock', target: 'scheduler-0', skew: '-10s' },
  api: { kind: 'api', effect: 'fail', code: 500, resource: 'secrets', name: 'unlucky' },
  pods: {
    kind: 'podKill',
    namespace: 'default',
    selector: 'app=echo',
    schedule: { every: '2s', times: 2 },
  },
};

export const faultNames: readonly string[] = Object.keys(faultSpecs);

/** Input for `kubectl apply -f -`. */
export const faultObjects: string = JSON.stringify({
  apiVersion: 'v1',
  kind: 'List',
  items: Object.entries(faultSpecs).map(([name, spec]) => ({
    apiVersion: 'chaos.kubelab.dev/v1',
    kind: 'Fault',
    metadata: { name },
    spec,
  })),
});
