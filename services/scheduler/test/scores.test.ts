// Table tests for the score plugins. Test nodes have 4 CPUs and 8Gi of memory by default.

import type { Pod } from '@kubelab/api';
import t from 'tap';
import { feasibleNodesToFind } from '../src/framework/schedule-pod.js';
import {
  type ClusterOptions,
  createCluster,
  makeContainer,
  makePod,
  node,
  scoresOf,
  withRequests,
} from './support.js';

interface Case extends ClusterOptions {
  readonly title: string;
  readonly plugin: string;
  /** The pod to schedule. */
  readonly incomingPod: Pod;
  /** The expected score by node name, or undefined if the plugin skips scoring. */
  readonly expected: Record<string, number> | undefined;
}

const fitPlugin = 'NodeResourcesFit';
const balancePlugin = 'NodeResourcesBalancedAllocation';
const configWithStrategy = (text: string) => `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles: [{ pluginConfig: [{ name: NodeResourcesFit, args: { scoringStrategy: ${text} } }] }]`;
const twoNodes = [node('a'), node('b')];
const podUsingHalfOfA = makePod('x', { boundTo: 'a', ...withRequests('2', '4Gi') });
const preferredTerm = (weight: number, key: string) => ({
  weight,
  preference: { matchExpressions: [{ key, operator: 'Exists' }] },
});
const podPreferring = (...terms: ReturnType<typeof preferredTerm>[]) =>
  makePod('p', { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: terms } } });
const softTaints = (...keys: string[]) => keys.map((key) => ({ key, effect: 'PreferNoSchedule' }));
const withImage = (sizeMi: number, name = 'web:latest') => ({
  images: [{ names: [name], sizeBytes: sizeMi * 1024 * 1024 }],
});

const cases: readonly Case[] = [
  // 3 of 4 CPUs and 6 of 8 GiB remain free, so both resources score 75.
  {
    title: 'LeastAllocated: averages the free percentage of CPU and memory',
    plugin: fitPlugin,
    incomingPod: makePod('p', withRequests('1', '2Gi')),
    nodes: twoNodes,
    expected: { a: 75, b: 75 },
  },
  {
    title: 'LeastAllocated: bound pods count',
    plugin: fitPlugin,
    incomingPod: makePod('p', withRequests('1', '2Gi')),
    nodes: twoNodes,
    pods: [podUsingHalfOfA],
    expected: { a: 25, b: 75 },
  },
  // 100m of 4000m leaves 97 %, 200 MiB of 8 GiB leaves 97 %.
  {
    title: 'LeastAllocated: a pod that asks for nothing counts as 100m and 200 MiB',
    plugin: fitPlugin,
    incomingPod: makePod('p'),
    nodes: twoNodes,
    expected: { a: 97, b: 97 },
  },
  {
    title: 'MostAllocated prefers the fuller node',
    plugin: fitPlugin,
    incomingPod: makePod('p', withRequests('1', '2Gi')),
    nodes: twoNodes,
    pods: [podUsingHalfOfA],
    expected: { a: 75, b: 25 },
    config: configWithStrategy('{ type: MostAllocated }'),
  },
  {
    title: 'MostAllocated with weights',
    plugin: fitPlugin,
    incomingPod: makePod('p', withRequests('1', '4Gi')),
    nodes: twoNodes,
    expected: { a: 31, b: 31 },
    config: configWithStrategy(
      '{ type: MostAllocated, resources: [{ name: cpu, weight: 3 }, { name: memory, weight: 1 }] }',
    ),
  },
  {
    title: 'RequestedToCapacityRatio follows its shape',
    plugin: fitPlugin,
    incomingPod: makePod('p', withRequests('1', '2Gi')),
    nodes: twoNodes,
    pods: [podUsingHalfOfA],
    expected: { a: 75, b: 25 },
    config: configWithStrategy(
      '{ type: RequestedToCapacityRatio, requestedToCapacityRatio: { shape: [{ utilization: 0, score: 0 }, { utilization: 100, score: 10 }] } }',
    ),
  },
  {
    title: 'RequestedToCapacityRatio with a falling shape',
    plugin: fitPlugin,
    incomingPod: makePod('p', withRequests('1', '2Gi')),
    nodes: twoNodes,
    pods: [podUsingHalfOfA],
    expected: { a: 25, b: 75 },
    config: configWithStrategy(
      '{ type: RequestedToCapacityRatio, requestedToCapacityRatio: { shape: [{ utilization: 0, score: 10 }, { utilization: 100, score: 0 }] } }',
    ),
  },
  {
    title: 'an extended resource counts for pods that ask for it',
    plugin: fitPlugin,
    incomingPod: makePod('p', { containers: [makeContainer({ 'example.com/gpu': '1' })] }),
    nodes: [
      node('a', { extraResources: { 'example.com/gpu': '2' } }),
      node('b', { extraResources: { 'example.com/gpu': '4' } }),
    ],
    expected: { a: 50, b: 25 },
    config: configWithStrategy('{ type: MostAllocated, resources: [{ name: example.com/gpu, weight: 1 }] }'),
  },
  {
    title: 'an extended resource is ignored for pods that do not request it',
    plugin: fitPlugin,
    incomingPod: makePod('p'),
    nodes: [node('a', { extraResources: { 'example.com/gpu': '2' } }), node('b')],
    expected: { a: 0, b: 0 },
    config: configWithStrategy('{ type: MostAllocated, resources: [{ name: example.com/gpu, weight: 1 }] }'),
  },
  {
    title: 'balance: equal CPU and memory utilization',
    plugin: balancePlugin,
    incomingPod: makePod('p', withRequests('2', '4Gi')),
    nodes: twoNodes,
    expected: { a: 100, b: 100 },
  },
  // CPU is 75% used and memory 25%. The standard deviation is 0.25, so the score is 75.
  {
    title: 'balance: unequal CPU and memory utilization',
    plugin: balancePlugin,
    incomingPod: makePod('p', withRequests('3', '2Gi')),
    nodes: twoNodes,
    expected: { a: 75, b: 75 },
  },
  {
    title: 'balance: prefers the node whose utilization the pod evens out',
    plugin: balancePlugin,
    incomingPod: makePod('p', withRequests('1', '4Gi')),
    nodes: twoNodes,
    pods: [makePod('x', { boundTo: 'a', ...withRequests('1') })],
    expected: { a: 100, b: 87 },
  },
  {
    title: 'balance: no score for a pod without requests',
    plugin: balancePlugin,
    incomingPod: makePod('p'),
    nodes: twoNodes,
    expected: undefined,
  },
  {
    title: 'preferred nodes by weight',
    plugin: 'NodeAffinity',
    incomingPod: podPreferring(preferredTerm(2, 'x'), preferredTerm(6, 'y')),
    nodes: [node('a', { labels: { x: '' } }), node('b', { labels: { x: '', y: '' } }), node('c')],
    expected: { a: 25, b: 100, c: 0 },
  },
  {
    title: 'no score without preferred terms',
    plugin: 'NodeAffinity',
    incomingPod: makePod('p'),
    nodes: twoNodes,
    expected: undefined,
  },
  {
    title: 'PreferNoSchedule taints count against a node',
    plugin: 'TaintToleration',
    incomingPod: makePod('p'),
    nodes: [node('a', { taints: softTaints('k', 'l') }), node('b', { taints: softTaints('k') }), node('c')],
    expected: { a: 0, b: 50, c: 100 },
  },
  {
    title: 'tolerated PreferNoSchedule taints do not count',
    plugin: 'TaintToleration',
    incomingPod: makePod('p', { tolerations: [{ key: 'k', operator: 'Exists' }] }),
    nodes: [node('a', { taints: softTaints('k') }), node('b', { taints: softTaints('l') })],
    expected: { a: 100, b: 0 },
  },
  // A 512 MiB image on half of the nodes counts as 256 MiB, which scores 100 * (256 - 23) / (1000 - 23).
  {
    title: 'image size is scaled by the fraction of nodes that have the image',
    plugin: 'ImageLocality',
    incomingPod: makePod('p'),
    nodes: [node('a', withImage(512)), node('b')],
    expected: { a: 23, b: 0 },
  },
  {
    title: 'an image that every node has',
    plugin: 'ImageLocality',
    incomingPod: makePod('p'),
    nodes: [node('a', withImage(1000)), node('b', withImage(1000))],
    expected: { a: 100, b: 100 },
  },
  {
    title: 'small images do not matter',
    plugin: 'ImageLocality',
    incomingPod: makePod('p'),
    nodes: [node('a', withImage(20)), node('b', withImage(20))],
    expected: { a: 0, b: 0 },
  },
  {
    title: 'an image that no node has',
    plugin: 'ImageLocality',
    incomingPod: makePod('p'),
    nodes: [node('a', withImage(500, 'other:1')), node('b')],
    expected: undefined,
  },
];

for (const { title, plugin, incomingPod, expected, ...options } of cases) {
  t.test(`${plugin}: ${title}`, async (t) => {
    t.strictSame(scoresOf(createCluster(options).schedule(incomingPod), plugin), expected);
  });
}

t.test('weights are those of Kubernetes', async (t) => {
  const { weights } = createCluster({ nodes: [] }).profile;
  const pluginNames = [
    'TaintToleration',
    'NodeAffinity',
    fitPlugin,
    'PodTopologySpread',
    'InterPodAffinity',
    balancePlugin,
    'ImageLocality',
  ];
  t.strictSame(
    pluginNames.map((name) => weights.get(name)),
    [3, 2, 1, 2, 2, 1, 1],
  );
});

for (const [nodes, percentage, expectedCount] of [
  // Each row has the cluster size, percentageOfNodesToScore, and the number of feasible nodes at which the
  // search stops.
  [50, undefined, 50],
  [100, undefined, 100],
  [1_000, undefined, 420],
  [5_000, undefined, 500],
  [6_000, undefined, 300],
  [10_000, undefined, 500],
  [1_000, 30, 300],
  [200, 10, 100],
] as const) {
  t.test(
    `of ${nodes} nodes ${expectedCount} feasible nodes end the search at ${percentage ?? 'the default'} percent`,
    async (t) => {
      t.equal(feasibleNodesToFind(nodes, percentage), expectedCount);
    },
  );
}

t.test('the next search starts where the last one ended', async (t) => {
  const nodes = Array.from({ length: 300 }, (_, index) => node(`n${index}`));
  const { schedule } = createCluster({ nodes });
  const visitedNodes = new Set<string>();
  for (let round = 0; round < 3; round += 1) {
    const decision = schedule(makePod(`p${round}`));
    if (decision.kind === 'fits') for (const { name } of decision.feasibleNodes) visitedNodes.add(name);
  }
  t.equal(visitedNodes.size, 300, 'three searches of 144 nodes each cover all nodes');
});
