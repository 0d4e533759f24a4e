import { readFileSync, writeFileSync } from 'node:fs';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { claimDataDirectory, readMemberRecord } from '../../src/server/bootstrap/data-directory.js';

const world = createRealWorld({ host: 'data-directory-test' });
const memberRecord = { name: 'first', id: '1', clusterId: '2', initialMembers: [] };

t.test('a member refuses the data of another member or cluster', async (t) => {
  const directory = t.testdir();
  await claimDataDirectory(world, directory, memberRecord);
  for (const overrides of [{ name: 'second' }, { clusterId: '3' }]) {
    await t.rejects(
      claimDataDirectory(world, directory, { ...memberRecord, ...overrides }),
      /belongs to first of cluster 2/,
    );
  }
  t.hasStrict(await readMemberRecord(world, directory), { name: 'first', clusterId: '2' });
});

t.test('a damaged member record is reported and left unchanged', async (t) => {
  const directory = t.testdir();
  const path = `${directory}/member.json`;
  for (const content of [
    '',
    '{"name":"fir',
    '{}',
    JSON.stringify({ ...memberRecord, initialMembers: [{}] }),
  ]) {
    writeFileSync(path, content);
    await t.rejects(readMemberRecord(world, directory), /member\.json is damaged/);
    await t.rejects(claimDataDirectory(world, directory, memberRecord), /member\.json is damaged/);
    t.equal(readFileSync(path, 'utf8'), content);
  }
});

t.test('a data directory whose parent is a file fails with advice to change --data-dir', async (t) => {
  const directory = `${t.testdir({ file: '' })}/file/data`;
  await t.rejects(
    claimDataDirectory(world, directory, memberRecord),
    /not a directory; choose another --data-dir/,
  );
});
