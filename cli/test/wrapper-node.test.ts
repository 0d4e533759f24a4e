// Tests how `./kubelab` chooses between Node.js and the container (docs/reference/wrapper.md).

import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import t, { type Test } from 'tap';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const wrapper = fs.readFileSync(join(root, 'kubelab'), 'utf8');
const sourceFolders = /find -L (.*) \.\/package\*/.exec(wrapper)?.[1]?.replaceAll('./', '').split(' ') ?? [];
const stamp = 'node_modules/.kubelab-built';

/** A checkout with the real wrapper and build rules, and mocks of the CLI, the bundler, npm and Docker. */
function createCheckout(t: Test) {
  const cwd = fs.realpathSync(t.testdir());
  const write = (path: string, text = '') => {
    fs.mkdirSync(dirname(join(cwd, path)), { recursive: true });
    fs.writeFileSync(join(cwd, path), text, { mode: 0o755 });
  };
  for (const path of ['kubelab', 'scripts/prepare.mjs', 'scripts/build-cluster.mjs'])
    write(path, fs.readFileSync(join(root, path), 'utf8'));
  for (const folder of sourceFolders) write(`${folder}/a.ts`);
  for (const path of ['dist/kubelab.mjs', 'services/dashboard/dist/site/index.html']) write(path);
  write('package-lock.json', '{ "packages": { "": {} } }');
  write('scripts/build/cluster.mjs', "console.log('bundled');");
  write('dist/kubelab.cjs', "console.log('node', process.env.KUBELAB_DEFAULT_DATA ?? '');");
  for (const program of ['npm', 'sync']) write(`bin/${program}`, '#!/bin/sh');
  write(
    'bin/node',
    `#!/bin/sh
case $* in --version) echo "\${version:-v22.12.0}"; exit ;; *--check) echo compared >&2 ;; esac
exec '${process.execPath}' "$@"`,
  );
  write('bin/docker', '#!/bin/sh\n[ -z "$down" ] || exit 1\n[ "$2" != run ] || echo container');
  const run = (args: string, env: object = {}) => {
    const options = { cwd, env: { PATH: `${cwd}/bin:/usr/bin:/bin`, KUBELAB_QUIET: '1', ...env } };
    const { stdout, stderr } = spawnSync(join(cwd, 'kubelab'), args.split(' '), options);
    return `${stderr}${stdout}`.replaceAll('\n', ' ').replace(cwd, '').trim();
  };
  // A file in place of the folder keeps the wrapper from recording Docker's events in the background.
  for (const folder of ['.kubelab', 'second']) write(`${folder}/docker-events`);
  return { cwd, write, run };
}

t.test('the wrapper checks all folders that the bundles are built from', async (t) => {
  const records = fs.readdirSync(join(root, 'dist')).filter((name) => name.endsWith('.modules'));
  const inputs: string[] = records.flatMap(
    (name) => JSON.parse(fs.readFileSync(join(root, 'dist', name), 'utf8')).modules,
  );
  const isChecked = (path: string) =>
    sourceFolders.some((folder) => path.startsWith(`${folder}/`)) && !/\/(test|dist)\//.test(path);
  t.ok(inputs.length > 1_000);
  t.strictSame(
    inputs.filter((path) => !path.includes('node_modules/') && !isChecked(path)),
    [],
  );
});

t.test('only a current build runs, and an unchanged checkout is not compared again', async (t) => {
  const { cwd, write, run } = createCheckout(t);
  const changes = {
    edit: () => write('packages/a.ts', 'x'),
    deletion: () => fs.rmSync(join(cwd, 'services/a.ts')),
    'an older file': () => fs.utimesSync(join(cwd, 'cli/a.ts'), 1, 1),
    'a copy of an outdated checkout': () => {
      write('tab/a.ts', 'x');
      write(stamp, fs.readFileSync(join(cwd, stamp), 'utf8'));
    },
  };
  t.equal(run('status'), 'container');
  t.equal(run('status', { down: 'yes' }), 'bundled node', 'without Docker, the wrapper builds');
  for (const [name, change] of Object.entries(changes)) {
    await sleep(20);
    // Dates the stamp as a comparison does, but without the margin for coarse file times.
    fs.utimesSync(join(cwd, stamp), new Date(Date.now() - 10), new Date(Date.now() - 10));
    t.equal(run('status'), 'node');
    change();
    t.equal(run('status'), 'compared container', name);
    t.match(run('up'), /bundled node$/);
  }
  write('cli/.a.ts.swp');
  t.equal(run('status'), 'compared node', 'a file that is no source');
  for (const version of ['v18.20.0', 'v20.18.3', 'v20.9.0', 'v21.7.3', 'v22.11.0', 'v8.1.0'])
    t.equal(run('up', { version }), 'container', version);
});

t.test('the wrapper finds either kind of cluster', async (t) => {
  const { write, run } = createCheckout(t);
  const last = (args: string, env: object = {}) => run(args, env).replace(/^(compared |bundled )*/, '');
  write('.kubelab/compose/cluster.json');
  t.equal(last('status'), 'container');
  t.equal(last('status --name a'), 'node');
  t.equal(last('kubectl get --name a'), 'node /.kubelab');
  for (const command of ['add node', 'finish', 'doctor', 'image load --name web:2 a.tar', 'scenario run'])
    t.equal(last(command), 'container', command);
  t.equal(last('status', { KUBELAB_NEEDS_CONTAINER: '1' }), 'container');
  write('.env', 'A=b\r\nKUBELAB_DATA="./second"\r\n');
  t.equal(last('status'), 'node /second');
  write('.kubelab/cluster.json');
  write('.kubelab/supervisor.pid', `${process.pid}\n`);
  t.equal(last('add node'), 'node');
  t.equal(last('status', { KUBELAB_DATA: './second' }), 'node /second');
});
