import { once } from 'node:events';
import { createServer } from 'node:net';
import { listeningPort } from '@kubelab/world/helpers';
import t from 'tap';
import { requestDashboardToken } from '../src/features/access/dashboard-token.adapter.js';

t.test('if dashboard-0 does not respond, the error names a next step', async (t) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => void server.close());
  await t.rejects(
    requestDashboardToken({ caPem: '', certPem: '', keyPem: '' }, '127.0.0.1', listeningPort(server)),
    /^dashboard-0 is not responding at .*; 'kubelab status' shows its state/,
  );
});
