// The comparison scenario api-role-escalation checks these rules against Kubernetes.
import t from 'tap';
import { eventually, startReadyServer } from '../harness.js';

const apiGroups = ['rbac.authorization.k8s.io'];
const rbacPath = '/apis/rbac.authorization.k8s.io/v1';
const editor = { name: 'editor', groups: ['system:authenticated'] };
const controllerManager = { ...editor, name: 'system:kube-controller-manager' };
const allRules = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
const labels = { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' };
const strongObjects = [
  'clusterroles/cluster-admin',
  'clusterroles/admin',
  'clusterrolebindings/cluster-admin',
  'namespaces/default/roles/strong',
  'namespaces/default/rolebindings/strong',
];

t.test('escalation prevention', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const create = (path: string, name: string, fields: object) =>
    server.call('POST', `${rbacPath}/${path}`, { body: { metadata: { name }, ...fields } });
  const patch = (path: string, body: object, user = editor) =>
    server.call('PATCH', `${rbacPath}/${path}`, {
      user,
      body,
      headers: { 'content-type': 'application/merge-patch+json' },
    });
  await create('namespaces/default/roles', 'strong', { rules: allRules });
  await create('namespaces/default/rolebindings', 'strong', { roleRef: { kind: 'Role', name: 'strong' } });
  await create('clusterroles', 'editor', {
    rules: [
      { apiGroups, resources: ['*'], verbs: ['create', 'patch', 'update'] },
      {
        apiGroups,
        resources: ['*'],
        resourceNames: ['named'],
        verbs: ['escalate', 'list', 'deletecollection'],
      },
    ],
  });
  await create('clusterrolebindings', 'editor', {
    roleRef: { kind: 'ClusterRole', name: 'editor' },
    subjects: [{ kind: 'User', name: 'editor' }],
  });
  await eventually('bound', async () => (await patch('clusterroles/editor', {})).code === 200);

  t.test('changing labels or annotations requires the permissions of the role', async (t) => {
    for (const path of strongObjects) {
      for (const user of [editor, controllerManager]) {
        t.equal((await patch(path, { metadata: { labels } }, user)).code, 403, path);
        t.equal((await patch(path, { metadata: { annotations: { a: 'b' } } }, user)).code, 403, path);
      }
    }
    t.equal((await patch('clusterroles/editor', { metadata: { labels } })).code, 200);
  });

  t.test('the garbage collector may change owners and finalizers', async (t) => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'a', uid: 'u' }];
    for (const path of strongObjects)
      t.equal((await patch(path, { metadata: { ownerReferences } }, controllerManager)).code, 200, path);
    await create('clusterroles', 'deleted', { rules: allRules });
    await server.call('DELETE', `${rbacPath}/clusterroles/deleted`, {
      body: { propagationPolicy: 'Foreground' },
    });
    t.equal(
      (await patch('clusterroles/deleted', { metadata: { finalizers: [] } }, controllerManager)).code,
      200,
    );
  });

  t.test('the aggregation controller may apply rules that it does not hold', async (t) => {
    const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { sum: 'yes' } }] };
    await create('clusterroles', 'part', {
      metadata: { name: 'part', labels: { sum: 'yes' } },
      rules: allRules,
    });
    await create('clusterroles', 'sum', { aggregationRule });
    const apply = (fields: object) =>
      server.call('PATCH', `${rbacPath}/clusterroles/sum`, {
        query: { fieldManager: 'aggregation', force: 'true' },
        user: controllerManager,
        headers: { 'content-type': 'application/apply-patch+yaml' },
        body: { apiVersion: `${apiGroups[0]}/v1`, kind: 'ClusterRole', metadata: { name: 'sum' }, ...fields },
      });
    await eventually('aggregated', async () => (await apply({ rules: allRules })).code === 200);
    t.equal((await apply({})).code, 200, 'and remove them');
  });

  t.test('other users may not empty an aggregated role', async (t) => {
    t.equal((await patch('clusterroles/view', { rules: [] })).code, 403);
  });

  t.test('incomplete roles and bindings are rejected by validation', async (t) => {
    for (const [path, fields] of [
      ['clusterroles', { rules: [{ apiGroups, resources: ['roles'] }, null] }],
      ['clusterrolebindings', {}],
    ] as const) {
      const body = { metadata: { name: 'incomplete' }, ...fields };
      t.equal((await server.call('POST', `${rbacPath}/${path}`, { user: editor, body })).code, 422, path);
    }
  });

  t.test('only administrators may remove an aggregationRule', async (t) => {
    const response = await patch('clusterroles/view', { aggregationRule: null, rules: [] });
    t.match(response.at('message'), 'must have cluster-admin privileges');
  });

  t.test('escalate with resourceNames applies only to a name in the URL', async (t) => {
    const request = { user: editor, body: { metadata: { name: 'named' }, rules: allRules } };
    t.equal((await server.call('POST', `${rbacPath}/clusterroles`, request)).code, 403);
    t.equal((await server.call('PUT', `${rbacPath}/clusterroles/named`, request)).code, 201);
  });

  t.test('a name selector satisfies resourceNames for list, but not for deletecollection', async (t) => {
    const path = `${rbacPath}/clusterroles`;
    const request = { user: editor, query: { fieldSelector: 'metadata.name=named' } };
    t.equal((await server.call('GET', path, request)).code, 200);
    t.equal((await server.call('DELETE', path, request)).code, 403);
  });
});
