// Tests that a user without root can run a cluster with real containers, Services and resource limits.

import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { curl } from '../src/http.js';
import { createKubectl, findKubectls } from '../src/kubectl.js';
import { packKubelab } from '../src/package.js';
import { type CommandResult, mustRun, run, until } from '../src/run.js';

const port = 19_443;
const nodePort = 31_943;
const timeoutMs = 60_000;
/** If the test runs as root, as in CI, it starts the cluster as this unprivileged user. */
const testUser = { name: 'nobody', id: 65_534 };
const isRoot = process.getuid?.() === 0;

/**
 * Runs a command as `testUser` with a range of subordinate IDs. The range is written to a private copy of
 * /etc, so the host is not changed.
 */
const runAsTestUserScript = `set -e
etc=$1/etc user=$2; shift 2
[ -d "$etc" ] || { cp -a /etc "$etc"; for file in subuid subgid; do echo "${testUser.name}:2000000:65536" >"$etc/$file"; done; }
mount --bind "$etc" /etc
[ -z "$group" ] || for root in $roots; do echo $$ >"$root/$group/shell/cgroup.procs"; done
exec setpriv --reuid "$user" --regid "$user" --clear-groups "$@"`;

/** The cgroup mount points: a single folder for cgroup v2, or a folder per controller for cgroup v1. */
const cgroupRoots = existsSync('/sys/fs/cgroup/cgroup.controllers')
  ? ['/sys/fs/cgroup']
  : ['cpu', 'cpuacct', 'memory', 'pids'].map((controller) => `/sys/fs/cgroup/${controller}`);
/** The name of the cgroup that is delegated to `testUser`, or '' if there is none. */
let delegatedCgroup = '';

/**
 * Creates a cgroup that `testUser` owns. Returns false if this machine's cgroups cannot be written, as in
 * most containers.
 */
async function delegateCgroup(): Promise<boolean> {
  const name = `kubelab-test-${process.pid}`;
  const script = `for root in $roots; do
mkdir -p "$root/$group/shell" || exit 1
[ ! -e "$root/cgroup.subtree_control" ] || echo '+cpu +memory +pids' >"$root/cgroup.subtree_control" || exit 1
chown -R ${testUser.id} "$root/$group"
# On a busy machine, a group with the usual share gets as much time as a single process. This is the share
# of a cluster's 20 processes. A much larger one would stall the clusters of other tests for seconds.
[ ! -e "$root/$group/cpu.shares" ] || echo 20480 >"$root/$group/cpu.shares"
[ ! -e "$root/$group/cpu.weight" ] || echo 2000 >"$root/$group/cpu.weight"
done`;
  const env = { roots: cgroupRoots.join(' '), group: name };
  const { code } = await run('/bin/sh', ['-c', script], { timeoutMs, env });
  if (code === 0) delegatedCgroup = name;
  return code === 0;
}

/** Removes the delegated cgroup. Retries, because the removal fails until the last process has exited. */
async function removeCgroup(): Promise<void> {
  if (delegatedCgroup === '') return;
  const folders = cgroupRoots.flatMap((root) => [
    `${root}/${delegatedCgroup}/shell`,
    `${root}/${delegatedCgroup}`,
  ]);
  const remove = async () => {
    for (const folder of folders) if (existsSync(folder)) rmdirSync(folder);
    return true;
  };
  await until('the cgroup is removed', remove, { timeoutMs });
  delegatedCgroup = '';
}

const directory = mkdtempSync(join(tmpdir(), 'kubelab-user-'));
const dataDirectory = join(directory, 'data');
if (isRoot) chownSync(directory, testUser.id, testUser.id);

function kubelab(...args: readonly string[]): Promise<CommandResult> {
  const command = [
    process.execPath,
    join(directory, 'package/dist/kubelab.mjs'),
    '--data',
    dataDirectory,
    ...args,
  ];
  const options = {
    timeoutMs,
    env: { HOME: directory, roots: cgroupRoots.join(' '), group: delegatedCgroup },
    cwd: '/',
  };
  const [program = '', ...programArgs] = isRoot
    ? [
        'unshare',
        '--mount',
        '/bin/sh',
        '-c',
        runAsTestUserScript,
        'sh',
        directory,
        String(testUser.id),
        ...command,
      ]
    : command;
  return run(program, programArgs, options);
}

/**
 * Returns the PIDs of all processes whose command line contains the data directory. This excludes zombies.
 */
function listClusterPids(): string[] {
  return readdirSync('/proc').filter((name) => {
    try {
      return /^\d+$/.test(name) && readFileSync(`/proc/${name}/cmdline`, 'utf8').includes(dataDirectory);
    } catch {
      return false; // The process has exited.
    }
  });
}

/** Returns the response to a datagram. Rejects after 2 s, because datagrams may be lost. */
async function sendDatagram(text: string, host: string, port: number): Promise<string> {
  const socket = createSocket('udp4');
  try {
    socket.send(text, port, host);
    const [response] = await once(socket, 'message', { signal: AbortSignal.timeout(2_000) });
    return String(response);
  } finally {
    socket.close();
  }
}

/** A server that starts as root and becomes another user, like those of many images. Echoes datagrams. */
const serverScript = `const echo = require('dgram').createSocket('udp4').bind(5300)
echo.on('message', (data, { port, address }) => echo.send(data, port, address))
require('http').createServer((_, answer) => answer.end('user ' + process.getuid())).listen(80, () => {
  try { process.initgroups(33, 33); process.setgid(33); process.setuid(33) } catch (error) { console.log(error.code) }
  console.log('started') })`;
/** This script allocates twice the pod's memory limit, and runs until it is killed. */
const memoryHogScript = "const text = Buffer.alloc(200e6, 'x'); setInterval(() => text.fill('y'), 1000)";
const manifest = JSON.stringify({
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web', labels: { app: 'web' } },
      spec: { containers: [{ name: 'web', image: 'kubelab/node', args: ['-e', serverScript] }] },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'hungry' },
      spec: {
        restartPolicy: 'Never',
        containers: [
          {
            name: 'hungry',
            image: 'kubelab/node',
            args: ['-e', memoryHogScript],
            resources: { limits: { memory: '96Mi' } },
          },
        ],
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: {
        ipFamilyPolicy: 'RequireDualStack',
        type: 'LoadBalancer',
        selector: { app: 'web' },
        ports: [
          { name: 'http', port: 8080, targetPort: 80, nodePort },
          { name: 'echo', port: 5300, protocol: 'UDP', nodePort },
        ],
      },
    },
  ],
});

const startCluster = () =>
  kubelab(
    'up',
    '--detach',
    '--runtime',
    'namespace',
    '--nodes',
    '1',
    '--ip-families',
    'ipv4,ipv6',
    '--port',
    String(port),
    '--until-exit-of',
    String(process.pid),
  );

t.test('an ordinary user can run real containers', async (t) => {
  t.teardown(async () => {
    await kubelab('down', '--wipe');
    await removeCgroup();
    rmSync(directory, { recursive: true, force: true });
  });
  // Install a copy of the package, because `testUser` may not be able to read the checkout.
  await packKubelab(join(directory, 'kubelab.tgz'));
  await mustRun('tar', ['-xzf', 'kubelab.tgz'], { cwd: directory });
  const startResult = await startCluster();
  if (
    /--runtime namespace needs|--ip-families ipv4,ipv6 needs|EACCES|: permission denied$/m.test(
      startResult.stderr,
    )
  )
    return void t.pass(t.name, { skip: `needs namespaces without root: ${startResult.stderr.trim()}` });
  t.equal(startResult.code, 0, startResult.stderr);
  const kubectlPath = findKubectls().at(-1);
  assert.ok(kubectlPath !== undefined, 'kubectl is installed');
  const kubectl = createKubectl(kubectlPath, {
    kubeconfig: join(dataDirectory, 'kubeconfig'),
    cacheDirectory: directory,
  });

  assert.equal((await kubectl.result(['apply', '-f', '-'], manifest)).code, 0);
  await kubectl('wait', '--for=condition=Ready', 'pod/web', '--timeout=40s');
  const response = await until('the NodePort responds', () => curl(`http://127.0.0.1:${nodePort}/`), {
    timeoutMs,
  });
  // `kubelab up` prints this warning if the user has no subordinate IDs. The server then cannot switch to UID
  // 33.
  const hasSingleUid = startResult.stderr.includes('images that switch users');
  t.equal(response.body, hasSingleUid ? 'user 0' : 'user 33', 'the server responds as the expected user');
  const loadBalancerIp = await kubectl(
    'get',
    'service/web',
    '-o',
    'jsonpath={.status.loadBalancer.ingress[0].ip}',
  );
  for (const [host, port] of [
    ['127.0.0.1', nodePort],
    [loadBalancerIp, 5300],
  ] as const) {
    const echoedText = await until('the datagram is echoed', () => sendDatagram('hello', host, port), {
      timeoutMs,
    });
    t.equal(echoedText, 'hello', `UDP at ${host}:${port}`);
  }
  const reasonJsonPath = 'jsonpath={.status.containerStatuses[0].state.terminated.reason}';
  const getTerminationReason = async () =>
    (await kubectl('get', 'pod/hungry', '-o', reasonJsonPath)) || undefined;
  t.equal(
    await until('the pod is killed for exceeding its memory limit', getTerminationReason, { timeoutMs }),
    'OOMKilled',
  );
  t.match(await kubectl('logs', 'web'), 'started');
  const ipv6 = await kubectl('get', 'service', 'web', '-o=jsonpath={.spec.clusterIPs[1]}');
  t.match(ipv6, /^fd6b:/);
  const script = `require('http').get('http://[${ipv6}]:8080/', (answer) => answer.pipe(process.stdout))
    .on('error', ({ code }) => console.log(code))`;
  const reachesService = async () =>
    (await kubectl('exec', 'web', '--', 'node', '-e', script)) === response.body;
  await until('a pod reaches the Service by IPv6', reachesService, { timeoutMs });
  t.equal((await kubectl('exec', 'web', '--', 'id', '-u')).trim(), '0');

  const { components }: { components: { name: string; pid: number }[] } = JSON.parse(
    (await kubelab('status', '-o', 'json')).stdout,
  );
  const pids = components.map(({ pid }) => String(pid));
  const hostPids = listClusterPids();
  t.strictSame(
    pids.filter((pid) => !hostPids.includes(pid)),
    [],
    '`kubelab status` reports host PIDs',
  );

  process.kill(Number(readFileSync(join(dataDirectory, 'supervisor.pid'), 'utf8')), 'SIGKILL');
  await until('nothing is left after kill -9', async () => listClusterPids().length === 0, { timeoutMs });
  const getLimitsCondition = () =>
    kubectl('get', 'nodes', '-o', 'jsonpath={..conditions[?(@.type=="ResourceLimits")].status}');
  const hasCgroup = isRoot && (await delegateCgroup());
  const restartResult = await startCluster();
  t.equal(restartResult.code, 0, 'the cluster starts again with its data');
  if (hasCgroup) {
    t.notMatch(restartResult.stderr, 'CPU limits');
    t.equal(await getLimitsCondition(), 'True', 'limits use the cgroup of the user');
  } else t.pass(t.name, { skip: 'needs root, to give the user a cgroup' });
  await kubectl('wait', '--for=condition=Ready', 'pod/web', '--timeout=40s');
  t.equal((await kubelab('down', '--wipe')).code, 0);
  t.notOk(existsSync(dataDirectory), 'files of other users are deleted too');
  t.strictSame(listClusterPids(), []);
});
