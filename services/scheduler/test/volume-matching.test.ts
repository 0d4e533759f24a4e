// Tests on which nodes a pod's volumes can be used. Expected values list the feasible nodes: 'ab' means nodes
// a and b, and '' means none. In the shared `storageClasses`, `late` (the default) binds only existing PVs,
// and `made` provisions dynamically.

import type { CSIStorageCapacity, PersistentVolume, Volume } from '@kubelab/api';
import t from 'tap';
import {
  chosenNodeOrMessage,
  createCluster,
  joinedFeasibleNodeNames,
  listerOf,
  makePod,
  node,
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
  pinnedToNode,
  podWithPvcs,
  storageClass,
  storageClasses,
} from './volume-objects.js';

const baseObject = <Kind extends string>(kind: Kind, name: string) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind,
  metadata: { name },
});

t.test('a PVC matches a suitable available PV, or the PV that is pre-bound to it', async (t) => {
  const fastVolume = (spec: PersistentVolume['spec'] = {}) =>
    makePv('v', { accessModes: ['ReadWriteOnce', 'ReadOnlyMany'], ...spec }, { disk: 'fast' });
  const dataPvc = makePvc('data', {
    accessModes: ['ReadWriteOnce', 'ReadOnlyMany'],
    selector: { matchLabels: { disk: 'fast' } },
  });
  const cases: [string, PersistentVolume[], string][] = [
    ['matching', [fastVolume()], 'ab'],
    ['without the label', [{ ...fastVolume(), metadata: { name: 'v' } }], ''],
    ['with one of two modes', [fastVolume({ accessModes: ['ReadWriteOnce'] })], ''],
    ['a block device', [fastVolume({ volumeMode: 'Block' })], ''],
    ['with other attributes', [fastVolume({ volumeAttributesClassName: 'gold' })], ''],
    ['released', [{ ...fastVolume(), status: { phase: 'Released' } }], ''],
    [
      'being deleted',
      [{ ...fastVolume(), metadata: { deletionTimestamp: 'now', ...fastVolume().metadata } }],
      '',
    ],
    ['pre-bound to this PVC', [fastVolume({ claimRef: metadataFor('data') })], 'ab'],
    [
      'pre-bound by name, without a UID',
      [fastVolume({ claimRef: { ...metadataFor('data'), uid: '' } })],
      'ab',
    ],
    [
      'pre-bound to an earlier PVC of the same name',
      [fastVolume({ claimRef: { ...metadataFor('data'), uid: 'old' } })],
      '',
    ],
    [
      'pre-bound to a PVC in another namespace',
      [fastVolume({ claimRef: { name: 'data', namespace: 'other' } })],
      '',
    ],
    [
      'a pre-bound PV takes precedence over an available PV',
      [fastVolume(), makePv('own', { claimRef: metadataFor('data'), ...pinnedToNode('b') })],
      'b',
    ],
  ];
  for (const [title, volumes, expected] of cases) {
    const listers = { storageClasses, claims: listerOf([dataPvc]), volumes: listerOf(volumes) };
    t.equal(joinedFeasibleNodeNames(createCluster({ nodes, listers }), podWithPvcs('data')), expected, title);
  }
});

t.test('a PVC that names a volume counts as bound only once the binding is marked complete', async (t) => {
  const metadata = { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' }, ...metadataFor('done') };
  const claims = [
    makePvc('late'),
    makePvc('begun', { volumeName: 'v' }),
    makePvc('done', { volumeName: 'v' }, { metadata }),
  ];
  const listers = {
    storageClasses,
    claims: listerOf(claims),
    volumes: listerOf([makePv('v', { storageClassName: 'x', ...pinnedToNode('b') })]),
  };
  const { schedule } = createCluster({ nodes, listers });
  t.equal(chosenNodeOrMessage(schedule(podWithPvcs('done'))), 'b');
  t.match(chosenNodeOrMessage(schedule(podWithPvcs('late', 'begun'))), /unbound immediate/);
  t.match(
    chosenNodeOrMessage(schedule(podWithPvcs('late', 'done'))),
    /1 node.* node affinity, 2 node.* find available/,
  );
});

t.test('the PVC of an ephemeral volume must be controlled by its pod', async (t) => {
  for (const [uid, controller, expected] of [
    ['uid-default-p', true, 'ab'],
    ['uid-default-p', false, ''],
    ['old', true, ''],
  ] as const) {
    const metadata = {
      ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid, controller }],
      ...metadataFor('p-v'),
    };
    const listers = {
      storageClasses,
      claims: listerOf([makePvc('p-v', { storageClassName: 'made' }, { metadata })]),
    };
    t.equal(
      joinedFeasibleNodeNames(
        createCluster({ nodes, listers }),
        makePod('p', { volumes: [{ name: 'v', ephemeral: {} }] }),
      ),
      expected,
    );
  }
});

t.test('a volume is provisioned where its driver reports enough capacity (KEP-1472)', async (t) => {
  const storageCapacity = {
    ...baseObject('CSIStorageCapacity', 'b'),
    storageClassName: 'made',
    capacity: '1Gi',
    nodeTopology: { matchLabels: { [zoneLabel]: 'b' } },
  };
  const cases: [Partial<CSIStorageCapacity>, string][] = [
    [{}, 'b'],
    [{ maximumVolumeSize: '1Mi' }, ''],
    [{ storageClassName: 'x' }, ''],
    [{ nodeTopology: undefined }, ''],
  ];
  for (const [overrides, expected] of cases) {
    const listers = {
      storageClasses,
      claims: listerOf([makePvc('data', { storageClassName: 'made' })]),
      csiDrivers: listerOf([
        { ...baseObject('CSIDriver', 'kubelab.dev/local'), spec: { storageCapacity: true } },
      ]),
      storageCapacities: listerOf([
        { ...storageCapacity, capacity: '1Mi' },
        { ...storageCapacity, ...overrides },
      ]),
    };
    t.equal(joinedFeasibleNodeNames(createCluster({ nodes, listers }), podWithPvcs('data')), expected);
  }
});

t.test("a node's limit counts attached volumes, and those that will be provisioned", async (t) => {
  // Each node allows one volume of the driver `d`. The volume v is already attached to node a.
  const spec = { attacher: 'd', nodeName: 'a', source: { persistentVolumeName: 'v' } };
  const listers = {
    storageClasses: listerOf([storageClass('late', 'd'), storageClass('free', 'other')]),
    claims: listerOf([
      makePvc('x'),
      makePvc('y'),
      makePvc('free', { storageClassName: 'free' }),
      boundPvc('attached', 'v'),
      boundPvc('plain', 'w'),
    ]),
    volumes: listerOf([makePv('v', csiSource('1')), makePv('w')]),
    csiNodes: listerOf([csiNode('a', 1), csiNode('b', 1)]),
    volumeAttachments: listerOf(
      [spec, { ...spec, source: {} }].map((spec) => ({ spec, ...baseObject('VolumeAttachment', 'v') })),
    ),
  };
  for (const [pvcNames, expected] of [
    [['x', 'free'], 'b'],
    [['x', 'y'], ''],
    [['attached', 'plain'], 'ab'],
  ] as const)
    t.equal(
      joinedFeasibleNodeNames(createCluster({ nodes, listers }), podWithPvcs(...pvcNames)),
      expected,
      pvcNames.join(),
    );
});

t.test('pods on a node share a disk only if both are read-only, and never share an EBS volume', async (t) => {
  const diskKinds: [(name: string, readOnly: boolean) => Volume, readers: string][] = [
    [(name, readOnly) => ({ name, gcePersistentDisk: { pdName: name, readOnly } }), 'ab'],
    [(name, readOnly) => ({ name, iscsi: { iqn: name, lun: 0, targetPortal: 't', readOnly } }), 'ab'],
    [(name, readOnly) => ({ name, rbd: { image: name, monitors: ['m'], readOnly } }), 'ab'],
    [(name, readOnly) => ({ name, awsElasticBlockStore: { volumeID: name, readOnly } }), 'b'],
  ];
  for (const [makeDisk, nodesIfBothReadOnly] of diskKinds) {
    const pods = [
      boundPodWithPvcs('idle', 'a'),
      makePod('x', { boundTo: 'a', volumes: [makeDisk('read', true), makeDisk('written', false)] }),
    ];
    const podDisks = [
      makeDisk('read', true),
      makeDisk('read', false),
      makeDisk('written', true),
      makeDisk('free', false),
    ];
    t.strictSame(
      podDisks.map((diskUnderTest) =>
        joinedFeasibleNodeNames(
          createCluster({ nodes, pods }),
          makePod('p', { volumes: [diskUnderTest, makeDisk('own', false)] }),
        ),
      ),
      [nodesIfBothReadOnly, 'b', 'b', 'ab'],
    );
  }
});

t.test(
  'all zone labels of a volume must match, including deprecated ones, unless the node has none',
  async (t) => {
    const region = { 'topology.kubernetes.io/region': 'r' };
    const volumes = listerOf([makePv('v', {}, { 'failure-domain.beta.kubernetes.io/zone': 'a', ...region })]);
    const extraNodes = [node('c', { labels: { [zoneLabel]: 'a', ...region } }), node('d')];
    const testCluster = createCluster({
      nodes: [...nodes, ...extraNodes],
      listers: { volumes, claims: listerOf([boundPvc('data', 'v')]) },
    });
    t.equal(joinedFeasibleNodeNames(testCluster, podWithPvcs('data')), 'cd');
  },
);
