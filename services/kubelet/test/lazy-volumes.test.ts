import type { Node } from '@kubelab/api';
import { Client } from '@kubelab/client';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { LazyVolumes } from '../src/csi/lazy-volumes.js';
import { eventually, log, PodApi, world } from './cluster.js';

t.test('a node that has lost its files withdraws the volumes that it reported as in use', async (t) => {
  const api = new PodApi();
  const status = { volumesInUse: ['kubernetes.io/csi/disk^data'] };
  const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' }, status };
  api.put('nodes', node);
  const volumes = new LazyVolumes({
    world,
    log,
    client: new Client(api),
    events: { record: () => {} },
    nodeName: 'node-1',
    dataDirectory: t.testdir(),
    enqueuePod: () => {},
  });
  await volumes.start();
  volumes.observeNode(node);
  const volumesInUse = () => propertiesOf(api.get('nodes', 'node-1')?.status).volumesInUse;
  await t.resolves(eventually('no volume is in use', () => volumesInUse() === undefined));
  await volumes.stop();
});
