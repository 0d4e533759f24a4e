// Tests two kubelab additions to NodePort allocation: preferred ports are assigned first, and reserved ports
// are never assigned automatically.

import t from 'tap';
import { readNodePorts } from '../../src/objects/strategies/node-ports.js';
import { startReadyServer } from '../harness.js';

t.test('TCP ports get the preferred NodePorts in order; reserved ones must be requested', async (t) => {
  const nodePorts = {
    preferred: readNodePorts('preferred', ['30080-30083']),
    // Only 30081-30086 stay available, so the test notices if a random allocation takes a preferred port.
    reserved: readNodePorts('reserved', ['30000-30080', '30087-32767']),
  };
  const server = await startReadyServer(undefined, undefined, undefined, { nodePorts });
  t.teardown(() => server.stop());
  const createService = (spec: object) =>
    server.call('POST', '/api/v1/namespaces/default/services', {
      body: {
        metadata: { generateName: 's-' },
        spec: { type: 'NodePort', ports: [{ port: 80 }], ...spec },
      },
    });
  const allocateNodePort = async (spec = {}) =>
    Number((await createService(spec)).at('spec.ports.0.nodePort'));
  const loadBalancer = await createService({ type: 'LoadBalancer', externalTrafficPolicy: 'Local' });
  t.equal(loadBalancer.at('spec.ports.0.nodePort'), 30_081);
  const nonPreferredPorts = [
    Number(loadBalancer.at('spec.healthCheckNodePort')),
    await allocateNodePort({ ports: [{ port: 53, protocol: 'UDP' }] }),
  ];
  t.strictSame([await allocateNodePort(), await allocateNodePort()], [30_082, 30_083]);
  t.strictSame([...nonPreferredPorts, await allocateNodePort()].toSorted(), [30_084, 30_085, 30_086]);
  t.match((await createService({})).at('message'), /range is full/);
  t.equal(await allocateNodePort({ ports: [{ port: 80, nodePort: 30_080 }] }), 30_080);
});

t.test('--reserved-node-ports accepts only ports and ranges within the NodePort range', async (t) => {
  for (const text of ['80', '30099-30080', '32000-33000', 'all'])
    t.throws(
      () => readNodePorts('reserved-node-ports', [text]),
      /--reserved-node-ports takes ports and ranges/,
    );
});
