// Tests load-program.cjs, which loads kubelab's bundled programs and stores V8's code cache next to them.

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const loaderPath = fileURLToPath(new URL('../../../scripts/build/load-program.cjs', import.meta.url));
/** A sample program that prints its top stack frame. */
const programSource = `exports.name = 'program';
function used() { return new Error('here').stack.split('\\n')[1].trim(); }
console.log(used(), require('node:path').basename(__filename));
setTimeout(() => {}, 100);`;

t.test('a program caches its compiled code for the next start', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-program-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const mainPath = join(folder, 'main.cjs');
  const cachePath = `${mainPath}.cache`;
  writeFileSync(mainPath, programSource);
  const fastLoader = readFileSync(loaderPath, 'utf8').replace(
    'saveCacheAfterMs = 10_000',
    'saveCacheAfterMs = 10',
  );
  // Patch the loader to print `cachedDataRejected`: `undefined` without a cache, `false` if V8 used the
  // cache, and `true` if V8 rejected it.
  const instrumentedLoader = fastLoader.replace(
    '  return script;',
    '  console.log(script.cachedDataRejected);\n  return script;',
  );
  writeFileSync(join(folder, 'load-program.cjs'), instrumentedLoader);
  const runProgram = (...flags: string[]) => {
    const script = `require('${folder}/load-program.cjs'); require('${mainPath}');`;
    const { stdout, stderr } = spawnSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8' });
    t.equal(stderr, '');
    const [cachedDataRejected, location] = stdout.split('\n');
    t.match(location, /^at used \(file:.*main\.cjs:2:\d+\) main\.cjs$/);
    return cachedDataRejected;
  };
  t.equal(runProgram(), 'undefined', 'nothing is cached before the first start');
  t.equal(runProgram(), 'false', 'the second start uses the cache');
  t.equal(runProgram('--max-lazy'), 'true', 'V8 rejects code that was cached with other flags');
  t.equal(runProgram('--max-lazy'), 'false', 'the rejected cache was replaced');
  const intactCache = readFileSync(cachePath);
  const half = intactCache.length >> 1;
  for (const damagedCache of [
    intactCache.subarray(0, 0),
    intactCache.subarray(0, half),
    Buffer.from(intactCache).fill(0, half),
  ]) {
    writeFileSync(cachePath, damagedCache);
    t.equal(runProgram('--max-lazy'), 'undefined', 'V8 does not get damaged code, which could crash it');
    t.equal(runProgram('--max-lazy'), 'false', 'the damaged cache was replaced');
  }
  rmSync(cachePath);
  mkdirSync(cachePath);
  t.equal(runProgram(), 'undefined', 'the program starts even if the cache cannot be written');
  t.strictSame(readdirSync(folder).sort(), ['load-program.cjs', 'main.cjs', 'main.cjs.cache']);
});

t.test('a running program loads its other files after a new build has deleted them', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-program-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(join(folder, 'program'));
  writeFileSync(join(folder, 'load-program.cjs'), readFileSync(loaderPath));
  const mainSource = `exports.name = 'main';
setTimeout(() => {
  require('node:fs').rmSync(__dirname, { recursive: true });
  console.log(require('./later.cjs').text, require('./later.cjs') === require('./later.cjs'));
}, 1_000);`;
  writeFileSync(join(folder, 'program/main.cjs'), mainSource);
  writeFileSync(join(folder, 'program/later.cjs'), "exports.text = 'after ' + require('./main.cjs').name;");
  const script = `require('${folder}/load-program.cjs'); require('${folder}/program/main.cjs');`;
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' });
  t.strictSame([stdout, stderr], ['after main true\n', '']);
});

t.test("each command's first successful run adds its functions to the cache", async (t) => {
  const folder = t.testdir({
    'load-program.cjs': readFileSync(loaderPath),
    'start.cjs': "require('./load-program.cjs'); require('./main.cjs');",
    'main.cjs': `const commands = { status() { return 0; }, why() { return [0].at(0); } };
process.exitCode = commands[process.argv[2]]() + Number(process.argv[3]);`,
  });
  const cacheBytesAfter = (command: string, exitCode = '0') => {
    spawnSync(process.execPath, [join(folder, 'start.cjs'), command, exitCode]);
    return readFileSync(join(folder, 'main.cjs.cache')).length;
  };
  const first = cacheBytesAfter('status');
  t.equal(cacheBytesAfter('why', '1'), first);
  const second = cacheBytesAfter('why');
  t.ok(second > first + '"why",'.length);
  t.equal(cacheBytesAfter('status'), second);
});

t.test('files of other packages are loaded as usual', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-program-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(join(folder, 'dist'));
  const loader = readFileSync(loaderPath, 'utf8').replace(
    'saveCacheAfterMs = 10_000',
    'saveCacheAfterMs = 1',
  );
  writeFileSync(join(folder, 'dist/load-program.cjs'), loader);
  writeFileSync(join(folder, 'other.cjs'), "console.log('naïve – 日本'); setTimeout(() => {}, 100);");
  const script = `require('${folder}/dist/load-program.cjs'); require('${folder}/other.cjs');`;
  const { stdout } = spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' });
  t.equal(stdout, 'naïve – 日本\n');
  t.strictSame(readdirSync(folder).sort(), ['dist', 'other.cjs']);
});

t.test('errors still have a stack trace if the source line tables are missing', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-program-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(join(folder, 'dist'));
  const stacksSource = readFileSync(join(loaderPath, '../stacks.mjs'), 'utf8');
  writeFileSync(join(folder, 'dist/main.mjs'), `${stacksSource}\nconsole.log(new Error('here').stack);`);
  const { stdout } = spawnSync(process.execPath, [join(folder, 'dist/main.mjs')], { encoding: 'utf8' });
  t.match(stdout, /^Error: here\n +at file:.*main\.mjs:\d+\n/);
});
