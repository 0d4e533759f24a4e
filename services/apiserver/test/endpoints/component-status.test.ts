import t from 'tap';
import { type ApiResult, startReadyServer } from '../harness.js';

const codeAndMessage = (response: ApiResult) => `${response.code} ${response.at('message')}`;

t.test('component statuses and bindings', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call, world } = server;
  const statusesPath = '/api/v1/componentstatuses';
  const readCondition = async (name: string) =>
    (await call('GET', `${statusesPath}/${name}`)).at('conditions.0');

  t.test('ComponentStatuses report health from the leader Leases and from etcd', async (t) => {
    t.match(await readCondition('etcd-0'), { type: 'Healthy', status: 'True', message: 'ok' });
    t.match(await readCondition('scheduler'), { status: 'Unknown', error: 'nobody leads' });
    // A Lease's times have microsecond precision.
    const renewTime = new Date(world.clock.nowMs()).toISOString().replace('Z', '000Z');
    const makeLease = (name: string, overrides: object) => ({
      metadata: { name },
      spec: { holderIdentity: `${name}-0`, leaseDurationSeconds: 600, renewTime, ...overrides },
    });
    const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
    const expiredSpec = { renewTime: '2020-01-01T00:00:00.000000Z' };
    for (const body of [makeLease('kube-scheduler', {}), makeLease('kube-controller-manager', expiredSpec)]) {
      const created = await call('POST', leasesPath, { body });
      t.equal(created.code, 201, codeAndMessage(created));
    }
    t.match(await readCondition('scheduler'), { status: 'True', message: 'ok' });
    t.match(await readCondition('controller-manager'), {
      status: 'Unknown',
      error: /^the lease of kube-controller-manager-0 ran out \d+ s ago$/,
    });
    const list = await call('GET', statusesPath);
    t.equal(list.at('kind'), 'ComponentStatusList');
    t.match(list.headers.warning, /v1 ComponentStatus is deprecated in v1.19\+/);
    const endpoints = await call('GET', '/api/v1/endpoints');
    t.match(
      endpoints.headers.warning,
      /v1 Endpoints is deprecated in v1.33\+; use/,
      'reading another deprecated kind also returns a warning',
    );
    t.match(list.json, {
      items: [
        { metadata: { name: 'controller-manager' } },
        { metadata: { name: 'scheduler' } },
        { metadata: { name: 'etcd-0' } },
      ],
    });
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    const table = await call('GET', statusesPath, { headers: { accept } });
    t.match(table.json, {
      kind: 'Table',
      rows: [
        { cells: ['controller-manager', 'Unhealthy'] },
        { cells: ['scheduler', 'Healthy', 'ok', ''] },
        {},
      ],
    });
    t.equal((await call('GET', `${statusesPath}/nobody`)).code, 404);
    t.equal((await call('POST', statusesPath, { body: { metadata: { name: 'x' } } })).code, 405);
    t.equal((await call('GET', statusesPath, { user: { name: 'reader', groups: [] } })).code, 403);
  });

  t.test("POST to /bindings binds the pod that the Binding's metadata names", async (t) => {
    const podsPath = '/api/v1/namespaces/default/pods';
    const containers = [{ name: 'c', image: 'i:1' }];
    t.equal(
      (await call('POST', podsPath, { body: { metadata: { name: 'p' }, spec: { containers } } })).code,
      201,
    );
    const bindingsPath = '/api/v1/namespaces/default/bindings';
    const target = { kind: 'Node', name: 'node-1' };
    const namelessBinding = await call('POST', bindingsPath, { body: { target } });
    t.equal(namelessBinding.code, 400, codeAndMessage(namelessBinding));
    const firstBinding = await call('POST', bindingsPath, { body: { metadata: { name: 'p' }, target } });
    t.equal(firstBinding.code, 201, codeAndMessage(firstBinding));
    t.equal((await call('GET', `${podsPath}/p`)).at('spec.nodeName'), 'node-1');
    const secondBinding = await call('POST', bindingsPath, { body: { metadata: { name: 'p' }, target } });
    t.match(codeAndMessage(secondBinding), /^409 .*pod p is already assigned to node "node-1"/);
    const nameMismatch = await call('POST', `${podsPath}/p/binding`, {
      body: { metadata: { name: 'q' }, target },
    });
    t.match(codeAndMessage(nameMismatch), /^400 .*name in URL does not match name in Binding object/);
    t.equal((await call('GET', bindingsPath)).code, 405);
  });
});
