// `npm run mutate`: mutation testing. Injects small bugs (mutants) into one code area, and lists the mutants
// that the area's tests do not detect. docs/design/simulation.md has the method and the scores.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { prepare, root } from '../prepare.mjs';
import { areas } from './areas.mjs';
import { testMutants } from './judge.mjs';

const usage = `usage: npm run mutate -- ${[...areas.keys()].join('|')} [--sample N] [--seed S] [--file WORD]

  --sample N    the number of mutants, 100 by default
  --seed S      selects the mutants, 1 by default
  --file WORD   mutates only the files whose path contains the word`;
const shownCharactersMax = 90;

const { area, sampleSize, seed, word: pathFilter } = readArguments();
prepare();
// The parser is installed by prepare().
const { compileWithSwitches, findMutants } = await import('./mutants.mjs');

const files = readAreaFiles('src', area.sources).filter(({ path }) => path.includes(pathFilter));
const allMutants = files
  .flatMap(({ path, source }) =>
    findMutants(path, source).map((mutant, position) => ({
      path,
      rank: sampleKeyOf(path, position),
      ...mutant,
    })),
  )
  .map((mutant, id) => ({ id, ...mutant }));
if (allMutants.length === 0) exitWithUsage(`no file with mutants matches "${pathFilter}"`);
const sampledMutants = allMutants
  .sort((a, b) => a.rank - b.rank)
  .slice(0, sampleSize)
  .sort((a, b) => a.id - b.id);
const modules = files.map(({ path, source, url }) => {
  const mutants = sampledMutants.filter((mutant) => mutant.path === path);
  return [url, compileWithSwitches(path, source, mutants)];
});
const testUrls = readAreaFiles('test', area.tests)
  .filter(({ path }) => /(?<!\.long)\.test\.ts$/.test(path))
  .map(({ url }) => url);

const verdictCounts = { killed: 0, survived: 0, uncovered: 0, stalled: 0 };
const verdicts = testMutants(sampledMutants, { modules, testUrls }, area.omittedTests);
for await (const { verdict, path, line, original, replacement } of verdicts) {
  verdictCounts[verdict] += 1;
  if (verdict !== 'killed')
    console.log(`${verdict} ${path}:${line}  ${abbreviate(original)}  →  ${abbreviate(replacement)}`);
}
const summary = Object.entries(verdictCounts).map(([verdict, count]) => `${count} ${verdict}`);
console.log(`${sampledMutants.length} of ${allMutants.length} mutants, seed ${seed}: ${summary.join(', ')}`);

/**
 * Returns a pseudo-random sort key for sampling. The key does not depend on other files, comments or
 * identifiers, so most edits leave the sample unchanged.
 */
function sampleKeyOf(path, position) {
  return createHash('sha256')
    .update(`${seed} ${basename(path)} ${position}`)
    .digest()
    .readUInt32BE();
}

function readAreaFiles(folder, pattern) {
  return readdirSync(join(root, area.workspace, folder), { recursive: true })
    .filter((name) => name.endsWith('.ts') && pattern.test(name))
    .sort()
    .map((name) => ({
      path: join(area.workspace, folder, name),
      source: readFileSync(join(root, area.workspace, folder, name), 'utf8'),
      url: pathToFileURL(join(root, area.workspace, 'dist', folder, name.replace(/ts$/, 'js'))).href,
    }));
}

function abbreviate(code) {
  return code.replace(/\s+/g, ' ').slice(0, shownCharactersMax);
}

function readArguments() {
  const options = {
    sample: { type: 'string', default: '100' },
    seed: { type: 'string', default: '1' },
    file: { type: 'string', default: '' },
    help: { type: 'boolean' },
  };
  try {
    const { values, positionals } = parseArgs({ allowPositionals: true, options });
    if (values.help) {
      console.log(usage);
      process.exit(0);
    }
    if (process.platform !== 'linux') exitWithUsage('this needs Linux: it reads CPU times from /proc');
    if (positionals.length !== 1 || !areas.has(positionals[0])) exitWithUsage('name one area');
    if (!/^[1-9]\d*$/.test(values.sample)) exitWithUsage('--sample must be a positive whole number');
    return {
      area: areas.get(positionals[0]),
      sampleSize: Number(values.sample),
      seed: values.seed,
      word: values.file,
    };
  } catch (error) {
    return exitWithUsage(error.message);
  }
}

function exitWithUsage(reason) {
  console.error(`${reason}\n\n${usage}`);
  process.exit(2);
}
