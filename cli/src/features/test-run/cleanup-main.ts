// Removes what a killed `kubelab test` or `kubelab shake` has left behind (cleanup-guard.adapter.ts).

import { stopAllPods } from '@kubelab/kubelet';
import { createRealWorld } from '@kubelab/world';
import { findTree } from './process-table.adapter.js';
import { leftoverGraceMs, terminateProcesses } from './process-tree.adapter.js';

const [directory, markerVariable] = process.argv.slice(2);
if (directory === undefined || markerVariable === undefined) {
  process.stderr.write('usage: cleanup-main.js CLUSTER_DIRECTORY MARKER_VARIABLE\n');
  process.exit(2);
}
await terminateProcesses(
  (pids) => findTree({ pids, group: undefined, markerVariable }).map(({ pid }) => pid),
  leftoverGraceMs,
);
const world = createRealWorld({ host: 'test-cleanup' });
const names = (await world.disk.exists(directory)) ? await world.disk.list(directory) : [];
for (const node of names.filter((name) => /^node-\d+$/.test(name)))
  await stopAllPods(world, { dataDirectory: `${directory}/${node}` });
await world.disk.remove(directory);
process.exit(0);
