import t from 'tap';
import { type ApiResult, eventually, pick, startReadyServer, type TestServer } from '../harness.js';

const namespacePath = '/api/v1/namespaces/default';
const makeContainer = (requests: object = {}, limits: object = {}) => ({
  name: 'c',
  image: 'i:1',
  resources: { requests, limits },
});
const makePod = (name: string, requests: object = {}, limits: object = {}, extraSpec: object = {}) => ({
  metadata: { name },
  spec: { containers: [makeContainer(requests, limits)], ...extraSpec },
});
const codeAndMessage = (response: ApiResult) => `${response.code} ${response.at('message')}`;

/**
 * Creates a quota with a status, as the ResourceQuota controller would, and waits until every server has
 * received it.
 */
async function createQuota(
  servers: readonly TestServer[],
  name: string,
  spec: object,
  used: object,
): Promise<void> {
  const [server] = servers;
  if (server === undefined) throw new Error('no server');
  const path = `${namespacePath}/resourcequotas`;
  const createdQuota = await server.call('POST', path, { body: { metadata: { name }, spec } });
  const status = { hard: pick(spec, 'hard'), used };
  await server.call('PUT', `${path}/${name}/status`, { body: { ...(createdQuota.json as object), status } });
  for (const server of servers)
    await eventually('admission has seen the quota', async () => {
      const body = makePod('probe', { cpu: '1', memory: '1' }, { cpu: '1', memory: '1' });
      const probe = await server.call('POST', `${namespacePath}/pods`, { body, query: { dryRun: 'All' } });
      const { code } = await server.call('GET', `${path}/${name}`, { query: { resourceVersion: '0' } });
      return (
        code === 200 && probe.at('message') !== `pods "probe" is forbidden: status unknown for quota: ${name}`
      );
    });
}

const readUsage = async (server: TestServer, name: string) =>
  (await server.call('GET', `${namespacePath}/resourcequotas/${name}`)).at('status.used');

t.test("quotas count the usage of new objects, and their errors match Kubernetes' messages", async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const hard = {
    pods: '3',
    'requests.cpu': '1',
    'limits.memory': '1Gi',
    'count/configmaps': '1',
    services: '2',
  };
  await createQuota(
    [server],
    'q',
    { hard: { ...hard, 'services.nodeports': '1' } },
    {
      pods: '0',
      'requests.cpu': '0',
      'limits.memory': '0',
      'count/configmaps': '0',
      services: '0',
      'services.nodeports': '0',
    },
  );
  const createResource = (resource: string, body: object, query = {}) =>
    call('POST', `${namespacePath}/${resource}`, { body, query });

  t.equal(
    codeAndMessage(await createResource('pods', makePod('silent'))),
    '403 pods "silent" is forbidden: failed quota: q: must specify limits.memory for: c; requests.cpu for: c',
  );
  const requestsAndLimits = [{ cpu: '600m' }, { memory: '600Mi' }] as const;
  t.equal(
    (await createResource('pods', makePod('trial', ...requestsAndLimits), { dryRun: 'All' })).code,
    201,
  );
  t.match(await readUsage(server, 'q'), { pods: '0' }, 'a dry run is not charged');
  t.equal((await createResource('pods', makePod('a', ...requestsAndLimits))).code, 201);
  t.match(await readUsage(server, 'q'), { pods: '1', 'requests.cpu': '600m', 'limits.memory': '600Mi' });
  t.equal(
    codeAndMessage(await createResource('pods', makePod('b', ...requestsAndLimits))),
    '403 pods "b" is forbidden: exceeded quota: q, requested: limits.memory=600Mi,requests.cpu=600m, used: limits.memory=600Mi,requests.cpu=600m, limited: limits.memory=1Gi,requests.cpu=1',
  );
  t.equal(
    codeAndMessage(await createResource('pods', makePod('a', { cpu: '1m' }, { memory: '1Mi' }))),
    '409 pods "a" already exists',
  );
  t.match(await readUsage(server, 'q'), { pods: '1' }, 'a failed write is not charged');

  t.equal((await createResource('configmaps', { metadata: { name: 'one' } })).code, 201);
  t.equal(
    codeAndMessage(await createResource('configmaps', { metadata: { name: 'two' } })),
    '403 configmaps "two" is forbidden: exceeded quota: q, requested: count/configmaps=1, used: count/configmaps=1, limited: count/configmaps=1',
  );
  const ports = [
    { name: 'a', port: 1 },
    { name: 'b', port: 2 },
  ];
  const service = await createResource('services', { metadata: { name: 's' }, spec: { ports } });
  t.equal(service.code, 201);
  const patchResponse = await call('PATCH', `${namespacePath}/services/s`, {
    body: { spec: { type: 'NodePort' } },
    headers: { 'content-type': 'application/merge-patch+json' },
  });
  t.equal(
    codeAndMessage(patchResponse),
    '403 services "s" is forbidden: exceeded quota: q, requested: services.nodeports=2, used: services.nodeports=0, limited: services.nodeports=1',
  );
  await createQuota([server], 'uncounted', { hard: { secrets: '1' } }, {});
  t.equal(
    codeAndMessage(await createResource('secrets', { metadata: { name: 'x' } })),
    '403 secrets "x" is forbidden: status unknown for quota: uncounted, resources: secrets',
  );
});

t.test('a quota with scopes applies only to matching pods', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const onePodLimit = { hard: { pods: '1' } };
  const matchExpressions = [{ scopeName: 'PriorityClass', operator: 'In', values: ['system-node-critical'] }];
  await createQuota([server], 'short', { ...onePodLimit, scopes: ['Terminating'] }, { pods: '1' });
  await createQuota(
    [server],
    'critical',
    { ...onePodLimit, scopeSelector: { matchExpressions } },
    { pods: '1' },
  );
  // Returns 'made' if the pod is admitted, and otherwise the name of the exceeded quota.
  const dryRunPod = async (body: object) => {
    const response = await server.call('POST', `${namespacePath}/pods`, { body, query: { dryRun: 'All' } });
    return response.code === 201 ? 'made' : /exceeded quota: (\w+)/.exec(String(response.at('message')))?.[1];
  };
  t.equal(await dryRunPod(makePod('a')), 'made');
  t.equal(await dryRunPod(makePod('a', {}, {}, { activeDeadlineSeconds: 5 })), 'short');
  t.equal(await dryRunPod(makePod('a', {}, {}, { priorityClassName: 'system-node-critical' })), 'critical');
});

t.test('two apiservers and many writers never exceed a quota', async (t) => {
  const firstServer = await startReadyServer();
  const secondServer = await startReadyServer(firstServer.store, 'apiserver-1');
  t.teardown(() => secondServer.stop());
  t.teardown(() => firstServer.stop());
  const servers = [firstServer, secondServer];
  await createQuota(servers, 'q', { hard: { pods: '20' } }, { pods: '0' });
  let isControllerRunning = true;
  const podsPath = `${namespacePath}/pods`;
  // Simulates the ResourceQuota controller: reads the quota, counts the pods, and writes the status with the
  // resourceVersion that it read.
  const runController = async () => {
    while (isControllerRunning) {
      const quotaResponse = await secondServer.call('GET', `${namespacePath}/resourcequotas/q`);
      const items = (await secondServer.call('GET', podsPath)).at('items');
      const status = {
        hard: { pods: '20' },
        used: { pods: String(Array.isArray(items) ? items.length : -1) },
      };
      const body = { ...(quotaResponse.json as object), status };
      await secondServer.call('PUT', `${namespacePath}/resourcequotas/q/status`, { body });
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  };
  const controllerDone = runController();
  const responses = await Promise.all(
    Array.from({ length: 60 }, (_unused, index) => {
      const server = servers[index % 2] ?? firstServer;
      return server.call('POST', podsPath, { body: makePod(`p-${index}`) });
    }),
  );
  isControllerRunning = false;
  await controllerDone;
  const codes = responses.map((response) => response.code);
  t.equal(codes.filter((code) => code === 201).length, 20);
  t.equal(
    codes.filter((code) => code === 403).length,
    40,
    codeAndMessage(responses.find((response) => response.code !== 201) ?? (responses[0] as ApiResult)),
  );
  const items = (await firstServer.call('GET', podsPath)).at('items');
  t.equal(Array.isArray(items) ? items.length : 0, 20);
  t.strictSame(await readUsage(firstServer, 'q'), { pods: '20' });
});
