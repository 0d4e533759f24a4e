// Tests the repository's test runner (scripts/test-runner): test selection, skips, isolation between files
// and Ctrl-C.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';
import { mustRun, run, until } from '../src/run.js';

const runnerUrl = new URL('../../../../scripts/test-runner/run-tests.mjs', import.meta.url);
const { FileGraph } = await import(
  new URL('../../../../scripts/test-runner/file-graph.mjs', import.meta.url).href
);
const { changedFiles, testsForChange } = await import(
  new URL('../../../../scripts/test-runner/changed-tests.mjs', import.meta.url).href
);

/** The files of a small repository, for testing which tests a change selects. */
const projectFiles = {
  packages: {
    sums: {
      'package.json': JSON.stringify({ name: 'sums', exports: { '.': { default: './dist/src/index.js' } } }),
      src: { 'index.ts': "export {\n  add,\n} from './add.js';", 'add.ts': '', 'types.ts': '' },
      test: {
        'add.test.ts': "import { add } from '../src/add.js';\nimport type { Sum } from '../src/types.js';",
        'samples.test.ts': "new URL('../../test/samples/', import.meta.url); import('../src/gone.js');",
      },
    },
  },
  services: {
    shop: {
      'package.json': '{ "name": "shop" }',
      src: { 'main.ts': "await import('sums');" },
      test: {
        'program.test.ts': "spawn(new URL('../src/main.js', import.meta.url));",
        'load.long.test.ts': "import 'sums';",
      },
    },
  },
  testing: {
    e2e: {
      test: { 'up.test.ts': "join(root, 'dist/shop.mjs')" },
      swarm: { 'swarm.test.ts': "import 'sums';" },
    },
  },
};

t.test('a changed file selects the tests that depend on it', async (t) => {
  const root = t.testdir(projectFiles);
  // In the result, `near` lists the tests to run locally now. Whole-cluster tests (`clusters`) and `long`
  // tests are left to CI. `steps` names the CI steps to run, where `swarm` is the step for testing/e2e/swarm.
  const selectTests = (path: string) => testsForChange(new FileGraph(root, [path]), [path]);
  const [addTest, samplesTest] = ['add', 'samples'].map((name) => `packages/sums/test/${name}.test.ts`);
  const [programTest, clusterTest] = ['services/shop/test/program.test.ts', 'testing/e2e/test/up.test.ts'];
  t.strictSame(selectTests('packages/sums/src/add.ts'), {
    near: [addTest, programTest],
    clusters: [clusterTest],
    long: ['services/shop/test/load.long.test.ts'],
    steps: ['check', 'test', 'long', 'swarm'],
  });
  t.strictSame(selectTests('packages/sums/src/types.ts').near, [], 'a type-only import selects no test');
  t.strictSame(selectTests('packages/sums/src/gone.ts').near, [samplesTest], 'a deleted file');
  t.strictSame(
    selectTests('packages/sums/test/samples/new.txt').near,
    [samplesTest],
    'a file in a folder of samples',
  );
  t.strictSame(
    selectTests('services/shop/table.json').near,
    [programTest],
    "an unreferenced data file selects its package's tests",
  );
  t.strictSame(selectTests(clusterTest).near, [clusterTest], 'a changed cluster test selects itself');
  t.strictSame(
    selectTests('tsconfig.base.json').near,
    [clusterTest, addTest, samplesTest, programTest],
    'a shared configuration file selects the tests of every workspace',
  );
});

t.test('changes include new files, and both names of a moved file', async (t) => {
  const cwd = t.testdir({ kept: 'a', old: 'b' });
  const script = `git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm first --no-gpg-sign
    git mv old moved`;
  await mustRun('sh', ['-ec', script], { cwd });
  writeFileSync(join(cwd, 'né w'), '');
  t.strictSame(changedFiles(cwd, 'HEAD'), ['moved', 'old', 'né w']);
  t.throws(() => changedFiles(cwd, 'typo'), /cannot list the changes since typo/);
});

/**
 * Returns `node` arguments that make the test runner run `files` in one shared process. The exit code is the
 * number of failed files.
 */
function runnerArguments(folder: string, ...files: string[]): string[] {
  const script = `const { runTests } = await import('${runnerUrl}');
    const options = { jobs: 1, limitSeconds: 60, env: process.env, groupOf: () => 'all' };
    process.exitCode = (await runTests(process.argv.slice(1), options)).length;`;
  return ['--input-type=module', '-e', script, ...files.map((name) => relative(root, join(folder, name)))];
}

t.test(
  'skipped tests and files are listed with their reason, and fail where skips are forbidden',
  async (t) => {
    const folder = t.testdir({
      'test.mjs':
        "import t from 'tap'; t.test('a', async (t) => void t.pass(t.name, { skip: 'needs a moon' }));",
      'file.mjs': "import { skipFileIf } from '@kubelab/world/needs'; skipFileIf('needs a moon'); throw 1;",
    });
    for (const file of ['test.mjs', 'file.mjs']) {
      const runWithAllowedSkip = (KUBELAB_ALLOWED_SKIP: string) =>
        run(process.execPath, runnerArguments(folder, file), {
          env: { KUBELAB_NO_SKIPS: '1', KUBELAB_ALLOWED_SKIP },
        });
      t.match(await runWithAllowedSkip('needs a moon'), {
        code: 0,
        // .ci/run reads the file names in this format.
        stdout: /# Skipped: needs a moon\n# {3}\S+\.mjs\n.*: 0 assertions passed, 0 failed, 1 skipped/,
      });
      t.match(await runWithAllowedSkip('needs a sun'), {
        code: 1,
        stdout: 'no test may be skipped here: needs a moon',
      });
    }
  },
);

t.test('the summary counts the retries of a passing file', async (t) => {
  const folder = t.testdir({ 'test.mjs': "console.error('# RETRY 1 of a: slow');" });
  t.match(await run(process.execPath, runnerArguments(folder, 'test.mjs')), {
    code: 0,
    stdout: /# Retries in \S+: 1\n# RETRY 1 of a: slow/,
  });
});

t.test('a file that fails, or exits its shared process, does not fail the next one', async (t) => {
  const folder = t.testdir({
    'a.mjs': "import t from 'tap'; t.test('a', async (t) => { setInterval(() => {}, 1000); t.fail('a'); });",
    'b.mjs': 'process.exit(0);',
    'c.mjs': "import t from 'tap'; t.pass('c');",
  });
  const { code, stdout } = await run(process.execPath, runnerArguments(folder, 'a.mjs', 'b.mjs', 'c.mjs'));
  t.equal(code, 2);
  t.strictSame(stdout.match(/^(not )?ok \d(?= .*, CPU )/gm), ['not ok 1', 'not ok 2', 'ok 3']);
});

t.test('an exclusive file runs after the others, and overlaps with none', async (t) => {
  const source = (name: string) => `import { appendFileSync } from 'node:fs';
    const log = (text) => appendFileSync(new URL('log', import.meta.url), text);
    log('<${name}');
    setTimeout(() => { log('>'); console.log('ok 1'); }, 200);`;
  const files = { 'a.solo.mjs': source('a'), 'b.solo.mjs': source('b'), 'c.mjs': source('c') };
  const folder = t.testdir(files);
  const script = `const { runTests } = await import('${runnerUrl}');
    const isExclusive = (file) => file.endsWith('.solo.mjs');
    await runTests(process.argv.slice(1), { jobs: 3, limitSeconds: 60, env: process.env, isExclusive });`;
  const paths = Object.keys(files).map((name) => relative(root, join(folder, name)));
  await mustRun(process.execPath, ['--input-type=module', '-e', script, ...paths]);
  t.equal(readFileSync(join(folder, 'log'), 'utf8'), '<c><a><b>');
});

t.test('a file that failed under CPU pressure is repeated once, unless it checks safety', async (t) => {
  const failsOnce = (comment: string) => `import { existsSync, writeFileSync } from 'node:fs'; // ${comment}
    const mark = new URL(import.meta.url + '.ran');
    process.exitCode = existsSync(mark) ? 0 : 1;
    writeFileSync(mark, '');`;
  const runAt = (pressure: number, source: string) => {
    const file = relative(root, join(t.testdir({ 'a.mjs': source }), 'a.mjs'));
    const script = `const { runTests } = await import('${runnerUrl}');
      const { mayRepeat } = await import('${new URL('repeats.mjs', runnerUrl)}');
      const options = { jobs: 1, limitSeconds: 60, env: process.env, again: 1 };
      options.mayRepeat = (result) => result.pressure >= 0 && mayRepeat({ ...result, pressure: ${pressure} });
      process.exitCode = (await runTests(['${file}'], options)).length;`;
    return run(process.execPath, ['--input-type=module', '-e', script]);
  };
  t.match(await runAt(0.8, failsOnce('')), { code: 0, stdout: /^# FLAKY: \S+ failed under a CPU pressure/m });
  t.match(await runAt(0.8, 'process.exit(1)'), { code: 1, stdout: /^# not ok 1 .*^not ok 2 /ms });
  t.match(await runAt(0.2, failsOnce('')), { code: 1, stdout: /^not ok 1 /m });
  t.match(await runAt(0.8, failsOnce('no acknowledged write is lost')), { code: 1, stdout: /^not ok 1 /m });
});

t.test('Ctrl-C stops a test, its child and its detached child, and starts no other test', async (t) => {
  const folder = t.testdir({
    'a.mjs': `import { spawn } from 'node:child_process';
      import { writeFileSync } from 'node:fs';
      const pids = [false, true].map((detached) => spawn('sleep', ['100'], { detached }).pid);
      writeFileSync(new URL('pids', import.meta.url), JSON.stringify([process.pid, ...pids]));
      await new Promise(() => {});`,
    'b.mjs': "import { writeFileSync } from 'node:fs'; writeFileSync(new URL('ran', import.meta.url), '');",
  });
  const child = spawn(process.execPath, runnerArguments(folder, 'a.mjs', 'b.mjs'), { stdio: 'ignore' });
  const readPids = async (): Promise<number[]> => JSON.parse(readFileSync(join(folder, 'pids'), 'utf8'));
  const pids = await until('the test runs', readPids, { timeoutMs: 60_000 });
  // Zombies do not count as running, because /proc/PID/exe no longer resolves.
  const runningPids = () => pids.filter((pid) => existsSync(`/proc/${pid}/exe`));
  t.equal(runningPids().length, 3);
  child.kill('SIGINT');
  t.strictSame(await once(child, 'exit'), [130, null]);
  t.strictSame(runningPids(), []);
  t.notOk(existsSync(join(folder, 'ran')));
});

t.test("tap's command line runs a TypeScript test, and reports failures", async (t) => {
  const failingTestPath = join(t.testdir({ 'a.mjs': "import t from 'tap'; t.fail('planted');" }), 'a.mjs');
  const args = ['--reporter=tap', 'packages/api/test/values/quantity.test.ts', failingTestPath];
  const { code, stdout } = await run(join(root, 'node_modules/.bin/tap'), args, {
    cwd: root,
    timeoutMs: 180_000,
  });
  t.equal(code, 1);
  t.match(stdout, /^ +ok \d+ - binary quantities/m);
  t.match(stdout, /^ok \d - .*quantity\.test\.ts/m);
  t.match(stdout, 'not ok 1 - planted');
});

t.test('on macOS and Windows, npm test says what can run instead', async (t) => {
  for (const [platform, advice] of Object.entries({ darwin: 'npm test -- packages/api', win32: 'WSL 2' })) {
    const fakePlatformModule = `data:text/javascript,Object.defineProperty(process, 'platform', { value: '${platform}' })`;
    const result = await run(process.execPath, [
      '--import',
      fakePlatformModule,
      join(root, 'scripts/test-runner/main.mjs'),
    ]);
    t.match(result, { code: 1, stdout: /^$/, stderr: new RegExp(`needs Linux.*${advice}.*docker run`, 's') });
  }
});

t.test('the lint check reports empty arrays in tap patterns, because they match any array', async (t) => {
  const { emptyPatternLines } = await import(
    new URL('../../../../scripts/checks/empty-patterns.mjs', import.meta.url).href
  );
  const source = [
    't.match(result, { failed: [] });',
    't.hasStrict(result, [{ nested: { failed: [] } }]);',
    't.match(select([]), { failed: [1] });',
    't.strictSame(result, { failed: [] });',
    't.match(result, { count: countOf([]) });',
  ];
  t.strictSame(emptyPatternLines(source.join('\n')), [1, 2]);
});
