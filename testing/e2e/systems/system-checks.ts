// The checks that session-main.ts runs inside each Linux test system.

import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Test } from 'tap';
import { findRespondingPods } from '../src/http.js';
import { mustRun, run, until } from '../src/run.js';
import { programsFolder } from './paths.js';
import { type Session, timeoutMs } from './session.js';
import type { System, Trait } from './table.js';

const readText = (path: string) => readFileSync(path, 'utf8');

/** Checks that the system matches its row in table.ts. Otherwise the test could pass and prove nothing. */
export async function assertSystem(t: Test, system: System): Promise<void> {
  const detectedTraits: Record<Trait, boolean> = {
    'bash-as-sh': (await mustRun('/bin/sh', ['-c', 'echo "$BASH_VERSION"'])).trim() !== '',
    'rust-coreutils': !(await mustRun('env', ['--version'])).includes('GNU coreutils'),
    'mounts-below-usr': readText('/proc/self/mounts').includes(' /usr/'),
    'umask-077': /^Umask:\s+0077$/m.test(readText('/proc/self/status')),
    'no-cgroups': readdirSync('/sys/fs/cgroup').length === 0,
    'no-forwarding': readText('/proc/sys/net/ipv4/ip_forward') === '0\n',
  };
  const traits = Object.entries(detectedTraits).flatMap(([trait, isPresent]) => (isPresent ? [trait] : []));
  t.strictSame(
    [parseInt(readText('/etc/debian_version'), 10), parseInt(process.versions.node, 10), traits.sort()],
    [system.debian, system.node, [...system.traits].sort()],
    'the system is as described',
  );
  t.equal(process.getuid?.() === 0, system.user === 'root', 'the user is as described');
}

/**
 * Runs the first steps of the README. Also checks logs and exec for a pod whose image comes from a registry
 * and sets USER.
 */
export async function assertBasicWorkflow(t: Test, session: Session): Promise<void> {
  const { kubectl } = session;
  await kubectl('apply', '-f', join(session.examplesFolder, 'echo.yaml'));
  await kubectl('run', 'greeter', `--image=${session.registry}/greeter`, '--labels=app=greeter');
  await session.kubectlWait('rollout', 'status', 'deployment/echo');
  const allRespond = async () => (await findRespondingPods('http://127.0.0.1:30080/', 6)).size === 3;
  t.ok(await until('three pods respond', allRespond, { timeoutMs }), 'each pod responds through the Service');

  await session.kubectlWait('wait', '--for=condition=Ready', 'pod/greeter');
  const logs = await until('the pod logs', async () => (await kubectl('logs', 'greeter')) || undefined, {
    timeoutMs,
  });
  t.equal(logs, 'hello from the image\n', 'logs');
  const tokenPath = '/var/run/secrets/kubernetes.io/serviceaccount/token';
  const script = `id -u; stat -c %a /; cat; cat ${tokenPath} >/dev/null && echo token; echo error >&2; exit 7`;
  t.match(
    await kubectl.result(['exec', '-i', 'greeter', '--', 'sh', '-c', script], 'input\n'),
    { code: 7, stdout: /^1000\n755\ninput\ntoken\n$/, stderr: /^error\n/ },
    "exec, as the image's user",
  );
  t.match(await execWithTty(session), /\/dev\/pts\/\d+\r\n/, 'exec at a terminal');

  for (const pod of ['greeter', 'deployment/echo']) await assertContainerIsolation(t, session, pod);
  await assertRuntime(t, session);
}

/** crun and runc write a file with the state of each container that they run. */
const stateFiles = { crun: 'status', runc: 'state.json' };

async function assertRuntime(t: Test, { kubectl, kubeconfig, system }: Session): Promise<void> {
  const versions = await kubectl('get', 'nodes', '-o', 'jsonpath={..containerRuntimeVersion}');
  t.match(versions.split(' '), [system.runtime, system.runtime], `both nodes report ${system.runtime}`);
  // find cannot enter the folders of the containers' users, so its exit code is ignored.
  const findArgs = ['-path', '*/runtime-state/container/*', '-printf', '%f\\n'];
  const files = (await run('find', [dirname(kubeconfig), ...findArgs])).stdout.split('\n');
  const countFiles = (name: string) => files.filter((file) => file === name).length;
  // Without subordinate ids, the container with a USER needs a user namespace, so kubelab's built-in runtime
  // runs it. The other three containers are the echo pods.
  const expectedContainerCount = system.user === 'without ids' ? 3 : 4;
  for (const [runtime, name] of Object.entries(stateFiles))
    t.equal(
      countFiles(name),
      runtime === system.runtime ? expectedContainerCount : 0,
      `containers that ${runtime} runs`,
    );
}

function execWithTty({ kubectl, kubeconfig }: Session): Promise<string> {
  const args = ['--quiet', '--return', '--command', '"$KUBECTL" exec -it greeter -- tty', '/dev/null'];
  const env = { KUBECTL: kubectl.path, KUBECONFIG: kubeconfig };
  return mustRun(join(programsFolder, 'script'), args, { env });
}

async function assertContainerIsolation(t: Test, session: Session, pod: string): Promise<void> {
  const namespaceLinks = ['mnt', 'pid', 'net', 'uts', 'ipc'].map((kind) => `/proc/self/ns/${kind}`);
  const script = `for link; do readlink "$link"; done; [ -e ${programsFolder} ] || echo own files`;
  const lines = (await session.exec(pod, 'sh', '-c', script, 'sh', ...namespaceLinks)).trim().split('\n');
  t.match(lines, [/^mnt:/, /^pid:/, /^net:/, /^uts:/, /^ipc:/, 'own files'], `${pod} has its own files`);
  const sharedNamespaces = namespaceLinks.filter((link) => lines.includes(readlinkSync(link)));
  t.strictSame(sharedNamespaces, [], `${pod} has its own namespaces`);
}

const listClusterMounts = (): string[] => readText('/proc/self/mounts').match(/^.*kubelab.*$/gm) ?? [];
/** The system shares /dev with the machine, where another cluster may have mounts. */
const inheritedMounts = listClusterMounts();

export async function assertNothingIsLeft(t: Test, { kubeconfig }: Session): Promise<void> {
  const hasNoOtherProcess = async () => {
    const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
    const otherPids = pids.filter((pid) => ![1, process.ppid, process.pid].includes(Number(pid)));
    if (otherPids.length === 0) return true;
    throw new Error(
      otherPids.map((pid) => readText(`/proc/${pid}/cmdline`).replaceAll('\0', ' ')).join('\n'),
    );
  };
  t.ok(
    await until('all processes have exited', hasNoOtherProcess, { timeoutMs: 30_000 }),
    'down leaves no process',
  );
  t.notOk(existsSync(dirname(kubeconfig)), 'down leaves no file');
  const newMounts = listClusterMounts().filter((line) => !inheritedMounts.includes(line));
  t.strictSame(newMounts, [], 'down leaves no mount');
  t.notMatch(readText('/proc/net/dev'), /kl|veth/, 'down leaves no network interface');
}
