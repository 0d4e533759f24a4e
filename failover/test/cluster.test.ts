// Tests how a failover test derives its temporary cluster (nodes, labels, StorageClasses) from the
// application's manifests.

import { createRealWorld } from '@kubelab/world';
import { listOf, valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import { clientNode, excludeClientNode } from '../src/cluster/client-node.js';
import { unusedComponents } from '../src/cluster/components.js';
import { buildClusterConfig, withOverrides } from '../src/cluster/config.js';
import { describeDifferences, requireStrict } from '../src/cluster/fidelity.js';
import { describeAssumedDisks, planStorage } from '../src/cluster/storage-plan.js';
import { clientLabelKey } from '../src/contract.js';
import { readFailoverTest } from '../src/file/read.js';

const world = createRealWorld({ host: 'test' });
const machine = { labels: { 'kubernetes.io/os': 'linux' }, cpus: 2, memoryBytes: 2 ** 32 };
const [hostnameKey, zoneKey] = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'];

const readTest = (manifests: readonly object[], fields: object = {}) => {
  const scenario = {
    manifests,
    workload: 'deploy/web',
    client: { http: 'http://web/' },
    ...fields,
  };
  return readFailoverTest(world.disk, { path: '/test.yaml', text: JSON.stringify(scenario) });
};
const makeWorkload = (replicas: number, spec: object = {}, { kind = 'Deployment', name = 'web' } = {}) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: {
    replicas,
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name }], ...spec } },
  },
});
const requiredRules = (rules: object) => ({ requiredDuringSchedulingIgnoredDuringExecution: rules });
const affinityTerm = (topologyKey: string, app = 'web') => ({
  topologyKey,
  labelSelector: { matchLabels: { app } },
});
const antiAffinity = (key: string, app?: string) => ({
  affinity: { podAntiAffinity: requiredRules([affinityTerm(key, app)]) },
});
const spreadConstraint = (key: string, overrides: object = {}) => ({
  topologySpreadConstraints: [
    { ...affinityTerm(key), maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', ...overrides },
  ],
});
const withNodeAffinity = (key: string, operator: string, values: readonly string[] = []) => ({
  affinity: {
    nodeAffinity: requiredRules({
      nodeSelectorTerms: [{ matchExpressions: [{ key, operator, values }] }],
    }),
  },
});
/** Returns the planned nodes, without the last node, which is reserved for the test client. */
const planWorkers = async (...manifests: object[]) =>
  listOf(buildClusterConfig(await readTest(manifests), machine).nodes).slice(0, -1);

t.test('a temporary cluster has the nodes that the placement rules need, and a spare', async (t) => {
  /**
   * Each case has a title, the expected number of worker nodes, and the manifests. The first argument of
   * `makeWorkload` is the replica count.
   */
  const cases: [string, number, ...object[]][] = [
    ['one replica', 2, makeWorkload(1, { affinity: null, tolerations: null })],
    ['no rules', 3, makeWorkload(10)],
    ['StatefulSet', 6, makeWorkload(5, {}, { kind: 'StatefulSet' }), makeWorkload(2)],
    ['anti-affinity', 4, makeWorkload(3, antiAffinity(hostnameKey))],
    [
      'anti-affinity to another workload',
      5,
      makeWorkload(2, antiAffinity(hostnameKey, 'db')),
      makeWorkload(2, {}, { name: 'db' }),
    ],
    ['spread', 4, makeWorkload(6, spreadConstraint(hostnameKey, { maxSkew: 2 }))],
    ['minDomains', 5, makeWorkload(2, spreadConstraint(zoneKey, { minDomains: 5 }))],
    [
      'hostPort',
      4,
      makeWorkload(3, { containers: [{ name: 'web', ports: [{ containerPort: 80, hostPort: 80 }] }] }),
    ],
    ['a named node', 4, makeWorkload(1, { nodeSelector: { [hostnameKey]: 'node-4' } })],
    ['an impossible selector', 2, makeWorkload(3, { nodeSelector: { 'kubernetes.io/os': 'windows' } })],
    ['the largest cluster', 19, makeWorkload(50, antiAffinity(hostnameKey))],
  ];
  for (const [name, count, ...manifests] of cases)
    t.equal((await planWorkers(...manifests)).length, count, name);
  for (const nodes of [1, [{}, clientNode]])
    t.strictSame(
      buildClusterConfig(await readTest([makeWorkload(3)], { cluster: { nodes } }), machine).nodes,
      [{}, clientNode],
    );
});

t.test('nodes get the labels and the capacity that the workloads need', async (t) => {
  // Concatenates each planned node's value for the label `key`, with `-` for a node that lacks the label.
  const nodeLabelValues = async (key: string, ...manifests: object[]) =>
    (await planWorkers(...manifests)).map((node) => valueAt(node, 'labels', key) ?? '-').join('');
  const workloadInPool = (pool: string) => makeWorkload(1, { nodeSelector: { pool } }, { name: pool });
  t.equal(await nodeLabelValues(zoneKey, makeWorkload(3, antiAffinity(zoneKey))), 'abcd');
  t.equal(
    await nodeLabelValues(
      zoneKey,
      makeWorkload(2, { affinity: { podAffinity: requiredRules([affinityTerm(zoneKey)]) } }),
    ),
    'aaa',
  );
  t.equal(
    await nodeLabelValues(
      zoneKey,
      makeWorkload(2, { ...spreadConstraint(zoneKey), ...withNodeAffinity(zoneKey, 'In', ['x', 'y']) }),
    ),
    'xyxy',
  );
  t.equal(await nodeLabelValues('pool', workloadInPool('a'), workloadInPool('b'), makeWorkload(2)), 'aabb');
  t.equal(
    await nodeLabelValues(
      'pool',
      makeWorkload(1, withNodeAffinity('pool', 'DoesNotExist')),
      workloadInPool('a'),
    ),
    '--aa',
  );
  t.equal(await nodeLabelValues('cores', makeWorkload(1, withNodeAffinity('cores', 'Gt', ['4']))), '55');
  const containers = [{ name: 'web', resources: { requests: { cpu: 4 }, limits: { memory: '8Gi' } } }];
  t.strictSame((await planWorkers(makeWorkload(1, { containers })))[0], {
    labels: {},
    cpu: '8',
    memory: '16Gi',
  });
});

t.test("pods that tolerate every taint avoid the client's node", async (t) => {
  const affinityOf = (spec: object) =>
    valueAt(excludeClientNode(makeWorkload(1, spec)), 'spec', 'template', 'spec', 'affinity');
  t.match(
    JSON.stringify(affinityOf({ tolerations: [{ operator: 'Exists' }] })),
    `"${clientLabelKey}","operator":"DoesNotExist"`,
  );
  t.equal(affinityOf({ tolerations: [{ key: clientLabelKey, operator: 'Exists' }] }), undefined);
});

t.test('a substitute StorageClass is planned for each class name that the manifests need', async (t) => {
  const makePvc = (storageClassName?: string, mode = 'ReadWriteOnce') => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: storageClassName || 'data' },
    spec: { storageClassName, accessModes: [mode] },
  });
  const makeStorageClass = (name: string, provisioner: string) => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name },
    provisioner,
  });
  const existingClasses = ['standard', 'mine'].map((name) => makeStorageClass(name, 'kubelab.dev/local'));
  const planStorageFor = async (manifests: object[], fields?: object) =>
    planStorage(await readTest(manifests, fields), existingClasses, {
      nodesShareFiles: true,
      isTemporary: true,
    });
  const classSummary = async (manifests: object[], fields?: object) =>
    (await planStorageFor(manifests, fields)).classes
      .map(({ metadata, provisioner }) => `${metadata.name}=${/disk|local/.exec(provisioner)}`)
      .join();
  t.equal(
    await classSummary([makePvc(), makePvc('gp3'), makePvc('standard')]),
    'kubelab-test-default=disk,gp3=disk,standard=disk',
  );
  t.equal(
    await classSummary([
      makeStorageClass('a', 'ebs.csi.aws.com'),
      makeStorageClass('b', 'rancher.io/local-path'),
    ]),
    'a=disk,b=local',
  );
  t.equal(
    await classSummary([makePvc(''), makePvc('mine'), makeStorageClass('a', 'kubernetes.io/no-provisioner')]),
    '',
  );
  t.equal(await classSummary([makePvc('manual'), { ...makePvc('manual'), kind: 'PersistentVolume' }]), '');
  const database = {
    apiVersion: 'example.com/v1',
    kind: 'Database',
    metadata: { name: 'db' },
    spec: { storage: { storageClass: 'ssd' } },
  };
  t.equal(await classSummary([database]), 'ssd=disk,kubelab-test-default=disk');
  t.equal(
    await classSummary([makePvc(), makePvc('gp3')], {
      storage: { default: 'local', classes: { gp3: 'local' } },
    }),
    'gp3=local,kubelab-test-default=local',
  );
  t.strictSame((await planStorageFor([makePvc('efs', 'ReadWriteMany')])).classes[0]?.parameters, {
    shared: 'true',
  });
  const modeOf = async (accessMode: string, provisioner?: string, volumeBindingMode?: string) => {
    const definition = provisioner ? [{ ...makeStorageClass('a', provisioner), volumeBindingMode }] : [];
    return (await planStorageFor([makePvc('a', accessMode), ...definition])).classes[0]?.volumeBindingMode;
  };
  for (const mode of ['Immediate', 'WaitForFirstConsumer']) {
    t.equal(await modeOf('ReadWriteMany', 'efs.csi.aws.com', mode), mode);
    t.equal(await modeOf('ReadWriteOnce', 'ebs.csi.aws.com', mode), mode);
    t.equal(await modeOf('ReadWriteOnce', 'topolvm.io', mode), mode);
  }
  t.equal(await modeOf('ReadWriteMany'), 'Immediate');
  const assumed = async (fields?: object) =>
    describeAssumedDisks(await readTest([makePvc(), makePvc('gp3')], fields));
  t.match(await assumed(), 'Volumes of the default StorageClass and StorageClass gp3 can move');
  t.equal(await assumed({ storage: { default: 'disk', classes: { gp3: 'local' } } }), undefined);
  t.equal(await modeOf('ReadWriteOnce', 'k8s.io/minikube-hostpath'), 'WaitForFirstConsumer');
  t.strictSame(
    planStorage(await readTest([makePvc('standard')]), existingClasses, {
      nodesShareFiles: true,
      isTemporary: false,
    }).classes,
    [],
    'an existing cluster keeps its class standard',
  );
});

t.test('settings that contradict strict mode are refused', async (t) => {
  await t.rejects(readTest([], { strict: true, cluster: { timings: 'kubelab' } }), /Kubernetes' timings/);
  await t.rejects(readTest([], { strict: true, cluster: { strict: false } }), /needs a strict cluster/);
  await t.rejects(readTest([], { cluster: { endpointDelay: '2m' } }), /at most 60s/);
  await t.rejects(readTest([], { storage: { default: 'gp3' } }), /disk, local/);
  const test = await readTest([], { strict: true });
  t.throws(() => withOverrides(test, { timings: 'kubelab' }), { message: /omit --timings/, exitCode: 2 });
});

t.test('a strict test requires the components to report that they run in strict mode', async (t) => {
  const proxy = { name: 'kube-proxy-1', kind: 'kube-proxy', state: 'running', strict: true } as const;
  const nonStrictKubelet = { name: 'node-3', kind: 'kubelet', state: 'running' } as const;
  t.equal(requireStrict([proxy, { ...nonStrictKubelet, kind: 'dashboard' }], 'up'), undefined);
  t.throws(() => requireStrict([proxy, nonStrictKubelet], 'up'), /not strict: node-3\)\. Run: up$/);
  t.equal(
    requireStrict([proxy, { ...nonStrictKubelet, state: 'unresponsive' }], 'up'),
    'no response from node-3',
  );
  t.match(describeDifferences([nonStrictKubelet], {}), 'not strict');
  t.match(describeDifferences([{ ...proxy, proxyMode: 'userspace' }], {}), 'connect timeouts');
  t.notMatch(describeDifferences([{ ...proxy, proxyMode: 'nftables' }], {}), /not strict|connect timeouts/);
});

t.test('a temporary cluster omits the components that the test cannot use', async (t) => {
  const unusedBy = async (manifests: object[], fields = {}, isKept = false) =>
    unusedComponents(await readTest([makeWorkload(2), ...manifests], fields), { isKept });
  const object = (apiVersion: string, kind: string, spec = {}) => ({
    apiVersion,
    kind,
    metadata: { name: 'web' },
    spec,
  });
  t.strictSame(await unusedBy([]), ['dashboard', 'cloud-controller-manager']);
  for (const user of [
    object('v1', 'Service', { type: 'LoadBalancer', ports: [{ port: 80 }] }),
    object('v1', 'PersistentVolumeClaim'),
    object('networking.k8s.io/v1', 'Ingress'),
    { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata: { name: 'web' } },
    makeWorkload(1, { volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate: {} } }] }, { name: 'db' }),
  ])
    t.strictSame(await unusedBy([user]), ['dashboard'], user.kind);
  t.strictSame(await unusedBy([], { cluster: { without: ['dns'] } }, true), ['dns'], '--keep');
});

t.test("a node's extraMounts are relative to the scenario file", async (t) => {
  const nodes = [{}, { extraMounts: [{ hostPath: 'data', containerPath: '/data' }] }];
  t.strictSame((await readTest([], { cluster: { nodes } })).cluster.nodes, [
    {},
    { extraMounts: [{ hostPath: '/data', containerPath: '/data' }] },
  ]);
});
