import { readdirSync } from 'node:fs';
import { relative } from 'node:path';
import { deletesVolumesAnnotation, deleteVolumePrefix, type Node } from '@kubelab/api';
import { Client, type InformerHandlers } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { deleteRequestedVolumes, startVolumeDeleter } from '../src/deleted-volumes.js';
import { eventually, PodApi, world } from './cluster.js';

const { log } = silentTelemetry(createSimulation({ seed: 1 }).world('node-1'), 'kubelet', 'node-1');

t.test('the kubelet deletes requested volumes, and no other folders', async (t) => {
  const [deleted, kept] = [`pvc-${'a'.repeat(36)}`, `pvc-${'b'.repeat(36)}`];
  const root = t.testdir({ [deleted]: { data: 'x' }, [kept]: {}, home: {} });
  const annotations = {
    [deleteVolumePrefix + deleted]: `${root}/${deleted}`,
    [deleteVolumePrefix + kept]: `${root}/${kept}/..`,
    [`${deleteVolumePrefix}home`]: `${root}/home`,
  };
  const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1', annotations } };
  const patches: object[] = [];
  await deleteRequestedVolumes(
    node,
    log,
    { diskDirectory: undefined, isMounted: () => false },
    async (changes) => patches.push(changes),
  );
  t.strictSame(readdirSync(root).sort(), ['home', kept]);
  t.strictSame(patches, [
    { [deletesVolumesAnnotation]: 'true' },
    ...Object.keys(annotations).map((key) => ({ [key]: null })),
  ]);
});

t.test('indirect paths and machine disks are refused, and a mounted volume is postponed', async (t) => {
  const name = `pvc-${'a'.repeat(36)}`;
  const root = t.testdir({ [name]: {}, disks: { [name]: {} }, other: {} });
  const patches: object[] = [];
  const request = (folder: string, isMounted = false) => {
    const annotations = {
      [deletesVolumesAnnotation]: 'true',
      [deleteVolumePrefix + name]: `${folder}/${name}`,
    };
    const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1', annotations } };
    const volumes = { diskDirectory: `${root}/disks`, isMounted: () => isMounted };
    return deleteRequestedVolumes(node, log, volumes, async (changes) => patches.push(changes));
  };
  await t.rejects(request(root, true), /when no pod mounts it/);
  t.strictSame(patches, [], 'the request stays');
  for (const folder of [relative('.', root), `${root}/other/..`, `${root}/disks`, `${root}/.//disks`])
    await request(folder);
  t.ok(readdirSync(root).includes(name));
  t.strictSame(readdirSync(`${root}/disks`), [name]);
  await request(root);
  t.notOk(readdirSync(root).includes(name));
});

t.test('the Node shows whether it has its own file system', async (t) => {
  const key = 'kubelab.dev/separate-file-system';
  for (const [hasSeparateFileSystem, oldAnnotations, expectedPatches] of [
    [true, {}, [{ [key]: 'true' }]],
    [true, { [key]: 'true' }, []],
    [false, { [key]: 'true' }, [{ [key]: null }]],
  ] as const) {
    const annotations = { [deletesVolumesAnnotation]: 'true', ...oldAnnotations };
    const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1', annotations } };
    const volumes = { diskDirectory: undefined, isMounted: () => false, hasSeparateFileSystem };
    const patches: object[] = [];
    await deleteRequestedVolumes(node, log, volumes, async (changes) => patches.push(changes));
    t.strictSame(patches, expectedPatches);
  }
});

t.test('a request that only the cache shows deletes nothing', async (t) => {
  const name = `pvc-${'a'.repeat(36)}`;
  const root = t.testdir({ [name]: {} });
  const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' } };
  const annotations = { [deleteVolumePrefix + name]: `${root}/${name}` };
  const cachedNode = { ...node, metadata: { ...node.metadata, annotations } };
  const api = new PodApi();
  api.put('nodes', node);
  const cache = {
    get: () => cachedNode,
    addHandlers: (handlers: InformerHandlers<Node>) => handlers.changed?.(cachedNode, undefined, undefined),
  };
  const volumes = { diskDirectory: undefined, isMounted: () => false };
  const deleter = startVolumeDeleter({ world, log, client: new Client(api) }, cache, volumes);
  t.teardown(() => deleter.stop());
  await eventually('the Node is annotated', () => api.writeCount('PATCH nodes') > 0);
  await world.timers.sleep(100);
  t.strictSame(readdirSync(root), [name]);
});
