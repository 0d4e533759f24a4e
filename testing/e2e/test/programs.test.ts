// Tests the bundled programs in dist: help output, stack traces and V8's code cache.

import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';

const runProgram = (program: string, ...args: readonly string[]) =>
  spawnSync(process.execPath, [`dist/${program}`, ...args], { cwd: root, encoding: 'utf8' });

t.test('each program in dist prints a usage line with its own name', async (t) => {
  // These files have no --help: the library, and programs that only Docker, components or scripts start.
  const programsWithoutHelp = [
    'end-pod.mjs',
    'envtest-apiserver.mjs',
    'envtest-etcd.mjs',
    'health.mjs',
    'library.mjs',
    'log-writer.mjs',
    'prepare-images.mjs',
    'sleep.mjs',
    'test-cleanup.mjs',
    'volume-server.mjs',
  ];
  const programs = readdirSync(join(root, 'dist')).filter(
    (file) => file.endsWith('.mjs') && !programsWithoutHelp.includes(file),
  );
  t.ok(programs.includes('apiserver.mjs') && programs.includes('etcd-raft.mjs'));
  for (const program of programs) {
    const { status, stdout } = runProgram(program, '--help');
    t.equal(status, 0, program);
    t.match(stdout, program === 'kubelab.mjs' ? 'Usage: kubelab' : `Usage: node dist/${program} `);
  }
});

t.test('stack traces of a bundled program point to the TypeScript sources', async (t) => {
  const commonFlags = ['--name', 'x', '--listen', '127.0.0.1:1', '--log-level', 'debug'];
  const tlsFlags = ['ca-file', 'cert-file', 'key-file'].flatMap((flag) => [`--${flag}`, '/nowhere']);
  const { status, stderr } = runProgram(
    'endpoint.mjs',
    ...commonFlags,
    ...tlsFlags,
    '--forward',
    '127.0.0.1:2=127.0.0.1:3',
  );
  t.equal(status, 1);
  t.match(stderr, /cannot start: .*\/nowhere/);
  t.match(stderr, `${join(root, 'packages/pki/src/load.ts')}:`);
  t.notMatch(stderr, /dist\/endpoint\.mjs/);
});

t.test(
  'with the Node.js flags of `kubelab up`, a component caches its code and keeps the default cache tag of V8',
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kubelab-programs-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    for (const name of ['endpoint', 'endpoint.mjs', 'load-program.cjs'])
      cpSync(join(root, 'dist', name), join(folder, 'dist', name), {
        recursive: true,
        filter: (path) => !path.includes('.cache'),
      });
    // V8 accepts cached code only if its version tag matches, and the tag depends on V8's flags.
    const printTagScript =
      "process.on('exit', () => console.log(require('node:v8').cachedDataVersionTag()));";
    writeFileSync(join(folder, 'tag.cjs'), printTagScript);
    const cacheTagAtExit = (...args: readonly string[]) =>
      spawnSync(process.execPath, ['--require', './tag.cjs', ...args], { cwd: folder, encoding: 'utf8' })
        .stdout;
    const commonFlags = ['--name', 'x', '--listen', '127.0.0.1:1', '--log-level', 'silent'];
    const tlsFlags = ['ca-file', 'cert-file', 'key-file'].flatMap((flag) => [`--${flag}`, '/nowhere']);
    const endpointArgs = [
      'dist/endpoint.mjs',
      ...commonFlags,
      ...tlsFlags,
      '--forward',
      '127.0.0.1:2=127.0.0.1:3',
    ];
    const defaultTag = cacheTagAtExit('--eval', '');
    t.match(defaultTag, /^\d+\n$/);
    t.equal(cacheTagAtExit('--max-semi-space-size=1', ...endpointArgs), defaultTag);
    t.ok(readdirSync(join(folder, 'dist/endpoint')).some((name) => name.endsWith('.cache')));
  },
);

t.test(
  'a process that limits heap growth and inlining saves and reuses the same compiled code',
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kubelab-programs-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    cpSync(join(root, 'dist/load-program.cjs'), join(folder, 'load-program.cjs'));
    writeFileSync(join(folder, 'part.cjs'), "console.log(require('node:v8').cachedDataVersionTag());");
    // The script changes V8's flags, and then loads part.cjs after the delay in milliseconds that its
    // argument gives.
    const mainScript =
      "require('./load-program.cjs').limitInlining(); setTimeout(() => require('./part.cjs'), +process.argv[2]);";
    writeFileSync(join(folder, 'main.js'), mainScript);
    const runNode = (...args: readonly string[]) => ({
      tag: spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' }).stdout,
      cacheInode: statSync(join(folder, 'part.cjs.cache')).ino,
    });
    const startWithHeapFlag = () => runNode('--heap-growing-percent=50', 'main.js', '2500');
    const firstRun = startWithHeapFlag();
    const runWithoutFlags = runNode('main.js', '0');
    t.not(firstRun.tag, runWithoutFlags.tag, 'the flag is in effect after the start');
    t.equal(runWithoutFlags.cacheInode, firstRun.cacheInode, 'the cache file is reused, not replaced');
    t.equal(startWithHeapFlag().cacheInode, firstRun.cacheInode);
  },
);

t.test('a bundle records its source files, so that a change to them triggers a rebuild', async (t) => {
  const { modules } = JSON.parse(readFileSync(join(root, 'dist/kubelet.modules'), 'utf8'));
  const sourceFiles = ['services/kubelet/src/main.ts', 'packages/world/src/world.ts'];
  for (const module of sourceFiles) t.ok(modules.includes(module), module);
});

t.test('the benchmarks do not load tap, which would stop them after 30 s', async (t) => {
  const benchMain = join(root, 'testing/bench/dist/src/main.js');
  const { status, stderr } = spawnSync(process.execPath, [benchMain, '--help'], {
    env: { ...process.env, NODE_DEBUG: 'esm' },
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
  t.equal(status, 0);
  t.ok(stderr.includes('testing/bench/dist/src/against.js'), 'Node.js lists the modules that it loads');
  t.notOk(stderr.includes('node_modules/tap/'));
});
