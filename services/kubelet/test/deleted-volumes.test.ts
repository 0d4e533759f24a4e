import { readdirSync } from 'node:fs';
import { deletesVolumesAnnotation, deleteVolumePrefix, type Node } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { deleteRequestedVolumes } from '../src/deleted-volumes.js';

t.test('the kubelet deletes requested volumes, and no other folders', async (t) => {
  const [deleted, kept] = [`pvc-${'a'.repeat(36)}`, `pvc-${'b'.repeat(36)}`];
  const root = t.testdir({ [deleted]: { data: 'x' }, [kept]: {}, home: {} });
  const annotations = {
    [deleteVolumePrefix + deleted]: `${root}/${deleted}`,
    [deleteVolumePrefix + kept]: `${root}/${kept}/..`,
    [`${deleteVolumePrefix}home`]: `${root}/home`,
  };
  const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1', annotations } };
  const { log } = silentTelemetry(createSimulation({ seed: 1 }).world('node-1'), 'kubelet', 'node-1');
  const patches: object[] = [];
  await deleteRequestedVolumes(node, log, async (changes) => patches.push(changes));
  t.strictSame(readdirSync(root).sort(), ['home', kept]);
  t.strictSame(patches, [
    { [deletesVolumesAnnotation]: 'true' },
    ...Object.keys(annotations).map((key) => ({ [key]: null })),
  ]);
});
