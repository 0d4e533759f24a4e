// Tests requests that the apiserver must reject, mostly in admission plugins.

import t from 'tap';
import { eventually, startReadyServer } from '../harness.js';

/** Admission plugins to enable (true) or disable (false). */
const plugins = new Map([
  ['DenyPrivileged', true],
  ['OwnerReferencesPermissionEnforcement', true],
  ['ServiceAccount', false],
]);
const server = await startReadyServer(undefined, undefined, undefined, { admission: { plugins } });
t.teardown(() => server.stop());

const namespacePath = '/api/v1/namespaces/default';
const rbacPath = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
const container = { name: 'main', image: 'busybox' };
const headers = { 'content-type': 'application/merge-patch+json' };
const create = (path: string, name: string, fields: object = {}) =>
  server.call('POST', path, { body: { metadata: { name }, ...fields } });

t.test('a terminating namespace accepts no new objects', async (t) => {
  await create('/api/v1/namespaces', 'ending');
  await server.call('DELETE', '/api/v1/namespaces/ending');
  const createConfigMap = () =>
    server.call('POST', '/api/v1/namespaces/ending/configmaps', {
      body: { metadata: { generateName: 'late-' } },
    });
  await eventually('the namespace is terminating', async () => (await createConfigMap()).code === 403);
  t.equal((await createConfigMap()).at('details.causes.0.reason'), 'NamespaceTerminating');
});

t.test('privileged containers can be forbidden', async (t) => {
  const initContainers = [{ ...container, name: 'init', securityContext: { privileged: true } }];
  const rejection = await create(`${namespacePath}/pods`, 'privileged', {
    spec: { containers: [container], initContainers },
  });
  t.equal(rejection.code, 422);
  t.equal(rejection.at('details.causes.0.field'), 'spec.initContainers[0].securityContext.privileged');
});

t.test('changing ownerReferences or setting blockOwnerDeletion needs extra permissions', async (t) => {
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['create', 'patch'] }];
  await create(`${rbacPath}/roles`, 'writer', { rules });
  await create(`${rbacPath}/rolebindings`, 'writer', {
    roleRef: { kind: 'Role', name: 'writer' },
    subjects: [{ kind: 'User', name: 'ann' }],
  });
  const user = { name: 'ann', groups: ['system:authenticated'] };
  const owner = { apiVersion: 'v1', kind: 'Secret', name: 'owner', uid: '1' };
  const createOwnedConfigMap = (name: string, reference: object) =>
    server.call('POST', `${namespacePath}/configmaps`, {
      user,
      body: { metadata: { name, ownerReferences: [reference] } },
    });
  await eventually('the role applies', async () => (await createOwnedConfigMap('owned', owner)).code === 201);
  t.match(await createOwnedConfigMap('blocking', { ...owner, blockOwnerDeletion: true }), {
    code: 403,
    text: 'cannot set blockOwnerDeletion',
  });
  const body = { metadata: { ownerReferences: [{ ...owner, uid: '2' }] } };
  t.match(await server.call('PATCH', `${namespacePath}/configmaps/owned`, { user, headers, body }), {
    code: 403,
    text: 'cannot set an ownerRef',
  });
});

t.test('a pod with two disruption budgets cannot be evicted', async (t) => {
  for (const name of ['first', 'second']) {
    await create('/apis/policy/v1/namespaces/default/poddisruptionbudgets', name, {
      spec: { selector: {}, minAvailable: 1 },
    });
  }
  await create(`${namespacePath}/pods`, 'guarded', { spec: { containers: [container] } });
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  await server.call('PATCH', `${namespacePath}/pods/guarded/status`, { headers, body: { status } });
  const rejection = await create(`${namespacePath}/pods/guarded/eviction`, 'guarded', {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
  });
  t.match(rejection, { code: 500, text: 'more than one PodDisruptionBudget' });
  t.equal((await server.call('GET', `${namespacePath}/pods/guarded`)).code, 200);
});

t.test('an apply with a uid does not recreate a deleted object', async (t) => {
  const rejection = await server.call('PATCH', `${namespacePath}/configmaps/deleted`, {
    headers: { 'content-type': 'application/apply-patch+yaml' },
    query: { fieldManager: 'test' },
    body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'deleted', uid: '1' } },
  });
  t.match(rejection, { code: 409, text: 'uid mismatch' });
});

t.test('asking a node to erase a volume needs permission to delete the volume', async (t) => {
  const clusterRbacPath = '/apis/rbac.authorization.k8s.io/v1';
  const rules = [
    { apiGroups: [''], resources: ['nodes', 'nodes/status'], verbs: ['create', 'patch'] },
    { apiGroups: [''], resources: ['persistentvolumes'], verbs: ['delete'], resourceNames: ['own'] },
  ];
  await create(`${clusterRbacPath}/clusterroles`, 'nodes', { rules });
  await create(`${clusterRbacPath}/clusterrolebindings`, 'nodes', {
    roleRef: { kind: 'ClusterRole', name: 'nodes' },
    subjects: [{ kind: 'User', name: 'bob' }],
  });
  const user = { name: 'bob', groups: ['system:authenticated'] };
  const nodeWith = (volume: string, path: string | null) => ({
    metadata: { name: 'worker', annotations: { [`delete-volume.kubelab.dev/${volume}`]: path } },
  });
  const post = (body: object) => server.call('POST', '/api/v1/nodes', { user, body });
  const patch = (body: object, suffix = '') =>
    server.call('PATCH', `/api/v1/nodes/worker${suffix}`, { user, headers, body });
  const refusal = { code: 403, text: 'permission to delete that PersistentVolume' };
  await eventually('the role applies', async () => (await post(nodeWith('own', '/a'))).code === 201);
  const body = nodeWith('other', '/a');
  t.match(await post({ metadata: { ...body.metadata, name: 'second' } }), refusal);
  t.match(await patch(body), refusal);
  t.match(await patch(body, '/status'), refusal);
  t.match(await server.call('PATCH', '/api/v1/nodes/worker', { headers, body }), { code: 200 });
  t.match(await patch(nodeWith('other', '/b')), refusal);
  t.match(await patch(nodeWith('own', '/b')), { code: 200 }, 'an unchanged request may stay');
  t.match(await patch(nodeWith('other', null)), { code: 200 });
});
