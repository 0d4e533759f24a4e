// Table tests for the filters on taints, node affinity and host ports, and for failure messages. Test nodes
// have 4 CPUs and 8Gi of memory by default.

import type { Toleration } from '@kubelab/api';
import { type FilterCase, noNodesMessage, testFilterCases } from './filter-cases.js';
import { makeContainer, makePod, node, withRequests } from './support.js';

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

testFilterCases([...placementCases, ...messageCases]);
