// Records a release's type declarations and facts for the compatibility tests. A fact is a short statement
// about public behaviour, such as `exit code 0`. Declared facts come from the build, and observed facts come
// from a running cluster. See e2e/fixtures/compatibility/README.md.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { compatibilityCalls } from './compatibility/calls.js';
import { collectDeclaredFacts } from './compatibility/declared.js';
import { type Facts, fixturesFolder } from './compatibility/facts.js';
import { withSession } from './compatibility/session.js';

const [checkoutArgument, release] = process.argv.slice(2);
if (checkoutArgument === undefined || release === undefined) {
  process.stderr.write('Usage: node e2e/dist/src/record-release-main.js BUILT-CHECKOUT RELEASE\n');
  process.exit(2);
}
const checkout = resolve(checkoutArgument);
const releaseFolder = join(fixturesFolder, 'releases', release);
const saveFacts = (file: string, facts: Facts) =>
  writeFileSync(join(releaseFolder, file), `${JSON.stringify(facts, null, 1)}\n`);

mkdirSync(join(releaseFolder, 'types'), { recursive: true });
for (const file of readdirSync(join(checkout, 'dist/types'))) {
  const declarations = readFileSync(join(checkout, 'dist/types', file), 'utf8');
  writeFileSync(join(releaseFolder, 'types', file), declarations.replace(/^ *\/\*\*.*?\*\/\n/gms, ''));
}
const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
writeFileSync(join(releaseFolder, 'version'), `${version}\n`);
saveFacts('declared.json', await collectDeclaredFacts(checkout));

const earlierPath = join(releaseFolder, 'observed.json');
const earlierFacts: Facts = existsSync(earlierPath) ? JSON.parse(readFileSync(earlierPath, 'utf8')) : {};
const observedFacts: Facts = {};
await withSession(checkout, async ({ observe }) => {
  for (const call of compatibilityCalls) {
    const facts = await observe(call);
    // Facts that differ from an earlier recording of the same release depend on timing, so they are dropped.
    const isStable = (fact: string) =>
      facts.includes(fact) && (earlierFacts[call.line]?.includes(fact) ?? true);
    observedFacts[call.line] = facts.filter(isStable);
    const unstableFacts = [...facts, ...(earlierFacts[call.line] ?? [])].filter((fact) => !isStable(fact));
    if (unstableFacts.length > 0) process.stdout.write(`${call.line}: dropped ${unstableFacts.join(', ')}\n`);
  }
});
saveFacts('observed.json', observedFacts);
