import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { missingPermissions } from '../../src/auth/escalation.js';
import type { UserInfo } from '../../src/index.js';
import { eventually, startReadyServer } from '../harness.js';
import { openTestStore } from '../test-store.js';

const makeUser = (name: string, ...groups: string[]): UserInfo => ({
  name,
  groups: [...groups, 'system:authenticated'],
});
const rbacPath = '/apis/rbac.authorization.k8s.io/v1';
const makePod = (name: string, extraSpec: object = {}) => ({
  metadata: { name },
  spec: { containers: [{ name: 'c', image: 'nginx:1' }], ...extraSpec },
});

t.test('the default roles apply once the apiserver is ready, even with delayed watch events', async (t) => {
  const store = await openTestStore(createRealWorld({ host: 'test' }));
  // The delay applies to each watch response and adds up, so the last default roles reach the apiserver's
  // cache a second or two late.
  store.watchDelayMs = 5;
  const server = await startReadyServer(store);
  t.teardown(() => server.stop());
  const { code } = await server.call('GET', '/api/v1/pods', { user: makeUser('system:kube-scheduler') });
  t.equal(code, 200);
});

t.test('authorization', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;

  t.test('permissions of the default roles', async (t) => {
    const scheduler = makeUser('system:kube-scheduler');
    const proxy = makeUser('system:kube-proxy');
    const node = makeUser('system:node:node-1', 'system:nodes');
    const anonymous: UserInfo = { name: 'system:anonymous', groups: ['system:unauthenticated'] };
    const cases = [
      [scheduler, 'GET', '/api/v1/pods', 200],
      [scheduler, 'GET', '/api/v1/namespaces/default/secrets', 403],
      [scheduler, 'POST', '/api/v1/namespaces/default/configmaps', 403],
      [proxy, 'GET', '/apis/discovery.k8s.io/v1/endpointslices', 200],
      [proxy, 'GET', '/api/v1/secrets', 403],
      [node, 'GET', '/api/v1/pods', 403],
      [node, 'GET', '/api/v1/namespaces/default/secrets/hidden', 403],
      [node, 'DELETE', '/api/v1/nodes/node-2', 403],
      [anonymous, 'GET', '/version', 200],
      [anonymous, 'GET', '/readyz', 200],
      [anonymous, 'GET', '/apis', 403],
      [anonymous, 'GET', '/metrics', 403],
      [makeUser('somebody'), 'GET', '/apis', 200],
      [makeUser('somebody'), 'GET', '/api/v1/pods', 403],
    ] as const;
    for (const [caller, method, path, code] of cases)
      t.equal((await call(method, path, { user: caller })).code, code, `${caller.name} ${method} ${path}`);
  });

  t.test("errors match Kubernetes' messages", async (t) => {
    const somebody = makeUser('somebody');
    const podResponse = await call('GET', '/api/v1/namespaces/default/pods/x', { user: somebody });
    t.equal(
      podResponse.at('message'),
      'pods "x" is forbidden: User "somebody" cannot get resource "pods" in API group "" in the namespace "default"',
    );
    const nodesResponse = await call('GET', '/api/v1/nodes', { user: somebody });
    t.equal(
      nodesResponse.at('message'),
      'nodes is forbidden: User "somebody" cannot list resource "nodes" in API group "" at the cluster scope',
    );
    const metricsResponse = await call('GET', '/metrics', { user: somebody });
    t.equal(metricsResponse.at('message'), 'forbidden: User "somebody" cannot get path "/metrics"');
    const execResponse = await call('POST', '/api/v1/namespaces/default/pods/x/exec', { user: somebody });
    t.equal(
      execResponse.at('message'),
      'pods "x" is forbidden: User "somebody" cannot create resource "pods/exec" in API group "" in the namespace "default"',
    );
    const node = makeUser('system:node:node-1', 'system:nodes');
    const secretResponse = await call('GET', '/api/v1/namespaces/default/secrets/x', { user: node });
    t.equal(
      secretResponse.at('message'),
      'secrets "x" is forbidden: User "system:node:node-1" cannot get resource "secrets" in API group "" ' +
        `in the namespace "default": no relationship found between node 'node-1' and this object`,
    );
  });

  t.test('a Role grants access only in its namespace, and only to its resourceNames', async (t) => {
    const rules = [
      {
        apiGroups: [''],
        resources: ['configmaps'],
        resourceNames: ['one'],
        verbs: ['get', 'list', 'create'],
      },
    ];
    await call('POST', `${rbacPath}/namespaces/default/roles`, { body: { metadata: { name: 'r' }, rules } });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'r' };
    const subjects = [{ kind: 'User', name: 'worker', apiGroup: 'rbac.authorization.k8s.io' }];
    const body = { metadata: { name: 'b' }, roleRef, subjects };
    await call('POST', `${rbacPath}/namespaces/default/rolebindings`, { body });
    const asWorker = { user: makeUser('worker') };
    const getConfigMap = (name: string, namespace = 'default') =>
      call('GET', `/api/v1/namespaces/${namespace}/configmaps/${name}`, asWorker);
    await eventually('the Role has taken effect', async () => (await getConfigMap('one')).code === 404);
    t.equal((await getConfigMap('two')).code, 403);
    t.equal((await getConfigMap('one', 'kube-system')).code, 403);
    const listConfigMaps = (selector: string) =>
      call('GET', '/api/v1/namespaces/default/configmaps', {
        ...asWorker,
        query: { fieldSelector: selector },
      });
    t.equal((await listConfigMaps('metadata.name=one')).code, 200);
    t.equal((await listConfigMaps('metadata.name!=one')).code, 403);
    const createWithSelector = await call('POST', '/api/v1/namespaces/default/configmaps', {
      ...asWorker,
      query: { fieldSelector: 'metadata.name=one' },
      body: { metadata: { name: 'two' } },
    });
    t.equal(createWithSelector.code, 403, 'a field selector does not satisfy resourceNames on create');
  });

  t.test('users cannot grant permissions that they do not have', async (t) => {
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' };
    const subjects = [{ kind: 'User', name: 'boss', apiGroup: 'rbac.authorization.k8s.io' }];
    const bindingsPath = `${rbacPath}/namespaces/default/rolebindings`;
    await call('POST', bindingsPath, { body: { metadata: { name: 'boss' }, roleRef, subjects } });
    const asBoss = { user: makeUser('boss') };
    const rolesPath = `${rbacPath}/namespaces/default/roles`;
    await eventually(
      'the binding has taken effect',
      async () => (await call('GET', rolesPath, asBoss)).code === 200,
    );
    const makeReadRole = (name: string, resource: string) => ({
      metadata: { name },
      rules: [{ apiGroups: [''], resources: [resource], verbs: ['get', 'list'] }],
    });
    t.equal((await call('POST', rolesPath, { ...asBoss, body: makeReadRole('fine', 'pods') })).code, 201);
    const escalation = await call('POST', rolesPath, { ...asBoss, body: makeReadRole('more', 'nodes') });
    t.equal(escalation.code, 403);
    t.equal(
      escalation.at('message'),
      'roles.rbac.authorization.k8s.io "more" is forbidden: user "boss" (groups=["system:authenticated"]) is attempting to grant ' +
        'RBAC permissions not currently held:\n{APIGroups:[""], Resources:["nodes"], Verbs:["get" "list"]}',
    );
    const clusterAdminRef = { ...roleRef, name: 'cluster-admin' };
    const bindResponse = await call('POST', bindingsPath, {
      ...asBoss,
      body: { metadata: { name: 'x' }, roleRef: clusterAdminRef, subjects },
    });
    t.equal(bindResponse.code, 403);
    t.match(
      bindResponse.at('message'),
      '{APIGroups:["*"], Resources:["*"], Verbs:["*"]}\n{NonResourceURLs:["*"], Verbs:["*"]}',
    );
    const missingRoleResponse = await call('POST', bindingsPath, {
      ...asBoss,
      body: { metadata: { name: 'x' }, roleRef: { ...roleRef, name: 'absent' }, subjects },
    });
    t.equal(missingRoleResponse.code, 404, 'a missing role cannot be checked');
  });

  t.test('the verbs escalate and bind allow granting permissions that one does not have', async (t) => {
    const rules = [
      {
        apiGroups: ['rbac.authorization.k8s.io'],
        resources: ['clusterroles'],
        verbs: ['create', 'escalate'],
      },
      { apiGroups: ['rbac.authorization.k8s.io'], resources: ['clusterrolebindings'], verbs: ['create'] },
      {
        apiGroups: ['rbac.authorization.k8s.io'],
        resources: ['clusterroles'],
        resourceNames: ['view'],
        verbs: ['bind'],
      },
    ];
    await call('POST', `${rbacPath}/clusterroles`, { body: { metadata: { name: 'keeper' }, rules } });
    const clusterRoleRef = (name: string) => ({
      apiGroup: 'rbac.authorization.k8s.io',
      kind: 'ClusterRole',
      name,
    });
    const subjects = [{ kind: 'User', name: 'keeper', apiGroup: 'rbac.authorization.k8s.io' }];
    const bind = (name: string, role: string, caller?: UserInfo) =>
      call('POST', `${rbacPath}/clusterrolebindings`, {
        body: { metadata: { name }, roleRef: clusterRoleRef(role), subjects },
        ...(caller === undefined ? {} : { user: caller }),
      });
    await bind('keeper', 'keeper');
    const keeper = makeUser('keeper');
    const writeClusterRole = (name: string) =>
      call('POST', `${rbacPath}/clusterroles`, {
        user: keeper,
        body: { metadata: { name }, rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] },
      });
    await eventually('bound', async () => (await writeClusterRole('all')).code !== 403);
    t.equal((await call('GET', `${rbacPath}/clusterroles/all`)).code, 200);
    t.equal((await bind('keeper-views', 'view', keeper)).code, 201);
    t.equal(
      (await bind('keeper-all', 'all', keeper)).code,
      403,
      'the bind verb applies only to the roles in resourceNames',
    );
  });

  t.test('only administrators can write an aggregating role', async (t) => {
    const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { gather: 'yes' } }] };
    const body = { metadata: { name: 'gatherer' }, aggregationRule, rules: [] };
    const rules = [
      { apiGroups: ['rbac.authorization.k8s.io'], resources: ['clusterroles'], verbs: ['create'] },
    ];
    await call('POST', `${rbacPath}/clusterroles`, { body: { metadata: { name: 'writer' }, rules } });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'writer' };
    const subjects = [{ kind: 'User', name: 'writer', apiGroup: 'rbac.authorization.k8s.io' }];
    await call('POST', `${rbacPath}/clusterrolebindings`, {
      body: { metadata: { name: 'writer' }, roleRef, subjects },
    });
    const writeClusterRole = () =>
      call('POST', `${rbacPath}/clusterroles`, { user: makeUser('writer'), body });
    await eventually('bound', async () =>
      /aggregationRule/.test(String((await writeClusterRole()).at('message'))),
    );
    t.equal(
      (await writeClusterRole()).at('message'),
      'clusterroles.rbac.authorization.k8s.io "gatherer" is forbidden: must have cluster-admin privileges to use the aggregationRule',
    );
  });

  t.test('the controller manager may write only aggregated rules into ClusterRoles', async (t) => {
    const asControllerManager = { user: makeUser('system:kube-controller-manager') };
    const aggregationLabels = { 'acme.com/gather': 'yes' };
    const rules = [{ apiGroups: ['acme.com'], resources: ['things'], verbs: ['get', 'frob'] }];
    await call('POST', `${rbacPath}/clusterroles`, {
      body: { metadata: { name: 'source', labels: aggregationLabels }, rules },
    });
    await call('POST', `${rbacPath}/clusterroles`, {
      body: {
        metadata: { name: 'too-new', labels: aggregationLabels },
        rules: [{ apiGroups: ['acme.com'], resources: ['news'], verbs: ['get'] }],
      },
    });
    const aggregationRule = { clusterRoleSelectors: [{ matchLabels: aggregationLabels }] };
    const createResponse = await call('POST', `${rbacPath}/clusterroles`, {
      body: { metadata: { name: 'gathering' }, aggregationRule },
    });
    const writeClusterRole = (overrides: object) =>
      call('PUT', `${rbacPath}/clusterroles/gathering`, {
        ...asControllerManager,
        body: { ...(typeof createResponse.json === 'object' ? createResponse.json : {}), ...overrides },
      });
    const escalatedRules = [...rules, { apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
    t.equal((await writeClusterRole({ rules: escalatedRules })).code, 403);
    t.equal((await writeClusterRole({ rules: escalatedRules, aggregationRule: undefined })).code, 403);
    t.equal((await writeClusterRole({ rules })).code, 200);
    const ownRolePatch = await call('PATCH', `${rbacPath}/clusterroles/kubelab:controllers`, {
      ...asControllerManager,
      headers: { 'content-type': 'application/merge-patch+json' },
      body: { rules: escalatedRules },
    });
    t.equal(ownRolePatch.code, 403, 'the controller cannot extend its own role');
  });

  t.test('a binding to a missing role is reported', async (t) => {
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'missing' };
    const subjects = [{ kind: 'User', name: 'lost', apiGroup: 'rbac.authorization.k8s.io' }];
    await call('POST', `${rbacPath}/clusterrolebindings`, {
      body: { metadata: { name: 'lost' }, roleRef, subjects },
    });
    const listNodes = () => call('GET', '/api/v1/nodes', { user: makeUser('lost') });
    await eventually('bound', async () => /RBAC/.test(String((await listNodes()).at('message'))));
    t.equal(
      (await listNodes()).at('message'),
      'nodes is forbidden: User "lost" cannot list resource "nodes" in API group "" at the cluster scope: ' +
        'RBAC: clusterrole.rbac.authorization.k8s.io "missing" not found',
    );
  });

  t.test('a kubelet may only read the Secrets of its own pods, and change its own node', async (t) => {
    const node = makeUser('system:node:node-1', 'system:nodes');
    const otherNode = makeUser('system:node:node-2', 'system:nodes');
    await call('POST', '/api/v1/namespaces/default/secrets', { body: { metadata: { name: 'hidden' } } });
    const volumes = [{ name: 'v', secret: { secretName: 'hidden' } }];
    const podsPath = '/api/v1/namespaces/default/pods';
    await call('POST', podsPath, { body: makePod('p', { volumes }) });
    await call('POST', `${podsPath}/p/binding`, { body: { target: { kind: 'Node', name: 'node-1' } } });
    const readSecret = (caller: UserInfo) =>
      call('GET', '/api/v1/namespaces/default/secrets/hidden', { user: caller });
    await eventually(
      'the node authorizer has seen the pod',
      async () => (await readSecret(node)).code === 200,
    );
    t.equal((await readSecret(otherNode)).code, 403);
    t.equal((await call('DELETE', `${podsPath}/p`, { user: otherNode })).code, 403);
    const nodeObject = { metadata: { name: 'node-1' } };
    t.equal((await call('POST', '/api/v1/nodes', { user: otherNode, body: nodeObject })).code, 403);
    const createResponse = await call('POST', '/api/v1/nodes', { user: node, body: nodeObject });
    t.match(createResponse.at('spec.taints.0'), {
      key: 'node.kubernetes.io/not-ready',
      effect: 'NoSchedule',
    });
  });

  t.test(
    'impersonation headers set the user and groups, and require the impersonate permission',
    async (t) => {
      const selfReviewPath = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
      const impersonate = (headers: Record<string, string | string[]>, caller?: UserInfo) =>
        call('POST', selfReviewPath, {
          headers,
          body: {},
          ...(caller === undefined ? {} : { user: caller }),
        });
      for (const [groupHeader, groups] of [
        ['a', ['a']],
        [
          ['a', 'b'],
          ['a', 'b'],
        ],
        ['x,system:masters', ['x,system:masters']],
        [
          ['cn=admins,ou=groups', 'b'],
          ['cn=admins,ou=groups', 'b'],
        ],
      ] as const)
        t.strictSame(
          (await impersonate({ 'impersonate-user': 'ann', 'impersonate-group': [groupHeader].flat() })).at(
            'status.userInfo',
          ),
          { username: 'ann', groups: [...groups, 'system:authenticated'] },
        );
      const serviceAccountHeaders = { 'impersonate-user': 'system:serviceaccount:default:robot' };
      const robotGroups = [
        'system:serviceaccounts',
        'system:serviceaccounts:default',
        'system:authenticated',
      ];
      t.strictSame((await impersonate(serviceAccountHeaders)).at('status.userInfo.groups'), robotGroups);
      const extraHeaders = { 'impersonate-uid': '7', 'impersonate-extra-acme.com%2Fteam': 'x' };
      t.match((await impersonate({ 'impersonate-user': 'ann', ...extraHeaders })).at('status.userInfo'), {
        uid: '7',
        extra: { 'acme.com/team': ['x'] },
      });
      t.equal((await impersonate({ 'impersonate-group': 'a' })).code, 400);
      const listResponse = await call('GET', '/api/v1/pods', { headers: { 'impersonate-user': 'ann' } });
      t.equal(listResponse.code, 403, 'the permissions of the impersonated user apply');
      const rejection = await impersonate({ 'impersonate-user': 'ann' }, makeUser('eve'));
      t.equal(rejection.code, 403);
      t.equal(
        rejection.at('message'),
        'users "ann" is forbidden: User "eve" cannot impersonate resource "users" in API group "" at the cluster scope',
      );
      const rules = [
        { apiGroups: [''], resources: ['users'], resourceNames: ['ann'], verbs: ['impersonate'] },
      ];
      await call('POST', `${rbacPath}/clusterroles`, { body: { metadata: { name: 'as-ann' }, rules } });
      const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'as-ann' };
      const subjects = [{ kind: 'User', name: 'eve', apiGroup: 'rbac.authorization.k8s.io' }];
      await call('POST', `${rbacPath}/clusterrolebindings`, {
        body: { metadata: { name: 'eve' }, roleRef, subjects },
      });
      const impersonateAsEve = (headers: Record<string, string | string[]>) =>
        impersonate(headers, makeUser('eve'));
      await eventually(
        'bound',
        async () => (await impersonateAsEve({ 'impersonate-user': 'ann' })).code === 201,
      );
      t.equal((await impersonateAsEve({ 'impersonate-user': 'bob' })).code, 403);
      t.equal(
        (await impersonateAsEve({ 'impersonate-user': 'ann', 'impersonate-group': 'system:masters' })).code,
        403,
      );
    },
  );

  t.test('only v1 of SelfSubjectReview is offered, and served', async (t) => {
    const group = await call('GET', '/apis/authentication.k8s.io');
    t.match(group.at('versions'), [{ version: 'v1' }]);
    for (const version of ['v1beta1', 'v1alpha1']) {
      const versionPath = `/apis/authentication.k8s.io/${version}`;
      t.equal((await call('GET', versionPath)).code, 404);
      t.equal((await call('POST', `${versionPath}/selfsubjectreviews`, { body: {} })).code, 404);
      t.notMatch((await call('GET', '/openapi/v2')).text, `${version}.SelfSubjectReview`);
    }
  });

  t.test('self reviews describe the requesting user', async (t) => {
    const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
    const resourceAttributes = { verb: 'get', resource: 'pods', namespace: 'default' };
    const reviewAccess = (caller: UserInfo, attributes: object = resourceAttributes) =>
      call('POST', path, { user: caller, body: { spec: { resourceAttributes: attributes } } });
    t.equal((await reviewAccess(makeUser('somebody'))).at('status.allowed'), false);
    t.equal((await reviewAccess(makeUser('chief', 'system:masters'))).at('status.allowed'), true);
    const listNodesAttributes = { verb: 'list', resource: 'nodes' };
    t.strictSame((await reviewAccess(makeUser('system:kube-scheduler'), listNodesAttributes)).at('status'), {
      allowed: true,
      reason:
        'RBAC: allowed by ClusterRoleBinding "system:kube-scheduler" of ClusterRole "system:kube-scheduler" to User "system:kube-scheduler"',
    });
    const conflictingSpec = {
      resourceAttributes: listNodesAttributes,
      nonResourceAttributes: { path: '/', verb: 'get' },
    };
    t.equal((await call('POST', path, { body: { spec: conflictingSpec } })).code, 422);
    t.equal((await call('POST', path, { body: { spec: {} } })).code, 422);
    const rules = '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews';
    const reviewRules = (caller: UserInfo) =>
      call('POST', rules, { user: caller, body: { spec: { namespace: 'default' } } });
    const node = await reviewRules(makeUser('system:node:node-1', 'system:nodes'));
    t.match(node.at('status'), {
      incomplete: true,
      evaluationError: 'node authorizer does not support user rule resolution',
    });
    t.equal((await reviewRules(makeUser('somebody'))).at('status.incomplete'), false);
    t.equal((await call('POST', rules, { body: { spec: {} } })).at('message'), 'no namespace on request');
  });
});

t.test(
  'missingPermissions returns the requested permissions that the granted rules do not cover',
  async (t) => {
    const makeRule = (
      apiGroups: string[],
      resources: string[],
      verbs: string[],
      resourceNames?: string[],
    ) => ({
      apiGroups,
      resources,
      verbs,
      ...(resourceNames === undefined ? {} : { resourceNames }),
    });
    const grantedRules = [
      makeRule([''], ['pods'], ['get', 'list']),
      makeRule(['apps'], ['*'], ['*'], ['web']),
    ];
    t.strictSame(missingPermissions(grantedRules, [makeRule([''], ['pods'], ['list', 'get'])]), []);
    t.equal(missingPermissions(grantedRules, [makeRule([''], ['pods'], ['*'])]).length, 1);
    t.strictSame(
      missingPermissions(grantedRules, [makeRule(['apps'], ['deployments'], ['delete'], ['web'])]),
      [],
    );
    t.equal(missingPermissions(grantedRules, [makeRule(['apps'], ['deployments'], ['delete'])]).length, 1);
    t.equal(missingPermissions([], [{ nonResourceURLs: ['/metrics'], verbs: ['get'] }]).length, 1);
  },
);
