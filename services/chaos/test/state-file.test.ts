import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { StateFile } from '../src/state-file.js';

/** A chaos state file that the first release wrote. See testing/e2e/test/format-1.test.ts. */
const firstReleaseFile = fileURLToPath(
  new URL('../../../../testing/e2e/fixtures/format-1/chaos-0/faults.json', import.meta.url),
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

t.test('a newer format is rejected, and a damaged file is reported and counts as empty', async (t) => {
  const directory = t.testdir();
  const damagedPaths: string[] = [];
  const stateFile = new StateFile(world, directory, (path) => void damagedPaths.push(path));
  writeFileSync(`${directory}/faults.json`, '{"format":2,"faults":[]}');
  await t.rejects(stateFile.read(), { name: 'NewerFormatError' });
  const unknownFault = '{"next":1,"owned":{},"entries":[{"record":{"fault":{"kind":"x"}},"effects":[]}]}';
  for (const text of ['', '{"next":', unknownFault]) {
    writeFileSync(`${directory}/faults.json`, text);
    t.strictSame((await stateFile.read()).entries, []);
    t.strictSame(damagedPaths.splice(0), [`${directory}/faults.json`]);
  }
});
