// Tests which victims and which node the DefaultPreemption plugin chooses. Each test node has 4 CPUs.

import type { Node, Pod, PodDisruptionBudget } from '@kubelab/api';
import t from 'tap';
import { createPodInfo } from '../src/framework/pod-info.js';
import { type ClusterOptions, createCluster, listerOf, makePod, node, withRequests } from './support.js';

const highPriorityPod = (overrides: Parameters<typeof makePod>[1] = {}) =>
  makePod('high', { priority: 100, ...withRequests('3'), ...overrides });
const lowPriorityPod = (name: string, boundTo: string, overrides: Parameters<typeof makePod>[1] = {}) =>
  makePod(name, { boundTo, priority: 0, ...withRequests('2'), ...overrides });
const makeBudget = (
  app: string,
  disruptionsAllowed: number,
  disruptedPods: Record<string, string> = {},
): PodDisruptionBudget => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: app, namespace: 'default' },
  spec: { selector: { matchLabels: { app } } },
  status: { disruptionsAllowed, disruptedPods },
});
const withBudgets = (...all: PodDisruptionBudget[]) => ({ listers: { disruptionBudgets: listerOf(all) } });
const [nodeA, nodeB] = [node('a'), node('b')];
const noNodesMessage = (count: number, reason: string) =>
  `0/${count} nodes are available: ${count} ${reason}.`;
const notHelpfulSuffix = (count: number) =>
  ` no new claims to deallocate, preemption: ${noNodesMessage(count, 'Preemption is not helpful for scheduling')}`;

interface Case extends Partial<ClusterOptions> {
  readonly title: string;
  readonly nodes: readonly Node[];
  /** The pod to schedule. */
  readonly preemptor?: Pod;
  readonly expectedNode?: string;
  readonly expectedVictims?: readonly string[];
  readonly expectedMessage?: string;
}

const cases: readonly Case[] = [
  {
    title: 'a pod with a lower priority is preempted',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a')],
    expectedNode: 'a',
    expectedVictims: ['x'],
    expectedMessage: noNodesMessage(1, 'Insufficient cpu'),
  },
  {
    title: 'only the lowest-priority pod is preempted if that frees enough',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a', { priority: 5 }), lowPriorityPod('y', 'a', { priority: 1 })],
    preemptor: highPriorityPod({ ...withRequests('2') }),
    expectedNode: 'a',
    expectedVictims: ['y'],
  },
  {
    title: 'several pods are preempted if necessary',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a'), lowPriorityPod('y', 'a')],
    expectedNode: 'a',
    expectedVictims: ['x', 'y'],
  },
  {
    title: 'among equal priorities, the youngest pod is preempted',
    nodes: [nodeA],
    pods: [
      lowPriorityPod('old', 'a', { startTime: '2026-01-01T00:00:00Z' }),
      lowPriorityPod('new', 'a', { startTime: '2026-02-01T00:00:00Z' }),
    ],
    preemptor: highPriorityPod({ ...withRequests('2') }),
    expectedNode: 'a',
    expectedVictims: ['new'],
  },
  {
    title: 'pods with the same priority stay',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a', { priority: 100 })],
    expectedMessage: `${noNodesMessage(1, 'Insufficient cpu')} no new claims to deallocate, preemption: ${noNodesMessage(1, 'No preemption victims found for incoming pod')}`,
  },
  {
    title: 'a node that is too small for the pod in any case',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a')],
    preemptor: highPriorityPod({ ...withRequests('5') }),
    expectedMessage: `${noNodesMessage(1, 'Insufficient cpu')}${notHelpfulSuffix(1)}`,
  },
  {
    title: 'preemption does not help with an untolerated taint',
    nodes: [node('a', { taints: [{ key: 'k', effect: 'NoSchedule' }] })],
    pods: [lowPriorityPod('x', 'a')],
    expectedMessage: `${noNodesMessage(1, 'node(s) had untolerated taint(s)')}${notHelpfulSuffix(1)}`,
  },
  {
    title: 'the message combines the reasons of all nodes',
    nodes: [nodeA, node('b', { unschedulable: true })],
    pods: [lowPriorityPod('x', 'a', { priority: 100 })],
    expectedMessage:
      '0/2 nodes are available: 1 Insufficient cpu, 1 node(s) were unschedulable. no new claims to deallocate, preemption: 0/2 nodes are available: 1 No preemption victims found for incoming pod, 1 Preemption is not helpful for scheduling.',
  },
  {
    title: 'preempting all lower-priority pods frees too little',
    nodes: [nodeA],
    pods: [
      lowPriorityPod('x', 'a', { ...withRequests('1') }),
      lowPriorityPod('y', 'a', { priority: 100, ...withRequests('3') }),
    ],
    expectedMessage: `${noNodesMessage(1, 'Insufficient cpu')} no new claims to deallocate, preemption: ${noNodesMessage(1, 'Insufficient cpu')}`,
  },
  {
    title: 'preemptionPolicy Never',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a')],
    preemptor: highPriorityPod({ preemptionPolicy: 'Never' }),
    expectedMessage: `${noNodesMessage(1, 'Insufficient cpu')} no new claims to deallocate, preemption: not eligible due to preemptionPolicy=Never.`,
  },
  {
    title: 'prefers a node where no PodDisruptionBudget is violated',
    nodes: [nodeA, nodeB],
    pods: [lowPriorityPod('x', 'a', { labels: { app: 'x' } }), lowPriorityPod('y', 'b', { priority: 5 })],
    ...withBudgets(makeBudget('x', 0)),
    expectedNode: 'b',
    expectedVictims: ['y'],
  },
  {
    title: 'a PodDisruptionBudget with disruptions left does not protect a pod',
    nodes: [nodeA, nodeB],
    pods: [lowPriorityPod('x', 'a', { labels: { app: 'x' } }), lowPriorityPod('y', 'b', { priority: 5 })],
    ...withBudgets(makeBudget('x', 1)),
    expectedNode: 'a',
    expectedVictims: ['x'],
  },
  {
    title: 'a PodDisruptionBudget is violated if there is no alternative',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a', { labels: { app: 'x' } })],
    ...withBudgets(makeBudget('x', 0)),
    expectedNode: 'a',
    expectedVictims: ['x'],
  },
  {
    title: 'a pod that is already being evicted does not count against its budget',
    nodes: [nodeA, nodeB],
    pods: [lowPriorityPod('x', 'a', { labels: { app: 'x' } }), lowPriorityPod('y', 'b', { priority: 5 })],
    ...withBudgets(makeBudget('x', 0, { x: 'now' })),
    expectedNode: 'a',
    expectedVictims: ['x'],
  },
  {
    title: 'pods whose budget would be violated are spared first',
    nodes: [nodeA],
    pods: [lowPriorityPod('x', 'a', { labels: { app: 'x' } }), lowPriorityPod('y', 'a', { priority: 5 })],
    ...withBudgets(makeBudget('x', 0)),
    preemptor: highPriorityPod({ ...withRequests('2') }),
    expectedNode: 'a',
    expectedVictims: ['y'],
  },
  {
    title: 'the node whose most important victim has the lowest priority',
    nodes: [nodeA, nodeB],
    pods: [lowPriorityPod('x', 'a', { priority: 5 }), lowPriorityPod('y', 'b', { priority: 3 })],
    expectedNode: 'b',
    expectedVictims: ['y'],
  },
  {
    title: 'prefers the node with the smallest sum of victim priorities',
    nodes: [nodeA, nodeB],
    pods: [
      lowPriorityPod('x1', 'a', { priority: 5, ...withRequests('2') }),
      lowPriorityPod('x2', 'a', { priority: 5, ...withRequests('2') }),
      lowPriorityPod('y1', 'b', { priority: 5, ...withRequests('2') }),
      lowPriorityPod('y2', 'b', { priority: 1, ...withRequests('2') }),
    ],
    preemptor: highPriorityPod({ ...withRequests('4') }),
    expectedNode: 'b',
    expectedVictims: ['y1', 'y2'],
  },
  {
    title: 'prefers the node with the fewest victims',
    nodes: [nodeA, nodeB],
    pods: [
      lowPriorityPod('x1', 'a', { ...withRequests('2') }),
      lowPriorityPod('x2', 'a', { ...withRequests('2') }),
      lowPriorityPod('y', 'b', { ...withRequests('4') }),
    ],
    preemptor: highPriorityPod({ ...withRequests('4') }),
    expectedNode: 'b',
    expectedVictims: ['y'],
  },
  {
    title: 'prefers the node whose victims started most recently',
    nodes: [nodeA, nodeB],
    pods: [
      lowPriorityPod('x', 'a', { startTime: '2026-01-01T00:00:00Z' }),
      lowPriorityPod('y', 'b', { startTime: '2026-02-01T00:00:00Z' }),
    ],
    expectedNode: 'b',
    expectedVictims: ['y'],
  },
  {
    title: 'a pod is preempted to free its host port',
    nodes: [nodeA],
    pods: [
      makePod('x', {
        boundTo: 'a',
        containers: [{ name: 'c', ports: [{ containerPort: 80, hostPort: 80 }] }],
      }),
    ],
    preemptor: makePod('high', {
      priority: 1,
      containers: [{ name: 'c', ports: [{ containerPort: 80, hostPort: 80 }] }],
    }),
    expectedNode: 'a',
    expectedVictims: ['x'],
  },
  {
    title: 'a pod whose anti-affinity blocks the preemptor is preempted',
    nodes: [nodeA],
    pods: [
      makePod('x', {
        boundTo: 'a',
        affinity: {
          podAntiAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'high' } } },
            ],
          },
        },
      }),
    ],
    preemptor: makePod('high', { priority: 1, labels: { app: 'high' } }),
    expectedNode: 'a',
    expectedVictims: ['x'],
  },
  {
    title: 'a pod is preempted to satisfy a topology spread constraint',
    nodes: [nodeA, node('b', { unschedulable: true })],
    pods: [makePod('x', { boundTo: 'a', labels: { app: 's' } })],
    preemptor: makePod('high', {
      priority: 1,
      labels: { app: 's' },
      topologySpreadConstraints: [
        {
          maxSkew: 1,
          topologyKey: 'kubernetes.io/hostname',
          whenUnsatisfiable: 'DoNotSchedule',
          labelSelector: { matchLabels: { app: 's' } },
        },
      ],
    }),
    expectedNode: 'a',
    expectedVictims: ['x'],
  },
];

for (const {
  title,
  preemptor = highPriorityPod(),
  expectedNode,
  expectedVictims = [],
  expectedMessage,
  ...options
} of cases) {
  t.test(title, async (t) => {
    const testCluster = createCluster(options);
    const decision = testCluster.schedule(preemptor);
    // The pod fits on no node in this cycle, even if preemption nominates a node for the next cycle.
    t.equal(decision.kind, 'unfit');
    if (decision.kind !== 'unfit') return;
    t.equal(decision.nominatedNode === '' ? undefined : decision.nominatedNode, expectedNode);
    await new Promise((resolve) => setImmediate(resolve));
    t.strictSame(
      testCluster.preemptions.sort(),
      expectedVictims.map((name) => `${name} for high on ${expectedNode}`).sort(),
    );
    if (expectedMessage !== undefined) t.equal(decision.message, expectedMessage);
  });
}

t.test('while its victims terminate, a pod preempts no others', async (t) => {
  const terminatingVictim = lowPriorityPod('x', 'a', { deleting: true });
  terminatingVictim.status = {
    conditions: [{ type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler' }],
  };
  const preemptor = highPriorityPod();
  preemptor.status = { nominatedNodeName: 'a' };
  const { schedule, preemptions } = createCluster({
    nodes: [nodeA, nodeB],
    pods: [terminatingVictim, lowPriorityPod('y', 'b')],
  });
  const decision = schedule(preemptor);
  t.match(decision, {
    message: /preemption: not eligible due to a terminating pod on the nominated node\.$/,
  });
  t.strictSame(preemptions, []);
});

t.test('resources for a nominated pod are not given to pods with a lower priority', async (t) => {
  const testCluster = createCluster({
    nodes: [nodeA, nodeB],
    pods: [lowPriorityPod('y', 'b', { priority: 100, ...withRequests('3') })],
  });
  testCluster.nominator.set(createPodInfo(highPriorityPod()), 'a');
  t.match(testCluster.schedule(makePod('less', { priority: 1, ...withRequests('2') })), { kind: 'unfit' });
  t.match(testCluster.schedule(makePod('more', { priority: 200, ...withRequests('2') })), { kind: 'fits' });
  t.match(
    testCluster.schedule(highPriorityPod()),
    { kind: 'fits', node: { name: 'a' } },
    'the nominated pod fits',
  );
});

t.test('a dry run does not preempt pods', async (t) => {
  const { schedule, preemptions } = createCluster({ nodes: [nodeA], pods: [lowPriorityPod('x', 'a')] });
  t.match(schedule(highPriorityPod(), { dryRun: true }), { kind: 'unfit', nominatedNode: undefined });
  t.strictSame(preemptions, []);
});

t.test('simulating preemption leaves the topology spread counts unchanged', async (t) => {
  const spreadOptions = {
    labels: { app: 's' },
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'kubernetes.io/hostname',
        whenUnsatisfiable: 'DoNotSchedule',
        labelSelector: { matchLabels: { app: 's' } },
      },
    ],
  };
  const { schedule } = createCluster({
    nodes: [nodeA, node('b', { unschedulable: true })],
    pods: [makePod('x', { boundTo: 'a', labels: { app: 's' } })],
  });
  // This cycle simulates the removal of pod x. The next cycle must still count x.
  schedule(makePod('high', { priority: 1, ...spreadOptions }));
  t.match(schedule(makePod('low', { priority: 0, ...spreadOptions })), {
    kind: 'unfit',
    message: /topology spread constraints/,
  });
});
