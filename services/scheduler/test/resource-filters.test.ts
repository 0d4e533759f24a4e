// Table tests for the filter on resources. Test nodes have 4 CPUs and 8Gi of memory by default.

import { type FilterCase, noNodesMessage, testFilterCases } from './filter-cases.js';
import { makeContainer, makePod, node, withRequests } from './support.js';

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

testFilterCases(resourceCases);
