// Tests `kubelab up` and `kubelab doctor` on machines with missing features or privileges. Mount and network
// namespaces simulate each machine.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeResourceNames, unmetRequirements } from '@kubelab/kubelet';
import { createRealWorld } from '@kubelab/world';
import t, { type Test } from 'tap';
import { root, unreplicatedConfig, writeConfigFlags } from '../src/cluster.js';
import { mustRun, run, until } from '../src/run.js';

const timeoutMs = 120_000;
const upFlags = [
  '--detach',
  '--nodes',
  '1',
  '--dns-upstream',
  'none',
  '--until-exit-of',
  String(process.pid),
];
// 'rights' stands for root's capabilities.
const missingRequirements = await unmetRequirements(createRealWorld({ host: 'test' }), [
  'rights',
  'user-namespace',
]);

/**
 * Creates a simulated machine with IP forwarding disabled. `commandPrefix` is a wrapper command for each
 * kubelab call.
 */
async function createMachine(t: Test, ...commandPrefix: readonly string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-machine-'));
  const dataDirectory = join(directory, 'data');
  const namespaceHolder = spawn('unshare', ['--net', '--mount', 'cat'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  namespaceHolder.stdin.write('\n');
  await once(namespaceHolder.stdout, 'data');
  const nsenterArgs = ['--target', String(namespaceHolder.pid), '--net', '--mount', '--'];
  const runInside = (...command: readonly string[]) =>
    mustRun('nsenter', [...nsenterArgs, ...command], { timeoutMs });
  const cliCommand = [
    ...commandPrefix,
    process.execPath,
    join(root, 'dist/kubelab.mjs'),
    '--data',
    dataDirectory,
  ];
  const kubelab = (...args: readonly string[]) =>
    run('nsenter', [...nsenterArgs, ...cliCommand, ...args], { timeoutMs });
  t.teardown(async () => {
    await kubelab('down', '--wipe');
    namespaceHolder.stdin.end();
    rmSync(directory, { recursive: true, force: true });
  });
  await runInside('ip', 'link', 'set', 'lo', 'up');
  await runInside('sysctl', '-w', 'net.ipv4.ip_forward=0');
  const readClusterConfig = (): unknown =>
    JSON.parse(readFileSync(join(dataDirectory, 'cluster.json'), 'utf8'));
  return { directory, dataDirectory, runInside, kubelab, readClusterConfig };
}
type Machine = Awaited<ReturnType<typeof createMachine>>;

/** Runs the README's example, and calls it through its NodePort. */
async function runExample({ kubelab, runInside }: Machine): Promise<string> {
  await kubelab('kubectl', 'apply', '-f', join(root, 'examples/echo.yaml'));
  return until(
    'a pod responds',
    () => runInside('curl', '-fsS', '--noproxy', '*', '-m', '5', 'http://127.0.0.1:30080/'),
    { timeoutMs },
  );
}

function privilegedTest(name: string, body: (t: Test) => Promise<void>): void {
  t.test(name, async (t) => {
    if (missingRequirements.length === 0) return body(t);
    t.pass(t.name, { skip: `needs root with ${missingRequirements.join('; ')}` });
  });
}

privilegedTest(
  'without IP forwarding, a cluster started by root uses a separate network namespace from then on',
  async (t) => {
    const machine = await createMachine(t);
    const { dataDirectory, runInside, kubelab, readClusterConfig } = machine;
    const firstStart = await kubelab('up', ...upFlags);
    t.match(firstStart.stderr, /^note: not available here: host access to pod IPs.* doctor' for details/m);
    t.match((await kubelab('doctor')).stdout, /^no {2}pod addresses .*\n.*net\.ipv4\.ip_forward=1/m);
    // `placement` records whether the whole cluster runs inside separate Linux namespaces.
    t.match(readClusterConfig(), { runtime: 'namespace', placement: 'namespaces' });
    t.match(await runExample(machine), 'echo-');
    t.equal(await runInside('sysctl', '-n', 'net.ipv4.ip_forward'), '0\n');
    t.notMatch(await runInside('ip', '-o', 'link'), 'kl-');
    // `kubelab up` runs a test container to verify the runtime, and caches the result in the folder `proof`.
    t.strictSame(
      readdirSync(join(dataDirectory, 'proof')).filter((name) => !name.startsWith('lock.')),
      ['outcomes.json'],
    );
    const selfTestTime = () => statSync(join(dataDirectory, 'proof/outcomes.json')).mtimeMs;
    const firstSelfTestTime = selfTestTime();
    t.equal((await kubelab('down')).code, 0);

    await runInside('sysctl', '-w', 'net.ipv4.ip_forward=1');
    t.equal((await kubelab('up', ...upFlags)).code, 0);
    t.match(readClusterConfig(), { placement: 'namespaces' });
    t.equal(selfTestTime(), firstSelfTestTime, 'the cached result of the test container is reused');
    process.kill(Number(readFileSync(join(dataDirectory, 'supervisor.pid'), 'utf8')), 'SIGKILL');
    const cgroupName = nodeResourceNames(dataDirectory).cgroup;
    const downRemovesCgroup = async () =>
      (await kubelab('down')).code === 0 &&
      ['', '/memory'].every((controllerPath) => !existsSync(`/sys/fs/cgroup${controllerPath}/${cgroupName}`));
    t.ok(await until('down removes the cgroup of the killed cluster', downRemovesCgroup, { timeoutMs }));
  },
);

privilegedTest('without SYS_ADMIN, a cluster started by root runs in a user namespace', async (t) => {
  const machine = await createMachine(t, 'setpriv', '--bounding-set', '-sys_admin');
  const { dataDirectory, kubelab, readClusterConfig } = machine;
  t.match((await kubelab('up', ...upFlags)).stderr, /^note: not available here: host access to pod IPs/m);
  t.match((await kubelab('doctor')).stdout, /^no {2}pod addresses [\s\S]*SYS_ADMIN/m);
  t.match(readClusterConfig(), { runtime: 'namespace', placement: 'user-namespace' });
  t.match(await runExample(machine), 'echo-');
  await until('status says ready', async () => (await kubelab('status')).code === 0, { timeoutMs });
  for (const command of ['images', 'kill node-1 --whole-node --no-wait', 'down --wipe'])
    t.match(await kubelab(...command.split(' ')), { code: 0 }, command);
  t.notOk(existsSync(dataDirectory));
});

privilegedTest(
  'without containers, only built-in programs run, and both remedies keep the cluster',
  async (t) => {
    const machine = await createMachine(t, 'setpriv', '--bounding-set', '-sys_admin');
    const { directory, runInside, kubelab, readClusterConfig } = machine;
    const kubectl = async (...args: readonly string[]) => (await kubelab('kubectl', ...args)).stdout;
    const failingUnshare = join(directory, 'unshare');
    writeFileSync(failingUnshare, '#!/bin/sh\necho "Operation not permitted" >&2\nexit 1\n', { mode: 0o755 });
    await runInside('mount', '--bind', failingUnshare, '/usr/bin/unshare');
    const configFlags = writeConfigFlags(directory, { ...unreplicatedConfig, without: ['dashboard'] });
    t.match(
      (await kubelab('up', ...upFlags, ...configFlags)).stderr,
      /^note: not available here: containers/m,
    );
    t.match(await runExample(machine), '"address":"127.');
    await kubectl('run', 'shell', '--image=kubelab/busybox', '--', 'sleep', '600');
    const readRefusal = () => kubectl('get', 'pod/shell', '-o=jsonpath={..waiting.message}');
    await until('the pod is refused', async () => /doctor.*--runtime process/.test(await readRefusal()), {
      timeoutMs,
    });
    t.match(
      (await kubelab('kubectl', 'exec', 'deployment/echo', '--', 'true')).stderr,
      'exec is not allowed',
    );

    const restart = async (runtime: string, ...flags: readonly string[]) => {
      await kubelab('down');
      t.match(await kubelab('up', ...upFlags, ...flags), { code: 0 });
      t.match(readClusterConfig(), { runtime });
      const script = 'curl -fsS -m 5 http://$ECHO_SERVICE_HOST/';
      const callService = async () => (await kubectl('exec', 'shell', '--', 'sh', '-c', script)) || undefined;
      return until('the waiting pod runs, and reaches the Service', callService, { timeoutMs });
    };
    await runInside('umount', '/usr/bin/unshare');
    t.match(await restart('namespace'), '"address":"10.', 'the next start uses containers');
    t.match(await restart('process', '--runtime', 'process'), '"address":"127.');
  },
);

privilegedTest('a runtime that fails is skipped, and doctor prints the reason', async (t) => {
  const { directory, runInside, kubelab, readClusterConfig } = await createMachine(t);
  const bin = join(directory, 'bin');
  mkdirSync(bin);
  writeFileSync(join(bin, 'crun'), '#!/bin/sh\necho "this crun is broken" >&2\nexit 1\n', { mode: 0o755 });
  await runInside('mount', '--bind', bin, '/usr/local/sbin');
  const crunStart = await kubelab('up', ...upFlags, '--oci-runtime', 'crun');
  t.match(
    crunStart.stderr,
    /^kubelab: --runtime namespace needs .* crun failed \(.*this crun is broken.*\n$/,
  );
  t.equal(crunStart.code, 1);
  const defaultStart = await kubelab('up', ...upFlags);
  t.match(defaultStart.stderr, /^note: not available here: .*the crun runtime/m);
  t.match((await kubelab('doctor')).stdout, /crun failed \(.*this crun is broken/);
  t.match(readClusterConfig(), { ociRuntime: /^(runc|built-in)$/ });
});

privilegedTest('doctor works without mounted cgroups, and leaves no file', async (t) => {
  const { directory, runInside, kubelab } = await createMachine(t);
  await runInside('umount', '--lazy', '/sys/fs/cgroup');
  const { code, stdout, stderr } = await kubelab('doctor');
  t.equal(code, 0, stderr);
  t.match(stdout, /^ok +containers +run with /);
  t.match(stdout, /^no +limits .*\n +-> CPU limits take effect when \/sys\/fs\/cgroup is mounted/m);
  t.match(stdout, /^no +pod addresses .*\n +-> forwarding .*ip_forward=1/m);
  t.strictSame(readdirSync(directory), []);
});
