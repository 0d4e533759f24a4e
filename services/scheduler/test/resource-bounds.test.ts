// Tests boundary values in the resource filter and in the resource and image scores.

import t from 'tap';
import { createPodInfo } from '../src/framework/pod-info.js';
import { resourcesFit } from '../src/plugins/resources-fit.js';
import {
  createCluster,
  joinedFeasibleNodeNames,
  makeContainer,
  makePod,
  node,
  pluginConfigText,
  scoresOf,
  withRequests,
} from './support.js';

const fitPlugin = 'NodeResourcesFit';
const resourceNames = ['cpu', 'memory', 'ephemeral-storage', 'a.io/gpu'];
const tenOfEach = { extraResources: Object.fromEntries(resourceNames.map((name) => [name, '10'])) };
const podWithRequests = (requests: Record<string, string>, boundTo?: string) =>
  makePod(boundTo ?? 'p', { boundTo, containers: [makeContainer(requests)] });

/**
 * Runs the NodeResourcesFit filter on a node with 10 of each resource, where one bound pod already requests
 * `existingRequests`.
 */
function filterResult(
  existingRequests: Record<string, string>,
  incomingRequests: Record<string, string>,
  podCapacity = '2',
): string {
  const { cache, snapshot } = createCluster({
    nodes: [node('a', { podCapacity, ...tenOfEach })],
    pods: [podWithRequests(existingRequests, 'a')],
  });
  const preFilterResult = resourcesFit().preFilter?.(
    createPodInfo(podWithRequests(incomingRequests)),
    snapshot,
  );
  const nodeInfo = cache.node('a');
  if (nodeInfo === undefined || preFilterResult === undefined || 'refused' in preFilterResult)
    throw new Error('no filter');
  const status = preFilterResult.filter?.filter(nodeInfo);
  return status === undefined ? 'fits' : `${status.code}: ${status.reasons.join(', ')}`;
}

for (const name of resourceNames) {
  t.test(`${name}: exceeding free room is unschedulable; exceeding capacity is unresolvable`, async (t) => {
    const [unschedulable, unresolvable] = [
      `unschedulable: Insufficient ${name}`,
      `unresolvable: Insufficient ${name}`,
    ];
    t.strictSame(
      ['6', '7', '10', '11'].map((amount) => filterResult({ [name]: '4' }, { [name]: amount })),
      ['fits', unschedulable, unschedulable, unresolvable],
    );
    t.equal(
      filterResult({ [name]: '12' }, { cpu: '1', memory: '1', [name]: '0' }),
      'fits',
      'an overcommitted resource is ignored if the pod does not request it',
    );
    t.equal(filterResult({}, { [name]: '11' }, '1'), `unresolvable: Too many pods, Insufficient ${name}`);
  });

  t.test(`${name}: the score counts bound and incoming pods, and skips unrequested resources`, async (t) => {
    const config = pluginConfigText(fitPlugin, {
      scoringStrategy: { type: 'LeastAllocated', resources: [{ name }, { name: 'a.io/other' }] },
    });
    const nodes = [
      node('a', tenOfEach),
      node('b', { extraResources: { 'a.io/other': '1', ...tenOfEach.extraResources } }),
    ];
    const { schedule } = createCluster({ config, nodes, pods: [podWithRequests({ [name]: '4' }, 'a')] });
    t.strictSame(scoresOf(schedule(podWithRequests({ [name]: '1' })), fitPlugin), { a: 50, b: 90 });
  });
}

t.test('a pod without requests needs only a free pod slot', async (t) => {
  t.strictSame(
    [filterResult({}, {}, '2'), filterResult({}, {}, '1')],
    ['fits', 'unschedulable: Too many pods'],
  );
});

t.test('only extended resources are ignored, by name or by group', async (t) => {
  const config = pluginConfigText(fitPlugin, {
    ignoredResources: ['a.io/x', 'hugepages-2Mi'],
    ignoredResourceGroups: ['b.io', 'kubernetes.io'],
  });
  const testCluster = createCluster({ config, nodes: [node('a')] });
  t.strictSame(
    ['a.io/x', 'a.io/y', 'b.io/y', 'hugepages-2Mi', 'kubernetes.io/x'].map((name) =>
      joinedFeasibleNodeNames(testCluster, podWithRequests({ [name]: '1' })),
    ),
    ['a', '', 'a', '', ''],
  );
});

t.test('RequestedToCapacityRatio is flat outside its shape, and leaves out scores of zero', async (t) => {
  const shape = [
    { utilization: 20, score: 2 },
    { utilization: 60, score: 10 },
    { utilization: 80, score: 0 },
  ];
  const resourceWeights = [{ name: 'cpu', weight: 3 }, { name: 'memory' }, { name: 'a.io/gpu' }];
  const scoringStrategy = {
    type: 'RequestedToCapacityRatio',
    resources: resourceWeights,
    requestedToCapacityRatio: { shape },
  };
  const { schedule } = createCluster({
    config: pluginConfigText(fitPlugin, { scoringStrategy }),
    nodes: [node('a', tenOfEach), node('b', tenOfEach)],
  });
  for (const [cpu, memory, score] of [
    ['1', '1', 20],
    ['4', '6', 70],
    ['7', '9', 50],
    ['9', '9', 0],
  ] as const)
    t.equal(scoresOf(schedule(makePod('p', withRequests(cpu, memory))), fitPlugin)?.a, score);
});

t.test('default requests count for the fit score, but not for the balance score', async (t) => {
  const smallNode = { cpu: '1', memory: '1000Mi' };
  const { schedule } = createCluster({
    nodes: [node('a', smallNode), node('b', smallNode)],
    pods: [podWithRequests({}, 'a')],
  });
  const decision = schedule(podWithRequests({ cpu: '500m' }));
  t.strictSame(scoresOf(decision, fitPlugin), { a: 50, b: 65 });
  t.strictSame(scoresOf(decision, 'NodeResourcesBalancedAllocation'), { a: 75, b: 75 });
});

t.test('the balance score covers the configured resources that the pod can use', async (t) => {
  const plugin = 'NodeResourcesBalancedAllocation';
  const config = pluginConfigText(plugin, { resources: [{ name: 'cpu' }, { name: 'a.io/gpu' }] });
  const { schedule } = createCluster({ config, nodes: [node('a', tenOfEach), node('b', tenOfEach)] });
  t.equal(scoresOf(schedule(podWithRequests({ cpu: '2', 'a.io/gpu': '8' })), plugin)?.a, 70);
  t.equal(scoresOf(schedule(podWithRequests({ cpu: '2' })), plugin)?.a, 100);
});

t.test('images of all containers count, with or without a tag', async (t) => {
  const images = ['hub:5000/web:latest', 'db:1'].map((name) => ({
    names: [name],
    sizeBytes: 1_012 * 2 ** 20,
  }));
  const incomingPod = makePod('p', {
    initContainers: [{ name: 'db', image: 'db:1' }],
    containers: [{ name: 'web', image: 'hub:5000/web' }],
  });
  // The two images total 2,024 MiB on half of the nodes, which counts as 1,012 MiB. That is halfway between
  // the score's bounds of 23 MiB and 2,000 MiB.
  t.strictSame(
    scoresOf(
      createCluster({ nodes: [node('a', { images }), node('b')] }).schedule(incomingPod),
      'ImageLocality',
    ),
    { a: 50, b: 0 },
  );
});
