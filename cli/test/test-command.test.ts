// Tests `kubelab test -- COMMAND`, which runs a user's command against a temporary cluster.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t, { type Test } from 'tap';
import { readProc } from '../src/features/test-run/process-table.adapter.js';
import { startProcessTree } from '../src/features/test-run/process-tree.adapter.js';

const kubelabCommand = [process.execPath, fileURLToPath(new URL('../../bin/kubelab.mjs', import.meta.url))];
const minimalTestCommand = [
  ...kubelabCommand,
  'test',
  '--no-controllers',
  '--no-scheduler',
  '--ready-timeout',
  '5m',
];

/** `closed` resolves when no process holds the output open any more, so a leaked process fails the test. */
function startCommand(
  t: Test,
  [program = '', ...args]: readonly string[],
  env: object = {},
  files: Record<string, string> = {},
) {
  const directory = t.testdir(files);
  const child = spawn(program, args, { env: { ...process.env, TMPDIR: directory, ...env } });
  t.teardown(() => void child.kill());
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].on('data', (bytes: Buffer) => {
      output[stream] += bytes.toString();
    });
  const waitForOutput = async (stream: 'stdout' | 'stderr', pattern: RegExp) => {
    while (!pattern.test(output[stream])) await once(child[stream], 'data');
    return pattern.exec(output[stream])?.[0] ?? '';
  };
  const closed = once(child, 'close').then(([code]) => {
    const leftovers = readdirSync(directory).filter((name) => name.startsWith('kubelab-'));
    return { code, files: leftovers, ...output };
  });
  return { child, waitForOutput, closed };
}

t.test('the command gets KUBECONFIG, its arguments and stdio, and temporary files are removed', async (t) => {
  const script =
    'setsid sleep 600 & cat; grep -c server: "$KUBECONFIG"; echo "$@$KUBERNETES_SERVICE_HOST"; exit 7';
  const { child, closed } = startCommand(
    t,
    [...minimalTestCommand, '--', 'sh', '-c', script, 'sh', '--name', '$x *'],
    {
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
    },
  );
  child.stdin.end('input\n');
  t.strictSame(await closed, { code: 7, files: [], stdout: 'input\n1\n--name $x *\n', stderr: '' });
});

t.test('SIGTERM is forwarded to the command, and the cluster is removed despite --keep', async (t) => {
  const { child, waitForOutput, closed } = startCommand(t, [
    ...minimalTestCommand,
    '--keep',
    '--',
    'sh',
    '-c',
    'echo runs; exec sleep 600',
  ]);
  await waitForOutput('stdout', /runs/);
  child.stdout.destroy(); // Unlike in other kubelab commands, a closed pipe must not turn the exit code into 0.
  child.kill('SIGTERM');
  t.strictSame(await closed, { code: 143, files: [], stdout: 'runs\n', stderr: '' });
});

t.test('after SIGKILL, the command, its daemons, the pods and the cluster are removed', async (t) => {
  // The pod does not hold the output open, so it reports its pid. Kubernetes reduces `$$` to `$`.
  const command = ['sh', '-c', 'echo $$$$ >"$0"; exec sleep 600', `${t.testdirName}/pid`];
  const spec = { containers: [{ name: 'c', image: 'busybox', imagePullPolicy: 'Never', command }] };
  const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec });
  const script = 'setsid sleep 600 & until grep -s . "$TMPDIR/pid"; do sleep 0.1; done; exec sleep 600';
  const flags = [
    '--nodes',
    '1',
    '--runtime',
    'process',
    '--ready-timeout',
    '5m',
    '--manifests',
    `${t.testdirName}/pod.json`,
  ];
  const { child, waitForOutput, closed } = startCommand(
    t,
    [...kubelabCommand, 'test', ...flags, '--', 'sh', '-c', script],
    {},
    { 'pod.json': manifest },
  );
  const podPid = Number(await waitForOutput('stdout', /\d+(?=\n)/));
  const isPodRunning = () => readProc(podPid, 'cmdline')?.includes('600') === true;
  t.ok(isPodRunning());
  child.kill('SIGKILL');
  t.strictSame((await closed).files, []);
  t.notOk(isPodRunning());
});

t.test('in a terminal, the command can open /dev/tty and gets Ctrl-C once', async (t) => {
  // If kubelab forwarded SIGINT too, that second SIGINT would arrive before the forwarded SIGTERM.
  const sigintCounterScript = `require('fs').openSync('/dev/tty'); let count = 0; setInterval(() => {}, 1000);
    process.on('SIGINT', () => { count += 1; process.kill(process.ppid, 'SIGTERM'); });
    process.on('SIGTERM', () => process.exit(40 + count)); console.log('runs');`;
  const argv = [...minimalTestCommand, '--', process.execPath, '-e', sigintCounterScript];
  const commandLine = argv.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');
  const { child, waitForOutput, closed } = startCommand(
    t,
    ['script', '-qec', `exec ${commandLine}`, '/dev/null'],
    {
      SHELL: '/bin/sh',
    },
  );
  await waitForOutput('stdout', /runs/);
  child.stdin.write('\x03');
  // The script exits with 40 plus the number of SIGINTs that it received.
  t.equal((await closed).code, 41);
});

t.test('--keep prints a link that signs in to the dashboard', async (t) => {
  const { child, waitForOutput, closed } = startCommand(t, [
    ...minimalTestCommand,
    '--keep',
    '--',
    'sh',
    '-c',
    'exit 3',
  ]);
  const loginLink = new URL(await waitForOutput('stderr', /http:\S+(?=\n)/));
  const loginResponse = await fetch(`${loginLink.origin}/dashboard/login`, {
    method: 'POST',
    headers: { origin: loginLink.origin },
    body: JSON.stringify({ token: loginLink.searchParams.get('token') }),
  });
  const headers = { authorization: `Bearer ${JSON.parse(await loginResponse.text()).session}` };
  const fetchText = async (path: string) => (await fetch(loginLink.origin + path, { headers })).text();
  t.match(await fetchText('/'), '<title>kubelab</title>');
  t.match(await fetchText('/api/v1/namespaces'), 'kube-system');
  t.match(await fetchText('/dashboard/session'), '"isTestCluster":true');
  t.equal((await fetch(`${loginLink.origin}/api/v1/namespaces`)).status, 401);
  child.kill('SIGINT');
  const { code, files, stdout } = await closed;
  t.strictSame([code, files, stdout], [3, [], '']);
});

t.test('the error names a wrong flag, and no file is left', async (t) => {
  const { code, files, stderr } = await startCommand(t, [
    ...minimalTestCommand,
    '--crds',
    'missing',
    '--',
    'true',
  ]).closed;
  t.strictSame([code, files], [2, []]);
  t.match(stderr, /^kubelab: --crds names '.*missing', which does not exist$/m);
});

t.test('errors name flags, not the options of the library', async (t) => {
  for (const [flag, value, stderr] of [
    ['--pod-rules', 'rules.yaml', /^kubelab: --pod-rules needs --simulated-nodes/],
    ['--ready-timeout', '1h30m', /^kubelab: --ready-timeout must be from 1s to 10m/],
    ['--controllers', 'typo', /^kubelab: --controllers must be names from deployment, /],
  ] as const)
    t.match(await startCommand(t, [...minimalTestCommand, flag, value, '--', 'true']).closed, {
      code: 2,
      stderr,
    });
});

t.test('in a container, `kubelab test` fails and asks for Node.js', async (t) => {
  const { closed } = startCommand(t, [...minimalTestCommand, '--', 'true'], {
    KUBELAB_SHARED_DIRECTORY: '/home/ann',
  });
  t.match(await closed, { code: 2, stderr: /Install Node\.js/ });
});

t.test('a program that cannot start has the exit code that a shell gives it', async (t) => {
  const directory = t.testdir({ text: '' });
  await t.rejects(startProcessTree({ command: [`${directory}/none`], env: {} }), {
    name: 'UsageError',
    exitCode: 127,
  });
  await t.rejects(startProcessTree({ command: [`${directory}/text`], env: {} }), {
    name: 'UsageError',
    exitCode: 126,
  });
});

t.test('a process that ignores SIGTERM is killed after the grace period', async (t) => {
  const output = new EventTarget();
  const firstOutput = once(output, 'data');
  const tree = await startProcessTree({
    command: ['sh', '-c', 'trap "" TERM; echo runs; exec sleep 600'],
    env: process.env,
    onOutput: () => output.dispatchEvent(new Event('data')),
  });
  await firstOutput;
  await tree.end(50);
  t.equal(await tree.exited, 137);
});
