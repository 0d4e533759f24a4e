// Table tests for the filters on resources, taints, node affinity and host ports. Test nodes have 4 CPUs and
// 8Gi of memory by default.

import type { Node, Pod, Toleration } from '@kubelab/api';
import t from 'tap';
import { chosenNodeOrMessage, createCluster, makeContainer, makePod, node, withRequests } from './support.js';

interface FilterCase {
  readonly title: string;
  /** The pod to schedule. */
  readonly incomingPod: Pod;
  readonly nodes: readonly Node[];
  /** Pods that are already bound. */
  readonly boundPods?: readonly Pod[];
  /** The expected node name or failure message. */
  readonly expected: string;
  readonly config?: string;
}

const noNodesMessage = (nodes: number, reasons: string) => `0/${nodes} nodes are available: ${reasons}.`;
const taintedNode = (effect: string, value = 'v') => node('a', { taints: [{ key: 'k', value, effect }] });
const podWithTolerations = (...tolerations: Toleration[]) => makePod('p', { tolerations });
const podWithAffinity = (
  key: string,
  operator: string,
  values?: string[],
  field: 'matchExpressions' | 'matchFields' = 'matchExpressions',
) =>
  makePod('p', {
    affinity: {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{ [field]: [{ key, operator, ...(values === undefined ? {} : { values }) }] }],
        },
      },
    },
  });
const podWithHostPort = (
  name: string,
  hostPort: number,
  options: { hostIP?: string; protocol?: string; on?: string } = {},
) => {
  const { on: boundTo, ...port } = options;
  return makePod(name, {
    ...(boundTo === undefined ? {} : { boundTo }),
    containers: [makeContainer({}, { ports: [{ containerPort: 80, hostPort, ...port }] })],
  });
};
const affinityMismatchMessage = noNodesMessage(1, "1 node(s) didn't match Pod's node affinity/selector");
const portConflictMessage = noNodesMessage(1, "1 node(s) didn't have free ports for the requested pod ports");
const untoleratedTaintMessage = noNodesMessage(1, '1 node(s) had untolerated taint(s)');
const ssdNode = node('a', { labels: { disk: 'ssd', size: '5' } });
const withGpus = (amount: string) => ({ containers: [makeContainer({ 'example.com/gpu': amount })] });
const fitConfig = (args: string) => `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles: [{ pluginConfig: [{ name: NodeResourcesFit, args: ${args} }] }]`;

const resourceCases: readonly FilterCase[] = [
  {
    title: 'exactly enough cpu',
    incomingPod: makePod('p', withRequests('4')),
    nodes: [node('a')],
    expected: 'a',
  },
  {
    title: 'one millicore too much',
    incomingPod: makePod('p', withRequests('4001m')),
    nodes: [node('a')],
    expected: noNodesMessage(1, '1 Insufficient cpu'),
  },
  {
    title: 'too little memory',
    incomingPod: makePod('p', withRequests('1', '9Gi')),
    nodes: [node('a')],
    expected: noNodesMessage(1, '1 Insufficient memory'),
  },
  {
    title: 'both missing resources are reported',
    incomingPod: makePod('p', withRequests('5', '9Gi')),
    nodes: [node('a'), node('b')],
    expected: noNodesMessage(2, '2 Insufficient cpu, 2 Insufficient memory'),
  },
  {
    title: 'the requests of bound pods count',
    incomingPod: makePod('p', withRequests('2')),
    nodes: [node('a')],
    boundPods: [makePod('x', { boundTo: 'a', ...withRequests('2500m') })],
    expected: noNodesMessage(1, '1 Insufficient cpu'),
  },
  {
    title: 'a pod without requests fits on a full node',
    incomingPod: makePod('p'),
    nodes: [node('a')],
    boundPods: [makePod('x', { boundTo: 'a', ...withRequests('4') })],
    expected: 'a',
  },
  {
    title: 'one pod too many',
    incomingPod: makePod('p'),
    nodes: [node('a', { podCapacity: '1' })],
    boundPods: [makePod('x', { boundTo: 'a' })],
    expected: noNodesMessage(1, '1 Too many pods'),
  },
  {
    title: 'too many pods and too little cpu',
    incomingPod: makePod('p', withRequests('5')),
    nodes: [node('a', { podCapacity: '0' })],
    expected: noNodesMessage(1, '1 Insufficient cpu, 1 Too many pods'),
  },
  {
    title: 'an extended resource that no node has',
    incomingPod: makePod('p', withGpus('1')),
    nodes: [node('a')],
    expected: noNodesMessage(1, '1 Insufficient example.com/gpu'),
  },
  {
    title: 'an extended resource',
    incomingPod: makePod('p', withGpus('2')),
    nodes: [
      node('a', { extraResources: { 'example.com/gpu': '1' } }),
      node('b', { extraResources: { 'example.com/gpu': '2' } }),
    ],
    expected: 'b',
  },
  {
    title: 'an extended resource that is taken',
    incomingPod: makePod('p', withGpus('1')),
    nodes: [node('a', { extraResources: { 'example.com/gpu': '1' } })],
    boundPods: [makePod('x', { boundTo: 'a', ...withGpus('1') })],
    expected: noNodesMessage(1, '1 Insufficient example.com/gpu'),
  },
  {
    title: 'an ignored extended resource',
    incomingPod: makePod('p', withGpus('1')),
    nodes: [node('a')],
    expected: 'a',
    config: fitConfig('{ ignoredResources: [example.com/gpu] }'),
  },
  {
    title: 'an ignored group of resources',
    incomingPod: makePod('p', withGpus('1')),
    nodes: [node('a')],
    expected: 'a',
    config: fitConfig('{ ignoredResourceGroups: [example.com] }'),
  },
  {
    title: 'ephemeral storage',
    incomingPod: makePod('p', { containers: [makeContainer({ 'ephemeral-storage': '2Gi' })] }),
    nodes: [node('a', { extraResources: { 'ephemeral-storage': '1Gi' } })],
    expected: noNodesMessage(1, '1 Insufficient ephemeral-storage'),
  },
  {
    title: 'init containers count with their maximum request, not their sum',
    incomingPod: makePod('p', {
      ...withRequests('1'),
      initContainers: [makeContainer({ cpu: '3' }), makeContainer({ cpu: '3' })],
    }),
    nodes: [node('a')],
    expected: 'a',
  },
  {
    title: 'an init container larger than the node',
    incomingPod: makePod('p', { ...withRequests('1'), initContainers: [makeContainer({ cpu: '5' })] }),
    nodes: [node('a')],
    expected: noNodesMessage(1, '1 Insufficient cpu'),
  },
  {
    title: 'sidecar requests are added to app container requests',
    incomingPod: makePod('p', {
      ...withRequests('3'),
      initContainers: [makeContainer({ cpu: '2' }, { restartPolicy: 'Always' })],
    }),
    nodes: [node('a')],
    expected: noNodesMessage(1, '1 Insufficient cpu'),
  },
  {
    title: 'sidecar requests are added to those of later init containers',
    incomingPod: makePod('p', {
      ...withRequests('1'),
      initContainers: [makeContainer({ cpu: '2' }, { restartPolicy: 'Always' }), makeContainer({ cpu: '3' })],
    }),
    nodes: [node('a')],
    expected: noNodesMessage(1, '1 Insufficient cpu'),
  },
  {
    title: 'pod overhead is added to the requests',
    incomingPod: makePod('p', { ...withRequests('4'), overhead: { cpu: '1m' } }),
    nodes: [node('a')],
    expected: noNodesMessage(1, '1 Insufficient cpu'),
  },
  {
    title: 'pod-level requests override container requests',
    incomingPod: makePod('p', { ...withRequests('5'), resources: { requests: { cpu: '2' } } }),
    nodes: [node('a')],
    expected: 'a',
  },
];

const placementCases: readonly FilterCase[] = [
  {
    title: 'a cordoned node',
    incomingPod: makePod('p'),
    nodes: [node('a', { unschedulable: true })],
    expected: noNodesMessage(1, '1 node(s) were unschedulable'),
  },
  {
    title: 'a cordoned node for a pod that tolerates it',
    incomingPod: podWithTolerations({ key: 'node.kubernetes.io/unschedulable', operator: 'Exists' }),
    nodes: [node('a', { unschedulable: true })],
    expected: 'a',
  },
  {
    title: 'a cordoned node for a pod that tolerates everything',
    incomingPod: podWithTolerations({ operator: 'Exists' }),
    nodes: [node('a', { unschedulable: true })],
    expected: 'a',
  },
  {
    title: 'the requested node',
    incomingPod: makePod('p', { boundTo: 'b' }),
    nodes: [node('a'), node('b')],
    expected: 'b',
  },
  {
    title: 'a requested node that is not there',
    incomingPod: makePod('p', { boundTo: 'x' }),
    nodes: [node('a')],
    expected: noNodesMessage(1, "1 node(s) didn't match the requested node name"),
  },
  {
    title: 'NoSchedule',
    incomingPod: makePod('p'),
    nodes: [taintedNode('NoSchedule')],
    expected: untoleratedTaintMessage,
  },
  {
    title: 'NoExecute',
    incomingPod: makePod('p'),
    nodes: [taintedNode('NoExecute')],
    expected: untoleratedTaintMessage,
  },
  {
    title: 'PreferNoSchedule rejects no pod',
    incomingPod: makePod('p'),
    nodes: [taintedNode('PreferNoSchedule')],
    expected: 'a',
  },
  {
    title: 'a taint without a value',
    incomingPod: makePod('p'),
    nodes: [taintedNode('NoSchedule', '')],
    expected: noNodesMessage(1, '1 node(s) had untolerated taint(s)'),
  },
  {
    title: 'tolerated by Exists',
    incomingPod: podWithTolerations({ key: 'k', operator: 'Exists' }),
    nodes: [taintedNode('NoSchedule')],
    expected: 'a',
  },
  {
    title: 'tolerated by Equal',
    incomingPod: podWithTolerations({ key: 'k', operator: 'Equal', value: 'v' }),
    nodes: [taintedNode('NoSchedule')],
    expected: 'a',
  },
  {
    title: 'the default operator is Equal',
    incomingPod: podWithTolerations({ key: 'k', value: 'v' }),
    nodes: [taintedNode('NoSchedule')],
    expected: 'a',
  },
  {
    title: 'a toleration with a different value does not match',
    incomingPod: podWithTolerations({ key: 'k', operator: 'Equal', value: 'w' }),
    nodes: [taintedNode('NoSchedule')],
    expected: untoleratedTaintMessage,
  },
  {
    title: 'a toleration with a different effect does not match',
    incomingPod: podWithTolerations({ key: 'k', operator: 'Exists', effect: 'NoExecute' }),
    nodes: [taintedNode('NoSchedule')],
    expected: untoleratedTaintMessage,
  },
  {
    title: 'an empty key with Exists tolerates all',
    incomingPod: podWithTolerations({ operator: 'Exists' }),
    nodes: [taintedNode('NoExecute')],
    expected: 'a',
  },
  {
    title: 'an empty key with Equal tolerates nothing',
    incomingPod: podWithTolerations({ operator: 'Equal', value: 'v' }),
    nodes: [taintedNode('NoSchedule')],
    expected: untoleratedTaintMessage,
  },
  {
    title: 'a single untolerated taint rules out the node',
    incomingPod: podWithTolerations({ key: 'k', operator: 'Exists' }),
    nodes: [
      node('a', {
        taints: [
          { key: 'k', effect: 'NoSchedule' },
          { key: 'l', value: 'w', effect: 'NoExecute' },
        ],
      }),
    ],
    expected: noNodesMessage(1, '1 node(s) had untolerated taint(s)'),
  },
  {
    title: 'nodeSelector',
    incomingPod: makePod('p', { nodeSelector: { disk: 'ssd' } }),
    nodes: [node('b'), ssdNode],
    expected: 'a',
  },
  {
    title: 'nodeSelector that nothing matches',
    incomingPod: makePod('p', { nodeSelector: { disk: 'hdd' } }),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  {
    title: 'every label of nodeSelector counts',
    incomingPod: makePod('p', { nodeSelector: { disk: 'ssd', x: 'y' } }),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  {
    title: 'In',
    incomingPod: podWithAffinity('disk', 'In', ['hdd', 'ssd']),
    nodes: [ssdNode],
    expected: 'a',
  },
  {
    title: 'NotIn',
    incomingPod: podWithAffinity('disk', 'NotIn', ['ssd']),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  {
    title: 'NotIn of an absent label',
    incomingPod: podWithAffinity('x', 'NotIn', ['ssd']),
    nodes: [ssdNode],
    expected: 'a',
  },
  { title: 'Exists', incomingPod: podWithAffinity('disk', 'Exists'), nodes: [ssdNode], expected: 'a' },
  {
    title: 'DoesNotExist',
    incomingPod: podWithAffinity('disk', 'DoesNotExist'),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  { title: 'Gt', incomingPod: podWithAffinity('size', 'Gt', ['4']), nodes: [ssdNode], expected: 'a' },
  {
    title: 'Gt of an equal number',
    incomingPod: podWithAffinity('size', 'Gt', ['5']),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  { title: 'Lt', incomingPod: podWithAffinity('size', 'Lt', ['6']), nodes: [ssdNode], expected: 'a' },
  {
    title: 'Lt of a value that is not a number',
    incomingPod: podWithAffinity('disk', 'Lt', ['6']),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  {
    title: 'matchFields by name',
    incomingPod: podWithAffinity('metadata.name', 'In', ['b'], 'matchFields'),
    nodes: [node('a'), node('b')],
    expected: 'b',
  },
  {
    title: 'matchFields of a node that is not there',
    incomingPod: podWithAffinity('metadata.name', 'In', ['x'], 'matchFields'),
    nodes: [node('a'), node('b')],
    expected: noNodesMessage(2, "2 node(s) didn't satisfy plugin(s) [NodeAffinity]"),
  },
  {
    title: 'if matchFields names a full node, no other node is evaluated',
    incomingPod: {
      ...podWithAffinity('metadata.name', 'In', ['a'], 'matchFields'),
      spec: { ...podWithAffinity('metadata.name', 'In', ['a'], 'matchFields').spec, ...withRequests('5') },
    },
    nodes: [node('a'), node('b')],
    expected: noNodesMessage(2, "1 Insufficient cpu, 1 node(s) didn't satisfy plugin(s) [NodeAffinity]"),
  },
  {
    title: 'an empty term matches nothing',
    incomingPod: makePod('p', {
      affinity: {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{}] } },
      },
    }),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  {
    title: 'node selector terms are ORed',
    incomingPod: makePod('p', {
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [
              { matchExpressions: [{ key: 'x', operator: 'Exists' }] },
              { matchExpressions: [{ key: 'disk', operator: 'Exists' }] },
            ],
          },
        },
      },
    }),
    nodes: [ssdNode],
    expected: 'a',
  },
  {
    title: 'expressions within a term are ANDed',
    incomingPod: makePod('p', {
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [
              {
                matchExpressions: [
                  { key: 'x', operator: 'Exists' },
                  { key: 'disk', operator: 'Exists' },
                ],
              },
            ],
          },
        },
      },
    }),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  {
    title: 'nodeSelector and affinity must both hold',
    incomingPod: makePod('p', {
      nodeSelector: { x: 'y' },
      affinity: podWithAffinity('disk', 'Exists').spec?.affinity ?? {},
    }),
    nodes: [ssdNode],
    expected: affinityMismatchMessage,
  },
  {
    title: "the profile's added affinity",
    incomingPod: makePod('p'),
    nodes: [node('b')],
    expected: noNodesMessage(1, "1 node(s) didn't match scheduler-enforced node affinity"),
    config: `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - pluginConfig:
      - name: NodeAffinity
        args:
          addedAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms: [{ matchExpressions: [{ key: disk, operator: Exists }] }]`,
  },
  {
    title: 'a free host port',
    incomingPod: podWithHostPort('p', 80),
    nodes: [node('a')],
    boundPods: [podWithHostPort('x', 81, { on: 'a' })],
    expected: 'a',
  },
  {
    title: 'a taken host port',
    incomingPod: podWithHostPort('p', 80),
    nodes: [node('a')],
    boundPods: [podWithHostPort('x', 80, { on: 'a' })],
    expected: portConflictMessage,
  },
  {
    title: 'the same host port with a different protocol does not conflict',
    incomingPod: podWithHostPort('p', 80),
    nodes: [node('a')],
    boundPods: [podWithHostPort('x', 80, { on: 'a', protocol: 'UDP' })],
    expected: 'a',
  },
  {
    title: 'the same host port on a different IP does not conflict',
    incomingPod: podWithHostPort('p', 80, { hostIP: '127.0.0.1' }),
    nodes: [node('a')],
    boundPods: [podWithHostPort('x', 80, { on: 'a', hostIP: '127.0.0.2' })],
    expected: 'a',
  },
  {
    title: '0.0.0.0 conflicts with every address',
    incomingPod: podWithHostPort('p', 80, { hostIP: '127.0.0.1' }),
    nodes: [node('a')],
    boundPods: [podWithHostPort('x', 80, { on: 'a', hostIP: '0.0.0.0' })],
    expected: portConflictMessage,
  },
];

const messageCases: readonly FilterCase[] = [
  {
    title: 'no nodes',
    incomingPod: makePod('p'),
    nodes: [],
    expected: 'no nodes available to schedule pods',
  },
  {
    title: 'reasons are sorted as text',
    incomingPod: makePod('p', withRequests('5')),
    nodes: [node('a'), node('b', { unschedulable: true }), taintedNode('NoSchedule')].map(
      (candidate, index) => ({
        ...candidate,
        metadata: { ...candidate.metadata, name: `n${index}` },
      }),
    ),
    expected: noNodesMessage(
      3,
      '1 Insufficient cpu, 1 node(s) had untolerated taint(s), 1 node(s) were unschedulable',
    ),
  },
  {
    title: 'counts in the message are sorted as text, so 10 precedes 2',
    incomingPod: makePod('p', withRequests('5')),
    nodes: [
      ...Array.from({ length: 10 }, (_, index) => node(`n${index}`)),
      node('x', { unschedulable: true }),
      node('y', { unschedulable: true }),
    ],
    expected: noNodesMessage(12, '10 Insufficient cpu, 2 node(s) were unschedulable'),
  },
];

for (const { title, incomingPod, nodes, boundPods, expected, config } of [
  ...resourceCases,
  ...placementCases,
  ...messageCases,
]) {
  t.test(title, async (t) => {
    const options = {
      nodes,
      ...(boundPods === undefined ? {} : { pods: boundPods }),
      ...(config === undefined ? {} : { config }),
    };
    t.equal(chosenNodeOrMessage(createCluster(options).schedule(incomingPod)), expected);
  });
}
