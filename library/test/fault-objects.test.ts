// Tests fault injection through Fault custom resources in an in-process cluster from startCluster().

import { fileURLToPath } from 'node:url';
import { type CustomResourceDefinition, configMapKind, crdKind } from '@kubelab/api';
import { createInProcessTransport } from '@kubelab/apiserver';
import { type FaultObjectStatus, faultCrd } from '@kubelab/chaos';
import { EmbeddedEngine, FaultController, type FaultObject, faultKind } from '@kubelab/chaos-engine/embedded';
import { Client } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t, { type Test } from 'tap';
import { type StartOptions, startCluster } from '../src/index.js';
import { internalsOf } from '../src/internals.js';
import { eventually } from './eventually.js';

const world = createRealWorld({ host: 'test' });
async function setUp(t: Test, options: StartOptions) {
  const cluster = await startCluster({ controllers: false, scheduler: false, ...options });
  t.teardown(() => cluster.stop());
  const user = { name: 'ann', groups: ['system:masters'] };
  const client = new Client(createInProcessTransport(world, internalsOf(cluster).handler, user));
  const faults = client.for<FaultObject>(faultKind);
  const statusOf = async (name: string): Promise<FaultObjectStatus> =>
    (await faults.get(undefined, name)).status ?? {};
  /** Creates a Fault, and returns its status when it has this phase. */
  const createFault = async (name: string, spec: object, phase: string) => {
    await faults.create({ apiVersion: 'chaos.kubelab.dev/v1', kind: 'Fault', metadata: { name }, spec });
    await eventually(async () => (await statusOf(name)).phase === phase);
    return statusOf(name);
  };
  return { cluster, client, faults, statusOf, createFault };
}

const failAllRequests = { kind: 'api', effect: 'fail', code: 500 };
const conditions = [{ type: 'Injected', status: 'True' }];

t.test('an embedded cluster applies Fault objects', async (t) => {
  const examplePath = fileURLToPath(new URL('../../../examples/chaos/api-conflicts.yaml', import.meta.url));
  const { cluster, client, faults, statusOf, createFault } = await setUp(t, {
    faultObjects: true,
    manifests: [examplePath],
  });
  const listConfigMaps = () => client.for(configMapKind).list({ namespace: 'default' });
  t.match(
    await statusOf('api-conflicts'),
    { phase: 'Injected' },
    'a Fault from `manifests` is injected when startCluster() resolves',
  );
  await cluster.heal();
  await eventually(async () => (await statusOf('api-conflicts')).phase === 'Healed');

  t.match(await createFault('all', failAllRequests, 'Injected'), {
    target: 'all clients',
    hits: 0,
    conditions,
  });
  await t.rejects(listConfigMaps(), { code: 500 });
  await eventually(async () => (await statusOf('all')).hits === 1);
  await faults.delete({ name: 'all' });
  await eventually(async () => (await faults.list()).items.length === 1);
  await t.resolves(listConfigMaps(), 'a Fault that fails all requests can still be deleted');

  t.match(await createFault('short', { ...failAllRequests, duration: '1ms' }, 'Healed'), { conditions });
  await t.resolves(listConfigMaps());

  const getFailureMessage = async (name: string, spec: object) =>
    (await createFault(name, spec, 'Failed')).message;
  t.match(
    await getFailureMessage('kill', { kind: 'kill', target: 'leader' }),
    "kill needs a cluster started with 'kubelab up'",
  );
  t.match(await getFailureMessage('pods', { kind: 'podPartition', from: 'a', to: 'b' }), /nodes/);
  await t.rejects(getFailureMessage('no-code', { kind: 'api', effect: 'fail' }), { message: /needs a code/ });
});

t.test(
  'the Fault CRD is absent by default, and the controller upgrades an older version of it',
  async (t) => {
    const { client, createFault } = await setUp(t, {});
    const crdClient = client.for<CustomResourceDefinition>(crdKind);
    t.strictSame((await crdClient.list()).items, []);
    const olderCrd = JSON.parse(JSON.stringify(faultCrd));
    olderCrd.spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.kind.enum = ['kill'];
    await crdClient.create(olderCrd);
    const engine = new EmbeddedEngine(world, async () => ({
      hits: 0,
      warnings: [],
      heal: async () => undefined,
    }));
    const controller = new FaultController({
      world,
      client,
      engine,
      telemetry: silentTelemetry(world, 'chaos', 'chaos-0'),
    });
    t.teardown(() => controller.stop());
    controller.start();
    await eventually(async () => controller.synced);
    t.match(await createFault('new', { ...failAllRequests, duration: '1ms' }, 'Healed'), { conditions });
  },
);
