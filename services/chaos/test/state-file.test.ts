import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { StateFile } from '../src/state-file.js';

/** A chaos state file that the first release wrote. See e2e/test/format-1.test.ts. */
const firstReleaseFile = fileURLToPath(
  new URL('../../../../e2e/fixtures/format-1/chaos-0/faults.json', import.meta.url),
);
const world = createRealWorld({ host: 'state-file-test' });

t.test('a state file from the first release is read, and written back with its format version', async (t) => {
  const directory = t.testdir();
  copyFileSync(firstReleaseFile, `${directory}/faults.json`);
  const stateFile = new StateFile(world, directory);
  const state = await stateFile.read();
  // The file has two faults, so the next fault gets the number 3.
  t.match(state, { next: 3, entries: [{ record: { state: 'active' } }, { record: { state: 'healed' } }] });
  await stateFile.write(state);
  t.equal(JSON.parse(readFileSync(`${directory}/faults.json`, 'utf8')).format, 1);
  t.strictSame(await stateFile.read(), state);
});

t.test('a newer format is rejected, and the error for a damaged file advises removal', async (t) => {
  const directory = t.testdir();
  const stateFile = new StateFile(world, directory);
  writeFileSync(`${directory}/faults.json`, '{"format":2,"faults":[]}');
  await t.rejects(stateFile.read(), { name: 'NewerFormatError' });
  writeFileSync(`${directory}/faults.json`, '{"next":');
  await t.rejects(stateFile.read(), /is not a valid chaos state file .*remove it/);
});
