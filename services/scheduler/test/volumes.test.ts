// Table tests for the volume plugins, on nodes a and b. The StorageClass `late` (the default) binds only
// existing PVs, `made` provisions dynamically, `zonal` provisions in zone b only, and `now` uses Immediate
// binding.

import type { CSINode, PersistentVolume, PersistentVolumeClaim, Pod } from '@kubelab/api';
import t from 'tap';
import type { Handle } from '../src/framework/contract.js';
import { createPodInfo } from '../src/framework/pod-info.js';
import {
  type ClusterOptions,
  chosenNodeOrMessage,
  createCluster,
  listerOf,
  makePod,
  zoneLabel,
} from './support.js';
import {
  boundPodWithPvcs,
  boundPvc,
  csiNode,
  csiSource,
  makePv,
  makePvc,
  metadataFor,
  nodes,
  noNodesMessage,
  pinnedToNode,
  podWithPvcs,
  storageClasses,
} from './volume-objects.js';

interface Case extends Partial<ClusterOptions> {
  readonly title: string;
  /** The pod to schedule. */
  readonly incomingPod: Pod;
  /** The expected node name or failure message. */
  readonly expected: string;
  readonly claims?: readonly PersistentVolumeClaim[];
  readonly volumes?: readonly PersistentVolume[];
  readonly csiNodes?: readonly CSINode[];
}

const cases: readonly Case[] = [
  {
    title: 'a missing PVC',
    incomingPod: podWithPvcs('data'),
    expected: noNodesMessage('persistentvolumeclaim "data" not found'),
  },
  {
    title: 'an ephemeral volume whose PVC does not exist yet',
    incomingPod: makePod('p', { volumes: [{ name: 'v', ephemeral: {} }] }),
    expected: noNodesMessage(
      'waiting for ephemeral volume controller to create the persistentvolumeclaim "p-v"',
    ),
  },
  {
    title: 'a PVC in the Lost phase',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', { volumeName: 'v' }, { status: { phase: 'Lost' } })],
    expected: noNodesMessage('persistentvolumeclaim "data" bound to non-existent persistentvolume "v"'),
  },
  {
    title: 'a claim that is being deleted',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', {}, { metadata: { ...metadataFor('data'), deletionTimestamp: 'now' } })],
    expected: noNodesMessage('persistentvolumeclaim "data" is being deleted'),
  },
  {
    title: 'an unbound PVC with Immediate binding',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', { storageClassName: 'now' })],
    expected: noNodesMessage('pod has unbound immediate PersistentVolumeClaims'),
  },
  {
    title: 'an unbound PVC without a StorageClass',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', { storageClassName: '' })],
    expected: noNodesMessage('pod has unbound immediate PersistentVolumeClaims'),
  },
  {
    title: 'a bound volume determines the node',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v')],
    volumes: [makePv('v', pinnedToNode('b'))],
    expected: 'b',
  },
  {
    title: 'a bound PV whose node affinity matches no node',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v')],
    volumes: [makePv('v', pinnedToNode('x'))],
    expected: noNodesMessage("2 node(s) didn't match PersistentVolume's node affinity"),
  },
  {
    title: 'a PVC bound to a missing PV',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v')],
    expected: noNodesMessage('persistentvolume "v" not found'),
  },
  {
    title: 'WaitForFirstConsumer: the node with a volume',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data')],
    volumes: [makePv('v', pinnedToNode('b'))],
    expected: 'b',
  },
  {
    title: 'WaitForFirstConsumer: no volume anywhere',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data')],
    expected: noNodesMessage("2 node(s) didn't find available persistent volumes to bind"),
  },
  {
    title: 'a volume that is too small',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', { resources: { requests: { storage: '2Gi' } } })],
    volumes: [makePv('v')],
    expected: noNodesMessage("2 node(s) didn't find available persistent volumes to bind"),
  },
  {
    title: 'a volume of another class',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data')],
    volumes: [makePv('v', { storageClassName: 'x' })],
    expected: noNodesMessage("2 node(s) didn't find available persistent volumes to bind"),
  },
  {
    title: 'a volume without the access mode',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', { accessModes: ['ReadWriteMany'] })],
    volumes: [makePv('v')],
    expected: noNodesMessage("2 node(s) didn't find available persistent volumes to bind"),
  },
  {
    title: 'a PV pre-bound to another PVC',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data')],
    volumes: [makePv('v', { claimRef: { name: 'other', namespace: 'default' } })],
    expected: noNodesMessage("2 node(s) didn't find available persistent volumes to bind"),
  },
  {
    title: 'a PV pre-bound to this PVC',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data')],
    volumes: [makePv('v', { ...pinnedToNode('b'), claimRef: { name: 'data', namespace: 'default' } })],
    expected: 'b',
  },
  {
    title: 'two PVCs need a node with two PVs',
    incomingPod: podWithPvcs('x', 'y'),
    claims: [makePvc('x'), makePvc('y')],
    volumes: [
      makePv('v1', pinnedToNode('a')),
      makePv('v2', pinnedToNode('b')),
      makePv('v3', pinnedToNode('b')),
    ],
    expected: 'b',
  },
  {
    title: 'a dynamically provisioned PVC fits any node',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', { storageClassName: 'made' })],
    expected: 'a',
  },
  {
    title: 'allowedTopologies',
    incomingPod: podWithPvcs('data'),
    claims: [makePvc('data', { storageClassName: 'zonal' })],
    expected: 'b',
  },
  {
    title: 'the selected-node annotation determines the node',
    incomingPod: podWithPvcs('data'),
    claims: [
      makePvc(
        'data',
        { storageClassName: 'made' },
        { metadata: { ...metadataFor('data'), annotations: { 'volume.kubernetes.io/selected-node': 'b' } } },
      ),
    ],
    expected: 'b',
  },
  {
    title: 'zone labels of a bound volume',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v')],
    volumes: [makePv('v', {}, { [zoneLabel]: 'b' })],
    expected: 'b',
  },
  {
    title: 'zone labels that no node has',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v')],
    volumes: [makePv('v', {}, { [zoneLabel]: 'c' })],
    expected: noNodesMessage('2 node(s) had no available volume zone'),
  },
  {
    title: 'several zones in one label',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v')],
    volumes: [makePv('v', {}, { [zoneLabel]: 'b__c' })],
    expected: 'b',
  },
  {
    title: 'ReadWriteOncePod in use',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v', { accessModes: ['ReadWriteOncePod'] })],
    volumes: [makePv('v')],
    pods: [boundPodWithPvcs('x', 'a', 'data')],
    expected: noNodesMessage(
      '2 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod',
    ),
  },
  {
    title: 'ReadWriteOnce may be shared',
    incomingPod: podWithPvcs('data'),
    claims: [boundPvc('data', 'v')],
    volumes: [makePv('v', pinnedToNode('a'))],
    pods: [boundPodWithPvcs('x', 'a', 'data')],
    expected: 'a',
  },
  {
    title: 'a disk that cannot be shared',
    incomingPod: makePod('p', { volumes: [{ name: 'v', gcePersistentDisk: { pdName: 'd' } }] }),
    pods: [makePod('x', { boundTo: 'a', volumes: [{ name: 'v', gcePersistentDisk: { pdName: 'd' } }] })],
    expected: 'b',
  },
  {
    title: 'two pods can share a read-only disk',
    incomingPod: makePod('p', {
      volumes: [{ name: 'v', gcePersistentDisk: { pdName: 'd', readOnly: true } }],
    }),
    nodes: nodes.slice(0, 1),
    pods: [
      makePod('x', {
        boundTo: 'a',
        volumes: [{ name: 'v', gcePersistentDisk: { pdName: 'd', readOnly: true } }],
      }),
    ],
    expected: 'a',
  },
  {
    title: 'a node at its volume limit is rejected',
    incomingPod: podWithPvcs('y'),
    claims: [boundPvc('x', 'v1'), boundPvc('y', 'v2')],
    volumes: [makePv('v1', csiSource('1')), makePv('v2', csiSource('2'))],
    csiNodes: [csiNode('a', 1), csiNode('b', 1)],
    pods: [boundPodWithPvcs('x', 'a', 'x')],
    expected: 'b',
  },
  {
    title: 'a volume attached already counts once',
    incomingPod: podWithPvcs('x'),
    nodes: nodes.slice(0, 1),
    claims: [boundPvc('x', 'v1')],
    volumes: [makePv('v1', csiSource('1'))],
    csiNodes: [csiNode('a', 1)],
    pods: [boundPodWithPvcs('x', 'a', 'x')],
    expected: 'a',
  },
  {
    title: 'all nodes are at their volume limit',
    incomingPod: podWithPvcs('y'),
    claims: [boundPvc('y', 'v2')],
    volumes: [makePv('v2', csiSource('2'))],
    csiNodes: [csiNode('a', 0), csiNode('b', 0)],
    expected: noNodesMessage('2 node(s) exceed max volume count'),
  },
];

const makeListers = ({
  claims = [],
  volumes = [],
  csiNodes = [],
}: Pick<Case, 'claims' | 'volumes' | 'csiNodes'>): Partial<Handle['listers']> => ({
  claims: listerOf(claims),
  volumes: listerOf(volumes),
  csiNodes: listerOf(csiNodes),
  storageClasses,
});

for (const { title, incomingPod, expected, claims = [], volumes = [], csiNodes = [], ...options } of cases) {
  t.test(title, async (t) => {
    const testCluster = createCluster({
      nodes,
      ...options,
      listers: makeListers({ claims, volumes, csiNodes }),
    });
    t.equal(chosenNodeOrMessage(testCluster.schedule(incomingPod)), expected);
  });
}

t.test('a volume that is reserved for one pod is not used for the next one', async (t) => {
  const testCluster = createCluster({
    nodes,
    listers: makeListers({ claims: [makePvc('x'), makePvc('y')], volumes: [makePv('v', pinnedToNode('b'))] }),
  });
  const [plugin] = testCluster.profile.plugins.reserve;
  const info = createPodInfo(podWithPvcs('x'));
  const nodeInfo = testCluster.snapshot.node('b') ?? testCluster.cache.node('b');
  if (nodeInfo === undefined) throw new Error('no node b');
  t.equal(plugin?.reserve?.(info, nodeInfo), undefined);
  t.match(
    chosenNodeOrMessage(testCluster.schedule(podWithPvcs('y'))),
    /didn't find available persistent volumes/,
  );
  plugin?.unreserve?.(info, 'b');
  t.equal(chosenNodeOrMessage(testCluster.schedule(podWithPvcs('y'))), 'b');
});

t.test('preBind selects the node for provisioning, and succeeds once the PVC is bound', async (t) => {
  const dataPvc = makePvc('data', { storageClassName: 'made' });
  const selections: string[] = [];
  const testCluster = createCluster({
    nodes,
    listers: {
      ...makeListers({ claims: [dataPvc], volumes: [makePv('made')] }),
      pods: listerOf([podWithPvcs('data')]),
    },
    actions: {
      selectNode: async (selected, name) => {
        selections.push(`${selected.metadata.name} on ${name}`);
        // Simulates the provisioner.
        dataPvc.spec = { ...dataPvc.spec, volumeName: 'made' };
        dataPvc.status = { phase: 'Bound' };
        return selected;
      },
    },
  });
  const [plugin] = testCluster.profile.plugins.reserve;
  const nodeInfo = testCluster.cache.node('a');
  if (nodeInfo === undefined) throw new Error('no node a');
  const info = createPodInfo(podWithPvcs('data'));
  plugin?.reserve?.(info, nodeInfo);
  t.equal(await plugin?.preBind?.(info, 'a'), undefined);
  t.strictSame(selections, ['data on a']);
});
