import { chmodSync, readdirSync, statSync } from 'node:fs';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { LmdbBackend } from '../../src/mvcc/lmdb-backend.adapter.js';
import { claimDataDirectory } from '../../src/server/bootstrap/data-directory.js';

const modeOf = (path: string) => (statSync(path).mode & 0o777).toString(8);

t.test("an etcd member's data files are readable only by their owner", async (t) => {
  const directory = `${t.testdir()}/member`;
  const world = createRealWorld({ host: 'private-files-test' });
  await claimDataDirectory(world, directory, { name: 'm', id: '1', clusterId: '2', initialMembers: [] });
  t.equal(modeOf(directory), '700');
  // In the second round the files already exist, as after an upgrade from an earlier release.
  for (const _ of [1, 2]) {
    const backend = new LmdbBackend({ path: `${directory}/state.mdb` });
    await backend.defragment();
    await backend.close();
    const modes = readdirSync(directory).map((name) => `${name} ${modeOf(`${directory}/${name}`)}`);
    t.strictSame(modes, ['member.json 600', 'state.mdb 600', 'state.mdb-lock 600']);
    chmodSync(`${directory}/state.mdb`, 0o664);
  }
});
