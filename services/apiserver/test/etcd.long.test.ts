import { fileURLToPath } from 'node:url';
import t from 'tap';

/**
 * Runs the apiserver test files below again, each against a real etcd instead of the default test store.
 * kubectl-etcd.long.test.ts does the same for kubectl's tests.
 */
t.jobs = 2;
for (const name of [
  'endpoints/objects',
  'endpoints/watch',
  'auth/auth',
  'transport/https',
  'storage/spoiled',
  'storage/change-journal',
])
  t.spawn(
    process.execPath,
    [fileURLToPath(new URL(`${name}.test.js`, import.meta.url))],
    { env: { ...process.env, KUBELAB_TEST_STORE: 'etcd' }, stdio: ['ignore', 'pipe', 'inherit'] },
    `${name}, on etcd`,
  );
