import t from 'tap';
import { type ApiResult, eventually, pick, type TestServer } from '../harness.js';
import {
  codeAndMessage,
  configureWebhooks,
  makeRules,
  makeWebhook,
  mutatingConfigsPath,
  patchResponse,
  serverWithFakeWebhooks,
  validatingConfigsPath,
} from './webhook-support.js';

/**
 * Tests the content of the admission requests that webhooks and policies receive, including the API version
 * of the objects. The webhooks are fakes: `makeWebhook('x')` is called at the path /x, `hooks.handlers` sets
 * the response for a path, and `hooks.calls` records the calls.
 */

const podsPath = '/api/v1/namespaces/default/pods';
const admissionApiPath = '/apis/admissionregistration.k8s.io/v1';

t.test('webhooks receive CONNECT requests with their options', async (t) => {
  const { server, hooks } = await serverWithFakeWebhooks();
  const { call } = server;
  await configureWebhooks(server, validatingConfigsPath, [
    makeWebhook('connects', {
      rules: makeRules(['pods/*', 'nodes/proxy'], ['CONNECT']),
      matchConditions: [{ name: 'm', expression: 'request.operation == "CONNECT"' }],
    }),
    makeWebhook('labelled', { rules: makeRules(['pods/*']), objectSelector: { matchLabels: { app: 'x' } } }),
  ]);
  const cases: readonly (readonly [string, Readonly<Record<string, string>>, object])[] = [
    [
      `${podsPath}/web/exec`,
      { command: 'ls', container: 'c', stdout: 'true', stdin: 'false' },
      { kind: 'PodExecOptions', apiVersion: 'v1', stdout: true, container: 'c', command: ['ls'] },
    ],
    // Each case has a path, a query, and the options object that the webhook must receive.
    [`${podsPath}/web/attach`, { tty: '1' }, { kind: 'PodAttachOptions', apiVersion: 'v1', tty: true }],
    [
      `${podsPath}/web/portforward`,
      { ports: '80,81' },
      { kind: 'PodPortForwardOptions', apiVersion: 'v1', ports: [80, 81] },
    ],
    [`${podsPath}/web/proxy/a/b`, {}, { kind: 'PodProxyOptions', apiVersion: 'v1', path: '/a/b' }],
    ['/api/v1/nodes/n1/proxy/pods', {}, { kind: 'NodeProxyOptions', apiVersion: 'v1', path: '/pods' }],
  ];
  for (const [path, query, options] of cases) {
    hooks.calls.length = 0;
    hooks.handlers.set('/connects', () => ({ allowed: true }));
    t.equal((await call('GET', path, { query })).code, 404, 'allowed, but there is no such target');
    t.strictSame(hooks.calledPaths(), ['/connects'], 'connect options have no labels to select by');
    const { request } = hooks.calls[0] ?? {};
    t.strictSame(request?.object, options);
    t.match(request, {
      operation: 'CONNECT',
      kind: { group: '', version: 'v1', kind: pick(options, 'kind') },
      name: path.includes('/nodes/') ? 'n1' : 'web',
      oldObject: null,
      options: null,
    });
    hooks.handlers.set('/connects', () => ({ allowed: false, status: { code: 403, message: 'not now' } }));
    const rejection = await call('GET', path, { query });
    t.equal(
      codeAndMessage(rejection),
      '403 admission webhook "connects.example.com" denied the request: not now',
    );
  }
});

t.test('a policy can forbid exec', async (t) => {
  const { server } = await serverWithFakeWebhooks();
  const { call } = server;
  const spec = {
    matchConstraints: { resourceRules: makeRules(['pods/exec'], ['CONNECT']) },
    validations: [{ expression: '!("rm" in object.command)', message: 'no rm' }],
  };
  await createAdmissionObject(server, 'validatingadmissionpolicies', { metadata: { name: 'no-rm' }, spec });
  const binding = { policyName: 'no-rm', validationActions: ['Deny'] };
  await createAdmissionObject(server, 'validatingadmissionpolicybindings', {
    metadata: { name: 'no-rm' },
    spec: binding,
  });
  const execInPod = (command: string) =>
    call('GET', `${podsPath}/web/exec`, { query: { command, stdout: '1' } });
  await eventually('exec is forbidden', async () =>
    /denied request: no rm$/.test(codeAndMessage(await execInPod('rm'))),
  );
  t.equal((await execInPod('ls')).code, 404);
  await call('DELETE', `${admissionApiPath}/validatingadmissionpolicybindings/no-rm`);
});

t.test('webhooks receive the bodies of subresources that are not stored', async (t) => {
  const { server, hooks } = await serverWithFakeWebhooks();
  const { call } = server;
  const containers = [{ name: 'c', image: 'busybox' }];
  const deploymentsPath = '/apis/apps/v1/namespaces/default/deployments';
  const labels = { app: 'web' };
  const createResponses = [
    await call('POST', '/api/v1/nodes', { body: { metadata: { name: 'n1' } } }),
    await call('POST', podsPath, { body: { metadata: { name: 'web' }, spec: { containers } } }),
    await call('POST', podsPath, { body: { metadata: { name: 'other' }, spec: { containers } } }),
    await call('POST', deploymentsPath, {
      body: {
        metadata: { name: 'web' },
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
      },
    }),
  ];
  for (const response of createResponses) t.equal(response.code, 201, codeAndMessage(response));
  const broadRules = {
    rules: makeRules(['pods', 'pods/*', 'bindings', 'deployments', '*/scale', '*/token']),
  };
  await configureWebhooks(server, validatingConfigsPath, [makeWebhook('sees', broadRules)]);
  await call('POST', mutatingConfigsPath, {
    body: { metadata: { name: 'test' }, webhooks: [makeWebhook('changes', broadRules)] },
  });
  const target = { kind: 'Node', name: 'n1' };
  const scale = { metadata: { name: 'web' }, spec: { replicas: 3 } };
  hooks.handlers.set('/changes', ({ operation }) =>
    operation === 'UPDATE'
      ? patchResponse([{ op: 'replace', path: '/spec/replicas', value: 4 }])
      : patchResponse([{ op: 'add', path: '/metadata/annotations', value: { seen: 'yes' } }]),
  );
  await eventually('both webhooks are called', async () => {
    hooks.calls.length = 0;
    await call('PUT', `${deploymentsPath}/web/scale`, { body: scale, query: { dryRun: 'All' } });
    return hooks.calledPaths().join() === '/changes,/sees';
  });
  // Each case below has a method, a path, a body, and the admission request that the validating webhook must
  // receive.
  const annotations = { seen: 'yes' };
  const cases: readonly (readonly ['POST' | 'PUT', string, object, object])[] = [
    [
      'POST',
      `${podsPath}/web/binding`,
      { target },
      {
        kind: { group: '', version: 'v1', kind: 'Binding' },
        resource: { group: '', version: 'v1', resource: 'pods' },
        subResource: 'binding',
        operation: 'CREATE',
        object: { kind: 'Binding', metadata: { name: 'web', annotations }, target },
        oldObject: null,
      },
    ],
    [
      'POST',
      '/api/v1/namespaces/default/bindings',
      { metadata: { name: 'other' }, target },
      { resource: { resource: 'bindings' }, operation: 'CREATE', object: { kind: 'Binding', target } },
    ],
    [
      'PUT',
      `${deploymentsPath}/web/scale`,
      scale,
      {
        kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
        resource: { group: 'apps', version: 'v1', resource: 'deployments' },
        operation: 'UPDATE',
        object: { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 4 } },
        oldObject: { kind: 'Scale', spec: { replicas: 1 } },
      },
    ],
    [
      'POST',
      '/api/v1/namespaces/default/serviceaccounts/default/token',
      { spec: { expirationSeconds: 700 } },
      { subResource: 'token', object: { kind: 'TokenRequest', spec: { expirationSeconds: 700 } } },
    ],
    [
      'POST',
      `${podsPath}/web/eviction`,
      { metadata: { name: 'web' } },
      {
        kind: { group: 'policy', version: 'v1', kind: 'Eviction' },
        subResource: 'eviction',
        name: 'web',
        namespace: 'default',
        object: { apiVersion: 'policy/v1', kind: 'Eviction' },
      },
    ],
  ];
  for (const [method, path, body, request] of cases) {
    hooks.calls.length = 0;
    const response = await call(method, path, { body });
    t.ok(response.code < 300, `${path}: ${codeAndMessage(response)}`);
    t.strictSame(hooks.calledPaths(), ['/changes', '/sees'], `${path}: each webhook is called once`);
    t.match(hooks.calls[1]?.request, request, path);
  }
  t.equal((await call('GET', `${deploymentsPath}/web`)).at('spec.replicas'), 4);
  t.match((await call('GET', `${podsPath}/other`)).json, {
    metadata: { annotations },
    spec: { nodeName: 'n1' },
  });
  hooks.handlers.set('/sees', () => ({ allowed: false, status: { message: 'no' } }));
  const rejection = await call('POST', `${podsPath}/other/eviction`, {
    body: { metadata: { name: 'other' } },
  });
  t.equal(codeAndMessage(rejection), '400 admission webhook "sees.example.com" denied the request: no');
});

t.test("webhooks receive the client's create, update and delete options", async (t) => {
  const { server, hooks } = await serverWithFakeWebhooks();
  const { call } = server;
  const configMapsPath = '/api/v1/namespaces/default/configmaps';
  await configureWebhooks(server, validatingConfigsPath, [makeWebhook('options')]);
  await call('POST', configMapsPath, {
    body: { metadata: { name: 'a' } },
    query: { fieldManager: 'me', fieldValidation: 'Strict' },
  });
  await call('PUT', `${configMapsPath}/a`, { body: { metadata: { name: 'a' }, data: { a: 'b' } } });
  const uid = String((await call('GET', `${configMapsPath}/a`)).at('metadata.uid'));
  await call('DELETE', `${configMapsPath}/a`, {
    body: { propagationPolicy: 'Foreground', gracePeriodSeconds: 3, preconditions: { uid } },
  });
  const metaApiVersion = { apiVersion: 'meta.k8s.io/v1' };
  t.strictSame(
    hooks.calls.map(({ request }) => request.options),
    [
      { kind: 'CreateOptions', ...metaApiVersion, fieldManager: 'me', fieldValidation: 'Strict' },
      { kind: 'UpdateOptions', ...metaApiVersion },
      {
        kind: 'DeleteOptions',
        ...metaApiVersion,
        gracePeriodSeconds: 3,
        propagationPolicy: 'Foreground',
        preconditions: { uid },
      },
    ],
  );
});

t.test('matchPolicy Equivalent converts to the version of the rule', async (t) => {
  const { server, hooks } = await serverWithFakeWebhooks();
  const { call } = server;
  const rulesForVersion = (version: string) => [
    { apiGroups: ['autoscaling'], apiVersions: [version], operations: ['*'], resources: ['*'] },
  ];
  await configureWebhooks(server, validatingConfigsPath, [
    makeWebhook('equivalent', { rules: rulesForVersion('v1'), matchPolicy: 'Equivalent' }),
    makeWebhook('exact', { rules: rulesForVersion('v1'), matchPolicy: 'Exact' }),
    makeWebhook('unknown', { rules: rulesForVersion('v2beta2'), matchPolicy: 'Equivalent' }),
  ]);
  await call('POST', mutatingConfigsPath, {
    body: {
      metadata: { name: 'test' },
      webhooks: [makeWebhook('mutates', { rules: rulesForVersion('v1') })],
    },
  });
  hooks.handlers.set('/mutates', () =>
    patchResponse([{ op: 'replace', path: '/spec/targetCPUUtilizationPercentage', value: 70 }]),
  );
  const target = { type: 'Utilization', averageUtilization: 50 };
  const metrics = [{ type: 'Resource', resource: { name: 'cpu', target } }];
  const scaleTargetRef = { kind: 'Deployment', name: 'web', apiVersion: 'apps/v1' };
  const dryRunCreateHpa = (): Promise<ApiResult> => {
    hooks.calls.length = 0;
    return call('POST', '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', {
      body: { metadata: { name: 'web' }, spec: { scaleTargetRef, maxReplicas: 3, metrics } },
      query: { dryRun: 'All' },
    });
  };
  await eventually('both webhooks are called', async () => {
    await dryRunCreateHpa();
    return hooks.calledPaths().join() === '/mutates,/equivalent';
  });
  const createdHpa = await dryRunCreateHpa();
  t.equal(createdHpa.at('apiVersion'), 'autoscaling/v2');
  t.equal(createdHpa.at('spec.metrics.0.resource.target.averageUtilization'), 70, codeAndMessage(createdHpa));
  t.match(hooks.calls[1]?.request, {
    kind: { group: 'autoscaling', version: 'v1', kind: 'HorizontalPodAutoscaler' },
    requestKind: { version: 'v2' },
    resource: { version: 'v1' },
    requestResource: { version: 'v2' },
    object: { apiVersion: 'autoscaling/v1', spec: { targetCPUUtilizationPercentage: 70 } },
  });
});

async function createAdmissionObject({ call }: TestServer, resource: string, body: object): Promise<void> {
  const created = await call('POST', `${admissionApiPath}/${resource}`, { body });
  if (created.code !== 201) throw new Error(codeAndMessage(created));
}
