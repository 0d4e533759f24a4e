// Tests which nodes and pods are counted for topology spread constraints. Expected values list the feasible
// nodes: 'ab' means nodes a and b, and '' means none.
import t from 'tap';
import { createPodInfo } from '../src/framework/pod-info.js';
import {
  createCluster,
  joinedFeasibleNodeNames,
  listerOf,
  makePod,
  node,
  type PodOptions,
  pluginConfigText,
  withZoneSpread,
  zoneLabel,
} from './support.js';
import { metadataFor, nodes } from './volume-objects.js';

t.test('pods that differ only in their node inclusion policies do not share cached counts', async (t) => {
  const taints = [{ key: 'k', effect: 'NoSchedule' }];
  const testCluster = createCluster({
    nodes: [node('a', { labels: { [zoneLabel]: 'a' } }), node('b', { labels: { [zoneLabel]: 'b' }, taints })],
    pods: [makePod('x', { boundTo: 'a', labels: { app: 'web' } })],
  });
  const [nodeSelector, honorsTaints] = [{ [zoneLabel]: 'a' }, withZoneSpread({ nodeTaintsPolicy: 'Honor' })];
  const cases: [PodOptions, string][] = [
    [withZoneSpread(), ''],
    [honorsTaints, 'a'],
    [{ tolerations: [{ operator: 'Exists' }], ...honorsTaints }, 'b'],
    [{ nodeSelector, ...withZoneSpread() }, 'a'],
    [{ nodeSelector, ...withZoneSpread({ nodeAffinityPolicy: 'Ignore' }) }, ''],
  ];
  for (const [options, expected] of cases)
    t.equal(joinedFeasibleNodeNames(testCluster, makePod('p', options)), expected);
});

t.test("default constraints count the pods that match the pod's Services and its controller", async (t) => {
  const defaultConstraints = [{ maxSkew: 1, topologyKey: zoneLabel, whenUnsatisfiable: 'DoNotSchedule' }];
  const config = pluginConfigText('PodTopologySpread', { defaultingType: 'List', defaultConstraints });
  const [appLabel, tierLabel] = [{ app: 'web' }, { tier: 'front' }];
  // Zone a has more pods with both labels, and zone b has more with either of them.
  const pods = [{ ...appLabel, ...tierLabel }, appLabel, appLabel, tierLabel, tierLabel].map(
    (labels, index) => makePod(`x${index}`, { labels, boundTo: index === 0 ? 'a' : 'b' }),
  );
  const listerWith = <Spec>(kind: string, spec: Spec) =>
    listerOf([{ apiVersion: 'v1', kind, metadata: metadataFor('web'), spec }]);
  // Each row has the apiVersion and kind of the pod's controller, the Service's selector, and the feasible
  // nodes.
  for (const [apiVersion, kind, selector, expected] of [
    ['apps/v1', 'ReplicaSet', undefined, 'a'],
    ['apps/v1', 'ReplicaSet', tierLabel, 'b'],
    ['v1', 'ReplicationController', tierLabel, 'b'],
    ['apps/v1', 'ReplicaSet', { tier: 'back' }, 'a'],
    ['v1', 'Node', tierLabel, 'a'],
    ['other/v1', 'ReplicaSet', { ...tierLabel, app: 'db' }, 'ab'],
    ['other/v1', 'ReplicationController', undefined, 'ab'],
  ] as const) {
    const listers = {
      services: listerWith('Service', { selector }),
      replicaSets: listerWith('ReplicaSet', { selector: { matchLabels: appLabel } }),
      replicationControllers: listerWith('ReplicationController', { selector: appLabel }),
    };
    const incomingPod = makePod('p', { labels: { ...appLabel, ...tierLabel } });
    incomingPod.metadata.ownerReferences = [{ apiVersion, kind, name: 'web', uid: 'u', controller: true }];
    t.equal(
      joinedFeasibleNodeNames(createCluster({ nodes, pods, config, listers }), incomingPod),
      expected,
      kind,
    );
  }
});

t.test('a nominated pod in the emptiest zone also raises the global minimum used for the skew', async (t) => {
  const testCluster = createCluster({ nodes, pods: [makePod('x', { boundTo: 'b', ...withZoneSpread() })] });
  testCluster.nominator.set(createPodInfo(makePod('first', withZoneSpread())), 'a');
  t.equal(joinedFeasibleNodeNames(testCluster, makePod('p', withZoneSpread())), 'a');
  testCluster.nominator.set(createPodInfo(makePod('second', withZoneSpread())), 'a');
  t.equal(joinedFeasibleNodeNames(testCluster, makePod('p', withZoneSpread())), '');
});
