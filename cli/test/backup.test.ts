import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { encodeFormatRecord, type PersistentVolume } from '@kubelab/api';
import { readCluster, writeCluster } from '@kubelab/supervisor/cluster';
import { withoutPendingJoins } from '@kubelab/supervisor/service';
import { createRealWorld } from '@kubelab/world';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import { adaptToTarget, requireKubelabKeys } from '../src/features/backup/adapt.js';
import { readArchive, writeArchive } from '../src/features/backup/archive.js';
import { type Backup, describeOmissions, planRestore } from '../src/features/backup/plan.js';
import { nextRevision, type RestoreDriver, runRestore } from '../src/features/backup/run-restore.js';
import type { BackupKeys } from '../src/features/backup/stored-objects.js';
import { etcdPeerAddresses, restoreTargetOf } from '../src/features/backup/target.js';
import { recordVersionOnHost, restoredMinorVersions } from '../src/features/backup/version.js';
import { VolumeSaver } from '../src/features/backup/volume-saver.js';
import { buildArchive, makeEntry, makeFile, manifest } from './backup-archives.js';

const world = createRealWorld({ host: 'test' });

t.test('a backup says which data it lacks', async (t) => {
  const omissionsOf = async (fields: object) => {
    const snapshot = { bytes: 0, chunks: Readable.from([]) };
    const content = {
      manifest: { ...manifest, ...fields },
      snapshot,
      volumes: Readable.from([]),
      gaps: () => [],
    };
    return describeOmissions(await readArchive(makeFile(await buffer(writeArchive(content)))));
  };
  t.strictSame(await omissionsOf({}), []);
  t.match(await omissionsOf({ format: 1, withNodeData: undefined }), [
    /lacks hostPath data and loaded images/,
  ]);
  t.match(await omissionsOf({ withVolumes: false }), [/only objects; it lacks the data of volumes/]);
});

t.test('a volume in any state is saved or named', async (t) => {
  const makeLocalVolume = (name: string, phase: string, spec: object = {}): PersistentVolume => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { 'pv.kubernetes.io/provisioned-by': 'kubelab.dev/local' } },
    spec: { hostPath: { path: `/data/volumes/${name}` }, nodeAffinity: affinityTo('node-1'), ...spec },
    status: { phase },
  });
  const phases = ['Pending', 'Available', 'Bound', 'Released', 'Failed'];
  const existingVolumes = [
    ...phases.map((phase) => makeLocalVolume(phase, phase)),
    makeLocalVolume('unused', 'Bound'),
    makeLocalVolume('foreign', 'Available', { hostPath: { path: '/srv' } }),
    ...Object.entries({ spare: '/site/a', static: '/sites' }).map(([name, path]) => ({
      ...makeLocalVolume(name, 'Available', { hostPath: { path } }),
      metadata: { name },
    })),
    makeLocalVolume('joined', 'Bound', { nodeAffinity: affinityTo('laptop') }),
    makeLocalVolume('disk', 'Bound', { csi: { driver: 'disk.csi.kubelab.dev', volumeHandle: 'lost' } }),
  ];
  const deletedDuringBackup = [
    makeLocalVolume('deleted', 'Bound'),
    makeLocalVolume('reclaimed', 'Released', { persistentVolumeReclaimPolicy: 'Delete' }),
  ];
  const pathsWithData = [...phases.map((phase) => `volumes/${phase}`), 'host-paths/node-1', 'images/loaded'];
  for (const isFolderShared of [true, false]) {
    const saver = new VolumeSaver({
      nodes: ['node-1'],
      sharedFolders: [{ hostPath: '/home/ada/site', containerPath: '/site' }],
      isFolderShared,
      listVolumes: async () => existingVolumes,
      read: async function* (_node, { volume }) {
        if (pathsWithData.includes(volume)) yield makeEntry(volume, 'directory');
        if (volume === 'volumes/Bound') yield { isGap: true, text: 'shrank' };
      },
    });
    await buffer(saver.readEntries([...existingVolumes, ...deletedDuringBackup]));
    t.strictSame([...saver.savedPaths], pathsWithData);
    t.strictSame(
      saver.gaps.toArray().map((gap) => /(\w+):/.exec(gap)?.[1]),
      ['Bound', 'foreign', 'joined', 'disk', 'deleted'],
    );
    t.match(saver.notes.toArray(), [/unused: it has no directory/, /spare: its data is outside/]);
    t.match(saver.notes.toArray().at(-1), /^\/home\/ada\/site .* not saved/);
  }
});

/**
 * Returns the calls of a restore in which the step `failingStep` throws. `signal at STEP` interrupts that
 * step instead.
 */
async function recordRestoreCalls(t: Test, failingStep: string, reason?: RegExp): Promise<string> {
  const calls: string[] = [];
  const interruption = new AbortController();
  const makeStep = (name: string) => async () => {
    calls.push(name);
    if (failingStep === `signal at ${name}`) interruption.abort();
    if (name === failingStep) throw new Error('it fails');
  };
  const stepsOf = (name: string) => ({
    unstage: makeStep(`unstage ${name}`),
    install: makeStep(`install ${name}`),
  });
  const driver: RestoreDriver = {
    prepare: async () => ['a', 'b'],
    getMember: (name) => ({
      stage: makeStep(`stage ${name}`),
      fence: makeStep(`fence ${name}`),
      ...stepsOf(name),
    }),
    getVolumes: () => ({
      stage: () => makeStep('stage v')().then(() => 0),
      provide: makeStep('provide d'),
      ...stepsOf('v'),
    }),
    fetchRevision: async () => 0,
    halt: makeStep('halt'),
    resume: makeStep('resume'),
    close: makeStep('close'),
  };
  async function* emptyStream() {}
  const address = { host: 'x', port: 1 };
  const volumes = [{ path: 'volumes/v', node: undefined, entries: emptyStream }];
  const plan = {
    keys: { revision: 5, snapshot: emptyStream },
    volumes,
    unrestoredDisks: ['disks/d'],
    members: { a: address, b: address },
  };
  const work = runRestore(world, driver, plan, { progress: () => {}, interruptSignal: interruption.signal });
  await (reason === undefined ? work : t.rejects(work, reason));
  return calls.join(', ');
}

t.test('members are fenced only after staging, and get their data only after all have stopped', async (t) => {
  const stagingCalls = 'stage a, stage b, stage v';
  t.equal(
    await recordRestoreCalls(t, ''),
    `${stagingCalls}, fence a, fence b, halt, install v, install a, install b, provide d, resume`,
  );
  t.equal(
    await recordRestoreCalls(t, 'stage v', /Nothing was restored/),
    `${stagingCalls}, unstage a, unstage b, unstage v`,
  );
  t.equal(await recordRestoreCalls(t, 'fence b', /run it again/), `${stagingCalls}, fence a, fence b`);
});

t.test('after a signal at any step, a restore is undone or finished', async (t) => {
  const allCalls = await recordRestoreCalls(t, '');
  for (const step of allCalls.split(', '))
    if (step.startsWith('stage'))
      t.match(
        await recordRestoreCalls(t, `signal at ${step}`, /nothing was restored/),
        /^(stage ., )+unstage a, unstage b, unstage v$/,
      );
    else t.equal(await recordRestoreCalls(t, `signal at ${step}`), allCalls);
});

t.test('revisions grow, even if all disks are lost or the clock goes back', async (t) => {
  const nowMs = Date.parse(manifest.created);
  const firstRevision = nextRevision(500, nowMs);
  t.ok(nextRevision(500, nowMs + 60_000) > firstRevision + 60 * 50_000, 'a minute of writes later');
  t.ok(nextRevision(firstRevision, 0) > firstRevision);
});

const cluster = { port: 7443, nodes: 1, hollowNodes: 0, dataDirectory: '/new' };

t.test('members that join become voters, and one that leaves gets no data', async (t) => {
  const instanceSettings = {
    'etcd-raft-1': { phase: 'replacing', joins: true },
    'etcd-raft-2': { phase: 'leaving' },
  } as const;
  t.strictSame(Object.keys(etcdPeerAddresses({ ...cluster, own: instanceSettings })), [
    'etcd-raft-0',
    'etcd-raft-1',
  ]);
  t.strictSame(withoutPendingJoins({ ...cluster, own: instanceSettings }).own, {
    ...instanceSettings,
    'etcd-raft-1': { joins: true },
  });
});

/** Builds store keys from objects, which are given by their paths below /registry/. */
function makeBackupKeys(objects: Record<string, object>) {
  const values = new Map<string, string>();
  for (const [keyPath, object] of Object.entries(objects)) {
    const metadata = {
      name: keyPath.split('/').at(-1),
      namespace: 'default',
      ...propertiesOf(valueAt(object, 'metadata')),
    };
    values.set(`/registry/${keyPath}`, JSON.stringify({ ...object, metadata }));
  }
  const keys: BackupKeys = {
    list: (prefix) =>
      [...values]
        .filter(([key]) => key.startsWith(prefix))
        .map(([key, value]) => ({ key: Buffer.from(key), value: Buffer.from(value) })),
    put: (key, value) => void values.set(key, value),
    delete: (key) => void values.delete(key),
  };
  return {
    keys,
    values,
    objectAt: (keyPath: string) => JSON.parse(values.get(`/registry/${keyPath}`) ?? 'null'),
  };
}

const affinityTo = (name: string) => ({
  required: {
    nodeSelectorTerms: [
      { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }] },
    ],
  },
});
const runningStatus = {
  phase: 'Running',
  podIP: '10.244.1.5',
  conditions: [{ type: 'Ready', status: 'True' }],
};
/** The objects in a backup of a two-node Docker Compose cluster. */
const composeObjects = {
  'core/configmaps/default/kube-root-ca.crt': { data: { 'ca.crt': 'old' } },
  'core/secrets/default/token': { type: 'kubernetes.io/service-account-token', data: { token: 'b2xk' } },
  'core/services/default/web': {
    spec: { clusterIP: '10.96.3.4', clusterIPs: ['10.96.3.4'] },
    status: { loadBalancer: { ingress: [{ ip: '10.97.0.1' }] } },
  },
  'core/services/default/headless': { spec: { clusterIP: 'None', clusterIPs: ['None'] } },
  'core/nodes/node-1': { spec: { podCIDRs: ['10.244.1.0/24'] } },
  'core/nodes/node-2': { spec: { podCIDRs: ['10.244.2.0/24'] } },
  'core/pods/default/stays': { spec: { nodeName: 'node-1' }, status: runningStatus },
  'core/pods/default/moves': { spec: { nodeName: 'node-2' }, status: runningStatus },
  'core/pods/default/done': { spec: { nodeName: 'node-1' }, status: { phase: 'Succeeded' } },
  'core/pods/default/daemon': {
    metadata: { ownerReferences: [{ kind: 'DaemonSet' }] },
    spec: { nodeName: 'node-2' },
  },
  'core/persistentvolumes/pvc-1': {
    metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'kubelab.dev/local' } },
    spec: { hostPath: { path: '/data/volumes/pvc-1' }, nodeAffinity: affinityTo('node-2') },
  },
};

t.test('a restore does not drop the hostPath files of a node that the cluster lacks', async (t) => {
  const planWith = async (folder: string) => {
    const root = 'host-paths/node-2';
    const folders = [root, `${root}/${folder}`].map((path) => makeEntry(path, 'directory'));
    const bytes = await buildArchive(...folders, makeEntry(`${root}/${folder}/file`, 'file'));
    const backup = { archive: await readArchive(makeFile(bytes)), keys: makeBackupKeys({}).keys } as Backup;
    return planRestore(backup, { cluster, caPem: '', withVolumes: true });
  };
  await t.rejects(planWith('data'), /hostPath files of node-2, which this cluster lacks/);
  t.strictSame((await planWith('etc')).volumes, [], 'generated files do not count');
});

t.test('objects are adapted to another cluster', async (t) => {
  const { keys, values, objectAt } = makeBackupKeys(composeObjects);
  values.set('/kubelab/clusterips/10.96.3.4', 'default/web');
  // 'new' and 'old' stand for the CA certificates of the target cluster and of the backup.
  t.equal(adaptToTarget(keys, restoreTargetOf(cluster, 'new')).length, 4);
  t.strictSame(objectAt('core/services/default/web').spec, {
    clusterIP: '127.103.3.4',
    clusterIPs: ['127.103.3.4'],
  });
  t.strictSame(objectAt('core/services/default/web').status.loadBalancer.ingress, [{ ip: '127.167.0.1' }]);
  t.strictSame(
    [...values].filter(([key]) => key.startsWith('/kubelab/')),
    [['/kubelab/clusterips/127.103.3.4', 'default/web']],
  );
  t.equal(objectAt('core/services/default/headless').spec.clusterIP, 'None');
  t.equal(objectAt('core/nodes/node-1').spec.podCIDR, '127.71.1.0/24');
  t.strictSame([objectAt('core/nodes/node-2'), objectAt('core/pods/default/daemon')], [null, null]);
  t.strictSame(objectAt('core/pods/default/stays').status, { phase: 'Pending', conditions: [] });
  t.strictSame(objectAt('core/pods/default/moves').spec, {});
  t.equal(objectAt('core/pods/default/done').status.phase, 'Succeeded');
  t.strictSame(objectAt('core/persistentvolumes/pvc-1').spec, {
    hostPath: { path: '/new/volumes/pvc-1' },
    nodeAffinity: affinityTo('node-1'),
  });
  t.strictSame(objectAt('core/configmaps/default/kube-root-ca.crt').data, { 'ca.crt': 'new' });
  t.strictSame(objectAt('core/secrets/default/token').data, {});
});

t.test('in containers, a shared volume and its pods move to one node', async (t) => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const { keys, objectAt } = makeBackupKeys({
    'core/persistentvolumes/pvc-1': {
      metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'kubelab.dev/local' } },
      spec: { hostPath: { path: '/old/volumes/pvc-1' }, claimRef: { namespace: 'default', name: 'data' } },
    },
    'core/pods/default/stays': { spec: { nodeName: 'node-1', volumes } },
    'core/pods/default/moves': { spec: { nodeName: 'node-2', volumes } },
  });
  const restoreInto = (options: object) => {
    adaptToTarget(keys, restoreTargetOf({ ...cluster, nodes: 2, ...options }, ''));
    return [
      objectAt('core/persistentvolumes/pvc-1').spec.nodeAffinity,
      ...['stays', 'moves'].map((name) => objectAt(`core/pods/default/${name}`).spec.nodeName),
    ];
  };
  t.strictSame(restoreInto({}), [undefined, 'node-1', 'node-2']);
  t.strictSame(restoreInto({ containers: true }), [affinityTo('node-1'), 'node-1', undefined]);
});

t.test('Nodes keep the labels and taints that the cluster configures for them', async (t) => {
  const savedNode = {
    metadata: { labels: { old: 'a', mine: 'b' }, annotations: { 'kubelab.dev/given': 'old' } },
  };
  const { keys, objectAt } = makeBackupKeys({
    'core/nodes/node-1': savedNode,
    'core/nodes/node-2': savedNode,
  });
  const instanceSettings = { 'node-1': { labels: { disk: 'ssd' }, taints: ['gpu=true:NoSchedule'] } };
  adaptToTarget(keys, restoreTargetOf({ ...cluster, nodes: 2, own: instanceSettings }, ''));
  t.strictSame(objectAt('core/nodes/node-1').metadata.labels, { mine: 'b', disk: 'ssd' });
  t.strictSame(objectAt('core/nodes/node-1').spec.taints, [
    { key: 'gpu', value: 'true', effect: 'NoSchedule' },
  ]);
  t.strictSame(objectAt('core/nodes/node-2').metadata.labels, savedNode.metadata.labels);
});

t.test('the volumes of a missing node move to a node without taints', async (t) => {
  const { keys, objectAt } = makeBackupKeys(composeObjects);
  const instanceSettings = { 'node-3': { taints: ['gpu=true:NoSchedule'] } };
  adaptToTarget(
    keys,
    restoreTargetOf({ ...cluster, nodes: 2, numbers: { kubelet: [1, 3] }, own: instanceSettings }, 'old'),
  );
  t.strictSame(objectAt('core/persistentvolumes/pvc-1').spec.nodeAffinity, affinityTo('node-1'));
});

t.test(
  'a restore into the same cluster leaves objects unchanged; unusable objects are refused',
  async (t) => {
    const { keys, values } = makeBackupKeys(composeObjects);
    const originalValues = [...values];
    t.strictSame(adaptToTarget(keys, restoreTargetOf({ ...cluster, nodes: 2, containers: true }, 'old')), []);
    t.strictSame([...values], originalValues);
    t.throws(() => adaptToTarget(keys, restoreTargetOf({ ...cluster, nodes: 0 }, 'old')), /has no node/);
    const ipv6 = makeBackupKeys({ 'core/services/default/six': { spec: { clusterIP: 'fd00::5' } } });
    t.throws(() => adaptToTarget(ipv6.keys, restoreTargetOf(cluster, '')), /default\/six.*--ip-families/);
    t.throws(
      () => requireKubelabKeys(makeBackupKeys({ 'namespaces/default': {} }).keys, 'f'),
      /not from a kubelab cluster/,
    );
    values.set('/kubelab/format', '{"format":3}');
    t.throws(() => requireKubelabKeys(keys, 'f'), /newer version/);
  },
);

t.test('only a Compose cluster that replaces a lost cluster adopts the version of the backup', async (t) => {
  const { keys } = makeBackupKeys(composeObjects);
  const cluster = { port: 6443, nodes: 1, hollowNodes: 0, dataDirectory: t.testdir(), fromMachine: true };
  const minorAfterRestore = (caPem: string, options: object = {}) =>
    restoredMinorVersions(
      keys,
      { ...cluster, containers: true, kubernetesVersion: { minor: 36 }, ...options },
      caPem,
    ).newMinor;
  t.equal(minorAfterRestore('new'), 34);
  t.equal(minorAfterRestore('old'), 36, 'its own backup from before an upgrade');
  t.equal(minorAfterRestore('new', { isVersionChosen: true }), 36, 'an explicitly chosen version is kept');
  t.equal(
    minorAfterRestore('new', { containers: false }),
    36,
    'a cluster of host processes keeps its version',
  );
  keys.put('/kubelab/format', encodeFormatRecord(37));
  t.throws(() => minorAfterRestore('new'), /start it with KUBELAB_KUBERNETES_VERSION=1.37/);
  await writeCluster(world, cluster);
  await recordVersionOnHost(world, cluster, { minor: 35 });
  t.equal((await readCluster(world, cluster.dataDirectory))?.kubernetesVersion?.minor, 35);
});
