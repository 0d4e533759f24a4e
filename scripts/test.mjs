// `npm test`: set up, then run the compiled tap tests; `npm run test:long`: those named *.long.test.ts.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { prepare, root } from './prepare.mjs';
import { pathWithTestPrograms } from './test-programs.mjs';
import { runTests, testEnvironment } from './tests.mjs';

const usage = `usage: npm test [-- [--jobs=N] [--long] [--again=N] WORD...]

Runs the tests whose path holds one of the words. Without a word: all but the long ones.
  --jobs=N    processes with unit tests or long tests at a time, 2 by default; beside them, as many files that start a cluster
  --long      only the long ones (*.long.test.ts): browser, faults, older kubectls
  --again=N   run up to N failing files once more, alone, and name those that pass then as flaky; 0 by default

  npm test                              what a change can break
  npm run test:long                     the rest
  npm test -- services/scheduler wire   one service, and what has "wire" in its path`;

const { values, positionals: words } = argumentsOrUsage();
const { long } = values;

prepare();
const { isBrief } = await import('../e2e/dist/src/brief.js');
const isLong = (file) => file.endsWith('.long.test.js');
/** These repeat other tests with further versions of kubectl, other OCI runtimes, etcd, or real processes. */
const repeats =
  /\/(every-kubectl|versions-\w+|namespace-(crun|runc)|etcd|exercises-level-\d)\.long\.test\.js$/;
const isLeftOut = (file) =>
  isBrief && (repeats.test(file) || (file.startsWith('conformance/') && isLong(file)));
const files = testFiles().filter((file) =>
  words.length === 0 ? isLong(file) === long && !isLeftOut(file) : words.some((word) => file.includes(word)),
);
if (files.length === 0) {
  console.error(`no test matches ${words.join(' ')}`);
  process.exit(1);
}
// End-to-end tests mostly wait for their cluster, so unit tests run in parallel with them. Long tests run
// alone, because some start a browser or load their cluster.
const how = {
  jobs: Number(values.jobs),
  again: Number(values.again),
  limitSeconds: 480,
  waitsMuch: (file) => file.startsWith('e2e/') && !isLong(file),
  waitingJobs: Number(values.jobs),
  groupOf: partOf,
  env: { ...testEnvironment(), PATH: pathWithTestPrograms(process.env.PATH) },
};
const failed = await runTests(files, how);
process.exit(failed.length === 0 ? 0 : 1);

function argumentsOrUsage() {
  const text = { type: 'string' };
  const options = {
    jobs: { ...text, default: '2' },
    again: { ...text, default: '0' },
    long: { type: 'boolean', default: false },
    help: { type: 'boolean' },
  };
  try {
    const parsed = parseArgs({ allowPositionals: true, options });
    if (!parsed.values.help) return parsed;
    console.log(usage);
    process.exit(0);
  } catch (error) {
    console.error(`${error.message}\n\n${usage}`);
    process.exit(2);
  }
}

/**
 * The tests of a package or service share a process, except those of the kubelet's runtime suite. A file gets
 * its own process if it has a comment like this:
 *     // Own process: it measures memory.
 */
function partOf(file) {
  const [, part, path] =
    /^((?:packages|services)\/[^/]+|kubectl|library|supervisor|cli|sim|tab)\/dist\/test\/(.+)\.js$/.exec(
      file,
    ) ?? [];
  if (part === undefined || isLong(file) || path.startsWith('runtime-suite/')) return undefined;
  const source = readFileSync(join(root, part, 'test', `${path}.ts`), 'utf8');
  return /^\/\/ Own process: /m.test(source) ? undefined : part;
}

/** Compiled tests whose source still exists: deleting a test leaves its output behind. */
function testFiles() {
  const places = ['packages', 'services'].flatMap((top) =>
    readdirSync(join(root, top)).map((name) => join(top, name)),
  );
  const programs = ['kubectl', 'library', 'supervisor', 'cli'];
  return [...places, ...programs, 'sim', 'tab', 'compare', 'conformance', 'e2e', 'examples/operator'].flatMap(
    (place) => {
      const folder = join(root, place, 'test');
      if (!existsSync(folder)) return [];
      return readdirSync(folder, { recursive: true })
        .map(String)
        .filter((name) => name.endsWith('.test.ts'))
        .map((name) => join(place, 'dist/test', name.replace(/\.ts$/, '.js')))
        .sort();
    },
  );
}
