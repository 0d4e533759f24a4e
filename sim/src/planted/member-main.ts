import { register } from 'node:module';
import { basename } from 'node:path';
import { isStoreBug, storeBugs } from './store-bugs.js';

/**
 * `node --import THIS dist/etcd-raft.mjs ...` starts an etcd member with the bug that KUBELAB_PLANTED names,
 * for tests with a real cluster. KUBELAB_TEST_ONLY=1 is required, too, so that nobody injects a bug by
 * accident. Other programs are not changed.
 */
const { KUBELAB_PLANTED: bug = '', KUBELAB_TEST_ONLY: isTest } = process.env;

function exitWithError(message: string): never {
  process.stderr.write(`etcd-raft: ${message}\n`);
  process.exit(1);
}

if (bug !== '' && basename(process.argv[1] ?? '') === 'etcd-raft.mjs') {
  if (isTest !== '1')
    exitWithError(
      `KUBELAB_PLANTED=${bug} would make this store break its promises; that is for tests, which set KUBELAB_TEST_ONLY=1 too`,
    );
  if (!isStoreBug(bug))
    exitWithError(`KUBELAB_PLANTED is one of ${Object.keys(storeBugs).join(', ')}, not '${bug}'`);
  const entryPointUrl = new URL('main.js', import.meta.resolve('@kubelab/etcd-raft'));
  register('./hooks.js', import.meta.url, { data: { program: `${entryPointUrl}?planted=${bug}` } });
}
