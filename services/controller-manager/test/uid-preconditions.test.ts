// Tests the client's guards against the real apiserver.

import { configMapKind, crdKind, type KubeObject, knownKind, type Pod, podKind } from '@kubelab/api';
import { confirmUnchanged, readLive } from '@kubelab/client';
import t from 'tap';
import { kindOfCrd } from '../src/custom-kinds.js';
import { makePodTemplate, TestCluster } from './harness.js';

const metadata = { namespace: 'default', name: 'web' };
const labelPatch = { metadata: { labels: { changed: 'yes' } } };

async function recreate(cluster: TestCluster, kind: typeof podKind, object: KubeObject) {
  const predecessor = await cluster.create(kind, object);
  await cluster.delete(kind, 'web', { gracePeriodSeconds: 0 });
  return { predecessor, successor: await cluster.create(kind, object) };
}

t.test('a write that is addressed to an object never changes its successor', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: [] });
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: makePodTemplate({}).spec };
  const { predecessor, successor } = await recreate(cluster, podKind, pod);
  const pods = cluster.client.for(podKind);
  const applier = { fieldManager: 'test', force: true };
  const intent = { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, labels: { applied: 'yes' } } };
  const writes: Record<string, (target: KubeObject) => Promise<unknown>> = {
    merge: (target) => pods.patch(target, 'merge', labelPatch),
    strategic: (target) => pods.patch(target, 'strategic', labelPatch),
    json: (target) =>
      pods.patch(target, 'json', [{ op: 'add', path: '/metadata/labels', value: { a: 'b' } }]),
    apply: (target) => pods.patch(target, 'apply', intent, applier),
    status: (target) => pods.patchStatus(target, 'strategic', { status: { message: 'changed' } }),
    applyStatus: (target) =>
      pods.patchStatus(target, 'apply', { ...intent, status: { reason: 'A' } }, applier),
    evict: (target) => pods.evict(target),
    delete: (target) => pods.delete(target),
    deleteIfUnchanged: (target) => pods.deleteIfUnchanged(target),
  };
  for (const [name, write] of Object.entries(writes))
    await t.rejects(
      cluster.runUntilDone(() => write(predecessor)),
      /not found/,
      name,
    );
  t.strictSame(await cluster.get(podKind, 'web'), successor);
  const { evict, delete: _delete, deleteIfUnchanged, ...patches } = writes;
  for (const write of Object.values(patches)) await cluster.runUntilDone(() => write(successor));
  await t.rejects(
    cluster.runUntilDone(() => pods.deleteIfUnchanged(successor)),
    /Operation cannot be fulfilled/,
  );
  await cluster.runUntilDone(() => pods.evict(successor));
  const applyAgain = () => pods.patch(successor, 'apply', intent, applier);
  await t.rejects(cluster.runUntilDone(applyAgain), /not found/, 'an apply creates nothing');
});

t.test('a status patch of a custom object never changes its successor', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: [] });
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const definition = await cluster.create(crdKind, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'shops.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Shop', plural: 'shops' },
      versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
    },
  });
  await cluster.advance(2_000);
  const kind = kindOfCrd(await cluster.get(crdKind, definition.metadata.name));
  if (kind === undefined) throw new Error('the definition is not served');
  const shop = { apiVersion: 'example.com/v1', kind: 'Shop', metadata };
  const { predecessor, successor } = await recreate(cluster, kind, shop);
  const open = (target: KubeObject) =>
    cluster.runUntilDone(() =>
      cluster.client.for(kind).patchStatus(target, 'merge', { status: { open: true } }),
    );
  await t.rejects(open(predecessor), /Operation cannot be fulfilled/);
  t.strictSame((await open(successor)).status, { open: true });
});

t.test('live reads tell an object from its successor and from its later versions', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: [] });
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata };
  const { predecessor, successor } = await recreate(cluster, configMapKind, configMap);
  const read = (identity: typeof metadata) =>
    cluster.runUntilDone(() => readLive(cluster, configMapKind, identity));
  const confirm = (object: KubeObject) =>
    cluster.runUntilDone(() => confirmUnchanged(cluster, configMapKind, object));
  t.strictSame(
    [await read({ ...predecessor.metadata, ...metadata }), await read(metadata)],
    [undefined, successor],
  );
  await t.rejects(confirm(predecessor), /not found/);
  await t.resolves(confirm(successor));
  await cluster.patch(configMapKind, 'web', labelPatch);
  await t.rejects(confirm(successor), /Operation cannot be fulfilled/);
});

t.test("a status patch never changes a ResourceClaim's successor", async (t) => {
  const cluster = await TestCluster.start(t, { controllers: [] });
  const kind = knownKind('resource.k8s.io', 'v1', 'ResourceClaim');
  const claim = { apiVersion: 'resource.k8s.io/v1', kind: 'ResourceClaim', metadata, spec: {} };
  const { predecessor, successor } = await recreate(cluster, kind, claim);
  const patch = { status: { allocation: { devices: {} } } };
  const allocate = (target: KubeObject) =>
    cluster.runUntilDone(() => cluster.client.for(kind).patchStatus(target, 'merge', patch));
  await t.rejects(allocate(predecessor), /not found/);
  t.strictSame(await cluster.get(kind, 'web'), successor);
  await t.resolves(allocate(successor));
});
