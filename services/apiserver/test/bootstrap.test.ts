// Tests apiserver startup on an empty store, where the default RBAC roles do not exist yet.

import { setTimeout as sleep } from 'node:timers/promises';
import { minorOf } from '@kubelab/api';
import { connectApiserver } from '@kubelab/client';
import { storeError } from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { ensureStoreFormat } from '../src/storage/store-format.js';
import { startReadyServer, startServer } from './harness.js';
import { openTestStore } from './test-store.js';

const world = createRealWorld({ host: 'test' });

t.test('requests that arrive during startup wait until the default roles exist', async (t) => {
  const store = await openTestStore(world);
  store.isUnavailable = true;
  const server = await startServer(store);
  t.teardown(() => server.stop());
  // The user "reader" has no RoleBinding, so the default roles allow it discovery, but no access to Secrets.
  const tls = server.identities.reader;
  if (tls === undefined) throw new Error('the reader has no certificate');
  const context = { world, telemetry: silentTelemetry(world, 'test', 'test'), links: createLinks() };
  const transport = connectApiserver(context, { addresses: [server.apiserver.address], tls });
  t.teardown(() => transport.close());
  const fetchStatusCode = async (path: string) => (await transport.request({ method: 'GET', path })).code;
  const pendingCodes = Promise.all(['/api', '/api/v1/secrets'].map(fetchStatusCode));
  await sleep(150);
  store.isUnavailable = false;
  t.strictSame(await pendingCodes, [200, 403]);
});

t.test('an apiserver creates the roles if the instance that initialized the store has exited', async (t) => {
  const store = await openTestStore(world);
  // Simulate an apiserver that recorded the store's data format and exited before it created the roles.
  // `ensureStoreFormat` returns whether it wrote that record.
  t.equal(await ensureStoreFormat(store, minorOf(world)), true);
  t.equal(await ensureStoreFormat(store, minorOf(world)), false);
  const server = await startReadyServer(store);
  t.teardown(() => server.stop());
  t.equal((await server.call('GET', '/apis/rbac.authorization.k8s.io/v1/clusterroles/admin')).code, 200);
});

t.test('an apiserver is ready again right after a broken connection has failed its heartbeat', async (t) => {
  const store = await openTestStore(world);
  const server = await startReadyServer(store);
  t.teardown(() => server.stop());
  // The writes of the start come first.
  await sleep(2_000);
  await new Promise<void>((resolve) => {
    store.beforeTxn = () => {
      store.beforeTxn = () => undefined;
      resolve();
      throw storeError('unavailable', { detail: 'the connection closed' });
    };
  });
  await sleep(1_000);
  t.ok(server.apiserver.ready());
});
