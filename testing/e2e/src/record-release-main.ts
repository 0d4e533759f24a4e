// Records a release's type declarations and facts for the compatibility tests. A fact is a short statement
// about public behaviour, such as `exit code 0`. Declared facts come from the build, and observed facts come
// from a running cluster. See testing/e2e/fixtures/compatibility/README.md.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { compatibilityCalls } from './compatibility/calls.js';
import { collectDeclaredFacts } from './compatibility/declared.js';
import type { Facts } from './compatibility/facts.js';
import {
  addRelease,
  type FactsFile,
  listTypeFolders,
  readRecord,
  readReleases,
  typesFolder,
  writeFixture,
} from './compatibility/record.js';
import { withSession } from './compatibility/session.js';

const [checkoutArgument, commit] = process.argv.slice(2);
if (checkoutArgument === undefined || commit === undefined) {
  process.stderr.write('Usage: node testing/e2e/dist/src/record-release-main.js BUILT-CHECKOUT COMMIT\n');
  process.exit(2);
}
const checkout = resolve(checkoutArgument);
const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
const releases = readReleases();

/** Returns each file's declarations, without their comments. */
function readTypes(folder: string): [name: string, declarations: string][] {
  return readdirSync(folder).map((name) => [
    name,
    readFileSync(join(folder, name), 'utf8').replace(/^ *\/\*\*.*?\*\/\n/gms, ''),
  ]);
}

function saveFacts(file: FactsFile, facts: Facts): void {
  const { record, droppedFacts } = addRelease(readRecord(file), facts, {
    version,
    isRepeated: version in releases,
  });
  for (const fact of droppedFacts) process.stdout.write(`dropped ${fact}\n`);
  writeFixture(file, record);
}

const observedFacts: Facts = {};
await withSession(checkout, async ({ observe }) => {
  for (const call of compatibilityCalls) observedFacts[call.line] = await observe(call);
});
saveFacts('observed.json', observedFacts);
saveFacts('declared.json', await collectDeclaredFacts(checkout));

const types = readTypes(join(checkout, 'dist/types'));
if (!listTypeFolders().some((folder) => isDeepStrictEqual(readTypes(folder), types))) {
  mkdirSync(join(typesFolder, version), { recursive: true });
  for (const [name, declarations] of types) writeFileSync(join(typesFolder, version, name), declarations);
}
writeFixture('releases.json', { ...releases, [version]: commit });
