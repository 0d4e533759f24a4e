// Tests the change journal, in which the apiserver records each accepted write with credentials redacted.

import type { ChangeRecord } from '@kubelab/history/changes';
import { createTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { admin, eventually, startReadyServer } from '../harness.js';

const world = createRealWorld({ host: 'apiserver-0' });
const telemetry = createTelemetry({
  component: 'apiserver',
  instance: 'apiserver-0',
  world,
  destination: { write: () => undefined },
  keepsJournal: true,
});
const server = await startReadyServer(undefined, undefined, undefined, { telemetry });
t.teardown(() => server.stop());
const { call } = server;
const namespacePath = '/api/v1/namespaces/default';
const mergePatch = (path: string, body: object) =>
  call('PATCH', path, { body, headers: { 'content-type': 'application/merge-patch+json' } });
const podSpec = { containers: [{ name: 'web', image: 'web' }] };

function recordsOf(name: string): ChangeRecord[] {
  const lines = telemetry.journal.read('changes', 0, Number.POSITIVE_INFINITY)?.lines ?? [];
  return lines.map((line): ChangeRecord => JSON.parse(line)).filter((record) => record.name === name);
}

t.test('each write is recorded with its time, its author and the revision that it replaced', async (t) => {
  const startedAtMs = telemetry.tracer.nowMs();
  const body = { metadata: { name: 'colours' }, data: { sky: 'blue' } };
  await call('POST', `${namespacePath}/configmaps`, { body, query: { dryRun: 'All' } });
  const createResponse = await call('POST', `${namespacePath}/configmaps`, {
    body,
    query: { fieldManager: 'painter' },
  });
  await call('POST', `${namespacePath}/configmaps`, { body });
  await mergePatch(`${namespacePath}/configmaps/colours`, { data: { sky: 'grey' } });
  await call('DELETE', `${namespacePath}/configmaps/colours`, { user: { ...admin, name: 'ada' } });
  const records = recordsOf('colours');
  const revision = Number(createResponse.at('metadata.resourceVersion'));
  t.equal(records.length, 3, 'a dry run and a refused write are not recorded');
  t.has(records, [
    {
      revision,
      previous: 0,
      type: 'created',
      verb: 'create',
      manager: 'painter',
      object: { data: body.data },
    },
    { previous: revision, type: 'updated', verb: 'patch', user: 'kubernetes-admin', instance: 'apiserver-0' },
    { previous: records[1]?.revision, type: 'deleted', user: 'ada', object: { data: { sky: 'grey' } } },
  ]);
  const times = [startedAtMs - 1, ...records.map(({ timeMs }) => timeMs), telemetry.tracer.nowMs()];
  t.strictSame(
    times,
    times.toSorted((a, b) => a - b),
  );
});

t.test('Secret values and other credentials are redacted in the journal', async (t) => {
  const lastAppliedKey = 'kubectl.kubernetes.io/last-applied-configuration';
  const stringData = { password: 'hunter2', user: 'hunter3' };
  const annotations = { [lastAppliedKey]: JSON.stringify({ stringData }), checksum: 'hunter4' };
  await call('POST', `${namespacePath}/secrets`, {
    body: { metadata: { name: 'login', annotations }, stringData },
  });
  await mergePatch(`${namespacePath}/secrets/login`, { stringData: { password: 'hunter5' } });
  await call('DELETE', `${namespacePath}/secrets/login`);
  const env = [
    { value: 'hunter6', name: 'DB_PASSWORD' },
    { name: 'TOKEN_PATH', value: '/run/token' },
  ];
  const metadata = { name: 'login', annotations: { [lastAppliedKey]: JSON.stringify({ env }) } };
  const spec = { containers: [{ name: 'web', image: 'web', env }] };
  await call('POST', `${namespacePath}/pods`, { body: { metadata, spec } });
  const data = { key: '-----BEGIN EC PRIVATE KEY-----\nhunter7' };
  await call('POST', `${namespacePath}/configmaps`, { body: { metadata: { name: 'login' }, data } });
  const records = recordsOf('login');
  t.equal(records.length, 5);
  // "aHVudGVy" is "hunter" in base64.
  t.notMatch(JSON.stringify(records), /hunter|aHVudGVy/);
  t.has(records[1], { changedKeys: ['password'], object: { data: { password: '(not kept)' } } });
  t.match(JSON.stringify(records[3]), '/run/token');
});

t.test('a trace span omits the error details of a rejected Secret', async (t) => {
  const traceId = 'de'.repeat(16);
  await createInProcessTransport(world, server.apiserver.handler, admin).request({
    method: 'POST',
    path: '/api/v1/namespaces/absent/secrets',
    body: Buffer.from(JSON.stringify({ metadata: { name: 'refused' } })),
    trace: `00-${traceId}-${'c'.repeat(16)}-01`,
  });
  t.strictSame(
    telemetry.tracer.spans(traceId).flatMap(({ error }) => error || []),
    ['the Secret was not admitted'],
  );
});

t.test('Lease renewals are not recorded, and Node heartbeats are recorded without the object', async (t) => {
  const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
  await call('POST', leasesPath, { body: { metadata: { name: 'beat' }, spec: { holderIdentity: 'a' } } });
  await mergePatch(`${leasesPath}/beat`, { spec: { renewTime: '2026-01-01T00:00:00.000000Z' } });
  await mergePatch(`${leasesPath}/beat`, { spec: { holderIdentity: 'b' } });
  await call('POST', '/api/v1/nodes', { body: { metadata: { name: 'beat' } } });
  for (const [second, status] of ['True', 'True', 'Unknown'].entries()) {
    const conditions = [{ type: 'Ready', status, lastHeartbeatTime: `2026-01-01T00:00:0${second}Z` }];
    await mergePatch('/api/v1/nodes/beat/status', { status: { conditions } });
  }
  t.strictSame(
    recordsOf('beat').map(({ kind, type, object }) => `${kind} ${object === undefined ? 'heartbeat' : type}`),
    ['Lease created', 'Lease updated', 'Node created', 'Node updated', 'Node heartbeat', 'Node updated'],
  );
});

t.test('a record is marked as a rollout only if the pod template is new', async (t) => {
  const deploymentsPath = '/apis/apps/v1/namespaces/default/deployments';
  const labels = { app: 'shop' };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } };
  await call('POST', deploymentsPath, { body: { metadata: { name: 'shop' }, spec } });
  await mergePatch(`${deploymentsPath}/shop/scale`, { spec: { replicas: 3 } });
  await mergePatch(`${deploymentsPath}/shop`, {
    spec: { template: { metadata: { annotations: { a: 'b' } } } },
  });
  await call('DELETE', `${deploymentsPath}/shop`);
  t.strictSame(
    recordsOf('shop').map(({ subresource, isRollout }) => [subresource, isRollout === true]),
    [
      ['', true],
      ['scale', false],
      ['', true],
      ['', false],
    ],
  );
});

t.test('writes of custom resources are recorded', async (t) => {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const spec = {
    group: 'example.com',
    scope: 'Cluster',
    names: { plural: 'ships', kind: 'Ship' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  };
  const body = { metadata: { name: 'ships.example.com' }, spec };
  await call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { body });
  const ship = { apiVersion: 'example.com/v1', kind: 'Ship', metadata: { name: 'argo' }, masts: 1 };
  const createShip = () => call('POST', '/apis/example.com/v1/ships', { body: ship });
  await eventually('the kind is served', async () => (await createShip()).code === 201);
  t.has(recordsOf('argo'), [{ group: 'example.com', resource: 'ships', namespace: '', object: ship }]);
});

// A real etcd cannot store the trace context of a write.
if (process.env.KUBELAB_TEST_STORE !== 'etcd')
  t.test("a binding without a trace context continues the pod's trace", async (t) => {
    const traceId = 'ab'.repeat(16);
    await createInProcessTransport(world, server.apiserver.handler, admin).request({
      method: 'POST',
      path: `${namespacePath}/pods`,
      body: Buffer.from(JSON.stringify({ metadata: { name: 'own' }, spec: podSpec })),
      trace: `00-${traceId}-${'c'.repeat(16)}-01`,
    });
    const body = { metadata: { name: 'own' }, target: { name: 'node-1' } };
    await call('POST', `${namespacePath}/bindings`, { body, user: { ...admin, name: 'my-scheduler' } });
    const spans = telemetry.tracer.spans(traceId);
    t.has(
      spans.find(({ name }) => name === 'POST pods/binding'),
      {
        parentSpanId: spans.find(({ name }) => name === 'store txn')?.spanId,
        attributes: { 'enduser.id': 'my-scheduler' },
      },
    );
    t.match(recordsOf('own')[1], { user: 'my-scheduler', subresource: 'binding', trace: traceId });
  });

t.test('probe output of a pod with Secrets is redacted in the journal, but not in the API', async (t) => {
  const message = 'Readiness probe failed: hunter2';
  const cases = [
    { name: 'open', volumes: [], kept: message },
    {
      name: 'closed',
      volumes: [{ name: 'a', secret: { secretName: 'a' } }],
      kept: 'Readiness probe failed: (not kept)',
    },
  ];
  for (const { name, volumes, kept: recordedMessage } of cases) {
    await call('POST', `${namespacePath}/pods`, {
      body: { metadata: { name }, spec: { ...podSpec, volumes } },
    });
    await call('GET', `${namespacePath}/pods`);
    const involvedObject = { kind: 'Pod', namespace: 'default', name, uid: recordsOf(name)[0]?.uid };
    const body = { metadata: { name }, involvedObject, type: 'Warning', reason: 'Unhealthy', message };
    t.has(await call('POST', `${namespacePath}/events`, { body }), { json: { message } });
    t.has(recordsOf(name)[1], { object: { message: recordedMessage } });
  }
});

t.test('changedKeys names the redacted ConfigMap keys whose values changed', async (t) => {
  await call('POST', `${namespacePath}/configmaps`, {
    body: { metadata: { name: 'mixed' }, data: { DB_PW: 'a', colour: 'a' } },
  });
  await mergePatch(`${namespacePath}/configmaps/mixed`, { data: { DB_PW: 'b', colour: 'b' } });
  t.strictSame(recordsOf('mixed')[1]?.changedKeys, ['DB_PW']);
});

t.test('changedFields names the redacted variables and arguments that a rollout changed', async (t) => {
  const labels = { app: 'rotated' };
  const specWith = (value: string) => {
    const env = ['DB_PASSWORD', 'COLOUR'].map((name) => ({ name, value }));
    const containers = [{ name: 'web', image: 'web', env, args: ['--password', value] }];
    return { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
  };
  const path = '/apis/apps/v1/namespaces/default/deployments';
  await call('POST', path, { body: { metadata: { name: 'rotated' }, spec: specWith('a') } });
  await mergePatch(`${path}/rotated`, { spec: specWith('b') });
  t.strictSame(recordsOf('rotated')[1]?.changedFields, [
    'spec.template.spec.containers[web].env[DB_PASSWORD].value',
    'spec.template.spec.containers[web].args[1]',
  ]);
});
