// Table tests for the PodTopologySpread plugin. Nodes a1 and a2 are in zone a, and b1 is in zone b.

import type { Pod, ReplicaSet, Service, TopologySpreadConstraint } from '@kubelab/api';
import t from 'tap';
import {
  type ClusterOptions,
  chosenNodeOrMessage,
  createCluster,
  hostnameLabel,
  listerOf,
  makePod,
  node,
  scoresOf,
  zoneLabel,
} from './support.js';

const nodes = [
  node('a1', { labels: { [zoneLabel]: 'a' } }),
  node('a2', { labels: { [zoneLabel]: 'a' } }),
  node('b1', { labels: { [zoneLabel]: 'b' } }),
];
const makeConstraint = (overrides: Partial<TopologySpreadConstraint> = {}): TopologySpreadConstraint => ({
  maxSkew: 1,
  topologyKey: zoneLabel,
  whenUnsatisfiable: 'DoNotSchedule',
  labelSelector: { matchLabels: { app: 'a' } },
  ...overrides,
});
const podWithSpread = (...topologySpreadConstraints: TopologySpreadConstraint[]) =>
  makePod('p', { labels: { app: 'a' }, topologySpreadConstraints });
let podCount = 0;
const boundPod = (
  boundTo: string,
  labels: Record<string, string> = { app: 'a' },
  overrides: Parameters<typeof makePod>[1] = {},
) => {
  podCount += 1;
  return makePod(`x${podCount}`, { boundTo, labels, ...overrides });
};
const skewMessage = (count: number, nodeCount = 3) =>
  `0/${nodeCount} nodes are available: ${count} node(s) didn't match pod topology spread constraints.`;
const inZoneA = {
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: zoneLabel, operator: 'In', values: ['a'] }] }],
      },
    },
  },
};
const taintedNodeInZoneC = node('c1', {
  labels: { [zoneLabel]: 'c' },
  taints: [{ key: 'k', effect: 'NoSchedule' }],
});

/** `pods` are already bound. `expected` is the chosen node or the failure message. */
const filterCases: readonly (Partial<ClusterOptions> & {
  title: string;
  incomingPod: Pod;
  expected: string;
})[] = [
  {
    title: 'the zone with fewer matching pods is chosen',
    incomingPod: podWithSpread(makeConstraint()),
    pods: [boundPod('a1')],
    expected: 'b1',
  },
  {
    title: 'any zone is allowed if the zones are balanced',
    incomingPod: podWithSpread(makeConstraint()),
    pods: [boundPod('a1'), boundPod('b1')],
    expected: 'a2',
  },
  {
    title: 'a larger skew is allowed',
    incomingPod: podWithSpread(
      makeConstraint({ maxSkew: 2, topologyKey: zoneLabel }),
      makeConstraint({ topologyKey: hostnameLabel }),
    ),
    pods: [boundPod('a1'), boundPod('b1')],
    expected: 'a2',
  },
  {
    title: 'by host',
    incomingPod: podWithSpread(makeConstraint({ topologyKey: hostnameLabel })),
    pods: [boundPod('a1'), boundPod('b1')],
    expected: 'a2',
  },
  {
    title: 'unschedulable if the only node within maxSkew is full',
    incomingPod: podWithSpread(makeConstraint()),
    pods: [boundPod('a1')],
    nodes: [nodes[0] ?? node('x'), node('b1', { labels: { [zoneLabel]: 'b' }, cpu: '0', podCapacity: '0' })],
    expected:
      "0/2 nodes are available: 1 Too many pods, 1 node(s) didn't match pod topology spread constraints.",
  },
  {
    title: 'a node without the topology label is rejected',
    incomingPod: podWithSpread(makeConstraint({ topologyKey: 'rack' })),
    expected:
      "0/3 nodes are available: 3 node(s) didn't match pod topology spread constraints (missing required label).",
  },
  {
    title: 'nodes without the topology label do not form a domain',
    incomingPod: podWithSpread(makeConstraint()),
    nodes: [...nodes, node('c')],
    pods: [boundPod('a1'), boundPod('b1')],
    expected: 'a2',
  },
  {
    title: 'pods of other namespaces do not count',
    incomingPod: podWithSpread(makeConstraint()),
    pods: [boundPod('b1', { app: 'a' }, { namespace: 'other' })],
    expected: 'a1',
  },
  {
    title: 'terminating pods do not count',
    incomingPod: podWithSpread(makeConstraint()),
    pods: [boundPod('a1'), boundPod('b1', { app: 'a' }, { deleting: true })],
    expected: 'b1',
  },
  {
    title: 'pods that do not match the selector do not count',
    incomingPod: podWithSpread(makeConstraint()),
    pods: [boundPod('a1', { app: 'b' }), boundPod('b1')],
    expected: 'a2',
  },
  {
    title: "the incoming pod need not match its constraint's selector",
    incomingPod: {
      ...podWithSpread(makeConstraint()),
      metadata: { name: 'p', namespace: 'default', labels: {} },
    },
    pods: [boundPod('a1')],
    expected: 'b1',
  },
  {
    title: 'minDomains: with too few domains, the global minimum is 0',
    incomingPod: podWithSpread(makeConstraint({ minDomains: 3 })),
    pods: [boundPod('a1'), boundPod('b1')],
    expected: skewMessage(3),
  },
  {
    title: 'minDomains: enough domains',
    incomingPod: podWithSpread(makeConstraint({ minDomains: 2 })),
    pods: [boundPod('a1'), boundPod('b1')],
    expected: 'a2',
  },
  {
    title: 'nodeAffinityPolicy Honor: domains excluded by node affinity do not count',
    incomingPod: {
      ...podWithSpread(makeConstraint()),
      spec: { ...podWithSpread(makeConstraint()).spec, containers: [], ...inZoneA },
    },
    pods: [boundPod('a1')],
    expected: 'a2',
  },
  {
    title: 'nodeAffinityPolicy Ignore: domains that the pod may not use count',
    incomingPod: {
      ...podWithSpread(makeConstraint()),
      spec: {
        ...podWithSpread(makeConstraint({ nodeAffinityPolicy: 'Ignore' })).spec,
        containers: [],
        ...inZoneA,
      },
    },
    pods: [boundPod('a1')],
    expected:
      "0/3 nodes are available: 1 node(s) didn't match Pod's node affinity/selector, 2 node(s) didn't match pod topology spread constraints.",
  },
  {
    title: 'nodeTaintsPolicy Ignore: a tainted domain counts',
    incomingPod: podWithSpread(makeConstraint()),
    nodes: [...nodes, taintedNodeInZoneC],
    pods: [boundPod('a1'), boundPod('b1')],
    expected:
      "0/4 nodes are available: 1 node(s) had untolerated taint(s), 3 node(s) didn't match pod topology spread constraints.",
  },
  {
    title: 'nodeTaintsPolicy Honor: a tainted domain does not count',
    incomingPod: podWithSpread(makeConstraint({ nodeTaintsPolicy: 'Honor' })),
    nodes: [...nodes, taintedNodeInZoneC],
    pods: [boundPod('a1'), boundPod('b1')],
    expected: 'a2',
  },
  {
    title: 'matchLabelKeys: only the same revision counts',
    incomingPod: {
      ...podWithSpread(makeConstraint({ matchLabelKeys: ['rev'] })),
      metadata: { name: 'p', namespace: 'default', labels: { app: 'a', rev: '2' } },
    },
    pods: [boundPod('b1', { app: 'a', rev: '1' }), boundPod('a1', { app: 'a', rev: '2' })],
    expected: 'b1',
  },
  {
    title: 'two constraints must both hold',
    incomingPod: podWithSpread(makeConstraint(), makeConstraint({ topologyKey: hostnameLabel })),
    pods: [boundPod('b1')],
    expected: 'a1',
  },
];

for (const { title, incomingPod, expected, ...options } of filterCases) {
  t.test(title, async (t) =>
    t.equal(chosenNodeOrMessage(createCluster({ nodes, ...options }).schedule(incomingPod)), expected),
  );
}

const softConstraint = (overrides: Partial<TopologySpreadConstraint> = {}) =>
  makeConstraint({ whenUnsatisfiable: 'ScheduleAnyway', ...overrides });
const services = listerOf<Service>([
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 's', namespace: 'default' },
    spec: { selector: { app: 'a' } },
  },
]);
const replicaSets = listerOf<ReplicaSet>([
  {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'rs', namespace: 'default' },
    spec: { selector: { matchLabels: { app: 'a' } } },
  },
]);
const configWithArgs = (text: string) => `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles: [{ pluginConfig: [{ name: PodTopologySpread, args: ${text} }] }]`;
const podWithoutConstraints = makePod('p', { labels: { app: 'a' } });

/** `expected` has the plugin's score for each node, or is undefined if the plugin skips scoring. */
const scoreCases: readonly (Partial<ClusterOptions> & {
  title: string;
  incomingPod: Pod;
  expected: Record<string, number> | undefined;
})[] = [
  {
    title: 'no pods: equal scores',
    incomingPod: podWithSpread(softConstraint()),
    expected: { a1: 100, a2: 100, b1: 100 },
  },
  // Zone a has two pods, so its raw score is round(2 * ln 4) = 3, and that of zone b is 0. Normalization
  // inverts the order.
  {
    title: 'a zone with fewer matching pods scores higher',
    incomingPod: podWithSpread(softConstraint()),
    pods: [boundPod('a1'), boundPod('a2')],
    expected: { a1: 0, a2: 0, b1: 100 },
  },
  {
    title: 'by host',
    incomingPod: podWithSpread(softConstraint({ topologyKey: hostnameLabel })),
    pods: [boundPod('a1'), boundPod('a1'), boundPod('a2')],
    expected: { a1: 0, a2: 33, b1: 100 },
  },
  {
    title: 'a larger maxSkew reduces the difference',
    incomingPod: podWithSpread(softConstraint({ maxSkew: 5 })),
    pods: [boundPod('a1')],
    expected: { a1: 80, a2: 80, b1: 100 },
  },
  {
    title: 'a node without the topology label scores 0',
    incomingPod: podWithSpread(softConstraint()),
    nodes: [...nodes, node('c')],
    pods: [boundPod('a1')],
    expected: { a1: 0, a2: 0, b1: 100, c: 0 },
  },
  {
    title: 'defaults: pods of a Service',
    incomingPod: podWithoutConstraints,
    listers: { services },
    pods: [boundPod('a1')],
    expected: { a1: 66, a2: 88, b1: 100 },
  },
  {
    title: 'defaults: pods of a ReplicaSet',
    incomingPod: makePod('p', { labels: { app: 'a' }, owner: { kind: 'ReplicaSet', name: 'rs' } }),
    listers: { replicaSets },
    pods: [boundPod('a1')],
    expected: { a1: 66, a2: 88, b1: 100 },
  },
  {
    title: 'defaults: a cluster without zones is spread over hosts',
    incomingPod: podWithoutConstraints,
    listers: { services },
    nodes: [node('x'), node('y')],
    pods: [boundPod('x')],
    expected: { x: 66, y: 100 },
  },
  {
    title: 'defaults: a bare pod',
    incomingPod: podWithoutConstraints,
    pods: [boundPod('a1')],
    expected: undefined,
  },
  {
    title: 'defaults: not applied to a pod with explicit constraints',
    incomingPod: podWithSpread(makeConstraint({ maxSkew: 9 })),
    listers: { services },
    expected: undefined,
  },
  {
    title: 'defaultConstraints replace the system defaults',
    incomingPod: podWithoutConstraints,
    listers: { services },
    pods: [boundPod('a1')],
    expected: { a1: 0, a2: 0, b1: 100 },
    config: configWithArgs(
      `{ defaultingType: List, defaultConstraints: [{ maxSkew: 1, topologyKey: ${zoneLabel}, whenUnsatisfiable: ScheduleAnyway }] }`,
    ),
  },
  {
    title: 'an empty defaultConstraints list disables scoring',
    incomingPod: podWithoutConstraints,
    listers: { services },
    pods: [boundPod('a1')],
    expected: undefined,
    config: configWithArgs('{ defaultingType: List }'),
  },
];

for (const { title, incomingPod, expected, ...options } of scoreCases) {
  t.test(`score: ${title}`, async (t) =>
    t.strictSame(
      scoresOf(createCluster({ nodes, ...options }).schedule(incomingPod), 'PodTopologySpread'),
      expected,
    ),
  );
}
