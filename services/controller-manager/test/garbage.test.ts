import {
  type ConfigMap,
  type CustomResourceDefinition,
  configMapKind,
  crdKind,
  type Deployment,
  deploymentKind,
  leaseKind,
  type Namespace,
  type Node,
  namespaceKind,
  nodeKind,
  type ReplicaSet,
  replicaSetKind,
  serviceKind,
  statusErrors,
} from '@kubelab/api';
import { renewNodeLease } from '@kubelab/client';
import t from 'tap';
import { kindOfCrd } from '../src/custom-kinds.js';
import { chooseControllers } from '../src/start.js';
import { makePodTemplate, TestCluster } from './harness.js';

const labels = { app: 'web' };
const makeDeployment = (): Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default' },
  spec: { replicas: 2, selector: { matchLabels: labels }, template: makePodTemplate(labels) },
});
const startCluster = (t: Parameters<typeof TestCluster.start>[0]) =>
  TestCluster.start(t, {
    controllers: [
      'deployment',
      'replicaset',
      'garbage-collector',
      'namespace',
      'root-ca-publisher',
      'serviceaccount',
    ],
    podBehavior: () => ({ readyAfterMs: 200, stopAfterMs: 1_000 }),
  });
const startWithDeployment = async (t: Parameters<typeof TestCluster.start>[0]) => {
  const cluster = await startCluster(t);
  await cluster.create(deploymentKind, makeDeployment());
  await cluster.waitUntil(
    'two pods are available',
    async () => (await cluster.get<Deployment>(deploymentKind, 'web')).status?.availableReplicas === 2,
  );
  return cluster;
};
/** Returns the numbers of Deployments, ReplicaSets and pods. */
const countObjects = async (cluster: TestCluster) => [
  (await cluster.list(deploymentKind)).length,
  (await cluster.list(replicaSetKind)).length,
  (await cluster.listPods()).length,
];

t.test('background: the owner is deleted immediately, its dependents afterwards', async (t) => {
  const cluster = await startWithDeployment(t);
  await cluster.delete(deploymentKind, 'web', { propagationPolicy: 'Background' });
  t.equal((await countObjects(cluster))[0], 0);
  await cluster.waitUntil('all gone', async () => (await countObjects(cluster)).join() === '0,0,0');
  t.strictSame(cluster.errors, []);
});

t.test('foreground: the owner is deleted last', async (t) => {
  const cluster = await startWithDeployment(t);
  await cluster.delete(deploymentKind, 'web', { propagationPolicy: 'Foreground' });
  let ownerDeletedFirst = false;
  await cluster.waitUntil('all gone', async () => {
    const [owners = 0, sets = 0, pods = 0] = await countObjects(cluster);
    if (owners === 0 && sets + pods > 0) ownerDeletedFirst = true;
    return owners + sets + pods === 0;
  });
  t.notOk(ownerDeletedFirst);
});

t.test('orphan: the dependents stay without their owner', async (t) => {
  const cluster = await startWithDeployment(t);
  await cluster.delete(deploymentKind, 'web', { propagationPolicy: 'Orphan' });
  await cluster.waitUntil('the owner is gone', async () => (await countObjects(cluster)).join() === '0,1,2');
  const [set] = await cluster.list<ReplicaSet>(replicaSetKind);
  t.strictSame(set?.metadata.ownerReferences ?? [], []);
  await cluster.create(deploymentKind, makeDeployment());
  await cluster.waitUntil('adopted', async () => {
    const [replicaSet] = await cluster.list<ReplicaSet>(replicaSetKind);
    return replicaSet?.metadata.ownerReferences?.[0]?.kind === 'Deployment';
  });
  await cluster.advance(3_000);
  t.strictSame(await countObjects(cluster), [1, 1, 2], 'the same template creates no new objects');
});

t.test('an owner with another uid does not count; the reference to a missing owner is removed', async (t) => {
  const cluster = await startCluster(t);
  const makeConfigMap = (name: string, owners: string[], uids: string[]): ConfigMap => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name,
      namespace: 'default',
      ownerReferences: owners.map((owner, index) => ({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        name: owner,
        uid: uids[index] ?? '',
      })),
    },
  });
  const owner = await cluster.create<ConfigMap>(configMapKind, makeConfigMap('owner', [], []));
  await cluster.create(configMapKind, makeConfigMap('wrong', ['owner'], ['another-uid']));
  await cluster.create(
    configMapKind,
    makeConfigMap('both', ['owner', 'gone'], [owner.metadata.uid ?? '', 'gone-uid']),
  );
  await cluster.waitUntil(
    'collected',
    async () => (await cluster.find(configMapKind, 'wrong')) === undefined,
  );
  await cluster.waitUntil(
    'the dangling owner reference is removed',
    async () =>
      (await cluster.find<ConfigMap>(configMapKind, 'both'))?.metadata.ownerReferences?.length === 1,
  );
  t.pass('done');
});

/**
 * Creates a ConfigMap with owners. `blocksOwner`: the owners wait for its deletion if they
 * are deleted in the foreground.
 */
const makeOwnedConfigMap = (name: string, owners: readonly ConfigMap[], blocksOwner = true): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: {
    name,
    namespace: 'default',
    ownerReferences: owners.map(({ metadata }) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      blockOwnerDeletion: blocksOwner,
      name: metadata.name,
      uid: metadata.uid ?? '',
    })),
  },
});

t.test('foreground: dependents with another owner stay, and do not block the deletion', async (t) => {
  const cluster = await startCluster(t);
  const firstOwner = await cluster.create<ConfigMap>(configMapKind, makeOwnedConfigMap('first', []));
  const secondOwner = await cluster.create<ConfigMap>(configMapKind, makeOwnedConfigMap('second', []));
  await cluster.create(configMapKind, makeOwnedConfigMap('both', [firstOwner, secondOwner]));
  const singleOwnerChild = await cluster.create<ConfigMap>(
    configMapKind,
    makeOwnedConfigMap('only', [firstOwner]),
  );
  await cluster.create(configMapKind, makeOwnedConfigMap('below', [singleOwnerChild]));
  await cluster.advance(1_000);
  await cluster.delete(configMapKind, 'first', { propagationPolicy: 'Foreground' });
  await cluster.waitUntil(
    'gone',
    async () => (await cluster.find(configMapKind, 'first')) === undefined,
    30_000,
  );
  await cluster.advance(5_000);
  const remainingConfigMaps = (await cluster.list<ConfigMap>(configMapKind)).filter(({ metadata }) =>
    ['both', 'second', 'only', 'below'].includes(metadata.name),
  );
  t.strictSame(
    remainingConfigMaps.map(({ metadata }) => [
      metadata.name,
      (metadata.ownerReferences ?? []).map(({ name }) => name),
    ]),
    [
      ['both', ['second']],
      ['second', []],
    ],
  );
  t.strictSame(cluster.errors, []);
});

t.test('foreground: objects in an ownership cycle are eventually deleted', async (t) => {
  const cluster = await startCluster(t);
  const firstOwner = await cluster.create<ConfigMap>(configMapKind, makeOwnedConfigMap('one', []));
  const secondOwner = await cluster.create<ConfigMap>(configMapKind, makeOwnedConfigMap('two', [firstOwner]));
  const { ownerReferences } = makeOwnedConfigMap('one', [secondOwner]).metadata;
  await cluster.patch(configMapKind, 'one', { metadata: { ownerReferences } });
  await cluster.advance(1_000);
  await cluster.delete(configMapKind, 'one', { propagationPolicy: 'Foreground' });
  const anyExists = async () =>
    (await cluster.list(configMapKind)).some(({ metadata: { name } }) => name === 'one' || name === 'two');
  await cluster.waitUntil('both are gone', async () => !(await anyExists()), 30_000);
  t.strictSame(cluster.errors, []);
});

t.test('owners in another namespace are invalid, also for cluster-scoped objects', async (t) => {
  const cluster = await startCluster(t);
  const owner = await cluster.create<ConfigMap>(configMapKind, makeOwnedConfigMap('owner', []));
  const child = makeOwnedConfigMap('child', [owner]);
  await cluster.create(configMapKind, {
    ...child,
    metadata: { ...child.metadata, namespace: 'kube-public' },
  });
  const { ownerReferences = [] } = child.metadata;
  const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'kept', ownerReferences } };
  const danglingReferences = ownerReferences.map((reference) => ({
    ...reference,
    name: 'lost',
    uid: 'lost-uid',
  }));
  await cluster.create(nodeKind, node);
  await cluster.create(nodeKind, {
    ...node,
    metadata: { name: 'kept-too', ownerReferences: danglingReferences },
  });
  await cluster.waitUntil(
    'collected',
    async () => (await cluster.find(configMapKind, 'child')) === undefined,
    30_000,
  );
  await cluster.advance(5_000);
  t.ok(await cluster.find(nodeKind, 'kept'));
  t.ok(await cluster.find(nodeKind, 'kept-too'));
  t.match(
    (await cluster.events('OwnerRefInvalidNamespace'))[0],
    /does not exist in namespace "kube-public"$/,
  );
});

t.test('deleting a Node also deletes its Lease', async (t) => {
  const cluster = await startCluster(t);
  const node = await cluster.get<Node>(nodeKind, 'node-1');
  for (let renewal = 0; renewal < 2; renewal += 1)
    await cluster.runUntilDone(() => renewNodeLease(cluster.client, node, cluster.world.clock.nowMs()));
  t.match(await cluster.find(leaseKind, 'node-1'), { spec: { holderIdentity: 'node-1' } });
  await cluster.delete(nodeKind, 'node-1');
  await cluster.waitUntil(
    'the Lease is deleted',
    async () => (await cluster.find(leaseKind, 'node-1')) === undefined,
  );
  t.strictSame(cluster.errors, []);
});

t.test('a deleted namespace is emptied first; every namespace gets the root CA', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create<Namespace>(namespaceKind, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'team' },
  });
  await cluster.waitUntil('the root CA is published', async () => {
    const configMaps = await cluster.list<ConfigMap>(configMapKind);
    return configMaps.some(
      ({ metadata, data }) =>
        metadata.namespace === 'team' &&
        metadata.name === 'kube-root-ca.crt' &&
        data?.['ca.crt']?.startsWith('-----BEGIN') === true,
    );
  });
  const webDeployment = makeDeployment();
  await cluster.create<Deployment>(deploymentKind, {
    ...webDeployment,
    metadata: { name: 'web', namespace: 'team' },
  });
  await cluster.waitUntil('pods', async () => {
    const pods = await cluster.listPods();
    return pods.length === 2 && pods.every(({ status }) => status?.phase === 'Running');
  });
  const metadataWithFinalizer = {
    ...makeOwnedConfigMap('held', []).metadata,
    namespace: 'team',
    finalizers: ['example.com/hold'],
  };
  const configMapWithFinalizer = await cluster.create<ConfigMap>(configMapKind, {
    ...makeOwnedConfigMap('held', []),
    metadata: metadataWithFinalizer,
  });
  await cluster.delete(namespaceKind, 'team');
  const getCondition = async (type: string) =>
    (await cluster.get<Namespace>(namespaceKind, 'team')).status?.conditions?.find(
      (condition) => condition.type === type,
    );
  await cluster.waitUntil(
    'remaining content is reported',
    async () => (await getCondition('NamespaceContentRemaining')) !== undefined,
  );
  t.match(
    await getCondition('NamespaceContentRemaining'),
    { status: 'False' },
    'Kubernetes 1.34 does not count pods',
  );
  t.equal((await cluster.list(deploymentKind)).length, 1, 'other objects stay while pods run');
  await cluster.waitUntil(
    'only the ConfigMap with a finalizer remains',
    async () => (await getCondition('NamespaceFinalizersRemaining'))?.status === 'True',
  );
  t.match(await getCondition('NamespaceFinalizersRemaining'), {
    reason: 'SomeFinalizersRemain',
    message:
      'Some content in the namespace has finalizers remaining: example.com/hold in 1 resource instances',
  });
  t.match(await getCondition('NamespaceDeletionContentFailure'), {
    status: 'False',
    reason: 'ContentDeleted',
  });
  const target = { namespace: 'team', name: configMapWithFinalizer.metadata.name };
  const clearFinalizers = { metadata: { finalizers: [] } };
  await cluster.runUntilDone(() => cluster.client.for(configMapKind).patch(target, 'merge', clearFinalizers));
  await cluster.waitUntil('gone', async () => (await cluster.find(namespaceKind, 'team')) === undefined);
  t.strictSame(await countObjects(cluster), [0, 0, 0]);
});

t.test('a custom kind that is removed meanwhile does not block the deletion of its namespace', async (t) => {
  let listCount = 0;
  const cluster = await TestCluster.start(t, {
    controllers: ['namespace'],
    mockResponse: ({ path }) => {
      const isList = path.endsWith('/namespaces/team/tabs');
      if (isList) listCount += 1;
      // Every list of the custom resource returns 404. From the third list on, the CRD returns 404 too.
      if (!isList && (listCount < 3 || !path.endsWith('/tabs.example.com'))) return undefined;
      throw statusErrors.notFound({ group: 'example.com', resource: 'tabs' }, '');
    },
  });
  const definition: CustomResourceDefinition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'tabs.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Tab', plural: 'tabs' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  };
  await cluster.create(crdKind, definition);
  await cluster.waitUntil('the custom kind is served', async () => {
    const storedCrd = await cluster.get<CustomResourceDefinition>(crdKind, definition.metadata.name);
    return kindOfCrd(storedCrd) !== undefined;
  });
  const teamNamespace: Namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team' } };
  await cluster.create<Namespace>(namespaceKind, teamNamespace);
  await cluster.delete(namespaceKind, 'team');
  await cluster.waitUntil('gone', async () => (await cluster.find(namespaceKind, 'team')) === undefined);
  t.strictSame([listCount, cluster.errors], [3, []]);
});

t.test("the system's namespaces and Service are recreated after their deletion", async (t) => {
  const cluster = await TestCluster.start(t, { controllers: ['namespace'] });
  for (const [kind, name] of [
    [serviceKind, 'kubernetes'],
    [namespaceKind, 'kube-node-lease'],
  ] as const) {
    const { uid } = (await cluster.get(kind, name)).metadata;
    await cluster.delete(kind, name);
    await cluster.advance(6_000);
    t.not((await cluster.get(kind, name)).metadata.uid, uid);
  }
});

t.test('--controllers accepts *, NAME and -NAME, and rejects unknown names', async (t) => {
  const enabledNamesFor = (flagEntries: string[]) => chooseControllers(flagEntries).map(({ name }) => name);
  t.ok(enabledNamesFor(['*']).length > 20);
  t.strictSame(enabledNamesFor(['job', 'cronjob']).sort(), ['cronjob', 'job']);
  t.notOk(enabledNamesFor(['*', '-job']).includes('job'));
  t.ok(enabledNamesFor(['*', '-job']).includes('cronjob'));
  t.throws(() => enabledNamesFor(['jobs']), /unknown names \(jobs\); choose from: deployment/);
  t.throws(() => enabledNamesFor(['-job']), /leaves none/);
});
