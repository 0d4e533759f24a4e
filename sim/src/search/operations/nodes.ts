import type { Operation } from '../contract.js';
import { all, count, has, hasCondition, isGone, isOn, isSet, readyEndpoints, readyPods } from './goals.js';
import { configMap, node, pod, preferring, service, workload } from './manifests.js';

const unreachableFor = (tolerationSeconds: number) => ({
  tolerations: [
    { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds },
  ],
});
const tolerant = pod('web', { spec: { nodeName: 'node-2', tolerations: [{ operator: 'Exists' }] } });
const movable = workload(
  'ReplicaSet',
  'web',
  {},
  { spec: { ...preferring('node-2'), ...unreachableFor(5) } },
);
const pinned = pod('pinned', { spec: { nodeName: 'node-2' } });
const patient = pod('patient', {
  spec: {
    nodeName: 'node-2',
    tolerations: [{ key: 'maintenance', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 70 }],
  },
});
const joinSettings = configMap('kubelab-join', {
  metadata: { namespace: 'kube-system' },
  data: { podRange: '10.245.0.0/16' },
});
/** The Nodes have no kubelet, so the time at which they are declared lost depends on the fault. */
const joining = ['joined-a', 'joined-b'].map(node);

export const nodeOperations: readonly Operation[] = [
  {
    name: 'add-node',
    controllers: ['ttl', 'node-lifecycle'],
    stages: [
      {
        text: 'add a node, and bind a pod to it',
        act: async (user) => {
          user.addNode();
          await user.waitFor(hasCondition(node('node-3'), 'Ready'));
          await user.create(pod('early', { spec: { nodeName: 'node-3' } }));
        },
        isDone: all(
          readyPods(1),
          has(node('node-3'), 'spec.taints.0', undefined),
          has(node('node-3'), 'metadata.annotations', isSet),
        ),
      },
    ],
  },
  {
    name: 'remove-node',
    controllers: ['pod-garbage-collector'],
    setUp: { act: (user) => user.create(pinned), isDone: readyPods(1) },
    stages: [
      {
        text: 'remove a node that has a pod',
        act: async (user) => {
          await user.stopNode('node-2');
          await user.delete(node('node-2'));
        },
        isDone: count('Pod', 0),
      },
      {
        text: 'let the node register again',
        act: async (user) => user.startNode('node-2'),
        isDone: all(hasCondition(node('node-2'), 'Ready'), has(node('node-2'), 'spec.taints.0', undefined)),
      },
    ],
  },
  {
    name: 'lost-node',
    controllers: ['node-lifecycle'],
    stages: [
      {
        text: 'start a pod that tolerates everything behind a Service, and kill its node',
        act: async (user) => {
          await user.create(service('web'), tolerant);
          await user.waitFor(readyPods(1));
          await user.stopNode('node-2');
        },
        isDone: all(
          hasCondition(tolerant, 'Ready', 'False'),
          readyEndpoints('web', 0),
          has(node('node-2'), 'spec.taints.1', isSet),
        ),
      },
    ],
  },
  {
    name: 'node-failover',
    // If the ReplicaSet is recreated early, its pod is collected before it is evicted.
    ignores: ['pods:.status.conditions[DisruptionTarget]'],
    controllers: ['node-lifecycle', 'taint-eviction'],
    setUp: { act: (user) => user.create(movable), isDone: readyPods(1, isOn('node-2')) },
    stages: [
      {
        text: 'kill the node of a pod',
        act: (user) => user.stopNode('node-2'),
        isDone: all(count('Pod', 2), has(movable, 'status.readyReplicas', 1)),
      },
      {
        text: 'start the node again',
        act: async (user) => user.startNode('node-2'),
        isDone: all(readyPods(1, isOn('node-1')), has(node('node-2'), 'spec.taints.0', undefined)),
      },
    ],
  },
  {
    name: 'taint',
    controllers: ['taint-eviction'],
    setUp: { act: (user) => user.create(pinned, patient), isDone: readyPods(2) },
    stages: [
      {
        text: 'taint a node for less time than one of its pods tolerates',
        act: async (user) => {
          await user.patch(node('node-2'), {
            spec: { taints: [{ key: 'maintenance', effect: 'NoExecute' }] },
          });
          await user.waitFor(
            (objects) => isGone(pinned)(objects) || has(pinned, 'metadata.deletionTimestamp', isSet)(objects),
          );
          await user.patch(node('node-2'), { spec: { taints: null } });
          await user.sleep(75_000);
        },
        isDone: all(readyPods(1), isGone(pinned)),
      },
    ],
  },
  {
    name: 'pod-cidrs',
    controllers: ['node-ipam'],
    ignores: ['nodes/joined-*:.status', 'nodes/joined-*:.spec', 'nodes/joined-*:.metadata.labels'],
    setUp: { act: (user) => user.create(joinSettings), isDone: () => true },
    stages: [
      {
        text: 'register two nodes without a pod CIDR',
        act: async (user) => {
          await user.create(...joining);
          await user.waitFor(all(...joining.map((each) => has(each, 'spec.podCIDR', isSet))));
        },
        isDone: () => true,
      },
    ],
  },
];
