import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { curl } from '../src/http.js';
import { type Kubectl, kubectlSkipReason, kubectlsToTest } from '../src/kubectl.js';
import { until } from '../src/run.js';

/**
 * Tests exec, attach, cp, port-forward and proxy with every kubectl on this machine. Versions up to 1.29 use
 * SPDY for all of them. Newer ones use WebSocket: for commands since 1.30, and for port-forward since 1.31.
 */
const cluster = embeddedCluster({ nodes: 1 });
const folder = mkdtempSync(join(tmpdir(), 'kubelab-streams-'));
const world = createRealWorld({ host: 'e2e' });
const waitTimeoutMs = 60_000;

t.teardown(async () => {
  await cluster.remove();
  rmSync(folder, { recursive: true, force: true });
});

const manifest = `
apiVersion: v1
kind: Pod
metadata: { name: box, labels: { app: box } }
spec:
  terminationGracePeriodSeconds: 1
  volumes: [{ name: data, emptyDir: {} }]
  containers:
    - name: main
      image: kubelab/echo
      env: [{ name: COLOUR, value: green }]
      ports: [{ containerPort: 8080 }]
      volumeMounts: [{ name: data, mountPath: /data }]
    - name: side
      image: busybox
      args: ['-c', 'while :; do echo tick; sleep 0.2; done']
---
apiVersion: v1
kind: Service
metadata: { name: box }
spec:
  selector: { app: box }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
`;

const listKubectls = () =>
  kubectlsToTest().map((path) => ({ name: path.split('/').at(-1) ?? path, kubectl: cluster.kubectl(path) }));
const mainContainerArgs = ['box', '-c', 'main'];

/**
 * Runs kubectl in a terminal of 29 rows and 87 columns, and types `input` once `prompt` appears. Returns the
 * output and exit code.
 */
async function runInTerminal(kubectl: Kubectl, args: readonly string[], prompt: RegExp, input: string) {
  const child = await world.processes.spawnInteractive({
    command: kubectl.path,
    args: ['--cache-dir', join(folder, 'cache'), ...args],
    env: { PATH: process.env.PATH ?? '', KUBECONFIG: cluster.kubeconfig, HOME: folder, TERM: 'xterm' },
    workingDirectory: folder,
    terminal: true,
  });
  await child.resize({ columns: 87, rows: 29 });
  const timer = setTimeout(() => child.kill('SIGKILL'), waitTimeoutMs);
  let text = '';
  let hasTyped = false;
  for await (const chunk of child.stdout) {
    text += Buffer.from(chunk).toString();
    if (hasTyped || !prompt.test(text)) continue;
    hasTyped = true;
    await child.write(Buffer.from(input));
  }
  clearTimeout(timer);
  return { text, code: (await child.exited).exitCode };
}

t.test('the cluster starts and runs a pod with two containers', async (t) => {
  await cluster.up();
  const kubectl = cluster.kubectl();
  t.equal((await kubectl.result(['apply', '-f', '-'], manifest)).code, 0);
  await kubectl('wait', '--for=condition=Ready', 'pod/box', '--timeout=60s');
});

t.test('exec: output, errors, input, exit code', async (t) => {
  const largeInput = randomBytes(2 ** 20).toString('base64');
  const inputHash = createHash('sha256').update(largeInput).digest('hex');
  for (const { name, kubectl } of listKubectls()) {
    const script = 'echo "$COLOUR"; echo bad >&2; exit 7';
    const result = await kubectl.result(['exec', ...mainContainerArgs, '--', 'sh', '-c', script]);
    t.equal(result.code, 7, `${name}: exit code`);
    t.equal(result.stdout, 'green\n');
    t.equal(result.stderr, 'bad\ncommand terminated with exit code 7\n');
    const hashResult = await kubectl.result(
      ['exec', '-i', ...mainContainerArgs, '--', 'sha256sum'],
      largeInput,
    );
    t.match(hashResult.stdout, inputHash, `${name}: all input and its EOF arrive`);
    const catResult = await kubectl.result(['exec', '-i', ...mainContainerArgs, '--', 'cat'], largeInput);
    t.equal(catResult.stdout, largeInput, `${name}: all of the output`);
    const devFileResult = await kubectl.result(
      ['exec', '-i', ...mainContainerArgs, '--', 'sh', '-c', 'cat /dev/stdin >/dev/stderr'],
      'x',
    );
    t.equal(devFileResult.stderr, 'x', `${name}: /dev/stdin and /dev/stderr work`);
    const unknownContainer = await kubectl.result(['exec', 'box', '-c', 'nobody', '--', 'true']);
    t.equal(unknownContainer.code, 1);
    t.match(unknownContainer.stderr, /container nobody is not valid for pod box/, name);
    const unknownCommand = await kubectl.result(['exec', ...mainContainerArgs, '--', 'no-such-command']);
    t.equal(unknownCommand.code, 1);
    t.match(unknownCommand.stderr, /executable file not found in \$PATH/, name);
  }
});

t.test("exec -it: the container's terminal has the size of the local terminal", async (t) => {
  for (const { name, kubectl } of listKubectls()) {
    const args = [
      'exec',
      '-it',
      ...mainContainerArgs,
      '--',
      'sh',
      '-c',
      'echo ready; read line; stty size; exit 5',
    ];
    const { text, code } = await runInTerminal(kubectl, args, /ready/, 'go\n');
    t.match(text, /29 87/, `${name}: size`);
    t.equal(code, 5, `${name}: exit code`);
  }
});

t.test('attach: shows new output', async (t) => {
  for (const { name, kubectl } of listKubectls()) {
    const attachCommand = kubectl.background('attach', 'box', '-c', 'side');
    await until(
      `${name} prints three ticks`,
      async () => (attachCommand.output().stdout.match(/tick/g) ?? []).length >= 3,
      { timeoutMs: waitTimeoutMs },
    );
    await attachCommand.stop();
    t.notMatch(attachCommand.output().stderr, /error/i, name);
  }
});

t.test('run -i and run -it: input for a container, and its exit code', async (t) => {
  for (const { name, kubectl } of listKubectls()) {
    const runArgs = ['run', 'asked', '--rm', '--restart=Never', '--image=busybox'];
    const runResult = await kubectl.result(
      [...runArgs, '-i', '--', '-c', 'read a; echo "got $a"; exit 4'],
      'this\n',
    );
    t.match(runResult.stdout, /got this/, name);
    t.equal(runResult.code, 4, name);
    const script = 'read line; echo "line: $line"; stty size; exit 6';
    const { text, code } = await runInTerminal(
      kubectl,
      [...runArgs, '-it', '--', '-c', script],
      /try pressing enter/,
      'typed\n',
    );
    t.match(text, /line: typed/, name);
    t.equal(code, 6, name);
  }
});

t.test('cp: to and from a mounted directory', async (t) => {
  const skip = kubectlSkipReason();
  if (skip !== undefined) return void t.pass(t.name, { skip });
  for (const { name, kubectl } of listKubectls()) {
    const [sourcePath, copyPath] = [join(folder, `${name}.from`), join(folder, `${name}.back`)];
    const data = randomBytes(300_000);
    writeFileSync(sourcePath, data);
    await kubectl('cp', sourcePath, `box:/data/${name}`, '-c', 'main');
    await kubectl('cp', `box:/data/${name}`, copyPath, '-c', 'main');
    t.ok(readFileSync(copyPath).equals(data), name);
  }
});

t.test('port-forward: several connections at a time, and a port without a listener', async (t) => {
  const skip = kubectlSkipReason();
  if (skip !== undefined) return void t.pass(t.name, { skip });
  for (const { name, kubectl } of listKubectls()) {
    const portForward = kubectl.background('port-forward', 'pod/box', ':8080', ':9');
    const localPortByRemote = await until(
      `${name} listens`,
      async () => {
        const portMatches = [...portForward.output().stdout.matchAll(/127\.0\.0\.1:(\d+) -> (\d+)/g)];
        return portMatches.length === 2 && new Map(portMatches.map(([, local, remote]) => [remote, local]));
      },
      { timeoutMs: waitTimeoutMs },
    );
    const url = `http://127.0.0.1:${localPortByRemote.get('8080')}/`;
    const responses = await Promise.all(Array.from({ length: 8 }, (_, index) => curl(`${url}${index}`)));
    t.ok(
      responses.every(({ code }) => code === 200),
      name,
    );
    await curl(`http://127.0.0.1:${localPortByRemote.get('9')}/`).catch(() => undefined);
    await until(
      `${name} reports an error`,
      async () => /connection refused/.test(portForward.output().stderr),
      {
        timeoutMs: waitTimeoutMs,
      },
    );
    await portForward.stop();
  }
});

t.test('proxy: pods, Services and nodes through the API', async (t) => {
  const kubectl = cluster.kubectl();
  const basePath = '/api/v1/namespaces/default';
  for (const path of [`${basePath}/pods/box/proxy/a?b=c`, `${basePath}/pods/http:box:8080/proxy/a?b=c`])
    t.equal(JSON.parse(await kubectl('get', '--raw', path)).path, '/a?b=c');
  for (const service of ['box', 'box:80', 'box:http', 'http:box:http']) {
    const path = `${basePath}/services/${service}/proxy/x/`;
    const response = await until(path, async () => kubectl('get', '--raw', path), {
      timeoutMs: waitTimeoutMs,
    });
    t.equal(JSON.parse(response).path, '/x/');
  }
  t.equal(await kubectl('get', '--raw', '/api/v1/nodes/node-1/proxy/healthz'), 'ok');
  const pods = JSON.parse(await kubectl('get', '--raw', '/api/v1/nodes/node-1/proxy/pods'));
  t.equal(pods.items[0].metadata.name, 'box');
  const refusedResult = await kubectl.result(['get', '--raw', `${basePath}/pods/box:9/proxy/`]);
  t.match(refusedResult.stderr, /error trying to reach service: .*connection refused/);
});

t.test('users who can only read pods cannot run commands in them', async (t) => {
  const kubectl = cluster.kubectl();
  const ruleFlags = ['--verb=get', '--resource=pods', '--resource=pods/exec'];
  await kubectl('create', 'role', 'reader', ...ruleFlags);
  await kubectl('create', 'rolebinding', 'reader', '--role=reader', '--user=reader');
  for (const { name, kubectl: client } of listKubectls()) {
    const refusedResult = await client.result(['exec', ...mainContainerArgs, '--as=reader', '--', 'id']);
    t.equal(refusedResult.code, 1, name);
    t.match(refusedResult.stderr, /cannot create resource "pods\/exec"/, name);
  }
});
