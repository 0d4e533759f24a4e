import {
  type ClusterRole,
  clusterRoleKind,
  findKind,
  type KindInfo,
  type Namespace,
  namespaceKind,
  type PolicyRule,
  podKind,
  type ResourceQuota,
  type Secret,
  type ServiceAccount,
  secretKind,
  serviceAccountKind,
} from '@kubelab/api';
import { generateSigningKeyPem, readSigningKey, unverifiedClaims } from '@kubelab/pki/tokens';
import t from 'tap';
import { TestCluster } from './harness.js';

function getQuotaKind(): KindInfo {
  const kind = findKind({ group: '', version: 'v1', kind: 'ResourceQuota' });
  if (kind === undefined) throw new Error('the table of kinds has no ResourceQuota');
  return kind;
}
const fromBase64 = (text: string | undefined) => Buffer.from(text ?? '', 'base64').toString();
const toBase64 = (text: string) => Buffer.from(text).toString('base64');

t.test('a new quota counts existing objects, and subtracts finished and deleted pods', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['resourcequota'],
    podBehavior: ({ metadata }) =>
      metadata.name === 'ends' ? { exitAfterMs: 60_000 } : { readyAfterMs: 100 },
  });
  const makePod = (name: string, cpu: string) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default' },
    spec: { containers: [{ name: 'main', image: 'node:1', resources: { requests: { cpu } } }] },
  });
  await cluster.create(podKind, makePod('stays', '500m'));
  await cluster.create(podKind, makePod('ends', '250m'));
  await cluster.create(podKind, makePod('goes', '1'));
  const hard = { pods: '3', 'requests.cpu': '2', configmaps: '10' };
  await cluster.create<ResourceQuota>(getQuotaKind(), {
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { name: 'team', namespace: 'default' },
    spec: { hard },
  });
  const readUsage = async () => (await cluster.get<ResourceQuota>(getQuotaKind(), 'team')).status?.used;
  const hasUsage = (pods: string, cpu: string) => async () => {
    const usage = await readUsage();
    return usage?.pods === pods && usage['requests.cpu'] === cpu;
  };
  await cluster.waitUntil('counted', hasUsage('3', '1750m'), 10_000);
  await t.rejects(
    cluster.create(podKind, makePod('more', '100m')),
    /exceeded quota: team, requested: pods=1/,
  );
  await cluster.delete(podKind, 'goes');
  await cluster.waitUntil('the deleted pod no longer counts', hasUsage('2', '750m'), 10_000);
  await cluster.create(podKind, makePod('more', '100m'));
  await cluster.waitUntil('the finished pod no longer counts', hasUsage('2', '600m'), 120_000);
  t.strictSame(cluster.errors, []);
});

t.test('stale quota usage is recalculated when the controller starts', async (t) => {
  const hard = { pods: '3' };
  const cluster = await TestCluster.start(t, {
    controllers: ['resourcequota'],
    beforeControllers: async (initialCluster) => {
      const quota = {
        apiVersion: 'v1',
        kind: 'ResourceQuota',
        metadata: { name: 'team', namespace: 'default' },
      };
      await initialCluster.create<ResourceQuota>(getQuotaKind(), { ...quota, spec: { hard } });
      await initialCluster.patch(getQuotaKind(), 'team', { status: { hard, used: { pods: '3' } } }, 'status');
    },
  });
  const readUsage = async () => (await cluster.get<ResourceQuota>(getQuotaKind(), 'team')).status?.used?.pods;
  await cluster.waitUntil('counted', async () => (await readUsage()) === '0', 10_000);
  t.strictSame(cluster.errors, []);
});

t.test('an aggregated role has the rules of the roles that it selects, also after changes', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: ['clusterrole-aggregation'] });
  const makeRule = (resource: string): PolicyRule => ({
    apiGroups: ['x.io'],
    resources: [resource],
    verbs: ['get'],
  });
  const makeRole = (name: string, overrides: object): ClusterRole => ({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRole',
    ...overrides,
    metadata: { name, labels: { part: name } },
  });
  const selectorFor = (part: string) => ({ matchLabels: { part } });
  await cluster.create(clusterRoleKind, makeRole('cats', { rules: [makeRule('cats')] }));
  const aggregationRule = { clusterRoleSelectors: [selectorFor('cats'), selectorFor('dogs')] };
  await cluster.create(clusterRoleKind, makeRole('pets', { aggregationRule, rules: [] }));
  const readAggregatedResources = async () =>
    (await cluster.get<ClusterRole>(clusterRoleKind, 'pets')).rules
      ?.flatMap(({ resources }) => resources)
      .join();
  await cluster.waitUntil('cats', async () => (await readAggregatedResources()) === 'cats', 10_000);
  await cluster.create(clusterRoleKind, makeRole('dogs', { rules: [makeRule('dogs')] }));
  await cluster.waitUntil(
    "the new role's rules are added",
    async () => (await readAggregatedResources()) === 'cats,dogs',
    10_000,
  );
  await cluster.delete(clusterRoleKind, 'cats');
  await cluster.waitUntil(
    "the deleted role's rules are removed",
    async () => (await readAggregatedResources()) === 'dogs',
    10_000,
  );
  t.strictSame(cluster.errors, []);
});

t.test(
  'every namespace has a ServiceAccount; a token Secret is filled in, and deleted with its account',
  async (t) => {
    const tokenKey = readSigningKey(generateSigningKeyPem());
    const cluster = await TestCluster.start(t, {
      controllers: ['serviceaccount', 'serviceaccount-token'],
      options: { tokenKey },
    });
    await cluster.create<Namespace>(namespaceKind, {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'team' },
    });
    const listTeamAccounts = async () => {
      const allAccounts = await cluster.list<ServiceAccount>(serviceAccountKind);
      return allAccounts
        .filter(({ metadata }) => metadata.namespace === 'team')
        .map(({ metadata }) => metadata);
    };
    await cluster.waitUntil(
      'the default ServiceAccount is created',
      async () => (await listTeamAccounts()).length === 1,
      10_000,
    );
    const [originalAccount] = await listTeamAccounts();
    t.equal(originalAccount?.name, 'default');
    const target = { namespace: 'team', name: 'default' };
    await cluster.runUntilDone(() => cluster.client.for(serviceAccountKind).delete(target));
    await cluster.waitUntil(
      'the default ServiceAccount is recreated',
      async () =>
        (await listTeamAccounts()).some(
          ({ name, uid }) => name === 'default' && uid !== originalAccount?.uid,
        ),
      10_000,
    );

    const account = {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: 'robot', namespace: 'default' },
    };
    await cluster.create(serviceAccountKind, account);
    const annotations = { 'kubernetes.io/service-account.name': 'robot' };
    await cluster.create<Secret>(secretKind, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'robot-token', namespace: 'default', annotations },
      type: 'kubernetes.io/service-account-token',
    });
    const findSecret = () => cluster.find<Secret>(secretKind, 'robot-token');
    await cluster.waitUntil(
      'the Secret has a token',
      async () => (await findSecret())?.data?.token !== undefined,
      10_000,
    );
    const data = (await findSecret())?.data;
    t.match(fromBase64(data?.['ca.crt']), /^-----BEGIN CERTIFICATE/);
    t.equal(fromBase64(data?.namespace), 'default');
    t.match(unverifiedClaims(fromBase64(data?.token)), {
      sub: 'system:serviceaccount:default:robot',
      'kubernetes.io/serviceaccount/secret.name': 'robot-token',
    });
    await cluster.delete(serviceAccountKind, 'robot');
    await cluster.waitUntil('the Secret is deleted', async () => (await findSecret()) === undefined, 10_000);
    t.strictSame(cluster.errors, []);
  },
);

t.test('expired bootstrap tokens are deleted', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: ['token-cleaner'] });
  const makeToken = (id: string, ttlMs: number | undefined) => {
    const expiration =
      ttlMs === undefined ? undefined : new Date(cluster.world.clock.nowMs() + ttlMs).toISOString();
    const data = {
      'token-id': toBase64(id),
      'token-secret': toBase64('0123456789abcdef'),
      ...(expiration === undefined ? {} : { expiration: toBase64(expiration) }),
    };
    const metadata = { name: `bootstrap-token-${id}`, namespace: 'kube-system' };
    return { apiVersion: 'v1', kind: 'Secret', metadata, type: 'bootstrap.kubernetes.io/token', data };
  };
  await cluster.create(secretKind, makeToken('aaaaaa', 60_000));
  await cluster.create(secretKind, makeToken('bbbbbb', 3_000_000));
  await cluster.create(secretKind, makeToken('cccccc', undefined));
  const listTokenLetters = async () =>
    (await cluster.list<Secret>(secretKind))
      .flatMap(({ type, metadata }) =>
        type === 'bootstrap.kubernetes.io/token' ? [metadata.name.slice(-1)] : [],
      )
      .join('');
  await cluster.advance(55_000);
  t.equal(await listTokenLetters(), 'abc');
  await cluster.advance(10_000);
  t.equal(await listTokenLetters(), 'bc');
  t.strictSame(cluster.errors, []);
});
