// Tests the `./kubelab` script (the wrapper) without Node.js, so that it runs the CLI in a container.

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { toolCommands } from '@kubelab/failover';
import { createRealWorld } from '@kubelab/world';
import t, { type Test } from 'tap';
import { claimDataDirectory } from '../src/cluster/data-ownership.js';
import { toContainerPath } from '../src/host/shared-directory.js';

const checkout = realpathSync(fileURLToPath(new URL('../../..', import.meta.url)));
const mockScript = join(checkout, 'cli/test/mock-compose.sh');

/**
 * Creates a temporary home whose PATH has only the named mock programs and the tools that the wrapper needs.
 * The mocks log their calls to the file `$record`.
 */
function createMockMachine(t: Test, mockNames: readonly string[]) {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab $files ')));
  // The wrapper may still be writing Docker's record in the background.
  t.teardown(() => rmSync(home, { recursive: true, force: true, maxRetries: 10 }));
  const bin = join(home, 'bin');
  mkdirSync(bin);
  for (const name of mockNames) symlinkSync(mockScript, join(bin, name));
  for (const name of [
    'cat',
    'cksum',
    'date',
    'dirname',
    'env',
    'find',
    'grep',
    'mkdir',
    'mktemp',
    'mv',
    'readlink',
    'rm',
    'setsid',
    'sleep',
  ])
    symlinkSync(spawnSync('which', [name], { encoding: 'utf8' }).stdout.trim(), join(bin, name));
  symlinkSync(join(checkout, 'kubelab'), join(bin, 'kubelab'));
  const record = join(home, 'record');
  const run = (cwd: string, [command = '', ...args]: readonly string[], env: object = {}) =>
    spawnSync(command, args, {
      cwd,
      input: 'piped',
      encoding: 'utf8',
      env: { PATH: bin, record, KUBELAB_DATA: join(home, 'data'), ...env },
    });
  return { home, run, recordedLines: () => readFileSync(record, 'utf8').split('\n').slice(0, -1) };
}

t.test('the wrapper mounts the whole checkout, and passes on arguments, input and exit code', async (t) => {
  const { run, recordedLines } = createMockMachine(t, ['docker', 'docker-compose']);
  const result = run(join(checkout, 'examples'), ['../kubelab', 'why', 'a b', '', '$(id) *'], {
    code: '3',
  });
  t.has(result, { status: 3, stdout: 'piped', stderr: 'a message\n' });
  t.strictSame(recordedLines(), [
    checkout,
    ...'compose run --rm --no-deps -T'.split(' '),
    '--volume',
    `${checkout}:/work`,
    '--workdir',
    '/work/examples',
    '-e',
    `KUBELAB_SHARED_DIRECTORY=${checkout}`,
    '-e',
    `KUBELAB_HOST_DIRECTORY=${checkout}`,
    '-e',
    'KUBELAB_COMMAND=../kubelab',
    'kubelab',
    'why',
    'a b',
    '',
    '$(id) *',
  ]);
});

t.test('outside the checkout, the symlinked wrapper mounts the working directory', async (t) => {
  const { home, run, recordedLines } = createMockMachine(t, ['docker']);
  run(home, ['kubelab', 'status']);
  t.equal(recordedLines()[0], checkout);
  t.match(recordedLines().join(' '), `--volume ${home}:/work --workdir /work -e`);
  t.ok(recordedLines().includes('KUBELAB_COMMAND=kubelab'));
  writeFileSync(join(home, 'five-nodes.yml'), '');
  run(home, ['kubelab', 'status'], { COMPOSE_FILE: 'five-nodes.yml:more.yml' });
  t.equal(recordedLines()[0], home, 'Compose finds the files of COMPOSE_FILE');
});

t.test("the user's COMPOSE_REMOVE_ORPHANS does not reach Compose", async (t) => {
  const { home, run } = createMockMachine(t, []);
  const dockerScript = '#!/bin/sh\necho "$COMPOSE_IGNORE_ORPHANS $COMPOSE_REMOVE_ORPHANS"';
  writeFileSync(join(home, 'bin/docker'), dockerScript, { mode: 0o755 });
  t.equal(run(home, ['kubelab', 'backup'], { COMPOSE_REMOVE_ORPHANS: 'true' }).stdout, 'true false\n');
  t.match(readFileSync(join(checkout, 'kubelab.cmd'), 'utf8'), /^set COMPOSE_REMOVE_ORPHANS=false\r?$/m);
});

t.test('the wrapper hides the progress messages of docker-compose 1.29', async (t) => {
  const { home, run } = createMockMachine(t, ['docker-compose']);
  t.has(run(home, ['kubelab', 'status'], { code: '3' }), {
    status: 3,
    stdout: 'piped',
    stderr: 'a message\n',
  });
});

t.test('the wrapper runs the Docker steps that a command writes, and then `kubelab finish`', async (t) => {
  const { home, run, recordedLines } = createMockMachine(t, []);
  mkdirSync(join(home, '.compose'));
  copyFileSync(join(checkout, 'kubelab'), join(home, 'kubelab'));
  const dockerScript = `#!/bin/sh
[ "$*" != 'compose version' ] || exit 0
echo "$COMPOSE_FILE|$*" >>"$record"
case $* in
  *' add node') for word; do case $word in KUBELAB_STEPS=*) printf "$plan" >"\${word#*=}" ;; esac; done ;;
  'compose fails') exit 7 ;;
esac`;
  writeFileSync(join(home, 'bin/docker'), dockerScript, { mode: 0o755 });
  const addNode = (plan: string) => run(join(home, 'bin'), ['../kubelab', 'add', 'node'], { plan });
  t.match(addNode('files a.yml:my b.yml\ncompose up node-3\nvolume rm x\nresume add.node-3\n'), {
    status: 0,
  });
  t.match(recordedLines(), [
    `--volume ${home}:/work --workdir /work -e`,
    'a.yml:my b.yml|compose up node-3',
    'a.yml:my b.yml|volume rm x',
    /KUBELAB_RESUME=add.node-3 .* kubelab finish$/,
  ]);
  t.match(addNode('compose fails\ncompose never\n'), { status: 7, stderr: "'../kubelab finish' completes" });
  t.equal(recordedLines().at(-1), '|compose fails');
  t.strictSame(readdirSync(join(home, '.compose')), []);
});

t.test("during a scenario, the wrapper runs only the known tools, in the user's directory", async (t) => {
  const { home, run } = createMockMachine(t, []);
  copyFileSync(join(checkout, 'kubelab'), join(home, 'kubelab'));
  const dockerScript = `#!/bin/sh
for word; do case $word in *:/tools) cd "\${word%:*}" ;; esac; done
[ "$2" = run ] || exit 0
for tool in kustomize env; do
  rm -f code; printf %s 'a $(b) *' >1; printf $tool >next; mv next request
  until [ -f code ]; do sleep 0.05; done
  cat stdout code
done`;
  writeFileSync(join(home, 'bin/docker'), dockerScript, { mode: 0o755 });
  writeFileSync(join(home, 'bin/kubectl'), '#!/bin/sh\necho "$PWD|$3"; exit 4', { mode: 0o755 });
  t.equal(run(join(home, 'bin'), ['../kubelab', 'scenario', 'run']).stdout, `${home}/bin|a $(b) *\n4\n127\n`);
  for (const name of ['kubelab', 'kubelab.cmd']) {
    const script = readFileSync(join(checkout, name), 'utf8').replace(/"(?:\$|!p)(\d)!?"/g, '$$$1');
    t.strictSame(
      Object.values(toolCommands).filter((line) => !script.includes(line)),
      [],
      name,
    );
  }
});

/**
 * Mocks a checkout whose Compose project has an idle CLI container, `abc`, in which the wrapper can run
 * commands. `$state` is the output of `docker container inspect`.
 */
function mockIdleContainer(t: Test) {
  const { home, run, recordedLines } = createMockMachine(t, []);
  copyFileSync(join(checkout, 'kubelab'), join(home, 'kubelab'));
  mkdirSync(join(home, 'data/compose/pki'), { recursive: true });
  const dockerScript = `#!/bin/sh
[ "$*" != 'compose version' ] || exit 0
case $* in
  'container inspect --format {{printf'*) echo 'state 1;' ;;
  'container inspect'*) echo "$state" ;;
  'image inspect'*) [ -z "$unbuilt" ] || { echo 'Error: No such image: lab' >&2; exit 1; } ;;
  'compose config') echo '    image: lab' ;;
  'ps --quiet --last'*) echo 1 ;;
  events*) sleep 0.2; echo 'event 2;'; exec sleep 60 ;;
  'compose ps'*) echo ps >>"$record"; echo abc ;;
  'compose run'*) echo run >>"$record" ;;
  'exec abc sh'*) shift 6; echo "signal $2" >>"$record" ;;
  *' --probe') exec "$node" -e "$probe" ;;
  *' kubectl wait') echo started; exec cat ;;
  *) echo "$*" >>"$record"; cat; exit 3 ;;
esac`;
  writeFileSync(join(home, 'bin/docker'), dockerScript, { mode: 0o755 });
  const env = {
    PATH: join(home, 'bin'),
    record: join(home, 'record'),
    KUBELAB_DATA: join(home, 'data'),
    state: `running 1 ${home}`,
  };
  const runWrapper = (args: readonly string[], extraEnv = {}) => {
    writeFileSync(env.record, '');
    const result = run(home, ['./kubelab', ...args], { ...env, ...extraEnv });
    return { result, calls: recordedLines().map((line) => line.split(' ')[0]) };
  };
  return { home, env, runWrapper, recordedLines };
}

t.test('common commands run in the idle container of the project that Compose selects', async (t) => {
  const { home, runWrapper, recordedLines } = mockIdleContainer(t);
  const firstRun = runWrapper(['kubectl', 'apply', '-f', '-']);
  t.has(firstRun.result, { status: 3, stdout: 'piped', stderr: '' });
  t.strictSame(firstRun.calls, ['ps', 'exec']);
  t.match(
    recordedLines()[1],
    /^exec --interactive --workdir \/work .* abc node \S+ --data \/state kubectl apply -f -$/,
  );
  t.strictSame(runWrapper(['status']).calls, ['exec'], 'Compose is queried once');
  writeFileSync(join(home, '.env'), 'COMPOSE_PROJECT_NAME=other\n');
  t.strictSame(runWrapper(['status']).calls, ['ps', 'exec'], 'Compose is queried again after .env changes');
  t.strictSame(
    runWrapper(['status'], { COMPOSE_PROJECT_NAME: 'x' }).calls,
    ['ps', 'exec'],
    'Compose is queried again after a variable changes',
  );
  t.strictSame(runWrapper(['backup', 'lab.tar']).calls, ['run'], 'other commands get their own container');
  for (const state of [`exited 1 ${home}`, `paused 1 ${home}`, `running 0 ${home}`, 'running 1 /', '']) {
    t.strictSame(runWrapper(['status'], { state }).calls, ['ps', 'run'], `not usable: '${state}'`);
  }
});

t.test('the wrapper writes nothing to a KUBELAB_DATA that has no cluster', async (t) => {
  const { home, runWrapper } = mockIdleContainer(t);
  const folder = join(home, 'project');
  mkdirSync(folder);
  t.strictSame(runWrapper(['status'], { KUBELAB_DATA: folder }).calls, ['ps', 'exec']);
  t.strictSame(readdirSync(folder), []);
});

t.test("every command writes Docker's record, and `incidents` waits for its own", async (t) => {
  for (const [command, extraEnv] of [
    ['status'],
    ['backup'],
    ['incidents'],
    ['incidents', { state: '' }],
  ] as const) {
    const { env, runWrapper } = mockIdleContainer(t);
    const spool = join(env.KUBELAB_DATA, 'docker-events');
    runWrapper([command], extraEnv);
    const call = readdirSync(spool).sort()[0]?.split('.')[0];
    const read = (suffix: string) => readFileSync(join(spool, `${call}.${suffix}`), 'utf8');
    while (!existsSync(join(spool, `${call}.events`))) await sleep(10);
    t.match(read('events'), /^event 2;/, 'the file appears with its first snapshot');
    while (!read('events').endsWith('end;\n')) await sleep(50);
    t.strictSame([read('containers'), read('events')], ['state 1;\nend;\n', 'event 2;\n\nend;\n'], command);
    if (extraEnv === undefined)
      t.equal(
        readFileSync(env.record, 'utf8').includes(`KUBELAB_DOCKER_RECORD=${call}`),
        command === 'incidents',
      );
  }
});

t.test('the files that the wrapper leaves do not keep a cluster from claiming its folder', async (t) => {
  const { env, runWrapper } = mockIdleContainer(t);
  runWrapper(['incidents']);
  while (!existsSync(join(env.KUBELAB_DATA, 'docker-events/last-snapshot'))) await sleep(10);
  rmSync(join(env.KUBELAB_DATA, 'compose'), { recursive: true });
  await t.resolves(claimDataDirectory(createRealWorld({ host: 'test' }).disk, env.KUBELAB_DATA));
});

t.test("the recorder does not hold the wrapper's output open", async (t) => {
  const { home, env } = mockIdleContainer(t);
  // dash reads to the end of the output before it reaps the wrapper, for whose exit the recorder waits.
  const result = spawnSync('/bin/sh', ['-c', 'echo "$(./kubelab which leader 2>&1)"'], {
    cwd: home,
    env,
    input: 'etcd-raft-1',
    encoding: 'utf8',
    timeout: 20_000,
  });
  t.has(result, { status: 0, stdout: 'etcd-raft-1\n' });
});

t.test('a command that needs the cluster does not build the image', async (t) => {
  const { runWrapper } = mockIdleContainer(t);
  const env = { state: '', unbuilt: 'yes' };
  const { result, calls } = runWrapper(['kubectl', 'get', 'nodes'], env);
  t.match(result, { status: 1, stderr: /^kubelab: the image is not built yet/ });
  t.strictSame(calls, ['ps']);
  t.strictSame(runWrapper(['compose-file'], env).calls, ['run']);
});

for (const [signal, code] of [
  ['INT', 130],
  ['TERM', 143],
  ['HUP', 129],
] as const) {
  t.test(`SIG${signal} reaches a command in the idle container`, async (t) => {
    const { home, env, recordedLines } = mockIdleContainer(t);
    const wrapper = spawn(join(home, 'kubelab'), ['kubectl', 'wait'], { cwd: home, env });
    await once(wrapper.stdout, 'data');
    wrapper.kill(`SIG${signal}`);
    t.strictSame(await once(wrapper, 'close'), [code, null]);
    t.equal(recordedLines().at(-1), `signal ${signal}`);
  });
}

t.test("the live client's summary ends piped output after Ctrl-C, in any directory", async (t) => {
  const { home, env } = mockIdleContainer(t);
  // Like Docker's client, this exits on SIGINT. The summary follows the signal that the wrapper forwards.
  const probe = `process.on('SIGINT', () => process.exit(1));
    console.log('second');
    const poll = () => fs.readFileSync(process.env.record, 'utf8').includes('signal INT')
      ? setTimeout(() => console.log('summary'), 300) : setTimeout(poll, 20);
    poll();`;
  const wrapper = spawn(join(home, 'kubelab'), ['services', 'web', '--probe'], {
    cwd: tmpdir(),
    env: { ...env, probe, node: process.execPath },
    detached: true,
  });
  await once(wrapper.stdout, 'data');
  const rest = text(wrapper.stdout);
  // A terminal signals the whole process group.
  process.kill(-Number(wrapper.pid), 'SIGINT');
  t.strictSame(await Promise.all([rest, once(wrapper, 'close')]), ['summary\n', [130, null]]);
});

t.test('kubelab.cmd asks Docker for the same record as ./kubelab', async (t) => {
  const questionsIn = (name: string) => {
    const script = readFileSync(join(checkout, name), 'utf8');
    return new Set(
      script.match(/--since \w+|--last \d+|\.State\.(?!Running)\w+|\.TimeNano|\.Action|docker-events/g),
    );
  };
  const [shell, cmd] = [questionsIn('kubelab'), questionsIn('kubelab.cmd')];
  t.ok(shell.size >= 9);
  t.strictSame([...cmd].sort(), [...shell].sort());
});

t.test('without Docker, the wrapper says where to get Docker', async (t) => {
  const { home, run } = createMockMachine(t, []);
  t.match(run(home, ['kubelab', 'status']), { status: 127, stderr: /needs Docker with Compose: https:/ });
});

t.test("without a daemon, Docker's message replaces the traceback of docker-compose 1.29", async (t) => {
  const { home, run } = createMockMachine(t, ['docker-compose']);
  const dockerScript = `#!/bin/sh
echo 'Client: 20.10'
[ "$1" = version ] && [ -n "$daemon" ] || { echo 'Cannot connect to the Docker daemon' >&2; exit 1; }`;
  writeFileSync(join(home, 'bin/docker'), dockerScript, { mode: 0o755 });
  t.has(run(home, ['kubelab', 'backup']), {
    status: 1,
    stdout: '',
    stderr: 'kubelab: Cannot connect to the Docker daemon\n',
  });
  t.has(run(home, ['kubelab', 'backup'], { daemon: 'yes', code: '3' }), { status: 3, stdout: 'piped' });
});

t.test('host paths are translated to container paths', async (t) => {
  const linux = { hostDirectory: '/home/ada/lab', workingDirectory: '/work/examples' };
  const windows = { hostDirectory: 'C:/Users/Ada/lab', workingDirectory: '/work' };
  for (const [directory, hostPath, expected] of [
    [linux, 'echo.yaml', 'echo.yaml'],
    [linux, '../x.yaml', '../x.yaml'],
    [linux, '../../lab/x.yaml', '../x.yaml'],
    [linux, '/home/ada/lab/examples', '.'],
    [linux, '/state', '/state'],
    [linux, '../../kubelab/examples/echo.yaml', '/kubelab/examples/echo.yaml'],
    [{ hostDirectory: '/', workingDirectory: '/work' }, '/state', '/state'],
    [windows, '.\\examples\\echo.yaml', 'examples/echo.yaml'],
    [windows, 'c:\\users\\ada\\lab\\My.yaml', 'My.yaml'],
    [windows, '/c/Users/Ada/lab/My.yaml', 'My.yaml'],
  ] as const)
    t.equal(toContainerPath(directory, hostPath), expected, hostPath);
  for (const hostPath of ['../../x.yaml', '/home/ada/lab2/x.yaml', '/tmp/x.yaml'])
    t.throws(() => toContainerPath(linux, hostPath), /container that sees only \/home\/ada\/lab\. Run it in/);
  t.throws(() => toContainerPath(windows, 'D:\\x.yaml'), /sees only C:/);
});
