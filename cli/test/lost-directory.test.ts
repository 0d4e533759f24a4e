// Tests which node folders are removed after a running cluster has lost its data directory.

import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { NodeFolders } from '../src/features/lifecycle/directory-watch.adapter.js';
import { removeRecreatedFolders } from '../src/features/lifecycle/lost-directory.js';

t.test('only the node folders that kubelets have recreated are removed', async (t) => {
  const root = t.testdir({ data: { 'cluster.json': '{}', 'node-1': { 'pod.yaml': '' }, 'node-2': {} } });
  const directory = `${root}/data`;
  const nodeFolders = new NodeFolders(directory);
  mkdirSync(`${directory}/node-3`);
  nodeFolders.remember();
  renameSync(`${directory}/cluster.json`, `${root}/cluster.json`);
  rmSync(`${directory}/node-2`, { recursive: true });
  mkdirSync(`${directory}/node-2`);
  await removeRecreatedFolders(createRealWorld({ host: 'test' }), directory, {}, nodeFolders);
  t.strictSame(readdirSync(directory), ['node-1', 'node-3']);
  t.strictSame(readdirSync(`${directory}/node-1`), ['pod.yaml']);
});
